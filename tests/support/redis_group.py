"""Real Redis servers beside agents, under hearsay-failover, and a client that counts.

HEARSAY_REDIS_SERVER names another server to try, such as valkey-server.
"""
import ctypes
import json
import os
import shutil
import signal
import socket
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress

from support.cluster import ANSWER_SECONDS, ROOT, wait_until

FAILOVER = ROOT / "failover"
PROGRAM = [sys.executable, "-B", FAILOVER / "hearsay-failover"]
PORT = 6379
CLONE_NEWNET = 0x40000000


def server_program(directory):
    """Debian's redis-tools has the server under another name, and starts no service. The name chooses what it does."""
    program = os.environ.get("HEARSAY_REDIS_SERVER") or shutil.which("redis-check-rdb")
    assert program, "there is no Redis server; script/bootstrap test installs redis-tools"
    link = directory / "redis-server"
    if not link.exists():
        link.symlink_to(program)
    return link


def socket_on(agent, kind=socket.SOCK_STREAM):
    """A socket on this agent's machine. A thread of its own enters the namespace, and ends there."""
    def make():
        with open(f"/proc/{agent.machine.holder.pid}/ns/net", "rb") as namespace:
            if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET):
                raise OSError(ctypes.get_errno(), "setns")
        return socket.socket(type=kind)
    with ThreadPoolExecutor(1) as thread:
        return thread.submit(make).result()


class Client:
    """A connection from the server's own machine, so no partition is in its way. Error answers raise ValueError."""

    def __init__(self, agent, password="", port=PORT, timeout=5):
        self.socket = socket_on(agent)
        self.socket.settimeout(timeout)
        self.answers = self.socket.makefile("rb")
        try:
            self.socket.connect(("127.0.0.1", port))
            if password:
                self.call("AUTH", password)
        except (OSError, ValueError):
            self.close()
            raise

    def close(self):
        self.answers.close()
        self.socket.close()

    def read(self):
        line = self.answers.readline().decode()
        kind, text = line[:1], line[1:-2]
        if not line:
            raise ConnectionResetError()
        if kind == "-":
            raise ValueError(text)
        if kind == "*":
            return [self.read() for _ in range(int(text))]
        if kind == "$":
            return None if text == "-1" else self.answers.read(int(text) + 2)[:-2].decode()
        return int(text) if kind == ":" else text

    def send(self, *commands):
        """In one packet, so that no other client comes between them."""
        self.socket.sendall("".join(f"*{len(words)}\r\n" + "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)
                                    for words in commands).encode())

    def call(self, *words):
        self.send(words)
        return self.read()


