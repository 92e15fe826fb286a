"""What the coordinator asks and tells the hearsay agent on its machine (HEARSAY_HTTP_ADDR, else 127.0.0.1:7980)."""
import http.client
import json
import os
import re
from pathlib import Path
from typing import Any
from urllib.parse import quote

ANNOUNCED_SECONDS = 10  # an announcement ends by itself after this time
NOTED_HOURS = 90 * 24


class Agent:
    """All methods raise OSError if the agent does not answer, or refuses."""

    def __init__(self, name: str):
        self.name, self.election = name, f"{name}-failover"
        self.address = os.environ.get("HEARSAY_HTTP_ADDR", "127.0.0.1:7980")
        self.member = ""  # the agent's own name

    def call(self, method: str, path: str, body: dict[str, Any] | str = "") -> Any:
        """None: there is no such thing."""
        headers = {}
        if file := os.environ.get("HEARSAY_HTTP_TOKEN_FILE"):  # read each time, so that it can be replaced
            token = re.search(r"[!-~]+", Path(file).read_text(encoding="latin-1").replace("\0", ""))
            headers = {"Authorization": f"Bearer {token[0]}"} if token else {}
        connection = http.client.HTTPConnection(self.address, timeout=2)
        try:
            connection.request(method, quote(path, safe="/?=:"), (json.dumps(body) if isinstance(body, dict) else body).encode(), headers)
            answer = connection.getresponse()
            text = answer.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            raise OSError(f"the agent at {self.address} does not answer ({error}); start it, or set HEARSAY_HTTP_ADDR") from error
        finally:
            connection.close()
        if answer.status not in (200, 404):
            raise OSError(f"the agent refuses {method} {path}: {text.strip()}")
        return None if answer.status == 404 else json.loads(text) if text.startswith("{") else text

    def standing(self) -> dict[str, Any]:
        for election in self.call("GET", "/v1/elections")["elections"]:
            if election["name"] == self.election:
                return dict(election)
        raise OSError(f"the agent has no [[leader]] with the name {self.election} and voters; add it")

    def stands_on(self, port: int) -> bool:
        elections, = [one["value"] for one in self.call("GET", "/v1/settings")["settings"] if one["key"] == "leader"]
        return bool(re.search(rf'name = "{re.escape(self.election)}"[^}}]*"while_listening"[^}}]*:{port}"', elections))

    def term(self) -> int | None:
        """The epoch of the election of the coordinator, if this member leads it now."""
        leader = self.call("GET", f"/v1/leader/{self.election}")
        if leader and not self.member:
            self.member = self.call("GET", "/v1/info")["self"]["name"]
        return int(leader["epoch"]) if leader and leader["leads"] and leader["member"] == self.member else None

    def resign(self, term: int) -> None:
        self.call("DELETE", f"/v1/leader/{self.election}?epoch={term}")

    def ip_of(self, member: str) -> str:
        found = self.call("GET", f"/v1/members/{member}")
        if not found:
            raise OSError("it is no member; let it join, or correct its name")
        return str(found["addr"].rpartition(":")[0].strip("[]"))

    def is_gone(self, member: str) -> bool:
        found = self.call("GET", f"/v1/members/{member}")
        return not found or found["status"] in ("failed", "left")

    def announce(self, epoch: int, ip: str, port: int, is_new: bool) -> None:
        """Names the primary for `hearsay leader` and for DNS."""
        address = f"[{ip}]:{port}" if ":" in ip else f"{ip}:{port}"
        self.call("PUT", f"/v1/leader/{self.name}", {"epoch": epoch, "address": address, "lasts_ms": ANNOUNCED_SECONDS * 1000})
        instance = f"{self.name}-primary"
        if is_new or not self.call("PUT", f"/v1/checks/service:{instance}", {"health": "passing"}):
            check = {"ttl": f"{ANNOUNCED_SECONDS}s", "deregister_critical_service_after": "1m"}
            self.call("PUT", f"/v1/instances/{instance}", {"name": self.name, "tags": ["primary"], "address": ip, "port": port, "check": check})
            self.call("PUT", f"/v1/checks/service:{instance}", {"health": "passing"})

    def withdraw_from_dns(self) -> None:
        self.call("DELETE", f"/v1/instances/{self.name}-primary")

    def withdraw(self, epoch: int) -> None:
        self.call("DELETE", f"/v1/leader/{self.name}?epoch={epoch}")
        self.withdraw_from_dns()

    def note(self, key: str, text: str) -> None:
        """`hearsay leader` shows the keys status and history/EPOCH."""
        self.call("PUT", f"/v1/kv/leaders/{self.name}/{key}?ttl={NOTED_HOURS}h", text)

    def noted(self, key: str) -> str:
        return str(self.call("GET", f"/v1/kv/leaders/{self.name}/{key}") or "").strip()

    def ask_for_switch(self, epoch: int) -> None:
        """Tells the coordinator to replace the primary of this epoch, if it can within half a minute."""
        self.call("PUT", f"/v1/kv/leaders/{self.name}/switch?ttl=30s", str(epoch))
