"""Lets the agent stand for election only while this program makes progress.

The agent stands while somebody listens on a port (stand = "while_listening"). A second process listens there as long as
it is fed. So a program that has died, hangs or was stopped gives the lease back, and another one finishes its work.
"""
import os
import select
import socket
import time

from hearsay_failover.messages import log, option
from hearsay_failover.processes import listen, start_child

HUNGRY_SECONDS = 6  # longer than a round in which servers do not answer


class Watchdog:
    def __init__(self, port: int):
        """REQUIRES: no thread has been started. Raises OSError if the port is taken."""
        advice = f"end the program that has it, or choose another {option('watchdog_port')}"
        with listen("127.0.0.1", port, advice) as listener:
            self.bowl = start_child(lambda food: watch(listener, food))
        self.fed = time.monotonic()

    def feed(self) -> None:
        try:
            os.write(self.bowl, b".")
        except BrokenPipeError:
            log("the watchdog process has ended, so this program ends too; start it again")
            os._exit(1)
        self.fed = time.monotonic()

    @property
    def is_hungry(self) -> bool:
        return time.monotonic() > self.fed + HUNGRY_SECONDS


def watch(listener: socket.socket, food: int) -> None:
    """Returns when the program has ended."""
    address = listener.getsockname()
    while True:
        is_hungry = not select.select([food], [], [], HUNGRY_SECONDS)[0]
        if is_hungry:
            listener.close()
            log(f"the program hangs for {HUNGRY_SECONDS} s, so this member does not stand; restart it")
        if not os.read(food, 4096):
            return
        if is_hungry:
            listener = socket.create_server(address)
