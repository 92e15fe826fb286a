"""What the Sentinel port tells its clients about the group. Threads keep it up to date, so no client waits for a server."""
import hashlib
import time
from collections.abc import Callable
from contextlib import closing, suppress
from threading import Thread

from coordinator import Group
from local_agent import Agent
from redis_server import Server, View

Address = tuple[str, str]


class GroupView:
    def __init__(self, group: Group, agent: Agent, port: int):
        self.group, self.agent, self.port = group, agent, port
        self.primary: Address | None = None  # the last one that was announced; it stays while nobody coordinates
        self.epoch = 0
        self.servers: dict[str, tuple[View, bool]] = {}  # the last answer of each, and whether it still answers
        self.voters: dict[str, tuple[str, bool]] = {}  # the IP address of each, and whether it is up
        self.quorum = 0
        self.is_coordinated = False

    def start(self, on_switch: Callable[[Address, Address], object]) -> None:
        def repeat(pause: float, work: Callable[..., None], *arguments: object) -> None:
            while True:
                with suppress(OSError):  # the coordinator's process reports it
                    work(*arguments)
                time.sleep(pause)

        for job in [(0.1, self.read_primary, on_switch), (1, self.read_voters), *((1, self.read_server, name) for name in self.group.members)]:
            Thread(target=repeat, args=job, daemon=True).start()

    def read_primary(self, on_switch: Callable[[Address, Address], object]) -> None:
        leader = self.agent.call("GET", f"/v1/leader/{self.group.name}")
        if not leader or not leader["address"] or leader["epoch"] < self.epoch:
            return
        ip, _, port = leader["address"].rpartition(":")
        before, self.primary, self.epoch = self.primary, (ip.strip("[]"), port), leader["epoch"]
        if before and before != self.primary:
            on_switch(before, self.primary)

    def read_voters(self) -> None:
        leader, voters = None, {}
        try:
            self.agent.term()  # learns the member's name
            names = self.agent.standing()["voters"]
            self.quorum = len(names) // 2 + 1
            for name in names:
                with suppress(OSError):
                    voters[name] = (self.agent.ip_of(name), not self.agent.is_gone(name))
            leader = self.agent.call("GET", f"/v1/leader/{self.agent.election}")
            self.voters = voters
        finally:
            self.is_coordinated = bool(leader and leader["leads"])

    def read_server(self, name: str) -> None:
        last = self.servers.get(name)
        ip = last[0].ip if last else ""
        with suppress(OSError):  # the agent may be restarting
            ip = self.agent.ip_of(name)
        try:
            if ip:
                with closing(Server(name, ip, self.group.port, self.group.login)) as server:
                    server.log_in()
                    self.servers[name] = (server.look(), True)
        except OSError:
            if last:
                self.servers[name] = (last[0], False)

    def master(self) -> dict[str, object]:
        """REQUIRES: there is a primary."""
        assert self.primary
        ip, port = self.primary
        view, answers = next((one for one in self.servers.copy().values() if one[0].ip == ip), (None, False))
        return {"name": self.group.name, "ip": ip, "port": port, "runid": view.run if view else "", "flags": flags("master", answers),
                "role-reported": "slave" if view and view.follows else "master", "config-epoch": self.epoch,
                "down-after-milliseconds": int(self.group.patience * 1000), "num-slaves": len(self.replicas()),
                "num-other-sentinels": len(self.sentinels()), "quorum": self.quorum}

    def replicas(self) -> list[dict[str, object]]:
        """One that has not caught up since its start may be empty, so clients must not read there."""
        return [{"name": f"{view.ip}:{self.group.port}", "ip": view.ip, "port": self.group.port, "runid": view.run,
                 "flags": flags("slave", answers and view.is_whole), "role-reported": "slave" if view.follows else "master",
                 "master-link-status": "err" if view.heard_seconds_ago is None else "ok",
                 "master-host": view.follows[0] if view.follows else "?", "master-port": view.follows[1] if view.follows else 0,
                 "slave-priority": view.priority, "slave-repl-offset": view.offset}
                for view, answers in self.servers.copy().values() if self.primary and view.ip != self.primary[0]]

    def sentinels(self) -> list[dict[str, object]]:
        return [{"name": name, "ip": ip, "port": self.port, "runid": hashlib.sha256(name.encode()).hexdigest()[:40],
                 "flags": flags("sentinel", is_up)} for name, (ip, is_up) in self.voters.items() if name != self.agent.member]


def flags(role: str, is_up: bool) -> str:
    return role if is_up else f"s_down,{role},disconnected"
