"""Gathers the evidence on servers that do not answer: from replicas, from their machines, and from other programs."""
import time
from contextlib import closing, suppress

from hearsay_failover.agent.notes import REQUEST_SECONDS
from hearsay_failover.decisions.facts import View
from hearsay_failover.decisions.liveness import (
    Opinion, Silence, Symptom, Verdict, Witnesses, count_opinions, needs_opinions, reason_for_failure)
from hearsay_failover.decisions.progress import NEVER
from hearsay_failover.group_view import GroupView
from hearsay_failover.messages import log
from hearsay_failover.servers.addresses import knock
from hearsay_failover.servers.errors import symptom_of
from hearsay_failover.servers.server import Server

OPINION_SECONDS = 2  # for a program that reaches the primary to say so, unless a majority has agreed before
LATE_OPINION_SECONDS = 8  # the same if it is known to run on a machine that answers; a busy disk delays its note
SCRIPT_SECONDS = 1  # for a killed script to end


class Detector:
    """Methods raise OSError if the agent fails."""

    def __init__(self, view: GroupView, term: int):
        self.view, self.group, self.servers, self.term = view, view.group, view.servers, term
        self.witnesses = Witnesses(time.monotonic())
        self.machine_answered: dict[str, float] = {}
        self.kill_tried: dict[str, float] = {}  # the outage in which it was, by its beginning
        self.script_killed: dict[str, float] = {}
        self.cut_off = NEVER  # when the primary was last out of reach, and may have been working
        self.doubts, self.doubted = 0, NEVER
        self.is_isolated = False  # from most voters, since it has asked them

    def observe(self) -> None:
        self.witnesses.observe(self.view.views, time.monotonic())
        for name in list(self.servers.outages):
            self.maybe_kill_script(name)
        if self.view.working_primary():
            self.is_isolated, self.doubted = False, NEVER
        last = self.view.progress.record.primary
        is_back = last in self.view.views or symptom_of(self.servers.error_of(last)) is not Symptom.SILENT
        if is_back and not self.group.wait:
            self.view.progress.note_unseen_end(self.cut_off)

    def probe(self, primary: View) -> bool:
        """False: it is slow, or has changed."""
        began = time.monotonic()
        info = self.servers.ask(primary.name, Server.probe)
        if not info or info["role"] != "master" or int(info["connected_slaves"]) != primary.replicas:
            return False
        offset = int(info["master_repl_offset"])
        self.witnesses.saw_offset(primary.name, offset, began)
        self.view.progress.add_sample(began, max(primary.position, (primary.epoch, offset)))
        return True

    def maybe_kill_script(self, name: str) -> None:
        """Ending a script that only reads costs less than a failover. A replica needs it to follow at all."""
        outage = self.servers.outages.get(name)
        if not outage or symptom_of(outage.error) is not Symptom.BUSY or self.kill_tried.get(name) == outage.since:
            return
        if time.monotonic() < outage.since + self.group.patience:
            return
        self.kill_tried[name] = outage.since
        with suppress(OSError), closing(Server(name, self.servers.addresses[name], self.group.login)) as server:
            server.log_in()
            if server.kill_script():
                log(f"a script has kept {name} busy for {self.group.patience:g} s without a write, so it is killed")
                self.script_killed[name] = time.monotonic()

    def reason_for_failure(self, name: str) -> str | None:
        reason = reason_for_failure(self.group, name, self.measure_silence(name))
        self.maybe_kill_script(name)  # patience may have run out just now
        return None if time.monotonic() < self.script_killed.get(name, NEVER) + SCRIPT_SECONDS else reason

    def measure_silence(self, name: str) -> Silence:
        heard, is_heard = self.witnesses.last_heard(self.view.views, self.view.progress.record.epoch)
        since, symptom = max(heard, self.servers.silent_since(name)), symptom_of(self.servers.error_of(name))
        is_member_gone = False
        if symptom is Symptom.SILENT and not is_heard:
            if self.group.silence is None:
                is_member_gone = self.view.agent.is_gone(name)
            if self.group.silence or not self.group.wait:
                self.check_machine_of_primary(name)
        now, machine_since = time.monotonic(), max(since, self.machine_answered.get(name, NEVER))
        return Silence(symptom, now - since, now - machine_since, is_heard, is_member_gone)

    def check_machine_of_primary(self, name: str) -> None:
        with suppress(OSError):  # it is no member any more
            if knock(self.view.agent.address_of(name)) is not None:  # no firewall closes the gossip port
                self.machine_answered[name] = time.monotonic()
            else:
                self.cut_off = time.monotonic()

    def ask_other_programs(self, name: str) -> Verdict:
        """From the first silence on, because a coordinator that alone is cut off cannot know what replicas lack."""
        if not needs_opinions(self.group):
            return Verdict.FAILED
        voters = self.view.agent.standing(self.group.election)["voters"]
        opinions = self.read_opinions(voters)
        if len(opinions) < len(voters) // 2 and not self.reaches_majority(voters, name):
            self.is_isolated = True  # its lease may still run, but the silence of the others says nothing
            return Verdict.OPEN
        if self.is_isolated and not opinions:
            self.is_isolated, self.doubted = False, NEVER  # they are asked again, and get their whole time
            return Verdict.OPEN
        now = time.monotonic()
        for opinion in opinions.values():
            if opinion.works and symptom_of(self.servers.error_of(name)) is Symptom.SILENT:
                self.cut_off = now
            elif not opinion.works:
                self.view.progress.hear_of(opinion.position, now - opinion.seconds_ago, now - opinion.seconds_ago)
        works = [opinion.works for opinion in opinions.values()]
        missing = set(voters) - opinions.keys() - {self.view.agent.member}
        return count_opinions(self.group, len(voters), works, self.are_overdue(missing, works))

    def are_overdue(self, missing: set[str], works: list[bool]) -> bool:
        """Whether it has waited long enough for the opinions of these voters."""
        waited = time.monotonic() - self.doubted
        if waited <= OPINION_SECONDS:
            return False
        # The silence of a program that is only slow must not count as agreement.
        return any(works) or waited > LATE_OPINION_SECONDS or not any(map(self.may_still_answer, sorted(missing)))

    def may_still_answer(self, voter: str) -> bool:
        with suppress(OSError):
            return self.view.notes.has_program(voter) and self.reaches_agent(voter)
        return False

    def reaches_majority(self, voters: list[str], primary: str) -> bool:
        """Of the voters' agents. That of the primary is tried last, because it is the most likely to be silent."""
        missing = len(voters) // 2
        for voter in sorted(set(voters) - {self.view.agent.member}, key=lambda voter: (voter == primary, voter)):
            if missing and self.reaches_agent(voter):
                missing -= 1
        return not missing

    def reaches_agent(self, name: str) -> bool:
        """A refusal does not count, because it may come from a firewall that has cut this machine off."""
        with suppress(OSError):  # it is no member any more
            return bool(knock(self.view.agent.address_of(name)))
        return False

    def read_opinions(self, voters: list[str]) -> dict[str, Opinion]:
        notes = self.view.notes
        with suppress(OSError):  # a full disk must not stop a failover
            if time.monotonic() > self.doubted + REQUEST_SECONDS:
                self.doubts, self.doubted = self.doubts + 1, time.monotonic()
                notes.put("doubt", f"{self.term}.{self.doubts}", REQUEST_SECONDS)
            opinions = {voter: notes.opinion_of(voter) for voter in voters if voter != self.view.agent.member}
            return {voter: opinion for voter, opinion in opinions.items()
                    if opinion and opinion.doubt == f"{self.term}.{self.doubts}"}
        return {}
