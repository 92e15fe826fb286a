"""Decides which server is the primary, for one term of the elected program.

A write that `WAIT k` has confirmed is on k+1 of the N servers. So any N-k whole servers include one that has it. Once
these are detached, the others are too few to confirm another write, and the greatest position among the detached ones
has all confirmed writes. That server is promoted. This is safe at any moment: a wrong suspicion costs only time.

Each round begins with what the servers say. So a successor needs nothing from a coordinator that stopped halfway.
"""
import sys
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace

from local_agent import Agent
from redis_server import Login, Mark, Refusal, Server, View, cure_for, is_wrong_password

EPOCHS_PER_TERM = 1000  # the coordinator of term 7 gives out the epochs 7000 to 7999
WITNESS_SECONDS = 2  # a primary lives if a replica has heard of it within this time
READY_SECONDS = 3  # a replica that has not heard of its primary for longer is not ready
CANNOT_SAVE = ("cannot save, so it takes no writes as a primary; repair its disk, or continue without it: "
               "CONFIG SET stop-writes-on-bgsave-error no appendonly no")
SWITCH_PAUSE_SECONDS = 10  # after a planned switch for which no replica has caught up


@dataclass(frozen=True)
class Group:
    name: str
    members: list[str]
    port: int
    login: Login
    wait: int
    patience: float


