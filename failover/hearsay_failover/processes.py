"""Child processes, listening sockets, and systemd."""
import os
import select
import signal
import socket
import threading
import traceback
from collections.abc import Callable

from hearsay_failover.messages import log
from hearsay_failover.settings import join_address


def open_port(host: str, port: int) -> socket.socket:
    return socket.create_server((host, port), family=socket.AF_INET6 if ":" in host else socket.AF_INET)


def can_bind(host: str) -> bool:
    try:
        open_port(host, 0).close()
    except OSError:
        return False
    return True


def listen(host: str, port: int, advice: str) -> socket.socket:
    try:
        return open_port(host, port)
    except OSError as error:
        advice = advice if can_bind(host) else "use an address of this machine"
        cause = os.strerror(error.errno) if error.errno and error.errno > 0 else "that name does not resolve"
        raise OSError(f"cannot listen on {join_address(host, port)}: {cause}; {advice}") from error


def fork(work: Callable[[], object]) -> int:
    """REQUIRES: no thread has been started."""
    if child := os.fork():
        return child
    try:
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        work()
    except Exception:
        traceback.print_exc()
    finally:
        os._exit(1)


def start_child(work: Callable[[int], object]) -> int:
    """Returns a pipe to the child, which gets the other end. It must return when that closes."""
    reading, writing = os.pipe()

    def run() -> None:
        os.close(writing)
        work(reading)
    fork(run)
    os.close(reading)
    return writing


def start_restarting(what: str, work: Callable[[int], object]) -> None:
    """A process in between restarts it, because this one cannot fork once it has threads."""
    def supervise(parent: int) -> None:
        while True:
            os.waitpid(fork(lambda: work(parent)), 0)
            if select.select([parent], [], [], 0.5)[0]:
                return
            log(f"{what} has ended, and is started again")
    start_child(supervise)


def exit_if_a_thread_fails() -> None:
    def end(failure: threading.ExceptHookArgs) -> None:
        traceback.print_exception(failure.exc_value)
        os._exit(1)
    threading.excepthook = end


def notify_systemd(text: str) -> None:
    if place := os.environ.get("NOTIFY_SOCKET"):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as to:
            to.sendto(text.encode(), "\0" + place[1:] if place.startswith("@") else place)
