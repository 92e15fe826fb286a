"""A group in the fields and events that Sentinel's clients read."""
import time
from collections.abc import Callable

from hearsay_failover.agent.leaders import Leaders
from hearsay_failover.decisions.facts import Address, View, Views
from hearsay_failover.decisions.liveness import works_out_of_reach
from hearsay_failover.decisions.progress import NEVER
from hearsay_failover.group_view import WORKS_SECONDS, GroupView
from hearsay_failover.sentinel.voters import Voters, sentinel_id
from hearsay_failover.settings import Group, join_address

Fields = dict[str, object]
Event = tuple[str, str]  # the channel and the text
SWITCH = "+switch-master"
CHANNELS = (SWITCH, "+slave", "+slave-reconf-done", "+sdown", "-sdown")


class SentinelView(GroupView):
    calm_pause = 2.0  # no decision rests on its polls

    def __init__(self, group: Group, leaders: Leaders, voters: Voters, on_change: Callable[["SentinelView"], object]):
        super().__init__(group, leaders)
        self.voters, self.on_change = voters, on_change
        self.last_views: Views = {}  # also of the servers that are down
        self.reached: Address | None = None  # the primary, if this machine has seen it work
        self.upheld = NEVER  # when a coordinator last named the primary; there are gaps between two coordinators
        self.switch_asked = 0, 0.0  # the epoch, and when
        self.told_primary: Address | None = None
        self.told: list[Event] = []  # the events that described the group last time

    def follow(self) -> None:
        self.start()
        while True:
            self.poll()
            self.last_views = self.last_views | self.views
            if self.working_primary() or self.reached != self.primary:
                self.reached = self.primary if self.working_primary() else None
            if self.changed >= self.polled or not self.is_calm:
                self.on_change(self)
            self.servers.sleep(self.next_poll())

    def on_leaders(self) -> None:
        super().on_leaders()
        self.on_change(self)

    def update_primary(self) -> None:
        super().update_primary()
        if self.state == "leads" and self.coordinator()[0]:
            self.upheld = time.monotonic()

    def for_clients(self, address: Address) -> Address:
        """With the host name, if the server has one."""
        names = [name for name, view in self.views.items() if view.address == address]
        names += [name for name, known in self.servers.addresses.copy().items() if known == address]
        return self.group.hosts.get(names[0], address[0]) if names else address[0], address[1]

    def is_up(self, name: str) -> bool:
        """Clients avoid a server that is down, so a short pause does not count."""
        is_slow = isinstance(self.servers.error_of(name), TimeoutError)
        return name in self.views or (is_slow and self.has_failed_briefly(name))

    def has_failed_briefly(self, name: str) -> bool:
        return time.monotonic() < self.servers.silent_since(name) + self.group.down_after

    def server(self, name: str, address: Address, role: str, view: View | None, is_up: bool) -> Fields:
        """In Sentinel's order, because Predis finds a field by its position."""
        age = int(1000 * (time.monotonic() - view.seen)) if view else 0
        return {"name": name, "ip": address[0], "port": address[1], "runid": view.run if view else "",
                "flags": flags(role, is_up), "link-pending-commands": 0, "link-refcount": 1, "last-ping-sent": 0,
                "last-ok-ping-reply": age, "last-ping-reply": age, **({} if is_up else {"s-down-time": age}),
                "down-after-milliseconds": int(self.group.down_after * 1000), "info-refresh": age,
                "role-reported": "slave" if view and view.follows else "master", "role-reported-time": 0}

    def master(self) -> Fields:
        """REQUIRES: there is a primary."""
        primary = self.primary
        assert primary
        view = next((view for view in self.last_views.values() if view.address == primary), None)
        # As in Sentinel, no error counts at once, because clients stop writing to a primary that is down.
        answers = view is not None and (view.name in self.views or self.has_failed_briefly(view.name)) and self.is_named
        is_upheld = self.state != "resigned" and time.monotonic() < self.upheld + WORKS_SECONDS
        is_up = answers or works_out_of_reach(self.group, primary, self.views, self.reached == primary, is_upheld)
        return self.server(self.group.name, self.for_clients(primary), "master", view, is_up) | {
            "config-epoch": self.epoch, "num-slaves": len(self.replicas()),
            "num-other-sentinels": len(self.sentinels(0)),
            "quorum": self.group.quorum or self.voters.majority(self.group.election)}

    def replica(self, view: View) -> Fields:
        """One that has not caught up since its start may be empty, so clients must not read there."""
        address, (host, port) = self.for_clients(view.address), self.for_clients(view.follows or ("?", 0))
        return self.server(join_address(*address), address, "slave", view, self.is_up(view.name) and view.is_whole) | {
            "master-link-down-time": 0 if view.is_linked else 1000 * (view.unheard_seconds or 0),
            "master-link-status": "ok" if view.is_linked else "err", "master-host": host, "master-port": port,
            "slave-priority": view.priority, "slave-repl-offset": view.offset,
            "replica-announced": int(view.is_announced)}

    def replicas(self) -> list[Fields]:
        return [self.replica(view) for view in self.last_views.values() if view.address != self.primary]

    def announced_replicas(self) -> list[Fields]:
        return [replica for replica in self.replicas() if replica["replica-announced"]]

    def sentinels(self, port: int) -> list[Fields]:
        return [{"name": voter.name, "ip": self.group.hosts.get(voter.name, voter.ip), "port": port,
                 "runid": sentinel_id(voter.name), "flags": flags("sentinel", voter.serves_clients)}
                for voter in self.voters.of(self.group.election) if voter.name != self.agent.member]

    def new_events(self) -> list[Event]:
        """Since the last call. A replica's text names its primary, so after a switch all are new, as in Sentinel."""
        if not (primary := self.primary):
            return []
        host, port = self.for_clients(primary)
        group = f"{self.group.name} {host} {port}"
        servers, state = {f"master {group}": self.master()}, []
        for replica in self.announced_replicas():
            servers[text := f"slave {replica['name']} {replica['ip']} {replica['port']} @ {group}"] = replica
            state.append(("+slave", text))
            if (replica["master-host"], replica["master-port"], replica["master-link-status"]) == (host, port, "ok"):
                state.append(("+slave-reconf-done", text))
        down = [text for text, server in servers.items() if "s-down-time" in server]
        state += [("+sdown", text) for text in down]
        events = [event for event in state if event not in self.told]
        events += [("-sdown", text) for text in servers if ("+sdown", text) in self.told and text not in down]
        if self.told_primary and self.told_primary != primary:
            old_host, old_port = self.for_clients(self.told_primary)
            events.append((SWITCH, f"{self.group.name} {old_host} {old_port} {host} {port}"))
        self.told_primary, self.told = primary, state
        return events


def flags(role: str, is_up: bool) -> str:
    return role if is_up else f"s_down,{role},disconnected"
