"""Carries out the step of each round, up to a failover: detach, compare, promote, and let the others follow."""
import time
from contextlib import suppress
from dataclasses import replace

from hearsay_failover.coordinator.announcer import Announcer
from hearsay_failover.coordinator.detector import Detector
from hearsay_failover.coordinator.upkeep import Upkeep
from hearsay_failover.decisions.facts import Mark, View, Views
from hearsay_failover.decisions.liveness import Symptom, Verdict
from hearsay_failover.decisions.origin import with_origins
from hearsay_failover.decisions.progress import NEVER
from hearsay_failover.decisions.promotion import Blocked, choose, chosen_by_operator
from hearsay_failover.decisions.replicas import followers_of
from hearsay_failover.decisions.status import (
    CANNOT_SAVE, describe_block, describe_choice, describe_servers, describe_way_out)
from hearsay_failover.decisions.steps import Action, Situation, is_announced, next_step
from hearsay_failover.group_view import GroupView
from hearsay_failover.messages import log
from hearsay_failover.servers.errors import advice_for, is_wrong_password, symptom_of
from hearsay_failover.servers.server import Server

SETTLE_SECONDS = 1  # a coordinator stays for this time after a promotion, and pauses for it after one has failed
CATCH_UP_SECONDS = 1  # for a replica in a planned switch
SWITCH_PAUSE_SECONDS = 10  # after a planned switch for which no replica has caught up
PROBE_PAUSE_SECONDS_MIN = 0.1
UNWATCHED_SECONDS_MAX = 0.25  # without `wait`, a primary still takes writes when it has lost its replicas


