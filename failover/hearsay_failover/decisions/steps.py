"""Decides what the coordinator does in a round.

Each round begins with what the servers say. So a successor needs nothing from a coordinator that stopped halfway.
"""
from dataclasses import dataclass
from enum import Enum, auto

from hearsay_failover.decisions.facts import Mark, Origin, Record, View, Views
from hearsay_failover.messages import option
from hearsay_failover.settings import Group

EPOCHS_PER_TERM = 1000  # the coordinator of term 7 gives out the epochs 7000 to 7999


class Action(Enum):
    RESIGN = auto()  # another program, or another term, may do better
    RESTORE_MARK = auto()
    TAKE_OVER = auto()  # a group that Sentinel or a person has set up
    REPLACE = auto()
    SUSPECT = auto()  # the primary does not answer
    KEEP = auto()


@dataclass(frozen=True)
class Step:
    action: Action
    primary: str = ""
    reason: str = ""


@dataclass(frozen=True)
class Situation:
    views: Views
    record: Record
    term: int
    next_epoch: int
    named_epoch: int = 0  # of the primary that the cluster names
    last_mark: Mark = Mark()  # that the primary was seen to have
    announced: View | None = None  # by this coordinator


def next_step(group: Group, now: Situation) -> Step:
    epoch, primary = latest_promotion(now.views, now.record)
    if reason := reason_to_resign(group, now, max(epoch, now.named_epoch)):
        return Step(Action.RESIGN, reason=reason)
    if now.last_mark.epoch == epoch and has_lost_mark(now.views.get(primary), now.last_mark):
        return Step(Action.RESTORE_MARK, primary)
    if running := unmarked_primary(group, now.views):
        return Step(Action.TAKE_OVER, running.name)
    if reason := reason_to_replace(group, now, epoch, primary):
        return Step(Action.REPLACE, primary, reason)
    return Step(Action.KEEP if primary in now.views else Action.SUSPECT, primary)


def latest_promotion(views: Views, record: Record) -> tuple[int, str]:
    marks = [(view.epoch, view.mark.primary) for view in views.values() if view.epoch]
    return max([*marks, (record.epoch, record.primary)], key=lambda promotion: promotion[0])


def reason_to_resign(group: Group, now: Situation, epoch: int) -> str | None:
    if strict := next((view for view in now.views.values() if view.wait > group.wait), None):
        return (f"{strict.name} has min-replicas-to-write {strict.wait}, and its {option('wait')} is {group.wait}; "
                "make them equal")
    if epoch >= now.next_epoch:  # the voters have lost their files
        return (f"the group has had the epoch {epoch}, which is newer than this election. Elections repeat until they "
                f'catch up; to skip them, set first_epoch = "{epoch // EPOCHS_PER_TERM}" in [[leader]] and reload')
    if now.next_epoch >= (now.term + 1) * EPOCHS_PER_TERM:
        return "it has used all epochs of its term"
    return None


def has_lost_mark(primary: View | None, mark: Mark) -> bool:
    if not primary or primary.follows or primary.run != mark.runs.get(primary.name):
        return False
    return not primary.is_whole or primary.epoch < mark.epoch  # by FUNCTION FLUSH, or FUNCTION RESTORE


def unmarked_primary(group: Group, views: Views) -> View | None:
    """All servers must answer, because any other might have other data."""
    primaries = [view for view in views.values() if not view.follows]
    if len(views) < len(group.members) or len(primaries) != 1 or any(view.epoch for view in views.values()):
        return None
    primary, = primaries

    def loses_nothing(view: View) -> bool:
        if view is primary or not view.keys or view.origin is Origin.FOREIGN:
            return True
        # One that has just restarted may be empty, and its replicas may not have copied that yet.
        return view.copies(primary) and (primary.keys > 0 or view.replication_id == primary.replication_id)
    return primary if all(map(loses_nothing, views.values())) else None


def is_announced(primary: View, announced: View | None) -> bool:
    return announced is not None and (announced.run, announced.epoch) == (primary.run, primary.epoch)


def reason_to_replace(group: Group, now: Situation, epoch: int, name: str) -> str | None:
    if not now.views:
        return "no server answers"
    if name not in group.members:
        return f"{name} is not among the servers" if name else "no server has data from a primary"
    if not (primary := now.views.get(name)):
        return None
    if not primary.is_whole:
        return f"{name} has restarted"
    if primary.follows or primary.epoch != epoch:
        return f"{name} had been made a replica"
    # With k followers, no coordinator can have detached N-k servers behind its back.
    followers = sum(view.copies(primary) for view in now.views.values())
    return None if followers >= group.wait or is_announced(primary, now.announced) else f"{name} has too few replicas"
