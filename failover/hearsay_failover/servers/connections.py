"""A coordinator's fenced connections to all servers. One that does not answer delays the others only once."""
from collections.abc import Callable, Iterable
from concurrent.futures import Future, ThreadPoolExecutor, wait

from hearsay_failover.agent.group import Agent
from hearsay_failover.messages import log, name_thread, thread_prefix
from hearsay_failover.servers.server import Server, View
from hearsay_failover.settings import Group

RETRY_SECONDS = 0.02  # how long a round waits for a server that did not answer last time


class Connections:
    def __init__(self, group: Group, agent: Agent, term: int):
        self.group, self.agent, self.term = group, agent, term
        self.threads = ThreadPoolExecutor(len(group.members), initializer=name_thread, initargs=(thread_prefix(),))
        self.servers: dict[str, Server] = {}
        self.errors: dict[str, OSError] = {}  # of the servers that did not answer last time
        self.retries: dict[str, Future[View | None]] = {}  # nothing else may use these servers meanwhile
        self.faults: dict[str, list[str]] = {}  # that were logged

    def close(self) -> None:
        self.threads.shutdown()
        for server in self.servers.values():
            server.close()

    def connect(self, name: str) -> Server:
        server = self.servers[name] = Server(name, self.agent.address_of(name)[0], self.group.members[name], self.group.login)
        server.log_in()
        server.fence(self.term, lambda: self.agent.term() == self.term)
        logged, self.faults[name] = self.faults.get(name, []), server.faults(self.group.wait)
        for fault in self.faults[name]:
            if fault not in logged:
                log(f"{name}: {fault}")
        return server

    def ask(self, name: str, question: Callable[[Server], View]) -> View | None:
        """REQUIRES: the server has answered the last poll()."""
        try:
            view = question(self.servers.get(name) or self.connect(name))
        except OSError as error:
            self.errors[name] = error
            if server := self.servers.pop(name, None):
                server.close()
            return None
        self.errors.pop(name, None)
        return view

    def ask_all(self, names: Iterable[str], question: Callable[[Server], View]) -> dict[str, View]:
        # A server counts once, also if it has taken over the address of a member that is gone.
        by_run = {view.run: view for view in self.threads.map(lambda name: self.ask(name, question), names) if view}
        return {view.name: view for view in by_run.values()}

    def poll(self) -> dict[str, View]:
        """What the servers say now. Those that have failed take part again once they have answered in the background."""
        for name in self.errors.copy().keys() - self.retries.keys():
            self.retries[name] = self.threads.submit(self.ask, name, Server.look)
        done, _ = wait(self.retries.values(), RETRY_SECONDS)
        absent = {name for name, retry in self.retries.items() if retry not in done or not retry.result()}
        self.retries = {name: retry for name, retry in self.retries.items() if retry not in done}
        return self.ask_all([name for name in self.group.members if name not in absent], Server.look)

    def failures(self) -> list[tuple[str, OSError]]:
        return sorted(self.errors.copy().items())
