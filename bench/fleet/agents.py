"""Real agents on loopback, and what they cost. REQUIRES: a network namespace and a working directory of their own."""
import http.client
import json
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path

HTTP_PORT = 7980
SEEDS = 3
POLL_SECONDS = 0.1
# When its first process ends, the kernel kills all agents.
NAMESPACE = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]


class WrongResultError(Exception):
    """A step has not led to the right result."""


@dataclass(frozen=True)
class Cost:
    """For each agent. Bytes include IP headers, but not the HTTP API."""
    seconds: float
    cpu_ms: float
    kilobytes: float

    def __sub__(self, earlier: "Cost") -> "Cost":
        return Cost(self.seconds - earlier.seconds, self.cpu_ms - earlier.cpu_ms, self.kilobytes - earlier.kilobytes)


def enter_namespace(directory: Path) -> None:
    """Call it first in a process that was started with NAMESPACE."""
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["mount", "-t", "tmpfs", "none", directory], check=True)
    os.chdir(directory)


def ip_of(number: int) -> str:
    """Even and odd agents are in two networks, which a partition separates."""
    return f"127.{20 + number % 2}.{number // 250}.{number % 250 + 1}"


def nft(rules: str) -> str:
    return subprocess.run(["nft", "-f", "-"], input=rules, text=True, check=True, stdout=subprocess.PIPE).stdout


def cpu_ms_of(process: subprocess.Popen[bytes]) -> float:
    try:
        return sum(int(thread.read_text().split()[0]) for thread in Path(f"/proc/{process.pid}/task").glob("*/schedstat")) / 1e6
    except OSError:  # a thread has just ended
        return cpu_ms_of(process) if process.poll() is None else 0


def memory_mib_of(process: subprocess.Popen[bytes], field: str = "RssAnon") -> float:
    return sum(map(int, re.findall(rf"{field}:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text()))) / 1024


class Fleet:
    def __init__(self, program: str, size: int, patience: float):
        self.program, self.size, self.patience = program, size, patience
        self.all = range(size)
        self.agents: dict[int, subprocess.Popen[bytes]] = {}
        self.syncs: list[subprocess.Popen[bytes]] = []
        self.ended_cpu_ms = 0.0
        self.key = subprocess.check_output([program, "keygen"], text=True).strip()
        nft(f"table inet count {{ chain c {{ type filter hook output priority 0; "
            f"tcp sport {HTTP_PORT} accept; tcp dport {HTTP_PORT} accept; counter; }}; }}")

    def start(self, numbers: Iterable[int]) -> None:
        seeds = [word for seed in range(min(SEEDS, self.size)) for word in ("--join", ip_of(seed))]
        for number in numbers:
            keyring = Path(f"keyring{number}")
            if not keyring.exists():
                keyring.touch(0o600)
                keyring.write_text(json.dumps([self.key]))
            self.start_with(number, "--keyring-file", str(keyring), *seeds)

    def start_with(self, number: int, *options: str) -> None:
        with Path(f"n{number}.log").open("a") as log:
            self.agents[number] = subprocess.Popen(
                [self.program, "agent", "--name", f"n{number}", "--bind", ip_of(number), "--http", self.http_of(number),
                 "--data-dir", f"data{number}", *options], stdout=log, stderr=log)

    def start_syncs(self, *options: str) -> None:
        self.syncs += [subprocess.Popen([self.program, "kv", "sync", f"sync{number}", *options, "--http", self.http_of(number)],
                                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) for number in self.all]

    def end(self, numbers: Iterable[int], how: signal.Signals = signal.SIGKILL) -> None:
        self.end_processes([self.agents.pop(number) for number in list(numbers)], how)

    def end_syncs(self) -> None:
        syncs, self.syncs = self.syncs, []
        self.end_processes(syncs, signal.SIGTERM)

    def end_processes(self, processes: list[subprocess.Popen[bytes]], how: signal.Signals) -> None:
        self.ended_cpu_ms += sum(map(cpu_ms_of, processes))
        for process in processes:
            process.send_signal(how)
        for process in processes:
            process.wait()

    @staticmethod
    def http_of(number: int) -> str:
        return f"{ip_of(number)}:{HTTP_PORT}"

    def call(self, number: int, method: str, path: str, body: bytes | dict[str, object] | None = None) -> bytes | None:
        """None unless the status is 200."""
        connection = http.client.HTTPConnection(self.http_of(number), timeout=30)
        fields = {"Content-Type": "application/json"} if isinstance(body, dict) else {}
        try:
            connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, fields)
            answer = connection.getresponse()
            return answer.read() if answer.status == http.HTTPStatus.OK else None
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def put(self, number: int, path: str, body: bytes | dict[str, object]) -> None:
        if self.call(number, "PUT", path, body) is None:
            raise WrongResultError(f"n{number} has refused PUT {path}")

    def find(self, number: int, path: str, pattern: bytes) -> list[bytes]:
        return re.findall(pattern, self.call(number, "GET", path) or b"")

    def count(self, number: int, path: str, pattern: bytes) -> int:
        return len(self.find(number, path, pattern))

    def run(self, number: int, *words: str) -> None:
        try:
            done = subprocess.run([self.program, *words, "--http", self.http_of(number)], capture_output=True, text=True,
                                  timeout=self.patience)
        except subprocess.TimeoutExpired:
            raise WrongResultError(f"`hearsay {' '.join(words)}` has not ended") from None
        if done.returncode != 0:
            raise WrongResultError(done.stderr.strip())

    def wait_until(self, holds: Callable[[int], object], numbers: Iterable[int] | None = None) -> None:
        """It asks one agent after the other, because their answers count as their CPU time."""
        waiting, deadline = list(self.agents if numbers is None else numbers), time.monotonic() + self.patience
        while waiting:
            if holds(waiting[-1]):
                waiting.pop()
            elif time.monotonic() < deadline:
                time.sleep(POLL_SECONDS)
            else:
                raise WrongResultError(f"n{waiting[-1]} has not got the result")

    def cost(self) -> Cost:
        """Since the start."""
        sent = sum(map(int, re.findall(r"bytes (\d+)", nft("list table inet count"))))
        cpu_ms = self.ended_cpu_ms + sum(map(cpu_ms_of, [*self.agents.values(), *self.syncs]))
        return Cost(time.monotonic(), cpu_ms / self.size, sent / self.size / 1e3)

    def memory_mib(self) -> float:
        return sum(map(memory_mib_of, self.agents.values())) / len(self.agents)
