"""A group in the fields and events that Sentinel's clients read."""
import hashlib
import socket
import time

from hearsay_failover.group_view import GroupView
from hearsay_failover.decisions.liveness import KNOCK_SECONDS
from hearsay_failover.agent.group import Agent
from hearsay_failover.servers.server import Address, View
from hearsay_failover.settings import Group, join_address

Fields = dict[str, object]
Event = tuple[str, str]  # the channel and the text
SWITCH = "+switch-master"
CHANNELS = (SWITCH, "+slave", "+slave-reconf-done", "+sdown", "-sdown")


class SentinelView(GroupView):
    def __init__(self, group: Group, agent: Agent, port: int):
        super().__init__(group, agent)
        self.port = port  # on which all voters answer clients
        self.down_after = min(group.silence or group.patience, 1e6)
        self.stopped: set[str] = set()  # the voters that do not answer clients
        self.switch_asked = 0, 0.0  # the epoch, and when
        self.told_primary: Address | None = None
        self.told: list[Event] = []  # the events that described the group last time

    def read_voters(self) -> None:
        super().read_voters()
        self.stopped = {name for name, (ip, is_up) in self.voters.items() if name != self.agent.member and (not is_up or refuses((ip, self.port)))}

    def servers_up(self) -> list[tuple[View, bool]]:
        """Clients avoid a server that is down, so a short pause does not count."""
        return [(view, answers or (isinstance(self.errors.get(name), TimeoutError) and time.monotonic() < view.seen + self.down_after))
                for name, (view, answers) in self.servers.copy().items()]

    def server(self, name: str, address: Address, role: str, view: View | None, is_up: bool) -> Fields:
        """In Sentinel's order, because Predis finds a field by its position."""
        age = int(1000 * (time.monotonic() - view.seen)) if view else 0
        return {"name": name, "ip": address[0], "port": address[1], "runid": view.run if view else "", "flags": flags(role, is_up),
                "link-pending-commands": 0, "link-refcount": 1, "last-ping-sent": 0, "last-ok-ping-reply": age, "last-ping-reply": age,
                **({} if is_up else {"s-down-time": age}),
                "down-after-milliseconds": int(self.down_after * 1000), "info-refresh": age,
                "role-reported": "slave" if view and view.follows else "master", "role-reported-time": 0}

    def master(self) -> Fields:
        """REQUIRES: there is a primary."""
        primary = self.primary
        assert primary
        view, is_up = next((one for one in self.servers_up() if one[0].address == primary), (None, False))
        return self.server(self.group.name, primary, "master", view, is_up and self.is_named) | {
            "config-epoch": self.epoch, "num-slaves": len(self.replicas()), "num-other-sentinels": len(self.sentinels(0)), "quorum": self.quorum}

    def replicas(self) -> list[Fields]:
        """One that has not caught up since its start may be empty, so clients must not read there."""
        return [self.server(join_address(*view.address), view.address, "slave", view, is_up and view.is_whole) | {
                "master-link-down-time": 0, "master-link-status": "err" if view.heard_seconds_ago is None else "ok",
                "master-host": view.follows[0] if view.follows else "?", "master-port": view.follows[1] if view.follows else 0,
                "slave-priority": view.priority, "slave-repl-offset": view.offset, "replica-announced": int(view.is_announced)}
                for view, is_up in self.servers_up() if view.address != self.primary]

    def announced_replicas(self) -> list[Fields]:
        return [one for one in self.replicas() if one["replica-announced"]]

    def sentinels(self, port: int) -> list[Fields]:
        return [{"name": name, "ip": ip, "port": port, "runid": hashlib.sha256(name.encode()).hexdigest()[:40],
                 "flags": flags("sentinel", name not in self.stopped)} for name, (ip, _) in self.voters.items() if name != self.agent.member]

    def new_events(self) -> list[Event]:
        """Since the last call. A replica's text names its primary, so after a switch all are new, as in Sentinel."""
        if not (primary := self.primary):
            return []
        group = f"{self.group.name} {primary[0]} {primary[1]}"
        servers, state = {f"master {group}": self.master()}, []
        for one in self.announced_replicas():
            servers[text := f"slave {one['name']} {one['ip']} {one['port']} @ {group}"] = one
            state.append(("+slave", text))
            if (one["master-host"], one["master-port"], one["master-link-status"]) == (*primary, "ok"):
                state.append(("+slave-reconf-done", text))
        state += [("+sdown", text) for text, one in servers.items() if "s-down-time" in one]
        events = [event for event in state if event not in self.told]
        events += [("-sdown", text) for text in servers if ("+sdown", text) in self.told and ("+sdown", text) not in state]
        if self.told_primary and self.told_primary != primary:
            events.append((SWITCH, " ".join(map(str, (self.group.name, *self.told_primary, *primary)))))
        self.told_primary, self.told = primary, state
        return events


def flags(role: str, is_up: bool) -> str:
    return role if is_up else f"s_down,{role},disconnected"


def refuses(address: Address) -> bool:
    try:
        socket.create_connection(address, KNOCK_SECONDS).close()
    except OSError as error:
        return isinstance(error, ConnectionRefusedError)
    return False
