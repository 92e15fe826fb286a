"""Who coordinates each group, and which primary is named. One request serves all groups of a process."""
import time
from collections.abc import Callable
from threading import Event, Lock, Thread

from hearsay_failover.agent.client import Agent, Json

CALM_SECONDS, HURRIED_SECONDS = 1, 0.05  # between two requests
HURRY_SECONDS = 1


class Leaders:
    def __init__(self, agent: Agent):
        self.agent = agent
        self.known: dict[str, Json] = {}  # also while the agent is down
        self.error = ""  # of the last request
        self.listeners: dict[str, Callable[[], object]] = {}
        self.lock, self.is_hurried, self.hurry_until = Lock(), Event(), 0.0

    def start(self) -> None:
        self.refresh()
        Thread(target=self.follow, daemon=True).start()

    def follow(self) -> None:
        while True:
            if time.monotonic() < self.hurry_until:
                time.sleep(HURRIED_SECONDS)
            else:
                self.is_hurried.wait(CALM_SECONDS)
                self.is_hurried.clear()
            self.refresh()

    def hurry(self) -> None:
        """A change is likely, because a server has failed or a coordinator has written a note."""
        self.hurry_until = time.monotonic() + HURRY_SECONDS
        self.is_hurried.set()

    def refresh(self) -> None:
        with self.lock:  # so that no older answer replaces a newer one
            before = self.known
            try:
                self.agent.own_name()
                self.known = {leader["name"]: leader for leader in self.agent.read("/v1/leader", "leaders")}
                self.error = ""
            except OSError as error:
                self.error = str(error)
        for name, listener in self.listeners.items():
            if self.known.get(name) != before.get(name):
                listener()

    def get(self, name: str) -> Json:
        """Empty: nobody has ever led. Raises OSError while the agent does not answer."""
        if error := self.error:
            raise OSError(error)
        return self.known.get(name, {})

    def announce(self, name: str, epoch: int, address: str, seconds: float) -> None:
        """Several members can do so with one epoch."""
        claim = {"epoch": epoch, "address": address, "lasts_ms": max(round(1000 * seconds), 1)}
        if self.agent.call("PUT", f"/v1/leader/{name}", claim) != self.known.get(name):
            self.refresh()

    def resign(self, name: str, epoch: int) -> None:
        self.agent.call("DELETE", f"/v1/leader/{name}", epoch=epoch)
        self.refresh()
