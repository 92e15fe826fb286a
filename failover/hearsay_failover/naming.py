"""Names the primary for `hearsay leader` and DNS.

All programs do it, so the name depends neither on one machine nor on a majority.
"""
import time

from hearsay_failover.agent.client import AgentRefusal
from hearsay_failover.decisions.facts import Address
from hearsay_failover.group_view import GroupView
from hearsay_failover.settings import join_address, service_name

ANNOUNCED_SECONDS = 300  # an announcement outlasts the program by this time, so that a restart leaves no gap
REPEAT_SECONDS = 15


class Naming:
    """Methods raise OSError if the agent fails."""

    def __init__(self, view: GroupView):
        self.view, self.agent = view, view.agent
        self.said: tuple[int, Address, bool] | None = None  # the epoch, the primary, and whether it is named
        self.due = 0.0
        self.lost_connections = 0

    def name_primary(self) -> None:
        view = self.view
        if not view.primary:
            return self.withdraw_saved()
        with view.lock:
            # When an epoch is over, the next one has no primary yet. That hides what a hanging program has registered.
            news = epoch, primary, is_named = view.epoch + (view.state == "resigned"), view.primary, view.is_named
        is_new, lost_connections = news != self.said, self.agent.lost_connections
        if not is_new and time.monotonic() < self.due and lost_connections == self.lost_connections:
            return
        self.register(epoch, primary, "passing" if is_named else "critical", is_new)
        if is_named:
            self.announce(epoch, primary, ANNOUNCED_SECONDS)
        elif is_new and view.state == "leads":
            self.announce(epoch, primary, 0)  # takes back this member's word, and leaves the others'
        self.said, self.due, self.lost_connections = news, time.monotonic() + REPEAT_SECONDS, lost_connections

    def withdraw_saved(self) -> None:
        """After a power cut, the agent still has the instance, but nobody knows whether that server is the primary."""
        if time.monotonic() > self.due:
            self.report("critical")
            self.due = time.monotonic() + REPEAT_SECONDS

    def report(self, health: str) -> bool:
        """False: the instance is not registered."""
        check = f"service:{service_name(self.view.group.name)}-primary"
        return bool(self.agent.call("PUT", f"/v1/checks/{check}", {"health": health}))

    def announce(self, epoch: int, primary: Address, seconds: int) -> None:
        try:
            self.view.leaders.announce(self.view.group.name, epoch, join_address(*primary), seconds)
        except AgentRefusal as refusal:
            if refusal.code != "wrong_state":  # that only says that the epoch has just ended
                raise

    def register(self, epoch: int, primary: Address, health: str, is_new: bool) -> None:
        """Of all members that do so, the healthiest one with the highest epoch counts."""
        service, lasts = service_name(self.view.group.name), f"{ANNOUNCED_SECONDS}s"
        if is_new or not self.report(health):
            self.agent.call("PUT", f"/v1/instances/{service}-primary", {
                "name": service, "tags": ["primary"], "address": primary[0], "port": primary[1],
                "meta": {"hearsay-epoch": str(epoch)},
                "check": {"ttl": lasts, "status": health, "deregister_critical_service_after": lasts}})
            self.report(health)
