"""Members, services, leaders and notices: copies that do not change."""
from dataclasses import dataclass, field
from typing import Literal, Union

Status = Literal["alive", "suspect", "leaving", "left", "failed"]
Health = Literal["passing", "warning", "critical"]


@dataclass(frozen=True)
class Member:
    name: str
    address: str  # "10.0.0.1:7946"
    status: Status
    zone: str  # "": none
    tags: dict[str, str] = field(hash=False)
    is_self: bool


@dataclass(frozen=True)
class KvValue:
    value: bytes | None  # None: a deletion, in the history
    version: str


@dataclass(frozen=True)
class Instance:
    service: str
    id: str
    member: str
    address: str  # where to connect: an IP address or a host name
    port: int
    weight: int  # with its present health
    tags: tuple[str, ...]
    meta: dict[str, str] = field(hash=False)
    health: Health  # the worse of its own and its member's


@dataclass(frozen=True)
class QueryResult:
    answers: dict[str, bytes] = field(hash=False)  # by member
    silent: tuple[str, ...]  # up to 64 members that may not have received the query
    asked: int


@dataclass(frozen=True)
class Leader:
    name: str  # of the election
    address: str
    member: str  # that has won, or that announces the winner
    epoch: int  # rises with each new leader


@dataclass(frozen=True)
class MemberChange:
    """`what` is "joined", "left", "failed", "suspected", "refuted", "updated", "restarted", or a rarer word."""
    what: str
    member: Member  # after the change
    reason: str


@dataclass(frozen=True)
class Event:
    name: str
    payload: bytes
    sender: str = field(default="", compare=False)  # only with identities, which prove it


@dataclass(frozen=True)
class StateChange:
    """A member has changed its published values. Read them with Host.state."""
    member: str


@dataclass(frozen=True)
class KvChange:
    key: str
    value: bytes | None  # None: it was deleted
    present: bool  # the entry was there when the watch began


@dataclass(frozen=True)
class ServiceChange:
    """The instances of a service have changed. Read them with Host.instances."""
    service: str


@dataclass(frozen=True)
class Query:
    """Answer it with Host.answer."""
    name: str
    payload: bytes
    member: str  # that asks
    ticket: int


@dataclass(frozen=True)
class LeaderChange:
    """It may be outdated when you get it, so ask Host.leader before you act as the leader."""
    name: str
    address: str | None  # None: nobody leads any more


@dataclass(frozen=True)
class LogLine:
    level: str  # "debug", "info", "warning" or "error"
    text: str


@dataclass(frozen=True)
class Missed:
    """Read again what you keep: the watch was not read in time, or a whole zone was cut off or is back."""
    reason: str


Notice = Union[MemberChange, Event, StateChange, KvChange, ServiceChange, Query, LeaderChange, LogLine, Missed]
