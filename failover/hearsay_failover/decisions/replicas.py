"""Decides what the other servers and their clients need while there is a primary."""
from dataclasses import dataclass, replace

from hearsay_failover.decisions.facts import NOBODY, Mark, Position, Record, View, Views
from hearsay_failover.settings import Group

OFFSET_SECONDS_MAX = 5


def followers_of(primary: View, views: Views) -> list[View]:
    return [view for view in views.values() if view.follows == primary.address]


def needs_full_copy(view: View, primary: View) -> bool:
    shares_writes = view.replication_id == primary.replication_id or (
        view.replication_id == primary.parent_id and view.offset <= primary.parent_offset)
    return not shares_writes or primary.backlog_start is None or view.offset + 1 < primary.backlog_start


def next_to_follow(group: Group, primary: View, views: Views, copying: int) -> list[View]:
    """The servers to point at the primary now. `copying` replicas are busy with a full copy."""
    strays = [view for view in views.values() if view is not primary and view.follows != primary.address]
    # Those that follow it under another name change one by one, so that it keeps enough replicas to take writes.
    renamed = [view for view in strays if view.copies(primary)]
    # A replica serves no reads while it loads a copy. Clients read only from whole ones, so these take turns.
    queued = [view for view in strays
              if view.is_whole and view.follows and view not in renamed and needs_full_copy(view, primary)]
    turns = max(max(group.parallel_syncs, group.wait - primary.good_replicas) - copying, 0)
    return [view for view in strays if view not in renamed[1:] + queued[turns:]]


def has_misled_clients(view: View, primary: View) -> bool:
    """Those of a detached server were closed a moment ago, and some clients do not survive that twice."""
    return view.follows != NOBODY and not view.copies(primary)


def next_positions(group: Group, primary: View, views: Views, absent: dict[str, Position]) -> dict[str, Position]:
    """Of the servers that do not answer: each can have come only as far as the primary when it was first missed."""
    return {name: absent.get(name, primary.position) for name in group.members if name not in views}


def is_offset_due(group: Group, primary: View, views: Views, marked: View | None) -> bool:
    """Only the offset in the mark tells an old append-only file from a new one. So it is renewed while there are
    writes. `marked` is the primary just after the last time."""
    if not any(view.is_append_only for view in views.values()):
        return False
    pause = min(group.max_lag / 2, OFFSET_SECONDS_MAX)
    return not marked or (primary.changes != marked.changes and primary.seen > marked.seen + pause)


def next_mark(primary: View, views: Views, absent: list[Position], second_ago: Position, is_due: bool = False) -> Mark:
    """Adds restarted followers: they are whole when that reaches them. Notes the offset if a server falls behind, so
    that the primary can prove after a restart that its file is newer. `second_ago` was the primary's position."""
    mark = primary.mark
    if restarted := {view.name: view.run for view in followers_of(primary, views) if not view.is_whole}:
        mark = replace(mark, runs=mark.runs | restarted)
    others = [view for view in views.values() if view is not primary]
    unlinked = [view.position for view in others if not view.is_linked]
    behind = [position for position in unlinked if position < primary.position or primary.backlog_start is None]
    behind += absent + [view.position for view in others if view.position < second_ago]
    if primary.works_as_primary and (is_due or any(position >= (mark.epoch, mark.offset) for position in behind)):
        mark = replace(mark, offset=primary.offset + 1)  # the mark is a write itself
    return mark


def is_worth_storing(record: Record, stored: Record, positions: list[Position]) -> bool:
    """The floor rises all the time. It is stored only when it has passed another server."""
    if (record.group_id, record.epoch) != (stored.group_id, stored.epoch):
        return True
    return any(stored.floor <= position < record.floor for position in positions)


def is_deposed(view: View, record: Record) -> bool:
    """It still acts as the primary of an earlier epoch."""
    return not view.follows and view.is_whole and view.epoch < record.epoch and view.name != record.primary


@dataclass
class StrandedWriters:
    """Notices clients that still try to write to one former primary."""
    refused_writes: int
    pause: float = 0.5
    due: float = 0

    def should_close(self, view: View) -> bool:
        """The pause doubles, so that a client with a fixed address does not disturb the readers for ever."""
        if view.seen < self.due:
            return False
        before, self.refused_writes = self.refused_writes, view.refused_writes
        if view.refused_writes <= before:
            return False
        self.due, self.pause = view.seen + self.pause, 2 * self.pause
        return True