def log(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def best_of(views: Iterable[View]) -> View:
    """The newest data wins. Among equals one that can save, then the priority decides, and then the last primary stays."""
    return max(views, key=lambda view: (view.position, view.can_save, view.priority > 0, -view.priority, view.name == view.mark.primary))


def best_of_restarted(views: list[View]) -> View | None:
    """For too few whole servers, so that any restarted one may alone have a confirmed write. None: nobody can tell."""
    epoch = max(view.mark.epoch for view in views)
    latest = [view for view in views if view.mark.epoch == epoch]
    if len(latest) == 1 or all(view.has_offset for view in latest):
        return best_of(latest)
    # The last primary had every write. After a restart, its file may lack the last ones, which a running replica has.
    last = next((view for view in latest if view.name == view.mark.primary), None)
    return last if last and (last.is_whole or not any(view.has_offset for view in latest)) else None


class Coordinator:
    def __init__(self, group: Group, agent: Agent, term: int):
        self.group, self.agent, self.term = group, agent, term
        self.next_epoch = term * EPOCHS_PER_TERM
        self.threads = ThreadPoolExecutor(len(group.members))
        self.servers: dict[str, Server] = {}  # fenced connections
        self.errors: dict[str, OSError] = {}  # of the servers that did not answer last time
        self.answered = dict.fromkeys(group.members, time.monotonic())
        self.primary: View | None = None  # that this coordinator has announced
        self.epoch = 0  # of that announcement
        self.announced = self.switched = -float("inf")
        self.status = ""
        self.asked_to_yield = ""  # the primary, after SENTINEL FAILOVER

    def close(self) -> None:
        self.threads.shutdown()
        for server in self.servers.values():
            server.close()

    # ---- the servers ----

    def connect(self, name: str) -> Server:
        server = self.servers[name] = Server(name, self.agent.ip_of(name), self.group.port, self.group.login)
        server.log_in()
        server.fence(self.term, lambda: self.agent.term() == self.term)
        for fault in server.faults(self.group.wait):
            log(f"{name}: {fault}")
        return server

    def ask(self, name: str, question: Callable[[Server], View]) -> View | None:
        try:
            view = question(self.servers.get(name) or self.connect(name))
        except OSError as error:
            self.errors[name] = error
            if server := self.servers.pop(name, None):
                server.close()
            return None
        self.errors.pop(name, None)
        self.answered[name] = time.monotonic()
        return replace(view, priority=0) if name == self.asked_to_yield else view

    def ask_all(self, names: Iterable[str], question: Callable[[Server], View]) -> dict[str, View]:
        # A server counts once, also if it has taken over the address of a member that is gone.
        by_run = {view.run: view for view in self.threads.map(lambda name: self.ask(name, question), names) if view}
        return {view.name: view for view in by_run.values()}

    def write_mark(self, name: str, mark: Mark) -> View | None:
        return self.ask(name, lambda server: server.write_mark(mark))

    # ---- a round ----

    def round(self) -> None:
        """Raises OSError if the agent fails."""
        views = self.ask_all(self.group.members, Server.look)
        if strict := next((view for view in views.values() if view.wait > self.group.wait), None):
            return self.give_up(f"{strict.name} has min-replicas-to-write {strict.wait}, and its --wait is {self.group.wait}; make them equal")
        own = views.get(self.primary.name) if self.primary else None
        if self.primary and own and own.run == self.primary.run and not own.follows and not own.mark.epoch:
            log(f"{own.name} has lost its mark, so it is written again; do not run FUNCTION FLUSH")
            self.write_mark(own.name, self.primary.mark)
            return
        mark = max((view.mark for view in views.values()), key=lambda mark: mark.epoch, default=Mark())
        if mark.epoch >= self.next_epoch:
            return self.tell(f"the data has the epoch {mark.epoch}, which is newer than this election; "
                             f"set first_epoch = \"{mark.epoch // EPOCHS_PER_TERM}\" in [[leader]]")
        if self.next_epoch >= (self.term + 1) * EPOCHS_PER_TERM:
            return self.agent.resign(self.term)
        if reason := self.reason_to_replace(mark, views):
            return self.fail_over(views, reason)
        if primary := views.get(mark.primary):
            if not self.has_announced(primary):
                self.begin_epoch(primary, f"{primary.name} stays the primary")
            self.tend(primary, views)
        else:
            self.tell(f"{mark.primary} is the primary, and does not answer the coordinator{self.absent()}")
        if self.primary and time.monotonic() > self.announced + 1:
            self.announce(self.primary, is_new=False)
            self.asked_to_yield = self.primary.name if self.agent.noted("switch") == str(self.epoch) else ""
        if primary and primary.priority == 0:
            self.maybe_switch(primary, views)

    def has_announced(self, primary: View) -> bool:
        return self.primary is not None and (self.primary.run, self.primary.mark.epoch) == (primary.run, primary.mark.epoch)

    def followers(self, primary: View, views: dict[str, View]) -> list[View]:
        return [view for view in views.values() if view.follows == (primary.ip, self.group.port)]

    def reason_to_replace(self, mark: Mark, views: dict[str, View]) -> str | None:
        name = mark.primary
        if not views:
            return "no server answers"
        if name not in self.group.members:
            return f"{name} is not among the servers" if name else "no server has had a primary yet"
        if primary := views.get(name):
            if not primary.is_whole:
                return f"{name} has restarted"
            if primary.follows or primary.mark.epoch != mark.epoch:
                return f"{name} is no primary any more"
            # With k followers, no coordinator can have detached N-k servers behind its back.
            is_proven = self.has_announced(primary) or len(self.followers(primary, views)) >= self.group.wait
            return None if is_proven else f"{name} has too few replicas"
        if any(view.mark.epoch == mark.epoch and view.heard_seconds_ago is not None and view.heard_seconds_ago <= WITNESS_SECONDS
               for view in views.values()):
            return None
        error = self.errors.get(name)
        if isinstance(error, ConnectionRefusedError):
            return f"{name} refuses connections"
        if isinstance(error, Refusal) and str(error).startswith("LOADING"):
            return f"{name} has restarted"
        if time.monotonic() > self.answered[name] + self.group.patience:
            return f"{name} has not answered for {self.group.patience:g} s"
        return f"the machine of {name} is gone" if self.agent.is_gone(name) else None

    def tend(self, primary: View, views: dict[str, View]) -> None:
        """Lets all others follow, and adds restarted ones to the mark: they are whole when that reaches them."""
        followers = self.followers(primary, views)
        strays = [name for name, view in views.items() if view is not primary and view not in followers]
        self.ask_all(strays, lambda server: server.look(("REPLICAOF", primary.ip, self.group.port)))
        mark = replace(primary.mark, runs=primary.mark.runs | {view.name: view.run for view in followers})
        if mark != primary.mark and not self.write_mark(primary.name, mark):
            return self.tell(f"{primary.name} is the primary, and takes no mark: {self.errors[primary.name]}")
        ready = sorted(view.name for view in followers
                       if view.is_whole and view.heard_seconds_ago is not None and view.heard_seconds_ago <= READY_SECONDS)
        disks = "".join(f"; {name} {CANNOT_SAVE}" for name, view in sorted(views.items()) if not view.can_save)
        self.tell(f"{primary.name} is the primary; replicas: {', '.join(ready) or 'none'}{disks}{self.absent()}")

    # ---- a new primary ----

    def are_whole_enough(self, views: dict[str, View]) -> bool:
        """Without `WAIT` nothing is promised, so one whole server will do."""
        return sum(view.is_whole for view in views.values()) >= (len(self.group.members) - self.group.wait if self.group.wait else 1)

    def are_enough(self, views: dict[str, View]) -> bool:
        """If all are there, no better data exists."""
        return len(views) == len(self.group.members) or self.are_whole_enough(views)

    def choose(self, views: dict[str, View]) -> tuple[View | None, bool]:
        """The server to promote, if there is one, and whether that accepts a loss."""
        if self.are_whole_enough(views):
            return best_of(views.values()), False
        best = best_of_restarted(list(views.values())) if views else None
        if best and self.are_enough(views):
            return best, False
        epoch, _, named = self.agent.noted("accept-loss").partition(":")
        return (views.get(named) if named else best) if epoch == str(self.next_epoch) else None, True

    def explain_wait(self, views: dict[str, View], reason: str) -> None:
        if refused := next((error for error in self.errors.values() if is_wrong_password(error)), None):
            return self.give_up(f"servers refuse its password; {cure_for(refused, self.group.port)}")
        if not views:
            return self.tell(f"no primary: {reason}{self.absent()}")
        accept = f"accept a loss: hearsay kv put leaders/{self.group.name}/accept-loss {self.next_epoch}"
        others = "Choose one, and" if self.are_enough(views) else "Start the others, or"
        if not best_of_restarted(list(views.values())):
            return self.tell(f"no primary: {reason}, and nobody can tell which is the newest of {', '.join(map(str, views.values()))}"
                             f"{self.absent()}. {others} {accept}:MEMBER")
        whole = sorted(name for name, view in views.items() if view.is_whole)
        self.tell(f"no primary: {reason}, and too few servers are sure to have all confirmed writes "
                  f"({', '.join(whole) or 'none'}){self.absent()}. {others} {accept}")

    def fail_over(self, views: dict[str, View], reason: str) -> None:
        if self.primary:
            self.primary = None
            self.agent.withdraw(self.epoch)
        best, is_forced = self.choose(views)
        if best:
            views = self.ask_all(views, Server.detach)
            best, is_forced = self.choose(views)
        if not best:
            return self.explain_wait(views, reason)
        mark = Mark(self.next_epoch, best.name, {name: view.run for name, view in views.items()})
        primary = self.ask(best.name, lambda server: server.promote(mark))
        if not primary:
            self.next_epoch += 1  # it may have arrived all the same
            self.tell(f"no primary: {best.name} was not promoted: {self.errors[best.name]}" + ("" if best.can_save else f"; it {CANNOT_SAVE}"))
            return time.sleep(1)
        how = "a loss was accepted" if is_forced else "it has the newest data" if best.has_offset else "it should have the newest data"
        self.begin_epoch(primary, f"{best.name} is promoted, because {reason}; {how} among {', '.join(map(str, views.values()))}")
        self.tend(primary, views | {primary.name: primary})

    def maybe_switch(self, primary: View, views: dict[str, View]) -> None:
        """The primary holds back writes until a willing replica has all of them. So not even unconfirmed ones are lost."""
        willing = [view.name for view in self.followers(primary, views) if view.priority and view.heard_seconds_ago is not None]
        if not willing or not self.are_enough(views) or time.monotonic() < self.switched + SWITCH_PAUSE_SECONDS:
            return
        self.switched = time.monotonic()
        paused = self.ask(primary.name, lambda server: server.look(("CLIENT", "PAUSE", 2000, "WRITE")))
        while paused and time.monotonic() < self.switched + 1:
            if any(view.position >= paused.position for view in self.ask_all(willing, Server.look).values()):
                self.switched = -float("inf")
                return self.fail_over(views, "a client has asked for it" if self.asked_to_yield else f"{primary.name} has replica-priority 0")
            time.sleep(0.01)

    # ---- what the members are told ----

    def begin_epoch(self, primary: View, why: str) -> None:
        self.epoch, self.next_epoch = self.next_epoch, self.next_epoch + 1
        self.asked_to_yield = ""
        self.announce(primary, is_new=True)
        voters = ", ".join(self.agent.standing()["support"])
        line = f"{time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime())} {why}; decided by {self.agent.member} with the votes of {voters}"
        log(f"epoch {self.epoch}: {line}")
        self.note(f"history/{self.epoch}", line)

    def announce(self, primary: View, is_new: bool) -> None:
        self.primary = None  # if the agent refuses, the next round takes a new epoch
        self.agent.announce(self.epoch, primary.ip, self.group.port, is_new)
        self.primary, self.announced = primary, time.monotonic()

    def give_up(self, fault: str) -> None:
        """This program is set up wrongly. Another one may do better."""
        self.tell(f"the program on {self.agent.member} does not coordinate: {fault}")
        self.agent.resign(self.term)

    def absent(self) -> str:
        return "".join(f"; {name}: {error.strerror or error}" for name, error in sorted(self.errors.items()))

    def tell(self, status: str) -> None:
        if status != self.status:
            self.status = status
            log(status)
            self.note("status", status)

    def note(self, key: str, text: str) -> None:
        """A full disk must not stop a failover."""
        try:
            self.agent.note(key, text)
        except OSError as error:
            log(str(error))
