"""Decides which server is the primary, for one term of the elected program.

A write that `WAIT k` has confirmed is on k+1 of the N servers. So any N-k whole servers include one that has it. Once
these are detached, the others are too few to confirm another write, and the greatest position among the detached ones
has all confirmed writes. That server is promoted. This is safe at any moment: a wrong suspicion costs only time.

Each round begins with what the servers say. So a successor needs nothing from a coordinator that stopped halfway.
"""
import time
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import replace

from hearsay_failover.servers.connections import Connections
from hearsay_failover.decisions.liveness import Liveness
from hearsay_failover.agent.group import Agent
from hearsay_failover.messages import log, option
from hearsay_failover.servers.server import Mark, Server, View, advice_for, is_wrong_password
from hearsay_failover.settings import Group

EPOCHS_PER_TERM = 1000  # the coordinator of term 7 gives out the epochs 7000 to 7999
READY_SECONDS = 3  # a replica that has not heard of its primary for longer is not ready
CANNOT_SAVE = ("cannot save, so it takes no writes as a primary; repair its disk, or continue without it: "
               "CONFIG SET stop-writes-on-bgsave-error no appendonly no")
BLIND_SECONDS = 6  # by then, programs that reach no server have stopped naming the primary
SWITCH_PAUSE_SECONDS = 10  # after a planned switch for which no replica has caught up


