"""The machines that clients take for the Sentinels. One thread follows them for all groups."""
import hashlib
import time
from contextlib import suppress
from dataclasses import dataclass

from hearsay_failover.agent.client import Agent
from hearsay_failover.servers.addresses import knock

PAUSE_SECONDS = 2


@dataclass(frozen=True)
class Voter:
    name: str
    ip: str
    is_up: bool  # its agent
    serves_clients: bool


def sentinel_id(member: str) -> str:
    return hashlib.sha256(member.encode()).hexdigest()[:40]


class Voters:
    def __init__(self, agent: Agent, port: int):
        self.agent = agent
        self.port = port  # on which all voters answer clients
        self.names: dict[str, list[str]] = {}  # by election
        self.known: dict[str, Voter] = {}

    def follow(self) -> None:
        while True:
            with suppress(OSError):  # the main process reports it
                self.refresh()
            time.sleep(PAUSE_SECONDS)

    def refresh(self) -> None:
        elections = self.agent.read("/v1/elections", "elections")
        self.names = {election["name"]: election["voters"] for election in elections}
        for name in {name for names in self.names.values() for name in names}:
            with suppress(OSError):
                (ip, _), is_up = self.agent.find_member(name)
                serves = name == self.agent.own_name() or (is_up and knock((ip, self.port)) is not False)
                self.known[name] = Voter(name, ip, is_up, serves)

    def of(self, election: str) -> list[Voter]:
        return [self.known[name] for name in self.names.get(election, []) if name in self.known]

    def majority(self, election: str) -> int:
        return len(self.names.get(election, [])) // 2 + 1
