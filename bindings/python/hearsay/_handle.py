"""A handle of the C interface that any thread may close at any time."""
import os
import threading
import time
import weakref
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from ctypes import byref, c_void_p
from typing import Any

from ._errors import Code, Error


class Handle:
    """It is released when it is closed and no call uses it any more, or when it is collected, or when Python exits.

    A child of fork() has no copy of the host's thread. So it neither uses nor releases the handle.
    """

    def __init__(self, what: str, release: Callable[[c_void_p], None], open_: Any, *arguments: Any) -> None:
        self._what = what
        self._pointer = c_void_p()
        open_(*arguments, byref(self._pointer))
        self._process = os.getpid()
        self._lock = threading.RLock()  # a signal handler may close it; guards the two below
        self._users = 0
        self._closed = False
        self._released = False
        self._release = weakref.finalize(self, _release_in, self._process, release, self._pointer)
        # At exit a daemon thread may be within a call. Then the handle must stay.
        self._release.atexit = False
        weakref.finalize(self, _close_if_alive, weakref.ref(self))

    @property
    def closed(self) -> bool:
        return self._closed or os.getpid() != self._process

    @contextmanager
    def use(self) -> Iterator[c_void_p]:
        if os.getpid() != self._process:
            raise Error(Code.WRONG_STATE, f"the {self._what} belongs to the parent process; start a host after fork()")
        with self._lock:
            self._users += 1
        try:
            if self._closed:
                raise Error(Code.WRONG_STATE, f"the {self._what} is closed; use it only before its end")
            yield self._pointer
        finally:
            with self._lock:
                self._users -= 1
            self._release_if_unused()

    def close(self) -> None:
        if os.getpid() == self._process:
            self._closed = True
            self._release_if_unused()

    def wait_for_release(self, seconds: float) -> None:
        """After close(), the thread whose call ends last releases it."""
        deadline = time.monotonic() + seconds
        while os.getpid() == self._process and not self._released and time.monotonic() < deadline:
            time.sleep(0.01)

    def _release_if_unused(self) -> None:
        with self._lock:
            unused = self._closed and self._users == 0
        if unused and (pending := self._release.detach()):
            _release_in(*pending[2])
            self._released = True


def _release_in(process: int, release: Callable[[c_void_p], None], pointer: c_void_p) -> None:
    if os.getpid() == process:
        release(pointer)


def _close_if_alive(reference: "weakref.ref[Handle]") -> None:
    if handle := reference():
        handle.close()
