"""Decides when a primary that does not answer the coordinator has failed."""
import socket
import time

from hearsay_failover.agent.group import Agent
from hearsay_failover.servers.server import Mark, Refusal, View
from hearsay_failover.settings import Group

WITNESS_SECONDS = 1.4  # a primary pings its replicas every second, which moves their offsets
KNOCK_SECONDS = 0.3


class Liveness:
    def __init__(self, group: Group, agent: Agent):
        self.group, self.agent = group, agent
        self.answered = dict.fromkeys(group.members, time.monotonic())  # when each server last did so
        self.machine_answered = self.answered.copy()
        self.moved: dict[str, tuple[int, float]] = {}  # each server's offset, and since when it has it

    def observe(self, views: dict[str, View]) -> None:
        for name, view in views.items():
            self.answered[name] = view.seen
            if name not in self.moved or self.moved[name][0] != view.offset:
                # Redis counts in whole seconds, so it has heard nothing for at least one less than it says.
                self.moved[name] = view.offset, view.seen - max((view.heard_seconds_ago or 0) - 1, 0)

    def knock(self, name: str) -> None:
        """A machine accepts or refuses a connection even if all its programs hang. No firewall closes the gossip port."""
        try:
            socket.create_connection(self.agent.address_of(name), KNOCK_SECONDS).close()
        except ConnectionRefusedError:
            pass
        except OSError:
            return
        self.machine_answered[name] = time.monotonic()

    def failure(self, mark: Mark, views: dict[str, View], error: OSError | None) -> str | None:
        """Why the primary of this mark, which is not among the views, should be replaced."""
        name, silence = mark.primary, self.group.silence
        witnesses = [view for view in views.values() if view.mark.epoch == mark.epoch and view.heard_seconds_ago is not None]
        is_heard = any(view.seen < self.moved[view.name][1] + WITNESS_SECONDS for view in witnesses)
        if not is_heard and isinstance(error, ConnectionRefusedError):
            return f"{name} refuses connections"
        if not is_heard and isinstance(error, Refusal) and str(error).startswith("LOADING"):
            return f"{name} has restarted"
        self.answered[name] = max([self.answered[name], *(self.moved[view.name][1] for view in witnesses)])
        if is_heard:
            return None
        if time.monotonic() > self.answered[name] + self.group.patience:
            return f"{name} has not answered for {self.group.patience:g} s"
        if silence is None:
            return f"the machine of {name} is gone" if self.agent.is_gone(name) else None
        self.knock(name)
        is_lost = time.monotonic() > max(self.answered[name], self.machine_answered[name]) + silence
        return f"the machine of {name} has been silent for {silence:g} s" if is_lost else None
