"""What any program knows about a group, whether it coordinates or not. Threads keep it up to date, so no reader waits."""
import time
from collections.abc import Callable
from contextlib import suppress
from threading import Thread

from hearsay_failover.agent.group import Agent
from hearsay_failover.servers.server import Address, Server, View
from hearsay_failover.settings import Group, split_address

WORKS_SECONDS = 4  # a primary counts as working for this time after it was seen to work, or was announced


class GroupView:
    def __init__(self, group: Group, agent: Agent):
        self.group, self.agent = group, agent
        self.primary: Address | None = None  # the one with the highest epoch, even if it has failed
        self.epoch = 0
        self.state = ""  # of this epoch, as `hearsay leader` shows it
        self.worked = -float("inf")
        self.lived = -float("inf")  # when it was last a primary, even without replicas, or a replica heard of it
        self.servers: dict[str, tuple[View, bool]] = {}  # the last answer of each, and whether it still answers
        self.errors: dict[str, OSError] = {}  # why each last failed to answer
        self.voters: dict[str, tuple[str, bool]] = {}  # the IP address of each, and whether it is up
        self.quorum = 0
        self.is_coordinated = False
        self.coordinated = -float("inf")  # when it last was
        self.connections: dict[str, Server] = {}

    def start(self, on_update: Callable[[], object]) -> None:
        """`on_update` is called ten times a second, by the only thread that changes `primary`, `epoch` and `state`."""
        def repeat(pause: float, work: Callable[..., None], *arguments: object) -> None:
            while True:
                with suppress(OSError):  # the coordinator's loop reports it
                    work(*arguments)
                time.sleep(pause)

        for job in [(0.1, self.read_primary, on_update), (1, self.read_voters), *((0.5, self.read_server, name) for name in self.group.members)]:
            Thread(target=repeat, args=job, daemon=True).start()

    def answering(self) -> list[View]:
        return [view for view, answers in self.servers.copy().values() if answers]

    def working_primary(self) -> View | None:
        return next((view for view in self.answering() if view.address == self.primary and view.works_as_primary), None)

    @property
    def is_named(self) -> bool:
        """Whether clients should use the primary. If there is a coordinator, it gets the time to replace one that has failed."""
        is_upheld = self.state == "leads" and self.is_coordinated and bool(self.answering())
        until = max(self.worked, self.lived) + self.group.patience if is_upheld else self.worked
        return self.state != "resigned" and time.monotonic() < until + WORKS_SECONDS

    def read_primary(self, on_update: Callable[[], object]) -> None:
        with suppress(OSError, ValueError):
            if (leader := self.agent.announced()) and leader["epoch"] >= self.epoch:
                if leader["epoch"] > self.epoch and leader["leads"]:
                    self.worked = self.coordinated = time.monotonic()
                self.primary, self.epoch, self.state = split_address(leader["address"]), leader["epoch"], leader["state"]
        for view in self.answering():  # they know of a failover also while this agent is down
            if view.works_as_primary and view.mark.epoch > self.epoch:
                self.primary, self.epoch, self.state = view.address, view.mark.epoch, ""
            if view.address == self.primary and not view.follows:
                self.lived = max(self.lived, view.seen)
            elif view.follows == self.primary and view.heard_seconds_ago is not None:
                self.lived = max(self.lived, view.seen - view.heard_seconds_ago)
        if working := self.working_primary():
            self.worked = max(self.worked, working.seen)
        on_update()

    def read_voters(self) -> None:
        coordinator, voters = "", {}
        try:
            self.agent.own_name()
            names = self.agent.standing()["voters"]
            self.quorum = len(names) // 2 + 1
            for name in names:
                with suppress(OSError):
                    voters[name] = (self.agent.address_of(name)[0], not self.agent.is_gone(name))
            coordinator, _ = self.agent.coordinator()
            self.voters = voters
            if coordinator:
                self.coordinated = time.monotonic()
        finally:
            self.is_coordinated = bool(coordinator)

    def read_server(self, name: str) -> None:
        was_connected = name in self.connections
        try:
            self.servers[name] = (self.connections.get(name) or self.connect(name)).look(), True
        except OSError as error:
            self.errors[name] = error
            if server := self.connections.pop(name, None):
                server.close()
            if was_connected and not isinstance(error, TimeoutError):  # a failover closes all connections
                self.read_server(name)
            elif name in self.servers:
                self.servers[name] = self.servers[name][0], False

    def connect(self, name: str) -> Server:
        try:
            ip, _ = self.agent.address_of(name)
        except OSError:  # the agent may be restarting
            if name not in self.servers:
                raise
            ip, _ = self.servers[name][0].address
        server = self.connections[name] = Server(name, ip, self.group.members[name], self.group.login)
        server.log_in()
        return server