def best_of(views: Iterable[View], here: str = "") -> View:
    """The newest data wins. Among equals: one that can save, the priority, the last primary, and one that is not `here`."""
    return max(views, key=lambda view: (view.position, view.can_save, view.priority > 0, -view.priority,
                                        view.name == view.mark.primary, view.name != here))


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
        self.servers, self.liveness = Connections(group, agent, term), Liveness(group, agent)
        self.reached = time.monotonic()  # when any server last answered
        self.primary: View | None = None  # that this coordinator has announced
        self.epoch = 0  # of that announcement
        self.announced = self.switched = -float("inf")
        self.status = ""
        self.asked_to_yield = ""  # the primary, after SENTINEL FAILOVER

    def close(self) -> None:
        self.servers.close()

    def write_mark(self, name: str, mark: Mark) -> View | None:
        return self.servers.ask(name, lambda server: server.write_mark(mark))

    # ---- a round ----

    def round(self) -> None:
        """Raises OSError if the agent fails."""
        views = self.servers.poll()
        self.liveness.observe(views)
        if views:
            self.reached = time.monotonic()
        if strict := next((view for view in views.values() if view.wait > self.group.wait), None):
            return self.give_up(f"{strict.name} has min-replicas-to-write {strict.wait}, and its {option('wait')} is {self.group.wait}; make them equal")
        own = views.get(self.primary.name) if self.primary else None
        if self.primary and own and own.run == self.primary.run and not own.follows and not own.mark.epoch:
            log(f"{own.name} has lost its mark, so it is written again; do not run FUNCTION FLUSH")
            self.write_mark(own.name, self.primary.mark)
            return
        mark = max((view.mark for view in views.values()), key=lambda mark: mark.epoch, default=Mark())
        newest = mark.epoch if self.primary else max(mark.epoch, (self.agent.announced() or {}).get("epoch", 0))
        if newest >= self.next_epoch:  # the voters have lost their files
            return self.give_up(f"the group has had the epoch {newest}, which is newer than this election. Elections repeat until they "
                                f"catch up; to skip them, set first_epoch = \"{newest // EPOCHS_PER_TERM}\" in [[leader]] and reload")
        if self.next_epoch >= (self.term + 1) * EPOCHS_PER_TERM:
            return self.agent.resign(self.term)
        if not mark.epoch and (running := self.running_primary(views)):
            return self.take_over(running, views)
        if reason := self.reason_to_replace(mark, views):
            return self.fail_over(views, reason)
        if not (primary := views.get(mark.primary)):
            return self.tell(f"{mark.primary} is the primary, and does not answer the coordinator{self.absent()}")
        if not self.has_announced(primary):
            self.begin_epoch(primary, f"{primary.name} stays the primary")
        self.tend(primary, views)
        if time.monotonic() > self.announced + 1:
            self.announce(primary)
            self.restore_status()
            asked = self.agent.noted("switch")
            self.asked_to_yield = primary.name if asked.isdecimal() and mark.epoch <= int(asked) <= self.epoch else ""
            if primary.name == self.agent.member and self.agent.noted("relief") == str(self.term):
                log("the primary is on this machine, so another program will coordinate")
                return self.agent.resign(self.term)
        if primary.priority == 0 or self.asked_to_yield:
            self.maybe_switch(primary, views)

    def has_announced(self, primary: View) -> bool:
        return self.primary is not None and (self.primary.run, self.primary.mark.epoch) == (primary.run, primary.mark.epoch)

    def followers(self, primary: View, views: dict[str, View]) -> list[View]:
        return [view for view in views.values() if view.follows == primary.address]

    def reason_to_replace(self, mark: Mark, views: dict[str, View]) -> str | None:
        name = mark.primary
        if not views:
            return "no server answers"
        if name not in self.group.members:
            return f"{name} is not among the servers" if name else "no server has data from a primary"
        if primary := views.get(name):
            if not primary.is_whole:
                return f"{name} has restarted"
            if primary.follows or primary.mark.epoch != mark.epoch:
                return f"{name} is no primary any more"
            # With k followers, no coordinator can have detached N-k servers behind its back.
            is_proven = self.has_announced(primary) or sum(view.copies(primary) for view in views.values()) >= self.group.wait
            return None if is_proven else f"{name} has too few replicas"
        return self.liveness.failure(mark, views, self.servers.errors.get(name))

    def tend(self, primary: View, views: dict[str, View]) -> None:
        """Lets all others follow, and adds restarted ones to the mark: they are whole when that reaches them."""
        followers = self.followers(primary, views)
        strays = [name for name, view in views.items() if view is not primary and view not in followers]
        # Those that follow it under another name change one by one, so that it keeps enough replicas to take writes.
        renamed = [name for name in strays if views[name].copies(primary)]
        self.servers.ask_all(set(strays) - set(renamed[1:]), lambda server: server.look(("REPLICAOF", *primary.address)))
        mark = replace(primary.mark, runs=primary.mark.runs | {view.name: view.run for view in followers})
        if mark != primary.mark and not self.write_mark(primary.name, mark):
            return self.tell(f"{primary.name} is the primary, and takes no mark: {self.servers.errors[primary.name]}")
        ready = sorted(view.name for view in followers
                       if view.is_whole and view.heard_seconds_ago is not None and view.heard_seconds_ago <= READY_SECONDS)
        disks = "".join(f"; {name} {CANNOT_SAVE}" for name, view in sorted(views.items()) if not view.can_save)
        unlinked = ", ".join(view.name for view in followers if view.heard_seconds_ago is None)
        links = f"; still connecting or copying: {unlinked} (if that lasts, run --check)" if unlinked else ""
        self.tell(f"{primary.name} is the primary; replicas: {', '.join(ready) or 'none'}{disks}{links}{self.absent()}")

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
            return best_of(views.values(), self.agent.member), False
        best = best_of_restarted(list(views.values())) if views else None
        if best and self.are_enough(views):
            return best, False
        epoch, _, named = self.agent.noted("accept-loss").partition(":")
        return (views.get(named) if named else best) if epoch == str(self.next_epoch) else None, True

    def explain_wait(self, views: dict[str, View], reason: str) -> None:
        for name, error in self.servers.failures():
            if is_wrong_password(error):
                return self.give_up(f"servers refuse its password; {advice_for(error, self.group.members[name])}")
        is_named = (self.agent.announced() or {}).get("leads")
        if not views:
            if time.monotonic() > self.reached + BLIND_SECONDS and is_named:
                return self.give_up(f"it reaches no server, but another program names a primary{self.absent()}")
            return self.tell(f"no primary: {reason}{self.absent()}")
        accept = f"accept a loss: hearsay kv put leaders/{self.group.name}/accept-loss {self.next_epoch}"
        others = "Choose one, and" if self.are_enough(views) else "Start the others, or"
        if is_named:
            others = f"The last primary may still work for other machines, so check that first. {others}"
        if not best_of_restarted(list(views.values())):
            return self.tell(f"no primary: {reason}, and nobody can tell which is the newest of {', '.join(map(str, views.values()))}"
                             f"{self.absent()}. {others} {accept}:MEMBER")
        whole = sorted(name for name, view in views.items() if view.is_whole)
        self.tell(f"no primary: {reason}, and too few servers are sure to have all confirmed writes "
                  f"({', '.join(whole) or 'none'}){self.absent()}. {others} {accept}")

    def withdraw(self, views: dict[str, View]) -> None:
        """Only when no server can be promoted, so that a failover leaves no gap between the old address and the new one.

        Silence is no proof here, because this machine may be the one that is cut off. Then each program judges for itself.
        """
        failed = {view.address for view in views.values() if not view.works_as_primary}
        failed |= {(self.agent.address_of(name)[0], self.group.members[name])
                   for name, error in self.servers.failures() if views and isinstance(error, ConnectionRefusedError)}
        self.agent.withdraw(failed, below=self.next_epoch)

    def running_primary(self, views: dict[str, View]) -> View | None:
        """Of a group that Sentinel or a person has set up. A server that does not answer might have other data."""
        primaries = [view for view in views.values() if not view.follows]
        if len(views) < len(self.group.members) or len(primaries) != 1:
            return None
        primary, = primaries
        # One that has just restarted may be empty, and its replicas may not have copied that yet.
        is_copied = all(view is primary or not view.keys or (view.copies(primary) and (primary.keys or view.history == primary.history))
                        for view in views.values())
        return primary if is_copied else None

    def take_over(self, running: View, views: dict[str, View]) -> None:
        """No role changes, and no client notices."""
        if primary := self.write_mark(running.name, Mark(self.next_epoch, running.name, {name: view.run for name, view in views.items()})):
            return self.begin_epoch(primary, f"{primary.name} stays the primary of a running group, which is taken over")
        self.next_epoch += 1  # it may have arrived all the same
        self.tell(f"{running.name} is the primary, and takes no mark{self.absent()}")
        time.sleep(1)

    def fail_over(self, views: dict[str, View], reason: str) -> None:
        self.primary = None
        best, is_forced = self.choose(views)
        if best:
            views = {name: replace(view, priority=0) if name == self.asked_to_yield else view
                     for name, view in self.servers.ask_all(views, Server.detach).items()}
            best, is_forced = self.choose(views)
        if not best:
            self.withdraw(views)
            return self.explain_wait(views, reason)
        mark = Mark(self.next_epoch, best.name, {name: view.run for name, view in views.items()})
        primary = self.servers.ask(best.name, lambda server: server.promote(mark))
        if not primary:
            self.next_epoch += 1  # it may have arrived all the same
            self.tell(f"no primary: {best.name} was not promoted: {self.servers.errors[best.name]}" + ("" if best.can_save else f"; it {CANNOT_SAVE}"))
            self.withdraw(views)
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
        paused = self.servers.ask(primary.name, lambda server: server.look(("CLIENT", "PAUSE", 2000, "WRITE")))
        while paused and time.monotonic() < self.switched + 1:
            if any(view.position >= paused.position for view in self.servers.ask_all(willing, Server.look).values()):
                self.switched = -float("inf")
                return self.fail_over(views, "a client has asked for it" if self.asked_to_yield else f"{primary.name} has replica-priority 0")
            time.sleep(0.01)

    # ---- what the members are told ----

    def begin_epoch(self, primary: View, why: str) -> None:
        self.epoch, self.next_epoch = self.next_epoch, self.next_epoch + 1
        self.asked_to_yield = ""
        self.announce(primary)
        voters = ", ".join(self.agent.standing()["support"])
        line = f"{time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime())} {why}; decided by {self.agent.member} with the votes of {voters}"
        log(f"epoch {self.epoch}: {line}")
        self.note(f"history/{self.epoch}", line)

    def announce(self, primary: View) -> None:
        self.primary = None  # if the agent refuses, the next round takes a new epoch
        self.agent.announce(self.epoch, primary.address)
        self.primary, self.announced = primary, time.monotonic()

    def give_up(self, fault: str) -> None:
        """This program is set up wrongly. Another one may do better."""
        self.tell(f"the program on {self.agent.member} does not coordinate: {fault}")
        self.agent.resign(self.term)

    def absent(self) -> str:
        return "".join(f"; {name}: {error.strerror or error}" for name, error in self.servers.failures())

    def tell(self, status: str) -> None:
        if status != self.status:
            self.status = status
            log(status)
            self.note("status", status)

    def restore_status(self) -> None:
        """The last status of a coordinator that was cut off arrives late, and can replace this one."""
        with suppress(OSError):
            if self.agent.noted("status") != self.status.strip():
                self.agent.note("status", self.status)

    def note(self, key: str, text: str) -> None:
        """A full disk must not stop a failover."""
        try:
            self.agent.note(key, text)
        except OSError as error:
            log(str(error))
