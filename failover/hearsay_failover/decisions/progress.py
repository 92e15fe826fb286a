"""Follows how far the primary has come, to tell after its failure how much each server lacks.

Every program does this, so a new coordinator knows it, too. The state of a link would not do: a replica that is
paused, slow or cut off still calls its link up.
"""
from collections import deque
from dataclasses import replace
from enum import Enum, auto

from hearsay_failover.decisions.facts import READY_SECONDS, Mark, Position, Record, View, Views
from hearsay_failover.settings import Group

NEVER = -float("inf")


class Lag(Enum):
    NONE = auto()  # it has all that the primary was seen to have
    RECENT = auto()  # it lacks no more than the writes of `max_lag`
    STALE = auto()  # it may lack more


class Progress:
    def __init__(self, group: Group):
        self.group = group
        self.record = Record()  # the stored one, and what this program has seen since
        self.mark = Mark()  # as the primary last had it
        self.replication_id = ""  # likewise
        self.samples: deque[tuple[float, Position]] = deque()  # of the primary's last `max_lag` seconds
        self.stopped: float | None = None  # since when there is no sign of writes; None: the primary works
        self.ended_unseen = False

    def learn(self, other: Record) -> None:
        own = self.record
        if own.group_id and other.group_id not in ("", own.group_id):
            return
        latest = other if other.epoch > own.epoch else own
        self.record = Record(own.group_id or other.group_id, latest.epoch, latest.primary, max(own.floor, other.floor))

    def observe(self, views: Views, now: float) -> None:
        whole = [view for view in views.values() if view.is_whole]
        if whole:
            self.learn_mark(max(whole, key=lambda view: view.position).mark)
        primary = next((view for view in whole if view.is_marked_primary and view.epoch == self.record.epoch), None)
        if primary:
            self.mark, self.replication_id = primary.mark, primary.replication_id
        if primary and primary.works_as_primary:
            self.add_sample(primary.seen, primary.position)
            self.stopped, self.ended_unseen = None, False
            return
        if self.stopped is None:
            self.stopped = now
        # The primary may go on working for its replicas.
        for view in [] if primary else whole:
            if view.heard is not None:
                self.hear_of(view.position, view.heard, now)

    def hear_of(self, position: Position, seen: float, stopped: float) -> None:
        """A replica or another program has seen the primary for longer than this program."""
        if position > self.position_at(float("inf")):
            self.add_sample(seen, position)
            self.stopped = max(self.stopped or NEVER, stopped)

    def note_unseen_end(self, unreachable_until: float) -> None:
        """The primary was cut off, and has exited meanwhile. It may have taken writes for all that time."""
        if self.stopped is not None and unreachable_until > self.stopped:
            self.stopped, self.ended_unseen = unreachable_until, True

    def learn_mark(self, mark: Mark) -> None:
        if mark.group_id and self.record.group_id not in ("", mark.group_id):
            self.record = Record()  # it was imported from another cluster; a running server is the better witness
            self.samples.clear()
        self.learn(Record(mark.group_id, mark.epoch, mark.primary))

    def add_sample(self, time: float, position: Position) -> None:
        self.samples.append((time, position))
        while self.samples[0][0] < time - self.group.max_lag:
            _, old = self.samples.popleft()
            if old > self.record.floor:
                self.record = replace(self.record, floor=old)

    def position_at(self, time: float) -> Position:
        """The primary had come at least this far by then."""
        return next((position for seen, position in reversed(self.samples) if seen <= time), self.record.floor)

    def lag_of(self, view: View) -> Lag:
        """With `wait_for_restart`, every replica is assumed to lack the last writes of a primary that has stopped."""
        lag, is_awaited = self.seen_lag_of(view), self.group.wait_for_restart and self.stopped is not None
        return Lag.RECENT if lag is Lag.NONE and is_awaited and view.name != view.mark.primary else lag

    def seen_lag_of(self, view: View) -> Lag:
        is_latest_epoch = view.epoch >= self.record.epoch
        if is_latest_epoch and view.is_marked_primary:
            return Lag.NONE
        if is_latest_epoch and view.is_append_only and view.mark == self.mark and view.name == self.mark.primary:
            return Lag.RECENT  # the primary's own log, which may lack its last second
        if view.epoch == self.mark.epoch and not view.is_whole and self.replication_id not in view.replication_ids:
            view = replace(view, offset=0)  # it counts other writes
        # With `wait`, a primary stops taking writes when its replicas stop hearing of it.
        unseen_seconds = 0 if self.group.wait else self.unseen_seconds(view)
        if view.position < self.record.floor or unseen_seconds > self.group.max_lag + READY_SECONDS:
            return Lag.STALE
        if view.position < self.position_at(float("inf")) or unseen_seconds > READY_SECONDS:
            return Lag.RECENT
        return Lag.RECENT if self.ended_unseen and view.name != view.mark.primary else Lag.NONE

    def unseen_seconds(self, view: View) -> float:
        """For how long the primary may have taken writes without this server, also while no program was looking."""
        had_all = max((seen for seen, position in self.samples if position <= view.position), default=NEVER)
        heard = view.heard if view.heard is not None and view.epoch >= self.record.epoch else NEVER
        return (view.seen if self.stopped is None else self.stopped) - max(had_all, heard)
