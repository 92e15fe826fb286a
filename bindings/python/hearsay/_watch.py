"""Notices, in the order in which they happened."""
import select
import time
from collections.abc import Iterator

from . import _c
from ._errors import Error
from ._handle import Handle
from ._types import Event, KvChange, LeaderChange, LogLine, MemberChange, Missed, Notice, Query, ServiceChange, StateChange

CLOSE_NOTICED_SECONDS = 0.25  # a thread that waits looks this often whether another one has closed the watch


class Watch:
    """A queue of notices. Host.watch makes one. A loop over it waits for each notice, and ends when it is closed."""

    def __init__(self, host: Handle, kinds: int, kv_prefix: str | None) -> None:
        with host.use() as pointer:
            self._handle = Handle("watch", _c.library.hearsay_watch_close, _c.library.hearsay_watch_open, pointer, kinds,
                                  _c.to_optional(kv_prefix))

    def fileno(self) -> int:
        """For select, or asyncio's add_reader. It is readable as long as notices wait; take them with get(0)."""
        with self._handle.use() as watch:
            return int(_c.library.hearsay_watch_fd(watch))

    def get(self, timeout: float | None = None) -> Notice | None:
        """The oldest notice. Waits up to `timeout` seconds for one, then returns None."""
        deadline = time.monotonic() + (float("inf") if timeout is None else timeout)
        while True:
            with self._handle.use() as watch:
                with _c.result(_c.CNotice, _c.library.hearsay_watch_next, watch) as notice:
                    if notice is not None:
                        return _from_notice(notice)
                rest = deadline - time.monotonic()
                if rest <= 0:
                    return None
                poll = select.poll()
                poll.register(_c.library.hearsay_watch_fd(watch), select.POLLIN)
                poll.poll(1000 * min(rest, CLOSE_NOTICED_SECONDS))

    def __iter__(self) -> Iterator[Notice]:
        try:
            while notice := self.get():
                yield notice
        except Error:
            if not self._handle.closed:
                raise

    def close(self) -> None:
        self._handle.close()

    def __enter__(self) -> "Watch":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def _from_notice(notice: _c.CNotice) -> Notice:
    what, name, value = _c.from_text(notice.what), _c.from_text(notice.name), _c.from_value(notice)
    match notice.kind:
        case _c.MEMBER:
            return MemberChange(what, _c.from_member(notice.member.contents), _c.from_text(value))
        case _c.EVENT:
            return Event(name, value, what)
        case _c.STATE:
            return StateChange(name)
        case _c.KV:
            return KvChange(name, None if notice.value is None else value, what == "present")
        case _c.SERVICE:
            return ServiceChange(name)
        case _c.QUERY:
            return Query(name, value, what, notice.ticket)
        case _c.LEADER:
            return LeaderChange(name, None if notice.value is None else _c.from_text(value))
        case _c.LOG:
            return LogLine(what, _c.from_text(value))
    return Missed(_c.from_text(value))
