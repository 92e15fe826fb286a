"""What the program asks and tells the hearsay agent on its machine, about one group."""
import http.client
import json
import re
from contextlib import closing
from typing import Any
from urllib.parse import quote

from hearsay_failover.servers.server import Address
from hearsay_failover.settings import AgentSettings, join_address, read_text, service_name, split_address

ANNOUNCED_SECONDS = 300  # an announcement outlasts the program by this time, so that a restart leaves no gap
SWITCH_SECONDS = 30  # a request for a switch is dropped after this time
NOTED_SECONDS = 90 * 86400


class Agent:
    """All methods raise OSError if the agent does not answer, or refuses."""

    def __init__(self, settings: AgentSettings, name: str):
        self.name, self.election = name, f"{name}-failover"
        self.address, self.token_file = settings.address, settings.token_file
        self.instance = f"{service_name(name)}-primary"
        self.member = ""  # the agent's own name

    def call(self, method: str, path: str, body: dict[str, Any] | str = "") -> Any:
        """None: there is no such thing."""
        headers = {}
        if self.token_file:  # read each time, so that it can be replaced
            token = re.search(r"[!-~]+", read_text(self.token_file))
            headers = {"Authorization": f"Bearer {token[0]}"} if token else {}
        try:
            with closing(http.client.HTTPConnection(self.address, timeout=2)) as connection:
                connection.request(method, quote(path, safe="/?=:"), (json.dumps(body) if isinstance(body, dict) else body).encode(), headers)
                answer = connection.getresponse()
                text = answer.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            raise OSError(f"the agent at {self.address} does not answer ({error}); start it, "
                          "or give its address as `agent` in the configuration, or in HEARSAY_HTTP_ADDR") from error
        if answer.status not in (200, 404):
            raise OSError(f"the agent refuses {method} {path}: {' '.join(text.split())}")
        return None if answer.status == 404 else json.loads(text) if text.startswith("{") else text

    def standing(self) -> dict[str, Any]:
        for election in self.call("GET", "/v1/elections")["elections"]:
            if election["name"] == self.election:
                return dict(election)
        raise OSError(f"the agent has no [[leader]] with the name {self.election} and voters; add what --print-elections prints, and reload it")

    def stands_on(self, port: int) -> bool:
        elections, = [one["value"] for one in self.call("GET", "/v1/settings")["settings"] if one["key"] == "leader"]
        return bool(re.search(rf'name = "{re.escape(self.election)}"[^}}]*"while_listening"[^}}]*:{port}"', elections))

    def check_permissions(self) -> None:
        """The agent checks a token before it finds that there is no such epoch. No client gets the critical instance."""
        for name in (self.name, self.election):
            self.call("DELETE", f"/v1/leader/{name}?epoch=0")
        self.note("checked", "", seconds=1)
        self.call("PUT", f"/v1/instances/{self.instance}-check", {"name": service_name(self.name), "check": {"ttl": "1s"}})
        self.call("DELETE", f"/v1/instances/{self.instance}-check")

    def own_name(self) -> str:
        self.member = self.member or self.call("GET", "/v1/info")["self"]["name"]
        return self.member

    def coordinator(self) -> tuple[str, int]:
        """The member that leads the election now, and its term. ("", 0): there is none."""
        leader = self.call("GET", f"/v1/leader/{self.election}")
        return (leader["member"], leader["epoch"]) if leader and leader["leads"] else ("", 0)

    def term(self) -> int | None:
        """None: this member does not coordinate."""
        member, term = self.coordinator()
        return term if member == self.own_name() else None

    def resign(self, term: int) -> None:
        self.call("DELETE", f"/v1/leader/{self.election}?epoch={term}")

    def address_of(self, member: str) -> Address:
        """Where its agent gossips."""
        found = self.call("GET", f"/v1/members/{member}")
        if not found:
            raise OSError("it is no member; let it join, or correct its name")
        return split_address(found["addr"])

    def is_gone(self, member: str) -> bool:
        found = self.call("GET", f"/v1/members/{member}")
        return not found or found["status"] in ("failed", "left")

    def announced(self) -> Any:
        return self.call("GET", f"/v1/leader/{self.name}")

    def announce(self, epoch: int, primary: Address, lasts_ms: int = ANNOUNCED_SECONDS * 1000) -> None:
        """Names the primary for `hearsay leader`. Several members can do so with one epoch."""
        self.call("PUT", f"/v1/leader/{self.name}", {"epoch": epoch, "address": join_address(*primary), "lasts_ms": lasts_ms})

    def withdraw(self, failed: set[Address], below: int) -> None:
        """Ends the announcements of all members, if they name one of these servers with an earlier epoch."""
        if (leader := self.announced()) and leader["leads"] and leader["epoch"] < below and split_address(leader["address"]) in failed:
            self.announce(leader["epoch"], split_address(leader["address"]))
            self.call("DELETE", f"/v1/leader/{self.name}?epoch={leader['epoch']}")

    def register(self, epoch: int, primary: Address, health: str, is_new: bool) -> None:
        """Names the primary for DNS. Of all members that do so, the healthiest one with the highest epoch counts."""
        report = ("PUT", f"/v1/checks/service:{self.instance}", {"health": health})
        if is_new or not self.call(*report):
            check = {"ttl": f"{ANNOUNCED_SECONDS}s", "status": health, "deregister_critical_service_after": f"{ANNOUNCED_SECONDS}s"}
            self.call("PUT", f"/v1/instances/{self.instance}", {"name": service_name(self.name), "tags": ["primary"], "address": primary[0],
                                                                "port": primary[1], "meta": {"hearsay-epoch": str(epoch)}, "check": check})
            self.call(*report)

    def note(self, key: str, text: str, seconds: int = NOTED_SECONDS) -> None:
        """`hearsay leader` shows the keys status and history/EPOCH."""
        self.call("PUT", f"/v1/kv/leaders/{self.name}/{key}?ttl={seconds}s", text)

    def noted(self, key: str) -> str:
        return str(self.call("GET", f"/v1/kv/leaders/{self.name}/{key}") or "").strip()

    def ask_for_switch(self, epoch: int) -> None:
        """Tells the coordinator to replace the primary of this epoch."""
        self.note("switch", str(epoch), SWITCH_SECONDS)
