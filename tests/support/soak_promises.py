"""The promises of the manual that `script/soak all` checks after each round, when all faults have ended.

A check raises Wrong while its promise does not hold. That is a finding if it lasts for PATIENCE_SECONDS.
"""
import time
from collections import Counter, defaultdict
from collections.abc import Callable
from typing import Any

from support.soak_fleet import PATIENCE_SECONDS, VOTERS, Fleet, Member
from support.soak_work import Version, Work, Write, key_command, version_of


def can_talk(one: Member, other: Member) -> bool:
    return one.keys()[0] in other.keys() and other.keys()[0] in one.keys()


def handled(member: Member) -> list[str]:
    """The events for which its handler ran since its directory was last wiped."""
    return member.events.read_text().rpartition("wiped\n")[2].split()


class Wrong(Exception):
    """A promise does not hold at the moment."""


class Promises:
    def __init__(self, fleet: Fleet) -> None:
        self.fleet, self.journal = fleet, fleet.journal
        self.reported: set[str] = set()
        self.writes: list[Write] = []  # those that may still be the latest of their key
        self.oldest: dict[str, Version] = {}  # for each key, the oldest version that it may have
        self.epoch = 0

    def check_start(self) -> None:
        for check in (self.members, self.leaders):
            self.eventually(check)

    def check_round(self, work: Work) -> None:
        self.work = work
        self.writes += work.writes
        for write in work.writes:
            if write.safe and write.version:
                self.oldest[write.key] = max(write.version, self.oldest.get(write.key, write.version))
        self.let_members_in()
        if self.eventually(self.members):
            for check in (self.kv, self.states, self.services, self.files, self.events, self.queries, self.leaders, self.keys):
                self.eventually(check)
        self.fleet.notice_ends()
        self.check_records()

    def eventually(self, check: Callable[[], None]) -> bool:
        began = time.monotonic()
        while True:
            try:
                check()
            except Wrong as wrong:
                waited = time.monotonic() - began
                if waited > PATIENCE_SECONDS or not all(member.agent.is_running() for member in self.fleet.running()):
                    self.journal.find(f"{check.__name__}, after {waited:.0f} s: {wrong}")
                    return False
                time.sleep(min(0.5 + waited / 10, 3))
            else:
                self.journal.note("check", f"{check.__name__} after {time.monotonic() - began:.1f} s")
                return True

    def report_once(self, text: str) -> None:
        if text not in self.reported:
            self.reported.add(text)
            self.journal.find(text)

    def agreed(self, path: str, view: Callable[[Any], dict[str, Any]]) -> dict[str, Any]:
        """The view of this route that all running agents share."""
        views = {}
        for member in self.fleet.running():
            if (answer := member.call("GET", path)) is None:
                raise Wrong(f"{member} does not answer {path}")
            views[member] = view(answer)
        for key in sorted(set().union(*views.values())):
            opinions = defaultdict(list)
            for member, seen in views.items():
                opinions[repr(seen.get(key))].append(member)
            if len(opinions) > 1:
                raise Wrong(f"{key} is " + ", but ".join(f"{value} on {members}" for value, members in opinions.items()))
        return views.popitem()[1]

    def let_members_in(self) -> None:
        """Gives the present keys to members that are locked out, as an operator would."""
        running = self.fleet.running()
        owed = [member for member in running if member not in self.fleet.outsiders and member.name not in self.work.named]
        if apart := [(one, other) for one in owed for other in owed if one.name < other.name and not can_talk(one, other)]:
            self.journal.find(f"these members cannot read each other, and no key command named them: {apart}")
        ordered = sorted(running, key=lambda member: member not in owed)
        for i, member in enumerate(ordered):
            if not all(can_talk(member, other) for other in ordered[:i]):
                self.journal.note("keys given", f"{member} had {member.keys()}, and gets those of {ordered[0]}")
                member.give_keys(ordered[0].keys())

    def members(self) -> None:
        seen = self.agreed("/v1/members", lambda answer: {
            member["name"]: (member["status"], member["unreachable_since"], member["tags"].get("reloads")) for member in answer["members"]})
        if seen != {member.name: ("alive", None, str(member.reloads)) for member in self.fleet.running()}:
            raise Wrong(f"{self.fleet.running()} are running, but all see {seen}")

    def kv(self) -> None:
        entries = self.agreed("/v1/kv?prefix=soak/", lambda answer: {
            entry["key"]: (entry["value"], version_of(entry["version"])) for entry in answer["entries"]})
        possible = [write for write in self.writes if not write.version or write.version >= self.oldest.get(write.key, write.version)]
        for key in sorted({*self.oldest, *entries}):
            value, version = entries.get(key, (None, None))
            values = {write.value for write in possible if write.key == key}
            if value not in values or (version and version < self.oldest.get(key, version)):
                raise Wrong(f"{key} is {value} of {version}; it must be one of {values}, and not older than {self.oldest.get(key)}")
        # What all have now must stay. Only the pruned member can still bring other writes.
        self.oldest |= {key: version for key, (_, version) in entries.items()}
        self.writes = [write for write in possible if write.value == entries.get(write.key, (None,))[0] or write.member is self.fleet.pruned]

    def states(self) -> None:
        self.agreed("/v1/state?key=soak", lambda answer: {
            state["member"]: (state["generation"], state["keys"].get("soak", {}).get("value")) for state in answer["states"]})

    def services(self) -> None:
        seen = self.agreed("/v1/services/web", lambda answer: {
            f"{one['member']}/{one['id']}": (one["health"], one["member_health"]) for one in answer["instances"]})
        if {name for name, health in seen.items() if name.endswith("/web") and health == ("passing", "passing")} != {
                f"{member}/web" for member in self.fleet.running()}:
            raise Wrong(f"each member has a healthy instance of web, but all see {seen}")

    def files(self) -> None:
        seen = self.agreed("/v1/files?count=false", lambda answer: {file["name"]: (file["sha256"], file["state"]) for file in answer["files"]})
        if any(state != "held" for _, state in seen.values()):
            raise Wrong(f"no member has some of these files: {seen}")

    def events(self) -> None:
        """Agents pass events on from memory. So one is owed if all confirmed it, or if an agent that has it still runs."""
        ran = {member: set(handled(member)) for member in self.fleet.running()}
        kept = set().union(*(events for member, events in ran.items() if member not in self.fleet.restarted))
        owed = {event for event, held in self.work.confirmed.items() if held == len(self.fleet.members) or event in kept}
        excused = self.fleet.killed | self.fleet.outsiders
        if missed := {member: sorted(owed - events) for member, events in ran.items() if member not in excused and owed - events}:
            raise Wrong(f"confirmed, but never handled: {missed}")

    def queries(self) -> None:
        answer = self.fleet.running()[0].call("POST", "/v1/queries", {"name": "soak", "payload": "all"})
        if not answer or answer["answered"] != len(self.fleet.running()):
            raise Wrong(f"not all members answer: {answer}")

    def leaders(self) -> None:
        leader = self.agreed("/v1/leader", lambda answer: {one["name"]: one for one in answer["leaders"]}).get("soak")
        if not leader or not leader["leads"] or "rival" in leader or leader["epoch"] < self.epoch:
            raise Wrong(f"the epoch was {self.epoch}, and all see the leader {leader}")
        self.epoch = leader["epoch"]
        for voter in (member for member in self.fleet.running() if member.name in VOTERS):
            answer = voter.call("GET", "/v1/elections")
            if not answer or answer["elections"][0]["troubles"]:
                raise Wrong(f"{voter} says {answer}")

    def keys(self) -> None:
        """A rotation in the healed cluster succeeds, and finishes those that were interrupted."""
        status, output = key_command(self.fleet.running()[0], "rotate")
        keyrings = {member: tuple(member.keys()) for member in self.fleet.running()}
        if status or len(set().union(*keyrings.values())) != 1:
            raise Wrong(f"`keys rotate` ended with {status}: {output!r}; the members have {keyrings}")

    def check_records(self) -> None:
        """Checks what must never happen, in the logs of agents and handlers."""
        winners = defaultdict(set)
        for member in self.fleet.members:
            with member.agent.log.open(errors="replace") as log:
                for line in log:
                    if "CHECK failed" in line:
                        self.report_once(f"{member} logged: {line.strip()}")
            for event, runs in Counter(handled(member)).items():
                if runs > 1:
                    self.report_once(f"{member} handled the event {event} more than once")
            epochs: dict[str, int] = {}  # by process, because a new one may first hear of an earlier leader
            for line in member.leaders.read_text().splitlines():
                pid, epoch, winner = line.split()
                winners[int(epoch)].add(winner)
                if int(pid) in member.pids and int(epoch) < epochs.get(pid, 0):
                    self.report_once(f"on {member} the epoch fell from {epochs[pid]} to {epoch}")
                epochs[pid] = int(epoch)
        for number, names in winners.items():
            if len(names) > 1:
                self.report_once(f"{sorted(names)} all led in epoch {number}")
