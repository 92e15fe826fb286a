"""The faults of one round of `script/soak all`, and their healing."""
import random
import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from functools import partial

from support.soak_fleet import VOTERS, Fleet, Member


class Faults:
    """A round wipes, removes and prunes at most one member each. So the voters never lose a majority of their votes."""

    def __init__(self, fleet: Fleet, chance: random.Random, power_cut: bool) -> None:
        self.fleet, self.chance, self.note = fleet, chance, fleet.journal.note
        self.due: dict[Member | str, tuple[float, Callable[[], None]]] = {}  # when and how each fault ends
        fleet.begin_round()
        if returning := fleet.pruned:
            fleet.pruned = None
            fleet.outsiders.add(returning)
            self.start_with_keys(returning)
        self.mortal = [member for member in fleet.members if member not in fleet.steady]
        # These members are drawn in advance, so that the work can avoid them where the manual promises nothing.
        self.once: list[Callable[[], None]] = [self.power_cut] if power_cut else []
        self.to_prune = self.draw(self.prune, [member for member in self.mortal if member.name not in VOTERS])
        self.to_wipe = self.draw(self.wipe, self.mortal)
        self.to_leave = self.draw(self.leave, self.mortal)
        fleet.lost_disks = fleet.outsiders & {self.to_prune, self.to_wipe}
        chance.shuffle(self.once)
        self.pruner: subprocess.Popen[bytes] | None = None  # the process that accepted the prune

    def draw(self, fault: Callable[[], None], among: list[Member]) -> Member:
        """Chooses the member for a fault, which happens in every second round."""
        member = self.chance.choice([member for member in among if member not in self.fleet.outsiders])
        if self.chance.random() < 0.5:
            self.fleet.outsiders.add(member)
            self.once.append(fault)
        return member

    def run(self, seconds: float) -> None:
        until = time.monotonic() + seconds
        often = [self.kill, self.restart, self.restart, self.pause, self.partition, self.partition, self.reload]
        while time.monotonic() < until:
            time.sleep(self.chance.uniform(0.2, 2.5))
            self.fleet.notice_ends()
            self.end_faults(time.monotonic())
            (self.once.pop() if self.once and self.chance.random() < 0.3 else self.chance.choice(often))()

    def heal(self) -> None:
        self.end_faults(float("inf"))
        self.fleet.notice_ends()
        if self.pruner and self.pruner.poll() is None:
            self.fleet.pruned = self.to_prune  # otherwise the prune may have been lost with the agent that took it
        self.fleet.start(*(member for member in self.fleet.members if not member.up and member is not self.fleet.pruned))
        self.note("healed", f"pruned: {self.fleet.pruned}; outsiders: {self.fleet.outsiders}; killed: {self.fleet.killed}")

    def later(self, what: Member | str, end: Callable[[], None]) -> None:
        self.due[what] = (time.monotonic() + self.chance.choice([0, 1, 3, 6, 12]), end)

    def end_faults(self, now: float) -> None:
        for what, (when, end) in list(self.due.items()):
            if when <= now:
                del self.due[what]
                end()

    def pick(self, among: list[Member]) -> list[Member]:
        """One or two of these members, without those that are down or paused."""
        return [member for member in self.chance.sample(among, self.chance.choice([1, 1, 2])) if member.up and not member.paused]

    def take_down(self, member: Member, how: signal.Signals) -> None:
        self.fleet.end(member, how)
        self.later(member, lambda: self.fleet.start(member))

    def start_with_keys(self, member: Member) -> None:
        member.give_keys(self.fleet.steady[0].keys())
        self.fleet.start(member)

    def kill(self) -> None:
        for member in self.pick(self.mortal):
            self.note("kill", member.name)
            self.take_down(member, signal.SIGKILL)

    def restart(self) -> None:
        for member in self.pick(self.mortal):
            self.note("restart", member.name)
            self.take_down(member, signal.SIGTERM)

    def power_cut(self) -> None:
        self.note("power cut", "all")
        for member in self.fleet.running():
            self.take_down(member, signal.SIGKILL)

    def pause(self) -> None:
        for member in self.pick(self.fleet.members):
            self.note("pause", member.name)
            member.paused = True
            member.agent.process.send_signal(signal.SIGSTOP)
            self.later(member, partial(self.resume, member))

    def resume(self, member: Member) -> None:
        self.note("resume", member.name)
        member.agent.process.send_signal(signal.SIGCONT)
        member.paused = False

    def partition(self) -> None:
        members = self.fleet.members
        side = self.chance.sample(members, self.chance.randint(1, len(members) // 2))
        if side[0].zone and self.chance.random() < 0.6:
            side = [member for member in members if member.zone == side[0].zone]
        rest = [member for member in members if member not in side]
        kind = self.chance.choice(["two-way", "two-way", "one-way", "UDP"])
        deaf, others = self.chance.sample([side, rest], 2)
        self.note(f"{kind} partition", f"{deaf} do not hear {others}")
        rule = "no_datagrams_from" if kind == "UDP" else "nothing_from"
        for member in members:
            unheard = others if member in deaf else [] if kind == "one-way" else deaf
            member.agent.machine.receive(**{rule: [other.agent.ip for other in unheard]})
        self.later("network", self.reconnect)

    def reconnect(self) -> None:
        self.note("reconnect", "all")
        self.fleet.cluster.heal()

    def reload(self) -> None:
        for member in self.pick(self.fleet.members):
            member.reloads += 1
            member.configure()
            self.note("reload", f"{member}: {member.call('POST', '/v1/reload')}")

    def wipe(self) -> None:
        member = self.to_wipe
        self.note("wipe", member.name)
        self.fleet.end(member, signal.SIGKILL)
        self.fleet.killed.add(member)
        shutil.rmtree(member.data)
        with member.events.open("a") as file:
            file.write("wiped\n")
        self.later(member, lambda: self.start_with_keys(member))

    def leave(self) -> None:
        member = self.to_leave
        if member.paused or self.chance.random() < 0.5:
            self.take_down(member, signal.SIGKILL)
            self.force_leave(member, prune=False)
        else:
            self.note("leave", member.name)
            self.take_down(member, signal.SIGINT)

    def prune(self) -> None:
        self.take_down(self.to_prune, signal.SIGKILL)
        if pruner := self.force_leave(self.to_prune, prune=True):
            self.pruner = pruner.agent.process
            del self.due[self.to_prune]

    def force_leave(self, member: Member, prune: bool) -> Member | None:
        """Returns the agent that accepted the command. Agents refuse it until they have found the member failed."""
        for _ in range(15):
            time.sleep(0.2)
            for asked in self.fleet.steady:
                if asked in self.fleet.responsive() and asked.call("POST", "/v1/force-leave", {"name": member.name, "prune": prune}):
                    self.note("prune" if prune else "force-leave", f"{member} on {asked}")
                    return asked
        return None
