"""What clients and operators do during one round of `script/soak all`, and what they were told."""
import json
import random
import re
import subprocess
import threading
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from support.soak_fleet import Fleet, Member, new_key

KEY_COMMAND_SECONDS = 400  # above the command's own timeouts
Version = tuple[int, int, str]


def version_of(text: str) -> Version:
    """In a form that compares like the order of writes."""
    written, _, writer = text.partition("@")
    time, counter = written.split(".")
    return int(time), int(counter), writer


@dataclass
class Write:
    member: Member
    key: str
    value: str | None  # None: a deletion
    version: Version | None  # None: not acknowledged, so it may have happened or not
    safe: bool  # a disk that outlives the round has it


def key_command(member: Member, *words: str) -> tuple[int, str]:
    """The exit status and output of `hearsay keys`."""
    agent = member.agent
    member.journal.note("key command", f"{member}: {' '.join(words)}")
    try:
        done = subprocess.run([*agent.prefix, agent.program, "keys", *words], env=agent.environment(), text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=KEY_COMMAND_SECONDS)
    except subprocess.TimeoutExpired:
        member.journal.find(f"`keys {words[0]}` on {member} did not end")
        return 1, ""
    if done.returncode not in (0, 1):
        member.journal.find(f"`keys {words[0]}` on {member} ended with {done.returncode}: {done.stdout}")
    member.journal.note("key command refused" if done.returncode else "key command done", f"{member}: {words[0]}: {done.stdout!r}")
    return done.returncode, done.stdout


class Work:
    def __init__(self, fleet: Fleet, number: int) -> None:
        self.fleet, self.number, self.note = fleet, number, fleet.journal.note
        self.is_over = threading.Event()
        self.writes: list[Write] = []
        self.confirmed: dict[str, int] = {}  # the events that --wait confirmed, and how many members had each
        self.named: set[str] = set()  # members that a command named when it removed a key

    def client(self, chance: random.Random) -> None:
        anywhere = [self.write, self.write, self.write, self.query, self.publish, self.offer_service]
        inside = [self.fire, self.fire, self.fire, self.change_file]
        self.repeat(chance, 0.6, [(job, self.fleet.responsive) for job in anywhere] + [(job, self.fleet.insiders) for job in inside])

    def operator(self, chance: random.Random) -> None:
        self.repeat(chance, 5, [(self.change_keys, self.fleet.insiders)])

    def repeat(self, chance: random.Random, pause_max: float,
               jobs: Sequence[tuple[Callable[[Member, random.Random], None], Callable[[], list[Member]]]]) -> None:
        while not self.is_over.wait(chance.uniform(0, pause_max)):
            job, where = chance.choice(jobs)
            if members := where():
                job(chance.choice(members), chance)

    def unique(self, chance: random.Random) -> str:
        return f"{self.number}-{chance.getrandbits(48):012x}"

    def wait(self, chance: random.Random) -> dict[str, Any]:
        return {"wait": chance.choice(["all", "60%", "2"]), "timeout_ms": 1500}

    def write(self, member: Member, chance: random.Random) -> None:
        key = f"soak/{int(40 ** chance.random())}"  # some keys change all the time, others keep an old value
        value = None if chance.random() < 0.3 else self.unique(chance)
        change = {"key": key, "delete": True} if value is None else {"key": key, "value": value}
        answer = member.call("POST", "/v1/kv", {"changes": [change], **(self.wait(chance) if chance.random() < 0.3 else {})})
        held = answer.get("wait", {}).get("held", 1) if answer else 0
        safe = held > (len(self.fleet.lost_disks) if member in self.fleet.lost_disks else 0)
        self.writes.append(Write(member, key, value, version_of(answer["version"]) if answer else None, safe))
        self.note("kv write", f"{member}: {key} = {value}: {answer and answer['version']}, held by {held}")

    def fire(self, member: Member, chance: random.Random) -> None:
        event = self.unique(chance)
        answer = member.call("POST", "/v1/events", {"name": "soak", "payload": event, **self.wait(chance)})
        if answer and not answer["wait"]["error"]:
            self.confirmed[event] = answer["wait"]["held"]
        self.note("event", f"{member}: {event}: {json.dumps(answer)}")

    def query(self, member: Member, chance: random.Random) -> None:
        question = self.unique(chance)
        answer = member.call("POST", "/v1/queries", {"name": "soak", "payload": question, "timeout_ms": 2000})
        replies = answer["replies"] if answer else []
        if len({reply["from"] for reply in replies if reply["payload"].strip() == question}) != len(replies):
            self.fleet.journal.find(f"the query {question} of {member} got wrong or repeated answers: {replies}")
        self.note("query", f"{member}: {answer and answer['line']}")

    def publish(self, member: Member, chance: random.Random) -> None:
        change = self.wait(chance) | {"set": {"soak": self.unique(chance)}}
        if chance.random() < 0.2:
            change = {"delete": ["soak"]}
        self.note("state", f"{member}: {change}: {bool(member.call('PATCH', '/v1/state', change))}")

    def offer_service(self, member: Member, chance: random.Random) -> None:
        health = chance.choice(["passing", "passing", "warning", "critical", None])
        if health:
            member.call("PUT", "/v1/instances/extra", {"name": "web", "check": {"ttl": "24h"}})
            member.call("PUT", "/v1/checks/service:extra", {"health": health})
        else:
            member.call("DELETE", "/v1/instances/extra")
        self.note("service", f"{member}: {health or 'deregistered'}")

    def change_file(self, member: Member, chance: random.Random) -> None:
        path = f"/v1/files/soak/{chance.randrange(4)}"
        method, body = ("DELETE", None) if chance.random() < 0.2 else ("PUT", chance.randbytes(chance.randint(1, 100_000)))
        self.note("file", f"{member}: {method} {path}: {bool(member.call(method, path, body))}")

    def change_keys(self, member: Member, chance: random.Random) -> None:
        """Never with --force, so no member that the cluster knows may be locked out."""
        held = chance.choice(member.keys())
        words = chance.choice([["rotate"], ["rotate"], ["install", new_key()], ["use", held], ["remove", held]])
        status, output = key_command(member, *words)
        if status == 0 and words[0] in ("rotate", "remove"):
            self.named.update(re.findall(r"(?<![\w/])n\d+(?![\w.])", output))
