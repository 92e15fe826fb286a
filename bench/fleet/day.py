"""The steps of a working day. Each one ends when all agents have the right result."""
import json
import random
import signal
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from agents import Fleet, WrongResultError, nft

Step = tuple[str, Callable[[], object]]
PARTS = ("writes", "commands", "rollout", "restarts", "partition")
IMPORTED_KEYS = 2000
CHANGES, CHANGES_PER_SECOND = 400, 20
PASSING = rb'"health": ?"passing"'


def rest(seconds: int, after: str) -> Step:
    return f"  {seconds} s of rest {after}", lambda: time.sleep(seconds)


class Day:
    def __init__(self, fleet: Fleet, has_identities: bool):
        self.fleet, self.has_identities = fleet, has_identities
        self.random = random.Random(1)

    def steps(self, parts: list[str]) -> Iterator[Step]:
        yield "all start and join", self.join
        if self.has_identities:
            yield "they get identities", self.adopt
        yield "each registers 5 services", self.register
        yield f"an import of {IMPORTED_KEYS:,} keys", self.import_keys
        yield rest(10, "after that")
        yield rest(10, "with 5 services each")
        for part in parts:
            yield from getattr(self, part)()

    # ---- the start ----

    def join(self) -> None:
        fleet = self.fleet
        fleet.start(fleet.all)
        fleet.wait_until(lambda number: fleet.count(number, "/v1/members", rb'"status": ?"alive"') == fleet.size)

    def adopt(self) -> None:
        for words in (["init", "--key", "owner.pem"], ["adopt"], ["require", "--wait", "all"]):
            self.fleet.run(0, "identity", *words)

    def register(self) -> None:
        for number in self.fleet.all:
            for name in (*(f"app{(number + offset) % 50}" for offset in range(4)), "web"):
                self.fleet.put(number, f"/v1/instances/{name}", {"name": name, "port": 8000, "tags": ["v1.42.0", "production"]})
        self.wait_for_instances(self.fleet.size)

    def wait_for_instances(self, count: int, service: str = "web") -> None:
        self.fleet.wait_until(lambda number: self.fleet.count(number, f"/v1/services/{service}", PASSING) == count)

    def import_keys(self) -> None:
        rows = ({"key": f"app/{key:04}", "value": self.random.randbytes(100).hex()} for key in range(IMPORTED_KEYS))
        Path("keys").write_text("".join(json.dumps(row) + "\n" for row in rows))
        self.fleet.run(0, "kv", "import", "keys")
        samples = [f"/v1/kv/app/{key:04}" for key in (0, IMPORTED_KEYS // 2, IMPORTED_KEYS - 1)]
        self.fleet.wait_until(lambda number: all(self.fleet.call(number, "GET", path) for path in samples))

    # ---- writes ----

    def writes(self) -> Iterator[Step]:
        yield "one write of 100 bytes", lambda: self.write_once(100)
        yield "one write of 20 kB", lambda: self.write_once(20_000)
        yield "each writes a key of 100 bytes", self.write_on_each
        yield f"{CHANGES} writes of 100 bytes in 20 s", lambda: self.change_steadily(
            lambda number, change: self.fleet.put(number, f"/v1/kv/flow/k{change}", self.random.randbytes(50).hex().encode()))
        yield "  until all have those writes", lambda: self.wait_for_keys("flow/", CHANGES)
        yield f"{CHANGES} registrations in 20 s", lambda: self.change_steadily(
            lambda number, change: self.fleet.put(number, f"/v1/instances/job{change}", {"name": "job", "port": 9000 + change}))
        yield "  until all have those instances", lambda: self.wait_for_instances(CHANGES, "job")

    def write_once(self, size: int) -> None:
        value = self.random.randbytes(size)
        self.fleet.put(self.fleet.all[-1], "/v1/kv/one", value)
        self.fleet.wait_until(lambda number: self.fleet.call(number, "GET", "/v1/kv/one") == value)

    def write_on_each(self) -> None:
        for number in self.fleet.all:
            self.fleet.put(number, f"/v1/kv/status/n{number}", b"x" * 100)
        self.wait_for_keys("status/", self.fleet.size)

    def wait_for_keys(self, prefix: str, count: int) -> None:
        key = rb'"key": ?"' + prefix.encode()
        self.fleet.wait_until(lambda number: self.fleet.count(number, f"/v1/kv?prefix={prefix}", key) == count)

    def change_steadily(self, make_change: Callable[[int, int], None]) -> None:
        began = time.monotonic()
        for change in range(CHANGES):
            make_change(self.random.choice(self.fleet.all), change)
            time.sleep(max(0.0, began + (change + 1) / CHANGES_PER_SECOND - time.monotonic()))

    def commands(self) -> Iterator[Step]:
        rotation = [] if self.has_identities else ["keys rotate"]
        for line in ("summary", "reach", "kv status", "event deploy v7 --wait all", *rotation):
            yield line, lambda line=line: self.fleet.run(1, *line.split())  # type: ignore[misc]

    # ---- a rollout ----

    def rollout(self) -> Iterator[Step]:
        yield "a staged sync starts on each", self.start_syncs
        yield rest(3, "after their start")
        yield rest(17, "after those")
        yield "a rollout, four stages of 2 s", lambda: self.fleet.run(0, "kv", "put", "web/v", "two", "--wait", "applied")
        yield "  the syncs end", self.fleet.end_syncs
        yield rest(10, "after their end")

    def start_syncs(self) -> None:
        self.fleet.run(0, "kv", "put", "web/v", "one", "--wait", "all")
        self.fleet.start_syncs("--prefix", "web/", "--stages", "1,10%,50%", "--soak", "2s")
        self.fleet.wait_until(lambda number: Path(f"sync{number}/v").exists())

    # ---- accidents ----

    def restarts(self) -> Iterator[Step]:
        fleet = self.fleet
        yield "one is killed, until nobody lists it", lambda: self.kill(fleet.all[-1:])
        yield "  it returns", self.bring_back
        yield "a third are killed", lambda: self.kill(fleet.all[-(fleet.size // 3):])
        yield "  they return", self.bring_back
        yield rest(10, "after their return")
        yield "four tenths restart in turn", self.restart_in_turn
        yield "all are killed and start again", self.restart_all
        yield rest(10, "after that start")

    def kill(self, numbers: range) -> None:
        self.fleet.end(numbers)
        self.wait_for_instances(len(self.fleet.agents))

    def bring_back(self) -> None:
        self.fleet.start(set(self.fleet.all) - self.fleet.agents.keys())
        self.wait_for_instances(self.fleet.size)

    def restart_all(self) -> None:
        self.fleet.end(self.fleet.all)
        self.bring_back()

    def restart_in_turn(self) -> None:
        fleet, tenth = self.fleet, self.fleet.size // 10
        for first in range(tenth, 5 * tenth, tenth):
            batch = fleet.all[first:first + tenth]
            fleet.end(batch, signal.SIGTERM)
            fleet.start(batch)
            fleet.wait_until(lambda number: fleet.call(number, "GET", "/v1/ready") is not None, batch)
            if (fewest := min(fleet.count(number, "/v1/services/web", PASSING) for number in batch)) < fleet.size:
                raise WrongResultError(f"an agent that is ready lists only {fewest} of {fleet.size} instances")

    def partition(self) -> Iterator[Step]:
        yield "a cut in halves, until each lists its own", self.cut
        yield rest(30, "in halves")
        yield "  healed, until all list all", self.heal
        yield rest(10, "after the healing")

    def cut(self) -> None:
        nft("table inet cut { chain c { type filter hook input priority 0; ip saddr 127.20.0.0/16 ip daddr 127.21.0.0/16 drop; "
            "ip saddr 127.21.0.0/16 ip daddr 127.20.0.0/16 drop; }; }")
        self.wait_for_instances(self.fleet.size // 2)

    def heal(self) -> None:
        nft("delete table inet cut")
        self.wait_for_instances(self.fleet.size)