class Node:
    """A machine with an agent, a server and the program."""

    def __init__(self, group, name):
        self.group, self.name = group, name
        self.directory = group.cluster.directory / name
        self.directory.mkdir()
        self.config = self.directory / "agent.toml"
        self.data = group.data_dirs.get(name, self.directory / "agent")
        self.agent = group.cluster.hearsay(name, "--config", self.config, "--data-dir", self.data, profile=group.profile)
        self.server = self.program = None
        self.launcher = FAILOVER / "hearsay-failover"

    def configure(self, voters, number=1):
        self.config.write_text(f'dns = "127.0.0.1:8600"\n[[leader]]\nname = "redis-failover"\nvoters = {list(voters)}\n'
                               f'voters_number = "{number}"\nlease = "{self.group.lease}"\n'
                               'address = "127.0.0.1:26380"\nstand = "while_listening"\n')

    def spawn(self, log, *command):
        with open(self.directory / log, "ab") as file:
            return subprocess.Popen([*self.agent.prefix, *map(str, command)], stdin=subprocess.DEVNULL, stdout=file, stderr=file,
                                    cwd=self.directory, env=self.agent.environment() | {"PYTHONDONTWRITEBYTECODE": "1"})

    def start_server(self, *flags):
        password, config = self.group.password, self.directory / "redis.conf"
        config.write_text(f'include "{FAILOVER}/redis.conf"\n')
        self.server = self.spawn("server.log", server_program(self.directory), config, "--protected-mode", "no", "--enable-debug-command", "local",
                                 "--save", "", "--repl-diskless-sync-delay", 0, "--min-replicas-to-write", self.group.wait,
                                 *(("--requirepass", password, "--masterauth", password) if password else ()), *flags)
        wait_until(f"the server of {self.name} answers", lambda: self.call("DBSIZE") is not None)

    def command(self, *flags):
        return [*self.group.python, self.launcher, *self.group.names, "--wait", str(self.group.wait),
                "--password-file", self.group.password_file, *self.group.flags, *flags]

    def start_program(self, config=None):
        config = config or self.group.config
        self.program = self.spawn("program.log", *([*self.group.python, "-B", self.launcher, "--config", config] if config else self.command()))

    def run_program(self, *words):
        return subprocess.run([*self.agent.prefix, *self.group.python, "-B", self.launcher, *words], capture_output=True, text=True, timeout=60)

    def kill_server(self, lose_files=False):
        end(self.server)
        if lose_files:
            (self.directory / "dump.rdb").unlink(missing_ok=True)

    def restart_with(self, snapshot, *flags):
        self.kill_server()
        (self.directory / "dump.rdb").write_bytes(snapshot)
        self.start_server(*flags)

    def shut_down(self):
        """Cleanly, so that its files have all writes."""
        with suppress(ConnectionError):
            self.call_once(("SHUTDOWN", "SAVE", "NOW"))
        self.server.wait(ANSWER_SECONDS)

    def kill(self):
        end(self.program)
        end(self.server)
        end(self.agent.process)

    def call(self, *words):
        """A failover closes the connections of all clients. Then it asks again, so the command must be safe to repeat."""
        try:
            return self.call_once(words)
        except (ConnectionResetError, BrokenPipeError):
            return self.call_once(words)

    def call_once(self, words):
        with closing(Client(self.agent, self.group.password)) as client:
            return client.call(*words)

    def save(self, command="SAVE"):
        """Redis refuses while the process that copied its data to a replica has not been reaped."""
        wait_until(f"{self.name} takes {command}", lambda: self.call(command))

    def info(self):
        return dict(line.split(":", 1) for line in self.call("INFO").splitlines() if ":" in line)

    def log(self, name="program.log"):
        return (self.directory / name).read_text(errors="replace") if (self.directory / name).exists() else ""

    def note(self, key):
        return self.agent.ask("kv", "get", f"leaders/redis/{key}", check=False).stdout


def end(process):
    if process:
        process.send_signal(signal.SIGKILL)
        process.wait(ANSWER_SECONDS)


def launcher_of(commit, directory):
    """The program of an earlier commit. All have it under this path."""
    archive = subprocess.check_output(["git", "archive", commit, "*failover/*"], cwd=ROOT)
    subprocess.run(["tar", "-x", "-C", directory], input=archive, check=True)
    return directory / "examples/redis_failover/failover.py"


def in_dns(node):
    import dns.message  # here, because the benchmark and the quick tests do not install it
    with socket_on(node.agent, socket.SOCK_DGRAM) as udp:
        udp.settimeout(5)
        udp.sendto(dns.message.make_query("primary.redis.service.hearsay", "A").to_wire(), ("127.0.0.1", 8600))
        return [record.address for records in dns.message.from_wire(udp.recv(4096)).answer for record in records]


def mark_of(node):
    return json.loads(node.call("FCALL_RO", "hearsay_mark", 0, 2))


def snapshot_with(node, **mark):
    """The bytes of a dump.rdb with this mark and one key, as a server elsewhere would save it."""
    server = node.spawn("other.log", server_program(node.directory), "--port", 7000, "--dbfilename", "other.rdb")
    code = ("#!lua name=hearsay\nredis.register_function{function_name='hearsay_mark', flags={'no-writes', 'allow-stale'}, "
            f"callback=function() return {json.dumps(json.dumps(mark))} end}}")
    try:
        with closing(wait_until("it listens", lambda: Client(node.agent, port=7000))) as client:
            for words in (("FUNCTION", "LOAD", "REPLACE", code), ("SET", "foreign", 1), ("SAVE",)):
                wait_until(f"it takes {words[0]}", lambda: client.call(*words))
    finally:
        end(server)
    return (node.directory / "other.rdb").read_bytes()


def foreign_snapshot(node, **more):
    return snapshot_with(node, epoch=900_000, primary=node.name, runs={node.name: "f" * 40}, **more)


def run_endless_script(node):
    def begins():
        with closing(Client(node.agent, timeout=1)) as client, suppress(TimeoutError):
            return client.call("EVAL", "while true do end", 0)
        return True
    node.call("CONFIG", "SET", "busy-reply-threshold", 200)
    wait_until("the script runs", begins)


