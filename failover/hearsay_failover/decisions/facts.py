"""What decisions rest on: the mark in the data, what a server says of itself, and the record in the cluster."""
from dataclasses import dataclass, field
from enum import Enum, auto

Address = tuple[str, int]
Position = tuple[int, int]  # the epoch, and the replication offset; the greater one has the newer data
NOBODY = ("127.0.0.1", 1)  # a replica of this address keeps its data, takes no writes and feeds no replica
READY_SECONDS = 3  # a replica that has not heard of its primary for longer is not ready


@dataclass(frozen=True)
class Mark:
    """Each promotion writes one into the data, so it is replicated and saved in order with all other writes."""
    epoch: int = 0  # 0: the data has never had a primary
    primary: str = ""
    runs: dict[str, str] = field(default_factory=dict)  # the run_id of each member's server
    # Format 1 lacks the following.
    group: str = ""
    group_id: str = ""  # random, because other clusters have groups of the same name
    offset: int = 0  # data with this mark is at least this new, even if its file has no offset
    former: tuple[str, ...] = ()  # the members that were the primary before


@dataclass(frozen=True)
class Record:
    """What must be known also while the servers that know it are down. It is kept in the key-value store."""
    group_id: str = ""
    epoch: int = 0  # of the latest promotion
    primary: str = ""
    floor: Position = (0, 0)  # a server below it lacks more writes than `max_lag` allows


class Origin(Enum):
    OWN = auto()  # also an empty server
    FOREIGN = auto()  # its mark is of another group
    UNKNOWN = auto()  # nothing links its data to this group's


@dataclass(frozen=True)
class View:
    """What a server has said of itself."""
    name: str
    address: Address
    run: str
    seen: float  # when it was asked
    mark: Mark = Mark()
    offset: int = 0  # 0: unknown
    keys: int = 0
    priority: int = 100
    follows: Address | None = None  # None: it is a primary
    is_linked: bool = False
    unheard_seconds: int | None = None  # since it heard of its primary; None: it never has
    can_save: bool = True  # otherwise it refuses writes as a primary
    is_append_only: bool = False
    wait: int = 0  # its min-replicas-to-write
    replicas: int = 0  # that are connected
    good_replicas: int = 0  # that count for min-replicas-to-write
    copying_replicas: int = 0  # that get a full copy now
    replication_id: str = ""  # a primary shares it with its replicas
    parent_id: str = ""  # the one that it had before
    parent_offset: int = 0  # the last offset under that one
    backlog_start: int | None = None  # None: it has no backlog, so writes do not move its offset
    is_announced: bool = True  # to clients, as a replica
    refused_writes: int = 0  # how often it has answered READONLY
    changes: int = 0  # since its last snapshot
    origin: Origin = Origin.OWN

    @property
    def is_whole(self) -> bool:
        """Its own copy of the mark names its own process. So it has caught up since it started, it has not forgotten
        a write that it confirmed, and the mark is not merely from some file."""
        return self.mark.runs.get(self.name) == self.run

    @property
    def is_marked_primary(self) -> bool:
        return self.is_whole and self.mark.primary == self.name

    @property
    def works_as_primary(self) -> bool:
        return not self.follows and self.is_marked_primary and self.good_replicas >= self.wait

    @property
    def is_ready(self) -> bool:
        return self.is_whole and self.is_linked and (self.unheard_seconds or 0) <= READY_SECONDS

    @property
    def heard(self) -> float | None:
        return None if self.unheard_seconds is None else self.seen - self.unheard_seconds

    def copies(self, primary: "View") -> bool:
        """Also if it knows the primary by a host name or by another address."""
        return self.follows == primary.address or (self.is_linked and self.replication_id == primary.replication_id)

    @property
    def replication_ids(self) -> set[str]:
        return {self.replication_id, self.parent_id} - {""}

    @property
    def has_data(self) -> bool:
        return bool(self.keys or self.mark.epoch)

    @property
    def has_offset(self) -> bool:
        """A server that has loaded an append-only file has 0, however new its data is."""
        return self.is_whole or self.offset > 0 or not self.mark.epoch

    @property
    def position(self) -> Position:
        """Servers are compared only by this, so the counters of other data never take part."""
        if self.origin is not Origin.OWN or not self.has_data:
            return 0, 0
        return self.mark.epoch, max(self.offset, self.mark.offset)

    @property
    def epoch(self) -> int:
        return self.position[0]

    def __str__(self) -> str:
        if self.origin is Origin.FOREIGN:
            return f"{self.name} with {self.keys} keys of another group, named {self.mark.group}"
        if self.origin is Origin.UNKNOWN:
            whose = "with a mark that this group does not know" if self.mark.epoch else "of unknown origin"
            return f"{self.name} with {self.keys} keys {whose}"
        place = f"{self.epoch}/{self.offset if self.has_offset else 'unknown'}"
        return f"{self.name} at {place}" + ("" if self.is_whole else f" with {self.keys} keys (not whole)")


Views = dict[str, View]  # of the servers that answer, by member
