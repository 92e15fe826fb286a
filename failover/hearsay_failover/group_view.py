"""What any program knows about a group, whether it coordinates or not.

At rest it looks at the servers once a second. A closed connection or news from the agent wakes it at once.
"""
import time
from contextlib import suppress
from threading import Lock

from hearsay_failover.agent.leaders import Leaders
from hearsay_failover.agent.notes import Notes
from hearsay_failover.decisions.facts import Address, View, Views
from hearsay_failover.decisions.origin import is_taken, with_origins
from hearsay_failover.decisions.progress import NEVER, Progress
from hearsay_failover.servers.connections import Connections
from hearsay_failover.servers.errors import Taken
from hearsay_failover.settings import Group, split_address

WORKS_SECONDS = 4  # a primary counts as working for this time after it was seen to work, or was announced
# Between two polls: just after a change, for the coordinator without a primary, while anything is amiss, and at rest.
SHORTEST_PAUSE, FAILOVER_PAUSE, UNSETTLED_PAUSE, CALM_PAUSE = 0.02, 0.1, 0.3, 1.0


class GroupView:
    """One thread polls. Others may read."""
    calm_pause = CALM_PAUSE

    def __init__(self, group: Group, leaders: Leaders):
        self.group, self.leaders, self.agent = group, leaders, leaders.agent
        self.notes, self.servers = Notes(self.agent, group.name), Connections(group, self.agent)
        self.progress = Progress(group)
        self.views: Views = {}
        self.polled = self.changed = NEVER
        self.lock = Lock()  # for the following
        self.primary: Address | None = None  # the one with the highest epoch, even if it has failed
        self.epoch = 0
        self.state = ""  # of this epoch, as `hearsay leader` shows it
        self.worked = NEVER
        self.lived = NEVER  # when it was last a primary, even without replicas, or a replica heard of it
        self.coordinated = NEVER  # when there last was a coordinator
        leaders.listeners |= dict.fromkeys((group.name, group.election), self.on_leaders)

    def start(self) -> None:
        self.notes.start(self.on_notes)

    def on_notes(self) -> None:
        self.leaders.hurry()
        self.servers.wake()

    def on_leaders(self) -> None:
        self.update_primary()  # at once, because a poll may be waiting for the failed primary
        self.servers.wake()

    def poll(self) -> None:
        self.polled, before = time.monotonic(), roles_of(self.views)
        answers = self.servers.poll()
        with suppress(OSError):  # the servers can be watched without the agent
            self.progress.learn(self.notes.record())
        free = {name: view for name, view in answers.items()
                if not is_taken(self.group, view, lambda election: self.leaders.known.get(election, {}).get("leads"))}
        self.views = with_origins(self.group, free, self.progress.record, self.primary)
        for name in answers.keys() - self.views.keys():
            self.servers.exclude(name, Taken("another group uses the server at its address; correct the port, "
                                             "restart that server to move it here, "
                                             "or after a rename remove the old [[leader]] from the agents"))
        self.progress.observe(self.views, self.polled)
        self.update_primary()
        if roles_of(self.views) != before:
            self.changed = time.monotonic()
        if not self.working_primary():
            self.leaders.hurry()

    @property
    def is_calm(self) -> bool:
        ready = sum(view.is_ready for view in self.views.values())
        return ready == len(self.group.members) - 1 and self.working_primary() is not None

    def next_poll(self) -> float:
        """One change is often followed by another, so the pause grows with the time since the last one."""
        is_failing_over = self.servers.term and not self.working_primary()
        longest = FAILOVER_PAUSE if is_failing_over else self.calm_pause if self.is_calm else UNSETTLED_PAUSE
        return self.polled + min(max((self.polled - self.changed) / 2, SHORTEST_PAUSE), longest)

    def working_primary(self) -> View | None:
        views = self.views.values()
        return next((view for view in views if view.address == self.primary and view.works_as_primary), None)

    def coordinator(self) -> tuple[str, int]:
        """The member that leads the election, and its term. ("", 0): there is none, or the agent is down."""
        with suppress(OSError):
            if (leader := self.leaders.get(self.group.election)).get("leads"):
                return leader["member"], leader["epoch"]
        return "", 0

    @property
    def is_named(self) -> bool:
        """Whether clients should use the primary. A coordinator gets the time to replace one that has failed."""
        is_upheld = self.state == "leads" and self.coordinator()[0] and self.views
        until = max(self.worked, self.lived) + self.group.patience if is_upheld else self.worked
        return self.state != "resigned" and time.monotonic() < until + WORKS_SECONDS

    def update_primary(self) -> None:
        with self.lock:
            with suppress(OSError, ValueError):
                self.read_announcement()
            for view in self.views.values():  # they know of a failover also while this agent is down
                if view.works_as_primary and view.epoch > self.epoch and view.epoch >= self.progress.record.epoch:
                    self.primary, self.epoch, self.state = view.address, view.epoch, ""
                if view.address == self.primary and not view.follows:
                    self.lived = max(self.lived, view.seen)
                elif view.follows == self.primary and view.is_linked:
                    self.lived = max(self.lived, view.heard or NEVER)
            if working := self.working_primary():
                self.worked = max(self.worked, working.seen)
            if self.coordinator()[0]:
                self.coordinated = time.monotonic()

    def read_announcement(self) -> None:
        if (leader := self.leaders.get(self.group.name)) and leader["epoch"] >= self.epoch:
            if leader["epoch"] > self.epoch and leader["leads"]:
                self.worked = self.coordinated = time.monotonic()
            self.primary, self.epoch, self.state = split_address(leader["address"]), leader["epoch"], leader["state"]


def roles_of(views: Views) -> list[tuple[object, ...]]:
    return [(view.run, view.follows, view.is_ready, view.works_as_primary, view.is_announced)
            for view in views.values()]