def break_link(replica):
    """Returns what repairs it."""
    replica.call("CONFIG", "SET", "masterauth", "outdated")
    replica.call("CLIENT", "KILL", "TYPE", "master")
    return lambda: replica.call("CONFIG", "SET", "masterauth", "")


def epoch_of(node):
    return json.loads(node.call("FCALL_RO", "hearsay_mark", 0))["epoch"]


def counts_on(group, writes=5):
    before = len(group.counter.confirmed)
    wait_until("more writes are confirmed", lambda: len(group.counter.confirmed) >= before + writes)


def ask_sentinel(node, *words, password=""):
    with closing(Client(node.agent, password, 26379)) as client:
        return client.call(*words)


class Counter:
    """Tries all the time to count on every server, whoever is announced, and remembers what each has answered."""

    def __init__(self, group, former=None):
        self.group, self.ends = group, threading.Event()
        self.taken = former.taken if former else []  # (epoch, server, number)
        self.confirmed = former.confirmed if former else []  # the same, for those that WAIT has confirmed
        self.threads = [threading.Thread(target=self.count_on, args=(node,)) for node in group.servers]
        for thread in self.threads:
            thread.start()

    def count_on(self, node):
        while not self.ends.wait(0.1):
            try:
                with closing(Client(node.agent, self.group.password, timeout=ANSWER_SECONDS)) as client:
                    while not self.ends.wait(0.02):
                        self.count(node, client)
            except (OSError, ValueError):
                pass

    def count(self, node, client):
        client.send(("INCR", "n"), ("FCALL_RO", "hearsay_mark", 0))
        try:
            number = client.read()
        except ValueError:  # a replica, or a primary without replicas
            client.read()
            self.ends.wait(0.05)
            return
        write = (json.loads(client.read())["epoch"], node.name, number)
        self.taken.append(write)
        if client.call("WAIT", self.group.wait, 500) >= self.group.wait:
            self.confirmed.append(write)

    def stop(self):
        self.ends.set()
        for thread in self.threads:
            thread.join()


def assert_none_lost(kept, taken, last):
    """A lost increment shows as a number that a later epoch gives out again, or as a last value that is too small."""
    for epoch, name, number in kept:
        again = [write for write in taken if write[0] > epoch and write[2] <= number]
        assert not again and last >= number, f"{name} counted {number} in epoch {epoch}; later: {again}, and at last {last}"


