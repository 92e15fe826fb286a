"""Lets the agent stand for election only while this program makes progress.

The agent stands while somebody listens on a port (stand = "while_listening"). A second process listens there as long as
it is fed. So a program that has died, hangs or was stopped gives the lease back, and another one finishes its work.
"""
import os
import select
import socket
import sys

HUNGRY_SECONDS = 6  # longer than a round in which servers do not answer


class Watchdog:
    def __init__(self, port: int):
        """REQUIRES: no thread has been started. Raises OSError if the port is taken."""
        try:
            listener = socket.create_server(("127.0.0.1", port))
        except OSError as error:
            raise OSError(f"{error.strerror}; end the program that has it, or choose another --watchdog-port") from error
        food, self.bowl = os.pipe()
        if os.fork() == 0:
            try:
                os.close(self.bowl)
                watch(listener, food)
            finally:
                os._exit(0)
        listener.close()
        os.close(food)

    def feed(self) -> None:
        os.write(self.bowl, b".")


def watch(listener: socket.socket, food: int) -> None:
    """Returns when the program has ended."""
    address = listener.getsockname()
    while True:
        is_hungry = not select.select([food], [], [], HUNGRY_SECONDS)[0]
        if is_hungry:
            listener.close()
            print(f"the program hangs for {HUNGRY_SECONDS} s, so this member does not stand; restart it", file=sys.stderr, flush=True)
        if not os.read(food, 4096):
            return
        if is_hungry:
            listener = socket.create_server(address)
