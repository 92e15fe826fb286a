"""What a coordinator tells the cluster: epochs, their history, the record and the status."""
import time

from hearsay_failover.decisions.facts import Address, Position, View
from hearsay_failover.decisions.progress import NEVER
from hearsay_failover.decisions.replicas import is_worth_storing
from hearsay_failover.decisions.steps import EPOCHS_PER_TERM
from hearsay_failover.group_view import GroupView
from hearsay_failover.messages import LoggedOnce, log
from hearsay_failover.naming import ANNOUNCED_SECONDS
from hearsay_failover.settings import join_address

NOTE_SECONDS = 1  # by then, a note has come back through the watch


class Announcer:
    """Methods raise OSError if the agent fails. A note that cannot be written is only logged, because a full disk must
    not stop a failover."""

    def __init__(self, view: GroupView, term: int):
        self.view, self.group, self.leaders, self.term = view, view.group, view.leaders, term
        self.next_epoch = term * EPOCHS_PER_TERM
        self.primary: View | None = None  # that this coordinator has announced
        self.epoch, self.epoch_began = 0, NEVER  # of that announcement
        self.status, self.told = "", NEVER
        self.note_errors = LoggedOnce()

    def take_epoch(self) -> int:
        """Each is used once, because a command that has failed may have arrived all the same."""
        self.next_epoch += 1
        return self.next_epoch - 1

    def begin_epoch(self, epoch: int, primary: View, why: str) -> None:
        self.epoch, self.epoch_began = epoch, time.monotonic()
        self.announce(primary)
        voters = ", ".join(self.view.agent.standing(self.group.election)["support"])
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        line = f"{now} {why}; decided by {self.view.agent.member} with the votes of {voters}"
        log(f"epoch {epoch}: {line}")
        with self.note_errors:
            self.view.notes.put(f"history/{epoch}", line)

    def announce(self, primary: View) -> None:
        self.primary = None  # if the agent refuses, the next round takes a new epoch
        self.leaders.announce(self.group.name, self.epoch, join_address(*primary.address), ANNOUNCED_SECONDS)
        self.primary = primary

    def uphold(self, primary: View) -> None:
        named = self.leaders.get(self.group.name)
        if not named.get("leads") or (named["epoch"], named["address"]) != (self.epoch, join_address(*primary.address)):
            self.announce(primary)

    def withdraw(self, failed: set[Address]) -> None:
        """Ends the announcements of all members, if they name one of these servers with an earlier epoch."""
        named, addresses = self.leaders.get(self.group.name), {join_address(*address) for address in failed}
        if named.get("leads") and named["epoch"] < self.next_epoch and named["address"] in addresses:
            self.leaders.announce(self.group.name, named["epoch"], named["address"], ANNOUNCED_SECONDS)
            self.leaders.resign(self.group.name, named["epoch"])

    def store_record(self, positions: list[Position]) -> None:
        with self.note_errors:
            if is_worth_storing(self.view.progress.record, self.view.notes.record(), positions):
                self.view.notes.store(self.view.progress.record)

    def tell(self, status: str) -> None:
        """Also restores it: the last status of a coordinator that was cut off arrives late, and can replace it."""
        with self.note_errors:
            if status != self.status:
                log(status)
            elif time.monotonic() < self.told + NOTE_SECONDS or self.view.notes.get("status") == status.strip():
                return
            self.status, self.told = status, time.monotonic()
            self.view.notes.put("status", status)

    def resign(self) -> None:
        self.leaders.resign(self.group.election, self.term)

    def give_up(self, reason: str) -> None:
        self.tell(f"the program on {self.view.agent.member} does not coordinate: {reason}")
        self.resign()
