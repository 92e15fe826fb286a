"""`script/soak churn`: three servers meet thousands of short-lived agents."""
import random
import re
import signal
import statistics
import threading
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.cluster import HearsayAgent, wait_until

SERVERS = 3
VISITORS_AT_ONCE = 40  # most of them wait for the end of their leave
STARTING_AT_ONCE = 8
KEPT_EACH = 50  # one in so many visitors leaves its key behind; the others replace a common one
RESTING_SECONDS = 60
GROWTH_MAX = 2  # the aim for memory and processor time, as a multiple of a new cluster's


def memory_kib(agent):
    return int(re.search(r"RssAnon:\s+(\d+)", Path(f"/proc/{agent.process.pid}/status").read_text())[1])


def processor_ms(agent):
    return sum(int(task.read_text().split()[0]) for task in Path(f"/proc/{agent.process.pid}/task").glob("*/schedstat")) / 1e6


def request(agent, method, path, body=None):
    with urllib.request.urlopen(urllib.request.Request(f"http://{agent.http}{path}", body, method=method), timeout=30) as answer:
        return answer.read()


class Churn:
    def __init__(self, cluster, visitors, ephemeral):
        self.cluster, self.visitors, self.ephemeral = cluster, visitors, ephemeral
        self.servers = []
        self.kept = []  # keys whose writers have ended in order, and with status 0
        self.findings = []
        self.seconds_until_ready = []
        self.starting = threading.Semaphore(STARTING_AT_ONCE)
        self.free_ips = [f"{cluster.network}.{last}" for last in range(100, 100 + 3 * VISITORS_AT_ONCE)]

    def run(self):
        """Returns what is wrong."""
        self.start_servers("old")
        self.servers[0].ask("kv", "put", "app/limit", "250", "--wait", "all")
        self.servers[0].ask("service", "register", "web", "--port", "80")
        wait_until("all servers have the service", lambda: all(one.api("GET", "/v1/services/web")["instances"] for one in self.servers))
        with ThreadPoolExecutor(VISITORS_AT_ONCE) as pool:
            for done, _ in enumerate(pool.map(self.visit, range(self.visitors)), 1):
                if done % 250 == 0:
                    print(f"{done} agents have come and gone; the servers have {[memory_kib(one) for one in self.servers]} KiB", flush=True)
        median, slow = statistics.median(self.seconds_until_ready), statistics.quantiles(self.seconds_until_ready, n=100)[-1]
        print(f"half of them were ready within {median:.2f} s, and 99 % within {slow:.2f} s", flush=True)
        old = self.rest()
        for server in self.servers:
            up = [one for one in server.api("GET", "/v1/members")["members"] if one["status"] not in ("failed", "left")]
            if len(up) > SERVERS:
                self.findings.append(f"{server.name} still takes {len(up) - SERVERS} agents for running")
        for server in self.servers:
            held = set(server.ask("kv", "list").stdout.split())
            self.findings += [f"{server.name} lacks {key}" for key in self.kept if key not in held]
            server.end(signal.SIGTERM)

        self.start_servers("new")
        for key in ["app/limit", *self.kept]:
            request(self.servers[0], "PUT", f"/v1/kv/{key}", b"done")
        self.servers[0].ask("service", "register", "web", "--port", "80")
        for what, after, new in zip(["memory in KiB", "idle processor time in ms a minute"], old, self.rest(), strict=True):
            verdict = "" if after <= GROWTH_MAX * new else f"; the aim is {GROWTH_MAX}"
            print(f"{what}: {after:.0f} after the churn, {new:.0f} in a new cluster: {after / new:.1f} times{verdict}")
        return self.findings

    def start_servers(self, age):
        self.servers = []
        for number in range(SERVERS):
            seeds = ["--join", self.servers[0].address] if self.servers else []
            name = f"{age}{number}"
            self.servers.append(self.cluster.hearsay(name, "--data-dir", self.cluster.directory / name, *seeds, profile="lan").start())
        self.servers[0].ask("wait", "--members", str(SERVERS))

    def rest(self):
        """The mean memory and processor time of the servers, once the last member has failed and its rumors have ended."""
        time.sleep(2 * RESTING_SECONDS)
        before = sum(map(processor_ms, self.servers))
        time.sleep(RESTING_SECONDS)
        used = sum(map(processor_ms, self.servers)) - before
        return sum(map(memory_kib, self.servers)) / SERVERS, used / SERVERS

    def visit(self, number):
        flags = ["--join", self.servers[number % SERVERS].address, "--set", f"ephemeral={str(self.ephemeral).lower()}"]
        ip = self.free_ips.pop(0)
        agent = HearsayAgent(self.cluster, f"job{number}", ip, *flags, profile="lan")
        try:
            with self.starting:
                launched = time.monotonic()
                agent.launch()
                wait_until(f"{agent.name} is ready", lambda: request(agent, "GET", "/v1/ready"))
                self.seconds_until_ready.append(time.monotonic() - launched)
                key = self.work(agent, number)
            self.end(agent, number, key)
        except (AssertionError, OSError) as error:
            self.findings.append(f"{agent.name}: {error}")
        finally:
            agent.process.kill()
            agent.process.wait()
            self.free_ips.append(ip)

    def work(self, agent, number):
        assert b"250" in request(agent, "GET", "/v1/kv/app/limit"), "it is ready without the key"
        assert agent.api("GET", "/v1/services/web")["instances"], "it is ready without the service"
        key = f"results/{number}" if number % KEPT_EACH == 0 else "last_job"
        request(agent, "PUT", f"/v1/kv/{key}", b"done")
        agent.api("PATCH", "/v1/state", {"set": {"job": str(number)}})
        assert "no member has sent all keys" not in agent.log_text(), "it has given up its first copy"
        return key

    def end(self, agent, number, key):
        how = random.Random(number).choice([signal.SIGTERM, signal.SIGINT, signal.SIGKILL])
        status = agent.end(how)
        assert how == signal.SIGKILL or status == 0, f"it has ended with status {status}: see its log"
        if how != signal.SIGKILL and key != "last_job":
            self.kept.append(key)
        agent.log.unlink()