class Group:
    """REQUIRES: a NetworkCluster."""

    def __init__(self, cluster, names="abc", wait=1, password="", flags=(), lease="2s", profile="local", data_dirs=None,
                 python=(sys.executable,)):
        self.cluster, self.names, self.wait, self.password, self.flags = cluster, list(names), wait, password, list(flags)
        self.lease, self.profile, self.data_dirs, self.python = lease, profile, data_dirs or {}, python
        self.password_file = cluster.directory / "password"
        self.password_file.write_text(password + "\n")
        self.servers = [Node(self, name) for name in names]
        self.nodes = list(self.servers)
        self.counter = None
        self.config = None  # of the programs, in place of flags
        self.processes = []  # others that end with the group

    def start(self):
        for node in self.servers:
            node.configure(self.names)
        self.boot(self.servers)
        self.counter = Counter(self)
        primary = self.settled()
        self.coordinator(self.others(primary))
        return primary

    def start_sentinels(self, groups, down_after, more=""):
        """Real ones, in place of agents and programs. `groups` has the address of each primary."""
        for node in self.nodes:
            config = node.directory / "sentinel.conf"
            config.write_text("protected-mode no\n" + more + "".join(
                f"sentinel monitor {name} {ip} {port} 2\nsentinel down-after-milliseconds {name} {1000 * down_after}\n"
                f"sentinel failover-timeout {name} 5000\n" for name, (ip, port) in groups.items()))
            node.program = node.spawn("program.log", server_program(node.directory), config, "--sentinel")
        self.wait_for_ports(groups)

    def move_from_sentinels(self, groups, waits_for_restart=True):
        """As docs/sentinel.md says. Returns the notes of the conversion."""
        first, *rest = self.nodes
        for node in self.nodes:
            end(node.program)
            node.config.write_text("")
            node.agent.start()
        first.agent.join(*(node.agent for node in rest))
        done = first.run_program("--from-sentinel", first.directory / "sentinel.conf")
        assert done.returncode == 0, done.stderr
        self.config = self.cluster.directory / "failover.toml"
        self.config.write_text(done.stdout if waits_for_restart else done.stdout.replace("wait_for_restart = true\n", ""))
        elections = first.run_program("--config", self.config, "--print-elections", *(node.name for node in self.nodes)).stdout
        for node in self.nodes:
            node.config.write_text(elections.replace("stand =", f'lease = "{self.lease}"\nstand ='))
            node.agent.ask("reload")
            node.start_program()
        self.wait_for_ports(groups)
        return done.stderr

    def wait_for_ports(self, groups):
        def is_ready(node, name):
            flags = [fields[9] for fields in ask_sentinel(node, "SENTINEL", "replicas", name)]
            return flags == ["slave"] * (len(self.servers) - 1) and ask_sentinel(node, "SENTINEL", "ckquorum", name).startswith(f"OK {len(self.nodes)}")
        wait_until("all watch the servers", lambda: all(is_ready(node, name) for node in self.nodes for name in groups))

    def let_coordinate(self, chosen):
        """REQUIRES: the programs serve Sentinel's port, and the primary is on another machine."""
        others = [node for node in self.nodes if node is not chosen]
        for node in others:
            end(node.program)
        self.coordinator([chosen])
        for node in others:
            node.start_program()
        self.wait_for_ports(["redis"])

    def start_replication(self, *flags):
        """Without any failover. The first server is the primary."""
        primary, *replicas = self.servers
        for node in self.servers:
            node.start_server("--replicaof", *(("no", "one") if node is primary else (primary.agent.ip, PORT)), *flags)
        wait_until("the replicas follow", lambda: all(node.info()["master_link_status"] == "up" for node in replicas))
        return primary

    def boot(self, nodes):
        for node in nodes:
            node.agent.start()
            node.start_server()
            node.start_program()
        for node in nodes[1:]:
            node.agent.join(nodes[0].agent)

    def add_machine(self, name):
        """Nothing runs on it yet."""
        self.nodes.append(Node(self, name))
        return self.nodes[-1]

    def others(self, *nodes):
        return [node for node in self.servers if node not in nodes]

    def part(self, *sides, resets=False):
        self.cluster.part(*([node.agent for node in side] for side in sides), resets=resets)

    def coordinator(self, among=None):
        def find():
            leader = (among or self.servers)[0].agent.json("leader", "redis-failover")
            return next((node for node in among or self.nodes if node.name == leader["member"]), None)
        return wait_until("a program coordinates", find)

    def settled(self, among=None):
        """Waits until these agents name one of these servers, the others are its whole replicas, and it confirms writes."""
        among = among or self.servers

        def find():
            address, = {node.agent.json("leader", "redis")["address"] for node in among}
            primary, = [node for node in among if address == f"{node.agent.ip}:{PORT}"]
            for node in among:
                info, mark = node.info(), json.loads(node.call("FCALL_RO", "hearsay_mark", 0))
                is_linked = info["role"] == "master" if node is primary else info["master_link_status"] == "up"
                if not is_linked or mark["primary"] != primary.name or mark["runs"][node.name] != info["run_id"]:
                    raise ValueError(f"{node.name} is not ready: {info['role']}, {mark}")
            return any(name == primary.name for _, name, _ in self.counter.confirmed[before:]) and primary

        before = len(self.counter.confirmed)
        return wait_until(f"one of {[node.name for node in among]} is the primary", find)

    def says(self, node, *texts):
        """Waits for this status. Returns it."""
        def status():
            said = node.note("status")
            if not all(text in said for text in texts):
                raise ValueError(said)
            return said
        return wait_until(f"the status has {texts}", status)

    def verify(self, among=None, unconfirmed_too=False):
        """Nothing that WAIT has confirmed is lost, and no two servers have taken writes in one epoch."""
        primary = self.settled(among)
        self.counter.stop()
        taken = self.counter.taken
        assert_none_lost(taken if unconfirmed_too else self.counter.confirmed, taken, int(primary.call("GET", "n")))
        writers = {(epoch, name) for epoch, name, _ in taken}
        assert len(writers) == len(dict(writers)), writers
        return primary

    def close(self):
        for process in self.processes:
            end(process)
        for node in self.nodes:
            node.kill()
        if self.counter:
            self.counter.stop()

    def dump_logs(self):
        for node in self.nodes:
            print(f"---- program of {node.name} ----\n{node.log()}---- server of {node.name} ----")
            print("\n".join([line for line in node.log("server.log").splitlines() if "onnect" not in line][-25:]))
