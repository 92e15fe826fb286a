"""Decides when a primary that does not answer the coordinator has failed."""
from dataclasses import dataclass
from enum import Enum, auto

from hearsay_failover.decisions.facts import Address, Position, Views
from hearsay_failover.settings import Group

WITNESS_SECONDS = 1.4  # a primary pings its replicas every second, which moves their offsets
STALL_SECONDS = 3  # longer than a round in which servers do not answer
BLIND_SECONDS = 6  # by then, programs that reach no server have stopped naming the primary


class Symptom(Enum):
    REFUSES = auto()
    LOADING = auto()
    TAKEN = auto()  # a server of another group answers in its place
    BUSY = auto()  # with a script
    SILENT = auto()  # or any other error


@dataclass(frozen=True)
class Silence:
    symptom: Symptom
    seconds: float  # since the first request without an answer, or since a replica heard of it
    machine_seconds: float  # since its machine answered, and at most `seconds`
    is_heard: bool = False  # by a replica
    is_member_gone: bool = False


def reason_for_failure(group: Group, name: str, silence: Silence) -> str | None:
    if silence.is_heard:
        return None
    if silence.symptom is Symptom.REFUSES:
        return f"{name} refuses connections"
    if silence.symptom is Symptom.LOADING:
        return f"{name} has restarted"
    if silence.symptom is Symptom.TAKEN:
        return f"a server of another group has the address of {name}"
    if silence.seconds > group.patience:
        return f"{name} has not answered for {group.patience:g} s"
    if silence.symptom is Symptom.BUSY:
        return None  # that error came from its machine
    if group.silence is None:
        return f"the machine of {name} is gone" if silence.is_member_gone else None
    if silence.machine_seconds > group.silence:
        return f"the machine of {name} has been silent for {group.silence:g} s"
    return None


@dataclass(frozen=True)
class Opinion:
    """Of another program, on the primary."""
    doubt: str  # the question that it answers
    works: bool
    position: Position = (0, 0)  # where it last saw the primary
    seconds_ago: float = 0


class Verdict(Enum):
    FAILED = auto()
    WORKS = auto()  # for other machines
    OPEN = auto()


def needs_opinions(group: Group) -> bool:
    """With `wait`, the replicas are witnesses enough: a primary that they do not hear takes no writes."""
    return not group.wait or group.quorum is not None


def count_opinions(group: Group, voters: int, works: list[bool], is_overdue: bool) -> Verdict:
    """`works` has the answers of the other programs. Those that are down, or of release 0.4, give none."""
    agreeing = 1 + works.count(False)
    if agreeing >= (group.quorum or voters // 2 + 1):
        return Verdict.FAILED
    if not is_overdue:
        return Verdict.OPEN
    if any(works):
        return Verdict.WORKS
    return Verdict.OPEN if group.quorum else Verdict.FAILED


def works_out_of_reach(group: Group, primary: Address, views: Views, was_reached: bool, is_upheld: bool) -> bool:
    """Whether a primary that does not answer this machine works for others. Then Sentinel's port must not mark it as
    down, because node-redis would stay on the server before it.

    `was_reached`: this machine has seen it work, so its silence is news. `is_upheld`: a coordinator names it.
    """
    if any(view.address == primary for view in views.values()):
        return False
    is_heard = any(view.follows == primary and view.is_linked and (view.unheard_seconds or 0) < group.down_after
                   for view in views.values())
    return is_heard or (is_upheld and not was_reached)


class Witnesses:
    """Remembers when servers last answered, and when each replica last got something from the primary."""

    def __init__(self, now: float):
        self.moved: dict[str, tuple[int, float]] = {}  # each server's offset, and since when it has it
        self.observed = now
        self.awake_since = now  # silence before that is no evidence
        self.answered = now  # when any server last did

    def saw_offset(self, name: str, offset: int, time: float) -> None:
        if name not in self.moved or self.moved[name][0] != offset:
            # The primary is asked more often than its replicas, so it tells better when an offset was reached.
            self.moved[name] = offset, min([time, *(since for other, since in self.moved.values() if other == offset)])

    def observe(self, views: Views, now: float) -> None:
        if now > self.observed + STALL_SECONDS:
            self.awake_since = now  # this program stood still, and perhaps the servers with it
        self.observed = now
        if views:
            self.answered = now
        for name, view in views.items():
            # Redis counts in whole seconds, so it has heard nothing for at least one less than it says.
            self.saw_offset(name, view.offset, view.seen - max((view.unheard_seconds or 0) - 1, 0))

    def is_blind(self, now: float) -> bool:
        return now > self.answered + BLIND_SECONDS

    def last_heard(self, views: Views, epoch: int) -> tuple[float, bool]:
        """When a replica last heard of the primary of this epoch, and whether one has not missed a ping yet."""
        moves = [(self.moved[name][1], view) for name, view in views.items() if view.epoch == epoch and view.is_linked]
        return (max([self.awake_since, *(moved for moved, _ in moves)]),
                any(view.seen < moved + WITNESS_SECONDS for moved, view in moves))
