"""What every program does for its group, elected or not: it names the primary, and relieves a badly placed coordinator."""
import time

from hearsay_failover.group_view import GroupView
from hearsay_failover.messages import Complaint, name_thread, thread_prefix
from hearsay_failover.servers.server import Address

RELIEF_SECONDS = 5  # an offer is valid for this time
RELIEF_PAUSE_SECONDS = 120  # after an offer that did not move the coordinator, because each costs a lease


class Supporter:
    def __init__(self, view: GroupView):
        self.view, self.agent = view, view.agent
        self.said: tuple[int, Address, bool] | None = None  # the epoch, the primary, and whether it is named
        self.due = self.offer_after = 0.0
        self.prefix, self.complaint = thread_prefix(), Complaint()

    def name_primary(self) -> None:
        """Because all programs do it, the name depends neither on one machine nor on a majority."""
        view = self.view
        if not view.primary:
            return
        # When an epoch is over, the next one has no primary yet. That also hides what a hanging program has registered.
        news = epoch, primary, is_named = view.epoch + (view.state == "resigned"), view.primary, view.is_named
        if news == self.said and time.monotonic() < self.due:
            return
        name_thread(self.prefix)
        with self.complaint:
            self.agent.register(epoch, primary, "passing" if is_named else "critical", is_new=news != self.said)
            try:
                if is_named:
                    self.agent.announce(epoch, primary)
                elif news != self.said and view.state == "leads":
                    self.agent.announce(epoch, primary, lasts_ms=1)  # takes back this member's word, and leaves the others'
            except OSError as error:
                if "wrong_state" not in str(error):  # that only says that the epoch has just ended
                    raise
            self.said, self.due = news, time.monotonic() + 1

    def offer_relief(self) -> None:
        """If the primary's machine also coordinated, its loss would cost a lease. It resigns when a successor is ready."""
        standing, (coordinator, term), primary = self.agent.standing(), self.agent.coordinator(), self.view.working_primary()
        if not coordinator or not primary:
            return
        can_win = standing["stands"] and 2 * len(standing["troubles"]) < len(standing["voters"])
        if coordinator != primary.name:
            self.offer_after = 0
        elif can_win and coordinator != self.agent.member and primary.wait <= self.view.group.wait and time.monotonic() > self.offer_after:
            self.agent.note("relief", str(term), RELIEF_SECONDS)
            self.offer_after = time.monotonic() + RELIEF_PAUSE_SECONDS
