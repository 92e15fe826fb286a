"""What every program does for its group, because it may see or reach what the coordinator does not."""
import time
from contextlib import suppress

from hearsay_failover.decisions.facts import Address
from hearsay_failover.decisions.liveness import Opinion
from hearsay_failover.decisions.replicas import is_deposed
from hearsay_failover.group_view import GroupView
from hearsay_failover.messages import log
from hearsay_failover.servers.server import Server

RELIEF_SECONDS = 5  # an offer is valid for this time
RELIEF_PAUSE_SECONDS = 120  # after an offer that did not move the coordinator, because each costs a lease
INTRODUCTION_PAUSE_SECONDS = 30  # after the store has refused it
LOOKUP_SECONDS = 1.5  # by then, this machine gives out the new address, and clients have used the old one


class Supporter:
    def __init__(self, view: GroupView):
        self.view, self.agent = view, view.agent
        self.named: Address | None = None
        self.former: dict[Address, float] = {}  # primaries that this machine has named, and when to close their clients
        self.doubt, self.answered = "", ("", False)
        self.offer_after = self.introduce_after = 0.0

    def detach_deposed(self) -> None:
        """This needs no lease: it discards no data, and a later promotion of that server closes the connection."""
        for name, view in self.view.views.items():
            if is_deposed(view, self.view.progress.record):
                self.view.servers.ask(name, Server.detach)
                log(f"{name} still acted as the primary, so it is detached and its clients are closed")

    def close_late_clients(self) -> None:
        """A client that reconnects at once is told the old address again, as long as this machine knows no other."""
        if (primary := self.view.primary) and primary != self.named:
            if self.named:
                self.former[self.named] = time.monotonic() + LOOKUP_SECONDS
            self.former.pop(primary, None)
            self.named = primary
        for name, view in self.view.views.items():
            is_due = view.address in self.former and view.seen > self.former[view.address]
            if is_due and view.follows and self.view.servers.ask(name, Server.close_clients):
                del self.former[view.address]

    def introduce_itself(self) -> None:
        """So that a coordinator waits for its opinion. Not during a failover, which a slow disk would delay."""
        notes, now = self.view.notes, time.monotonic()
        if not self.view.working_primary() or notes.watched is None or now < self.introduce_after:
            return
        with suppress(OSError):  # the coordinator reports a store that refuses writes
            if not notes.has_program(self.agent.own_name()):
                self.introduce_after = now + INTRODUCTION_PAUSE_SECONDS
                notes.note_own_program()

    def answer_doubt(self) -> None:
        """Raises OSError if the agent fails."""
        doubt, self.doubt = self.doubt, self.view.notes.get("doubt")
        if doubt != self.doubt:
            return self.view.servers.wake()  # the last poll may be from before the failure
        works, samples, now = self.view.working_primary() is not None, self.view.progress.samples, time.monotonic()
        if doubt and (doubt, works) != self.answered:
            seen, position = samples[-1] if samples else (now, (0, 0))
            self.view.notes.give(Opinion(doubt, works, position, round(now - seen, 3)))
            self.answered = doubt, works

    def offer_relief(self) -> None:
        """If the primary's machine also coordinated, its loss would cost a lease. So it resigns when a successor is
        ready. Raises OSError if the agent fails."""
        (coordinator, term), primary = self.view.coordinator(), self.view.working_primary()
        if not coordinator or not primary:
            return
        if coordinator != primary.name or coordinator == self.agent.member:
            self.offer_after = 0
        elif primary.wait <= self.view.group.wait and time.monotonic() > self.offer_after:
            standing = self.agent.standing(self.view.group.election)
            if standing["stands"] and 2 * len(standing["troubles"]) < len(standing["voters"]):
                self.view.notes.put("relief", str(term), RELIEF_SECONDS)
                self.offer_after = time.monotonic() + RELIEF_PAUSE_SECONDS