class Coordinator:
    """Methods raise OSError if the agent fails."""

    def __init__(self, view: GroupView, term: int):
        self.view, self.term = view, term
        self.group, self.servers, self.progress = view.group, view.servers, view.progress
        self.announcer, self.detector = Announcer(view, term), Detector(view, term)
        self.upkeep = Upkeep(view, self.announcer)
        self.switch_failed = NEVER

    def round(self) -> None:
        views, announcer = self.view.views, self.announcer
        self.detector.observe()
        step = next_step(self.group, Situation(views, self.progress.record, self.term, announcer.next_epoch,
                                               self.view.epoch, self.progress.mark, announcer.primary))
        match step.action:
            case Action.RESIGN:
                announcer.give_up(step.reason)
            case Action.RESTORE_MARK:
                log(f"{step.primary} has lost its mark, so it is written again; do not run FUNCTION FLUSH")
                self.servers.ask(step.primary, lambda server: server.write_mark(self.progress.mark))
            case Action.TAKE_OVER:
                self.take_over(views[step.primary], views)
            case Action.REPLACE:
                self.fail_over(views, step.reason)
            case Action.SUSPECT:
                self.suspect(step.primary, views)
            case Action.KEEP:
                self.keep(views[step.primary], views)

    def sleep(self, until: float) -> None:
        """Meanwhile it probes the primary, so that silence is measured to a tenth of its limit."""
        pause = max(self.group.down_after / 10, PROBE_PAUSE_SECONDS_MIN)
        if not self.group.wait:
            pause = min(pause, UNWATCHED_SECONDS_MAX)
        if primary := self.view.working_primary():
            while (due := time.monotonic() + pause) < until:
                if not self.servers.sleep(due) or not self.detector.probe(primary):
                    return
        self.servers.sleep(until)

    def read_note(self, key: str) -> str:
        with suppress(OSError):  # the store must not stop a failover
            return self.view.notes.get(key)
        return ""

    # ---- the primary answers ----

    def take_over(self, running: View, views: Views) -> None:
        """No role changes, and no client notices."""
        mark = self.make_mark(running, views)
        if primary := self.servers.ask(running.name, lambda server: server.write_mark(mark)):
            why = f"{primary.name} stays the primary of a running group, which is taken over"
            return self.announcer.begin_epoch(mark.epoch, primary, why)
        self.announcer.tell(f"{running.name} is the primary, and takes no mark{self.servers.describe_outages()}")
        time.sleep(SETTLE_SECONDS)

    def keep(self, primary: View, views: Views) -> None:
        announcer = self.announcer
        if not is_announced(primary, announcer.primary):
            announcer.begin_epoch(announcer.take_epoch(), primary, f"{primary.name} stays the primary")
        announcer.uphold(primary)
        self.upkeep.tend(primary, views)
        asked = self.read_note("switch")
        is_settled = time.monotonic() > announcer.epoch_began + SETTLE_SECONDS
        if is_settled and primary.name == self.view.agent.member and self.read_note("relief") == str(self.term):
            log("the primary is on this machine, so another program will coordinate")
            announcer.resign()
        elif asked.isdecimal() and primary.epoch <= int(asked) <= announcer.epoch:
            self.maybe_switch(primary, views, "a client has asked for it")
        elif primary.priority == 0:
            self.maybe_switch(primary, views, f"{primary.name} has replica-priority 0")

    def maybe_switch(self, primary: View, views: Views, reason: str) -> None:
        """The primary holds back writes until a willing replica has all. So not even unconfirmed ones are lost."""
        began = time.monotonic()
        willing = [view.name for view in followers_of(primary, views) if view.priority and view.is_ready]
        if not willing or began < self.switch_failed + SWITCH_PAUSE_SECONDS or isinstance(self.choose(views), Blocked):
            return
        pause = ("CLIENT", "PAUSE", 2000 * CATCH_UP_SECONDS, "WRITE")
        paused = self.servers.ask(primary.name, lambda server: server.look(pause))
        while paused and time.monotonic() < began + CATCH_UP_SECONDS:
            if any(view.position >= paused.position for view in self.servers.ask_all(willing, Server.look).values()):
                return self.fail_over(views, reason, yielding=primary.name)
            time.sleep(0.01)
        log(f"{primary.name} stays the primary for now, because no replica has caught up for the switch")
        self.switch_failed = began

    # ---- the primary has failed ----

    def suspect(self, name: str, views: Views) -> None:
        verdict, reason = self.detector.ask_other_programs(name), self.detector.reason_for_failure(name)
        outages = self.servers.describe_outages()
        if reason and verdict is Verdict.FAILED:
            self.fail_over(views, reason)
        elif verdict is Verdict.WORKS:
            self.announcer.give_up(f"it does not reach the primary, but other programs do{outages}")
        else:
            quorum = f"; a failover needs {self.group.quorum} programs that agree (quorum)" if self.group.quorum else ""
            self.announcer.tell(f"{name} is the primary, and does not answer the coordinator{outages}{quorum}")

    def choose(self, views: Views) -> View | Blocked:
        stopped, last = self.progress.stopped, self.progress.record.primary
        is_loading = symptom_of(self.servers.error_of(last)) is Symptom.LOADING
        may_return = is_loading or stopped is None or time.monotonic() < stopped + self.group.down_after
        lags = {name: self.progress.lag_of(view) for name, view in views.items()}
        return choose(self.group, views, lags, may_return, self.view.agent.member)

    def choose_or_obey(self, views: Views) -> tuple[View | Blocked, str]:
        """The server to promote, and the words for the history."""
        if isinstance(best := self.choose(views), View):
            return best, describe_choice(self.group, best, views, self.progress.seen_lag_of(best))
        chosen = chosen_by_operator(views, self.read_note("accept-loss"), self.announcer.next_epoch)
        return chosen or best, "a loss was accepted"

    def fail_over(self, views: Views, reason: str, yielding: str = "") -> None:
        self.announcer.primary = None
        best, how = self.choose_or_obey(views)
        if isinstance(best, View):
            if self.view.agent.term(self.group.election) != self.term:
                return self.view.leaders.refresh()
            views = self.detach(views, yielding)
            best, how = self.choose_or_obey(views)  # only now do the positions stand still
        if isinstance(best, View):
            return self.promote(best, views, f"because {reason}; {how} among {describe_servers(views)}")
        if best is not Blocked.BEHIND:
            self.withdraw(views)
        self.explain_wait(views, reason, best)

    def detach(self, views: Views, yielding: str) -> Views:
        detached = with_origins(self.group, self.servers.ask_all(views, Server.detach), self.progress.record, None)
        # Some origins could be told only while the primary worked.
        return {name: replace(view, origin=views[name].origin if view.mark == views[name].mark else view.origin,
                              priority=0 if name == yielding else view.priority) for name, view in detached.items()}

    def make_mark(self, primary: View, views: Views) -> Mark:
        former = {*primary.mark.former, primary.mark.primary, self.progress.record.primary} - {primary.name}
        runs = {name: view.run for name, view in views.items()}
        return self.upkeep.with_group(Mark(self.announcer.take_epoch(), primary.name, runs,
                                           former=tuple(sorted(former & self.group.members.keys()))))

    def promote(self, best: View, views: Views, why: str) -> None:
        mark = self.make_mark(best, views)
        if not (primary := self.servers.ask(best.name, lambda server: server.promote(mark))):
            disk = "" if best.can_save else f"; it {CANNOT_SAVE}"
            self.announcer.tell(f"no primary: {best.name} was not promoted: {self.servers.error_of(best.name)}{disk}")
            self.withdraw(views)
            return time.sleep(SETTLE_SECONDS)
        self.progress.learn_mark(mark)
        self.announcer.begin_epoch(mark.epoch, primary, f"{best.name} is promoted, {why}")
        self.upkeep.tend(primary, views | {primary.name: primary})

    def withdraw(self, views: Views) -> None:
        """Only when no server can be promoted, so that a failover leaves no gap between the two addresses.

        Silence is no proof here, because this machine may be the one that is cut off. Then each program judges for
        itself.
        """
        failed = {view.address for view in views.values() if not view.works_as_primary}
        failed |= {self.servers.addresses[name] for name, outage in self.servers.outages.items()
                   if views and symptom_of(outage.error) is Symptom.REFUSES}
        self.announcer.withdraw(failed)

    def explain_wait(self, views: Views, reason: str, blocked: Blocked) -> None:
        announcer, outages = self.announcer, self.servers.describe_outages()
        is_named = bool(self.view.leaders.get(self.group.name).get("leads"))
        errors = [outage.error for outage in self.servers.outages.values()]
        if refusal := next(filter(is_wrong_password, errors), None):
            announcer.give_up(f"servers refuse its password; {advice_for(refusal, 0)}")
        elif views:
            announcer.tell(f"no primary: {reason}, and {describe_block(self.group, blocked, views)}{outages}. "
                           + describe_way_out(self.group, blocked, views, announcer.next_epoch, is_named))
        elif is_named and self.detector.witnesses.is_blind(time.monotonic()):
            announcer.give_up(f"it reaches no server, but another program names a primary{outages}")
        else:
            announcer.tell(f"no primary: {reason}{outages}")
