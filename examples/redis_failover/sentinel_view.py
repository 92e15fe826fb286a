"""A group in the fields that Sentinel's clients read."""
import hashlib

from group_view import GroupView
from settings import join_address


class SentinelView(GroupView):
    switch_asked = 0, 0.0  # the epoch, and when

    def master(self) -> dict[str, object]:
        """REQUIRES: there is a primary."""
        assert self.primary
        ip, port = self.primary
        view, answers = next((one for one in self.servers.copy().values() if one[0].address == (ip, port)), (None, False))
        return {"name": self.group.name, "ip": ip, "port": port, "runid": view.run if view else "", "flags": flags("master", answers and self.is_named),
                "role-reported": "slave" if view and view.follows else "master", "config-epoch": self.epoch,
                "down-after-milliseconds": int(min(self.group.patience, 1e6) * 1000), "num-slaves": len(self.replicas()),
                "num-other-sentinels": len(self.sentinels(0)), "quorum": self.quorum}

    def replicas(self) -> list[dict[str, object]]:
        """One that has not caught up since its start may be empty, so clients must not read there."""
        return [{"name": join_address(*view.address), "ip": view.address[0], "port": view.address[1], "runid": view.run,
                 "flags": flags("slave", answers and view.is_whole), "role-reported": "slave" if view.follows else "master",
                 "master-link-status": "err" if view.heard_seconds_ago is None else "ok",
                 "master-host": view.follows[0] if view.follows else "?", "master-port": view.follows[1] if view.follows else 0,
                 "slave-priority": view.priority, "slave-repl-offset": view.offset}
                for view, answers in self.servers.copy().values() if view.address != self.primary]

    def sentinels(self, port: int) -> list[dict[str, object]]:
        return [{"name": name, "ip": ip, "port": port, "runid": hashlib.sha256(name.encode()).hexdigest()[:40],
                 "flags": flags("sentinel", is_up)} for name, (ip, is_up) in self.voters.items() if name != self.agent.member]


def flags(role: str, is_up: bool) -> str:
    return role if is_up else f"s_down,{role},disconnected"
