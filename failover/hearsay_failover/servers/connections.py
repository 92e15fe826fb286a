"""Lasting connections to all servers of a group. One that does not answer delays the others only once."""
import select
import socket
import time
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import dataclass
from typing import TypeVar

from hearsay_failover.agent.client import Agent
from hearsay_failover.decisions.facts import Address, View, Views
from hearsay_failover.decisions.progress import NEVER
from hearsay_failover.servers.addresses import find_server
from hearsay_failover.servers.errors import Refusal, is_closed
from hearsay_failover.servers.protocol import ANSWER_SECONDS
from hearsay_failover.servers.server import Server
from hearsay_failover.settings import Group

RETRY_SECONDS = 0.02  # how long a poll waits for a server that did not answer last time
SLOW_SECONDS_MAX = 15  # after which a silent connection is replaced
THREADS_MAX = 100  # they are made on demand; attempts of earlier terms may still occupy some
Answer = TypeVar("Answer")


@dataclass(frozen=True)
class Outage:
    error: OSError
    since: float  # the first request without an answer


class Connections:
    """Belongs to one thread, except for wake()."""

    def __init__(self, group: Group, agent: Agent):
        self.group, self.agent = group, agent
        self.term: int | None = None  # with one, the connections are fenced
        self.threads = ThreadPoolExecutor(THREADS_MAX)
        self.servers: dict[str, Server] = {}
        self.connecting: dict[str, Future[Server]] = {}
        self.addresses: dict[str, Address] = {}  # the last known ones
        self.outages: dict[str, Outage] = {}
        self.answered: dict[str, float] = {}  # in the background, however slowly
        self.starting: set[str] = set()  # they have refused connections, and now accept one
        self.wakeup, self.waker = socket.socketpair()

    def set_term(self, term: int | None) -> None:
        if term == self.term:
            return
        self.term = term
        for server in self.servers.values():
            server.close()
        for attempt in self.connecting.values():
            attempt.add_done_callback(lambda done: None if done.exception() else done.result().close())
        self.servers, self.connecting = {}, {}

    def locate(self, name: str) -> Address:
        if name in self.outages or name not in self.addresses:
            try:
                self.addresses[name] = find_server(self.group, self.agent, name)
            except OSError:  # the agent or DNS may be down
                if name not in self.addresses:
                    raise
        return self.addresses[name]

    @contextmanager
    def patiently(self, server: Server) -> Iterator[None]:
        """For the background, where a server may take longer to answer than a poll allows."""
        with ExitStack() as on_error:
            on_error.callback(server.close)
            server.socket.settimeout(min(max(self.group.patience, ANSWER_SECONDS), SLOW_SECONDS_MAX))
            yield
            server.socket.settimeout(ANSWER_SECONDS)
            self.answered[server.name] = time.monotonic()
            on_error.pop_all()

    def connect(self, name: str, term: int | None) -> Server:
        """Succeeds only if the server can be used."""
        server = Server(name, self.locate(name), self.group.login)
        if isinstance(self.error_of(name), ConnectionRefusedError):
            self.starting.add(name)
        with self.patiently(server):
            server.log_in()
            server.introduce(term)
        if term:
            with self.patiently(server):
                server.fence(term, lambda: self.agent.term(self.group.election) == term)
        with self.patiently(server):
            server.look()
        return server

    def await_look(self, server: Server) -> Server:
        with self.patiently(server):
            server.finish_look()
        return server

    def finish_look(self, server: Server) -> View | None:
        if server.answers_in_time():
            return server.finish_look()
        self.note_outage(server.name, TimeoutError("timed out"), server.asked)
        self.connecting[server.name] = self.threads.submit(self.await_look, self.servers.pop(server.name))
        self.connecting[server.name].add_done_callback(lambda _: self.wake())
        return None

    def connect_all(self) -> None:
        began = time.monotonic()
        missing = self.group.members.keys() - self.servers.keys() - self.connecting.keys()
        attempts = {name: self.threads.submit(self.connect, name, self.term) for name in missing}
        wait([attempt for name, attempt in attempts.items() if name not in self.outages], ANSWER_SECONDS)
        for late in wait(attempts.values(), RETRY_SECONDS).not_done:
            late.add_done_callback(lambda done: None if done.exception() else self.wake())
        self.connecting |= attempts
        for name, attempt in list(self.connecting.items()):
            if not attempt.done():
                self.outages.setdefault(name, Outage(TimeoutError("timed out"), began))
                if name in self.starting:  # while it loads, it may take long to say so
                    self.note_outage(name, Refusal("LOADING perhaps: it refused connections, and is silent"), began)
                continue
            self.starting.discard(name)
            try:
                self.servers[name] = self.connecting.pop(name).result()
            except OSError as error:
                self.note_outage(name, error, began)

    def note_outage(self, name: str, error: OSError, since: float) -> None:
        self.outages[name] = Outage(error, self.outages[name].since if name in self.outages else since)

    def ask(self, name: str, question: Callable[[Server], Answer]) -> Answer | None:
        """Uses only the connection of the last poll. Every change of a role closes that of all other programs, so a
        command that is based on an outdated view never arrives."""
        if not (server := self.servers.get(name)):
            return None
        try:
            return question(server)
        except OSError as error:
            self.note_outage(name, error, server.asked)
            self.servers.pop(name).close()
            return None

    def ask_all(self, names: Iterable[str], question: Callable[[Server], View]) -> Views:
        return {view.name: view for view in self.threads.map(lambda name: self.ask(name, question), names) if view}

    def poll(self) -> Views:
        """What the servers say now. Those that have failed take part again once they answer in the background."""
        connected = list(self.servers)
        views = self.look_at_all()
        # Failovers close connections, so that alone is no outage.
        if closed := [name for name in connected if name in self.outages and is_closed(self.outages[name].error)]:
            for name in closed:
                del self.outages[name]
            views = self.look_at_all()
        # A server counts once, also if it has taken over the address of a member that is gone.
        by_run = {view.run: view for view in sorted(views, key=lambda view: view.is_whole)}
        return {view.name: view for view in views if by_run[view.run] is view}

    def look_at_all(self) -> list[View]:
        if len(self.servers) < len(self.group.members):
            self.connect_all()
        for name in self.group.members:
            self.ask(name, Server.begin_look)
        views = [view for name in self.group.members if (view := self.ask(name, self.finish_look))]
        for view in views:
            self.outages.pop(view.name, None)
        return views

    def exclude(self, name: str, error: OSError) -> None:
        """The server answers, but must not be used. Its member may have another address by now."""
        self.note_outage(name, error, time.monotonic())
        self.servers.pop(name).close()

    def wake(self) -> None:
        with suppress(BlockingIOError):
            self.waker.send(b".", socket.MSG_DONTWAIT)

    def sleep(self, until: float) -> bool:
        """False: it ended early, by wake() or because a server has closed its connection."""
        events = select.poll()
        for descriptor in (self.wakeup, *(server.socket for server in self.servers.values())):
            events.register(descriptor, select.POLLIN)
        ready = dict(events.poll(max(1000 * (until - time.monotonic()), 0)))
        if self.wakeup.fileno() in ready:
            self.wakeup.recv(4096)
        return not ready

    def silent_since(self, name: str) -> float:
        outage = self.outages.get(name)
        return max(outage.since if outage else NEVER, self.answered.get(name, NEVER))

    def error_of(self, name: str) -> OSError | None:
        return outage.error if (outage := self.outages.get(name)) else None

    def describe_outages(self) -> str:
        return "".join(f"; {name}: {error.strerror or error}" for name in self.group.members
                       if (error := self.error_of(name)))
