"""Requests to the agent's HTTP API, on connections that stay open."""
import http.client
import json
import re
from collections.abc import Iterator
from contextlib import closing, suppress
from queue import Empty, LifoQueue
from typing import Any
from urllib.parse import quote, urlencode

from hearsay_failover.decisions.facts import Address
from hearsay_failover.settings import AgentSettings, read_text, split_address

ANSWER_SECONDS = 2
STREAM_SECONDS = 40  # the agent sends a heartbeat every 15 s
Json = dict[str, Any]


class AgentRefusal(OSError):
    def __init__(self, request: str, body: str):
        self.code, why = "", " ".join(body.split())
        with suppress(KeyError, TypeError, ValueError):
            error = json.loads(body)["error"]
            self.code, why = error["code"], "; ".join(filter(None, (error["cause"], error["cure"])))
        super().__init__(f"the agent refuses {request}: {why}")


class Agent:
    """Any thread may use it. All methods raise OSError if the agent does not answer, or refuses."""

    def __init__(self, settings: AgentSettings):
        self.address, self.token_file = settings.address, settings.token_file
        self.idle: LifoQueue[http.client.HTTPConnection] = LifoQueue()
        self.lost_connections = 0  # grows when the agent may have restarted, and forgotten what it was told
        self.member = ""  # the agent's own name

    def headers(self) -> dict[str, str]:
        # The file is read each time, so that it can be replaced.
        token = self.token_file and re.search(r"[!-~]+", read_text(self.token_file))
        return {"Prefer": "handling=strict"} | ({"Authorization": f"Bearer {token[0]}"} if token else {})

    def no_answer(self, error: Exception) -> OSError:
        return OSError(f"the agent at {self.address} does not answer ({error}); start it, "
                       "or give its address as `agent` in the configuration, or in HEARSAY_HTTP_ADDR")

    def exchange(self, method: str, target: str, body: str) -> tuple[int, str]:
        headers = self.headers()
        try:
            connection, is_new = self.idle.get_nowait(), False
        except Empty:
            connection, is_new = http.client.HTTPConnection(self.address, timeout=ANSWER_SECONDS), True
        try:
            connection.request(method, target, body.encode() or None, headers)
            answer = connection.getresponse()
            text = answer.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            connection.close()
            self.lost_connections += 1
            if is_new or isinstance(error, TimeoutError):
                raise self.no_answer(error) from error
            return self.exchange(method, target, body)  # the agent closes idle connections
        self.idle.put(connection)
        return answer.status, text

    def request(self, method: str, path: str, body: str = "", **query: object) -> str | None:
        """None: there is no such thing."""
        status, text = self.exchange(method, quote(path, safe="/:") + (f"?{urlencode(query)}" if query else ""), body)
        if status not in (200, 404):
            raise AgentRefusal(f"{method} {path}", text)
        return text if status == 200 else None

    def call(self, method: str, path: str, body: Json | None = None, **query: object) -> Json:
        """Empty: there is no such thing."""
        try:
            return dict(json.loads(self.request(method, path, json.dumps(body) if body else "", **query) or "{}"))
        except (TypeError, ValueError) as error:
            raise self.no_answer(OSError("something else listens there")) from error

    def read(self, path: str, field: str) -> Any:
        """Of a route that every agent has."""
        if field not in (answer := self.call("GET", path)):
            raise self.no_answer(OSError("something else listens there"))
        return answer[field]

    def events(self, path: str, **query: object) -> Iterator[tuple[str, Json]]:
        """The name and the data of each event of a stream."""
        try:
            with closing(http.client.HTTPConnection(self.address, timeout=STREAM_SECONDS)) as connection:
                connection.request("GET", f"{path}?{urlencode(query)}", headers=self.headers())
                name = ""
                for line in connection.getresponse():
                    field, _, value = line.decode(errors="replace").partition(":")
                    if field == "event":
                        name = value.strip()
                    elif field == "data":
                        yield name, json.loads(value)
        except (ValueError, http.client.HTTPException) as error:
            raise self.no_answer(error) from error

    def own_name(self) -> str:
        self.member = self.member or self.read("/v1/info", "self")["name"]
        return self.member

    def standing(self, election: str) -> Json:
        for standing in self.read("/v1/elections", "elections"):
            if standing["name"] == election:
                return dict(standing)
        raise OSError(f"the agent has no [[leader]] with the name {election} and voters; "
                      "add what --print-elections prints, and reload it")

    def leader(self, name: str) -> Json:
        return self.call("GET", f"/v1/leader/{name}")

    def own_term(self, leader: Json) -> int | None:
        return int(leader["epoch"]) if leader.get("leads") and leader["member"] == self.own_name() else None

    def term(self, election: str) -> int | None:
        """None: this member does not lead."""
        return self.own_term(self.leader(election))

    def find_member(self, name: str) -> tuple[Address, bool]:
        """Where its agent gossips, and whether it is up."""
        if not (found := self.call("GET", f"/v1/members/{name}")):
            raise OSError("it is no member now; start its agent, let it join, or correct its name")
        return split_address(found["addr"]), found["status"] not in ("failed", "left")

    def address_of(self, member: str) -> Address:
        return self.find_member(member)[0]

    def is_gone(self, member: str) -> bool:
        return self.call("GET", f"/v1/members/{member}").get("status", "left") in ("failed", "left")
