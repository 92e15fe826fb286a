"""The keys under leaders/GROUP/, through which programs and operators tell each other things. A watch follows them.

  status, history/EPOCH   what `hearsay leader` shows
  record                  the Record, as JSON
  accept-loss             the operator's word
  switch                  the epoch whose primary a client wants replaced
  relief                  the term whose coordinator another program offers to replace
  doubt, opinion/MEMBER   the coordinator's question whether the primary works, and the answers
  program/MEMBER          that this member runs a program, from which an answer can be expected
"""
import json
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import asdict
from functools import lru_cache
from threading import Thread

from hearsay_failover.agent.client import Agent
from hearsay_failover.decisions.facts import Record
from hearsay_failover.decisions.liveness import Opinion

NOTED_SECONDS = 90 * 86400
REQUEST_SECONDS = 30  # a request to other programs is dropped after this time


class Notes:
    """Methods raise OSError."""

    def __init__(self, agent: Agent, group: str):
        self.agent, self.prefix = agent, f"leaders/{group}/"
        self.watched: dict[str, str] | None = None  # None: the watch is not up

    def start(self, on_change: Callable[[], object]) -> None:
        def follow() -> None:
            while True:
                with suppress(OSError):  # get() then asks the agent, and reports the error
                    self.watch(on_change)
                self.watched = None
                time.sleep(1)
        Thread(target=follow, daemon=True).start()

    def watch(self, on_change: Callable[[], object]) -> None:
        values = {}
        for event, entry in self.agent.events("/v1/kv", prefix=self.prefix, watch="true"):
            if event == "change" and not entry["key"].startswith(f"{self.prefix}history/"):
                values[entry["key"].removeprefix(self.prefix)] = entry.get("value", "")
            elif event == "current":
                self.watched = values
                on_change()

    def get(self, key: str) -> str:
        if (watched := self.watched) is not None:
            return watched.get(key, "").strip()
        return (self.agent.request("GET", f"/v1/kv/{self.prefix}{key}") or "").strip()

    def put(self, key: str, text: str, seconds: int | None = NOTED_SECONDS) -> None:
        self.agent.request("PUT", f"/v1/kv/{self.prefix}{key}", text, **({"ttl": f"{seconds}s"} if seconds else {}))

    def opinion_of(self, member: str) -> Opinion | None:
        with suppress(KeyError, TypeError, ValueError):
            fields = json.loads(self.get(f"opinion/{member}"))
            epoch, offset = map(int, fields["position"])
            return Opinion(fields["doubt"], bool(fields["works"]), (epoch, offset), float(fields["seconds_ago"]))
        return None

    def give(self, opinion: Opinion) -> None:
        self.put(f"opinion/{self.agent.own_name()}", json.dumps(asdict(opinion)), REQUEST_SECONDS)

    def has_program(self, member: str) -> bool:
        """False also for a program of release 0.4, which does not say so."""
        return bool(self.get(f"program/{member}"))

    def note_own_program(self) -> None:
        self.put(f"program/{self.agent.own_name()}", "yes")

    def record(self) -> Record:
        return decode_record(self.get("record"))

    def store(self, record: Record) -> None:
        self.put("record", json.dumps({"format": 1} | asdict(record)), seconds=None)


@lru_cache
def decode_record(text: str) -> Record:
    """The coordinator replaces a damaged one."""
    try:
        fields = json.loads(text)
        epoch, offset = map(int, fields["floor"])
        return Record(str(fields["group_id"]), int(fields["epoch"]), str(fields["primary"]), (epoch, offset))
    except (KeyError, TypeError, ValueError):
        return Record()
