#!/usr/bin/python3
"""A program that gets its settings in stages, and goes back if they fail (docs/rollouts.md).

  rollout_member.py PREFIX FILE      follows the keys under PREFIX, and saves its state in FILE

Each value must be JSON, and a version fails here if one is not. Put your own work into use(). If that can take 10 s,
you must add heartbeats, and if it can fail for a passing cause, retries. The agent is at
HEARSAY_HTTP_ADDR, or else at 127.0.0.1:7980.
"""
import argparse
import json
import os
import signal
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any

STEP_PAUSE = 0.5
UNWATCHED_MAX = 10  # seconds; two more, and the other members give this one's turn away


def ask(path: str, body: dict[str, Any] | None = None) -> dict[str, Any] | None:
    """Returns the agent's answer, or None if it is away or refuses."""
    request = urllib.request.Request(f"http://{os.environ.get('HEARSAY_HTTP_ADDR', '127.0.0.1:7980')}{path}",
                                     data=json.dumps(body).encode() if body else None,
                                     headers={"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request, timeout=1) as answer:
            return dict(json.load(answer))
    except urllib.error.HTTPError as refusal:
        print(f"the agent refuses {path}: {refusal.read().decode().strip()}", flush=True)
    except OSError as error:
        print(f"the agent does not answer: {error}", flush=True)
    return None


def use(values: dict[str, str]) -> str:
    """Returns why the program cannot work with these values, or nothing."""
    try:
        settings = {key: json.loads(value) for key, value in values.items()}
    except ValueError as error:
        return f"a value is not JSON: {error}"
    print(f"using {json.dumps(settings)}", flush=True)
    return ""


@dataclass
class Saved:
    """What must survive a crash."""
    memory: str = ""
    gone_back: bool = False
    fallback: str = ""  # a version
    fallback_values: dict[str, str] = field(default_factory=dict)


class Member:
    def __init__(self, prefix: str, file: Path, stages: str, soak_ms: int) -> None:
        self.prefix, self.file = prefix, file
        self.settings = {"prefix": prefix, "stages": stages, "soak_ms": soak_ms, "holder": str(file.resolve()),
                         "process": uuid.uuid4().hex, "keeps_fallback": True}
        self.saved = Saved(**json.loads(file.read_text())) if file.exists() else Saved()
        self.version, self.values = self.saved.fallback, self.saved.fallback_values
        self.done = self.fault = ""
        if self.version:
            use(self.values)

    def save(self) -> None:
        new = self.file.with_name(self.file.name + ".new")
        with new.open("w") as out:
            json.dump(asdict(self.saved), out)
            out.flush()
            os.fsync(out.fileno())
        new.replace(self.file)

    def step(self, stopping: bool = False) -> bool:
        """Reports to the agent, and does the task in its answer. Returns whether there was an answer."""
        task = ask("/v1/rollouts/steps", self.settings | {
            "memory": self.saved.memory, "gone_back": self.saved.gone_back, "done": self.done, "fault": self.fault,
            "stopping": stopping})
        if task is None:
            return False
        if task.get("warning"):
            print(f"warning: {task['warning']}", flush=True)
        self.remember(task)
        if task["id"] and task["id"] != self.done:
            self.perform(task)
        return True

    def remember(self, task: dict[str, Any]) -> None:
        """This comes before the task, so that a crash in it counts as a failure."""
        before = asdict(self.saved)
        self.saved.memory, self.saved.gone_back = task["memory"], False
        if task.get("fallback") == self.version:
            self.saved.fallback, self.saved.fallback_values = self.version, self.values
        if asdict(self.saved) != before:
            self.save()

    def perform(self, task: dict[str, Any]) -> None:
        if task.get("own_copy") or task["version"] == self.saved.fallback:
            values = self.saved.fallback_values
        elif answer := ask("/v1/rollouts/values?" + urllib.parse.urlencode({"prefix": self.prefix, "version": task["version"]})):
            values = {key: value.get("value", "") for key, value in answer["values"].items()}
        else:
            return  # the version has just been replaced, or the agent has ended
        self.done, self.fault = task["id"], use(values)
        if not self.fault:
            self.version, self.values = task["version"], values

    def go_back(self) -> None:
        """Without the agent, nobody watches a version that has not passed all stages."""
        if not self.saved.fallback or self.version == self.saved.fallback:
            return
        self.version, self.values = self.saved.fallback, self.saved.fallback_values
        use(self.values)
        self.saved.gone_back = True
        self.save()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("prefix")
    parser.add_argument("file", type=Path)
    parser.add_argument("--stages", default="1,10%,50%", help="default: %(default)s")
    parser.add_argument("--soak-ms", type=int, default=30_000, help="default: %(default)s")
    given = parser.parse_args()
    must_end = threading.Event()
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, lambda *_: must_end.set())

    member = Member(given.prefix, given.file, given.stages, given.soak_ms)
    while ask("/v1/ready") is None:  # until then, the agent may lack the cluster's keys
        if must_end.wait(STEP_PAUSE):
            return
    answered_at = time.monotonic()
    while not must_end.wait(STEP_PAUSE):
        if member.step():
            answered_at = time.monotonic()
        elif time.monotonic() - answered_at >= UNWATCHED_MAX:
            member.go_back()
    if not member.step(stopping=True):
        member.go_back()


if __name__ == "__main__":
    main()
