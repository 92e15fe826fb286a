"""The Sentinel port of hearsay-failover, with real clients, and beside a real Sentinel."""
import os
import re
import signal
import subprocess
import sys
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from support import foreign
from support.cluster import wait_until
from support.redis_group import Client, ask_sentinel, end, server_program

REDIS_PY = """
import sys, time
sys.path.insert(0, sys.argv[1])
import redis
primary = redis.Sentinel([("127.0.0.1", 26379)], min_other_sentinels=2, sentinel_kwargs={"password": "pw"}).master_for("redis")
while not time.sleep(0.1):
    try:
        primary.incr("redis-py")
    except redis.RedisError as error:
        print(error, flush=True)
"""
IOREDIS = """
const client = new (require(process.argv[1]))({ sentinels: [{ host: "127.0.0.1", port: 26379 }], name: "redis", sentinelPassword: "pw",
                                                failoverDetector: true });
setInterval(() => client.incr("ioredis").catch(console.log), 100);
"""
NODE_REDIS = """
const client = require(process.argv[1]).createSentinel({ name: "redis", sentinelRootNodes: [{ host: process.argv[2], port: 26379 }],
                                                         sentinelClientOptions: { password: "pw" } });
client.on("error", console.log).connect().then(() => setInterval(() => client.incr("node-redis").catch(console.log), 100));
"""
REDIS_CLI = """while sleep 0.3; do
  redis-cli -h "$(redis-cli -3 -p 26379 -a pw sentinel get-master-addr-by-name redis | head -1)" incr redis-cli
done"""


@pytest.fixture
def group(make_group, tmp_path):
    (tmp_path / "pw").write_text("pw\n")
    return make_group(flags=["--silence", "3", "--sentinel", "0.0.0.0:26379", "--sentinel-password-file", tmp_path / "pw"])


def ask(node, *words):
    return ask_sentinel(node, *words, password="pw")


@pytest.mark.parametrize("ioredis_version", ["5.4.1", "6.2.0"])  # the order of the events is chosen for release 5
def test_real_clients_write_through_a_planned_switch_and_a_crash(group, ioredis_version):
    python = foreign.debian("python3-redis", with_dependencies=True) / "usr/lib/python3/dist-packages"
    ioredis = foreign.npm("ioredis", ioredis_version) / "ioredis"
    first = group.start()
    for command in ([sys.executable, "-c", REDIS_PY, python], ["node", "-e", IOREDIS, ioredis], ["sh", "-c", REDIS_CLI]):
        group.processes.append(first.spawn("clients.log", *command))

    def all_write_on(node):
        for key in ("redis-py", "ioredis", "redis-cli"):
            before = node.call("GET", key)
            wait_until(f"{key} writes", lambda: node.call("GET", key) != before)

    all_write_on(first)
    with closing(Client(first.agent, "pw", 26379, timeout=60)) as listener:
        listener.call("SUBSCRIBE", "+switch-master")
        wait_until("it takes the order", lambda: ask(first, "SENTINEL", "FAILOVER", "redis"))
        message = listener.read()
    second = group.settled()
    assert message == ["message", "+switch-master", f"redis {first.agent.ip} 6379 {second.agent.ip} 6379"]
    all_write_on(second)
    second.kill_server()
    all_write_on(third := group.settled(group.others(second)))
    group.verify(group.others(second))
    for node in group.servers:
        node.agent.kill()
    assert ask(first, "SENTINEL", "get-master-addr-by-name", "redis") == [third.agent.ip, "6379"]

    # A port that knows nothing turns clients away, so that they try another one.
    port, = [pid for child in children(first.program.pid) for pid in children(child)]
    os.kill(port, signal.SIGKILL)

    def refuses():
        try:
            ask(first, "PING")
        except ConnectionRefusedError:
            return True
    wait_until("it refuses connections", refuses)
    first.agent.start()
    wait_until("it serves again", lambda: ask(first, "PING"))


def test_subscribers_hear_of_replicas_and_of_a_lost_machine(group):
    first = group.start()
    node = group.coordinator()
    other, = group.others(first, node)
    with closing(Client(node.agent, "pw", 26379, timeout=60)) as listener:
        wait_until("both replicas are up", lambda: [one[9] for one in ask(node, "SENTINEL", "replicas", "redis")] == ["slave"] * 2)
        listener.call("PSUBSCRIBE", "[-+]sdown")
        for act, channel in ((other.kill_server, "+sdown"), (other.start_server, "-sdown")):
            act()
            while listener.read()[2:] != [channel, f"slave {other.agent.ip}:6379 {other.agent.ip} 6379 @ redis {first.agent.ip} 6379"]:
                pass
            assert any("s-down-time" in one for one in ask(node, "SENTINEL", "replicas", "redis")) == (channel == "+sdown")
    other.server.send_signal(signal.SIGSTOP)
    down, = wait_until("it counts as down", lambda: [one for one in ask(node, "SENTINEL", "replicas", "redis") if "s-down-time" in one])
    other.server.send_signal(signal.SIGCONT)
    assert int(down[down.index("last-ping-reply") + 1]) >= 3000
    group.settled()
    other.call("CONFIG", "SET", "replica-announced", "no")
    wait_until("it is hidden", lambda: len(ask(node, "SENTINEL", "replicas", "redis")) == 1)

    # Nothing closes its connection, and it does not subscribe to +switch-master.
    group.processes.append(node.spawn("clients.log", "node", "-e", NODE_REDIS, foreign.npm("redis", "6.4.0") / "redis", "127.0.0.1"))
    wait_until("node-redis writes", lambda: first.call("GET", "node-redis"))
    group.part([first], [node, other])
    second = group.settled([node, other])
    before = second.call("GET", "node-redis")
    wait_until("node-redis writes again", lambda: second.call("GET", "node-redis") != before)
    end(other.program)
    wait_until("only one program counts", lambda: ask(node, "SENTINEL", "ckquorum", "redis").startswith("OK 1 usable"))


def test_node_redis_leaves_a_former_primary_although_its_port_cannot_reach_the_new_one(group):
    first = group.start()
    second = group.coordinator()
    split, = group.others(first, second)
    split.call("CONFIG", "SET", "replica-priority", 0)
    group.processes.append(first.spawn("clients.log", "node", "-e", NODE_REDIS, foreign.npm("redis", "6.4.0") / "redis", split.agent.ip))
    wait_until("node-redis writes", lambda: first.call("GET", "node-redis"))
    group.part([split], [second])
    wait_until("that port misses the next primary", lambda: any("s-down-time" in one for one in ask(split, "SENTINEL", "replicas", "redis")))
    wait_until("it takes the order", lambda: ask(first, "SENTINEL", "FAILOVER", "redis"))
    wait_until("it is promoted", lambda: second.info()["role"] == "master")
    before = int(second.call("GET", "node-redis"))
    wait_until("node-redis writes again", lambda: int(second.call("GET", "node-redis")) > before + 5)


def test_answers_are_those_of_a_real_sentinel_and_junk_is_refused(group):
    node = group.start()
    (node.directory / "sentinel.conf").write_text(f"port 26400\nrequirepass pw\nsentinel monitor redis {node.agent.ip} 6379 2\n"
                                                  "sentinel down-after-milliseconds redis 3000\n")
    group.processes.append(node.spawn("sentinel.log", server_program(node.directory), "sentinel.conf", "--sentinel"))

    def replicas(port):
        with closing(Client(node.agent, "pw", port)) as client:
            found = [client.call("SENTINEL", "master", "redis"), *sorted(client.call("SENTINEL", "slaves", "redis"))]
        varies = re.compile("ping|pending|-time|refresh|offset|epoch|sentinels")
        return [{(at, one[at], None if varies.search(one[at]) else one[at + 1]) for at in range(0, len(one), 2)} for one in found]

    wait_until("the fields are the same", lambda: [ours - real for ours, real in zip(replicas(26379), replicas(26400))] == [set()] * 3)

    def answers(port, text):
        with closing(Client(node.agent, port=port)) as client:
            client.socket.sendall(text.encode())
            return re.sub(rb"(?s).*modules.*?(?=\+PONG)", b"", client.answers.read())

    script = ("ping\r\nping a\r\nrole\r\nclient getname\r\nclient setname B\r\nclient getname\r\nsentinel get-master-addr-by-name redis\r\nsentinel get-master-addr-by-name b\r\n"
              "client tracking on optin\r\nping 'a b'\r\n"
              "sentinel master b\r\nhello 4\r\nunsubscribe\r\nsubscribe a b\r\npsubscribe *\r\nping\r\nunsubscribe a\r\n*x\r\n")
    for start in ("auth no\r\nping\r\nauth pw\r\n", "hello 3 auth default pw setname a\r\n"):
        ours, real = (answers(port, start + script).partition(b"-ERR Protocol error")[:2] for port in (26379, 26400))
        assert ours == real
    for junk in ("*99999999999\r\n", "*1\r\n$2000000000\r\n", "*1\r\n$4\r\nPINGxx", "x" * 5000, "POST / HTTP/1.1\r\n"):
        assert answers(26379, junk).startswith(b"-ERR Protocol error")
    with pytest.raises(ValueError, match="'SENTINEL MONITOR'"):
        ask(node, "SENTINEL", "MONITOR", "a")
    wait_until("all count", lambda: ask(node, "SENTINEL", "ckquorum", "redis").startswith("OK 3 usable"))
    assert ask(node, "SENTINEL", "GET-PRIMARY-ADDR-BY-NAME", "redis") == [node.agent.ip, "6379"]
    assert ask(node, "SENTINEL", "primary", "redis")[:8] == ask(node, "SENTINEL", "primaries")[0][:8] == ask(node, "SENTINEL", "master", "redis")[:8]
    assert {ask(other, "SENTINEL", "myid") for other in group.others(node)} == {fields[7] for fields in ask(node, "SENTINEL", "sentinels", "redis")}
    assert ask(node, "CLIENT", "ID") < ask(node, "CLIENT", "ID") and ["role", 1, [], 0, 0, 0] in ask(node, "COMMAND")
    twice = subprocess.run([*node.agent.prefix, *node.command()], capture_output=True, text=True, timeout=60)
    assert twice.returncode == 1 and "26379" in twice.stderr


def children(pid):
    return [int(child) for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split()]


def test_slow_clients_are_dropped_and_a_failover_does_not_need_the_port(group):
    primary = group.start()
    node = group.coordinator()
    with ExitStack() as stack:
        idle, slow, silent = (stack.enter_context(closing(Client(node.agent, password, 26379, timeout=60))) for password in ("pw", "pw", ""))
        slow.socket.sendall(b"*2\r\n$4\r\nPI")
        assert slow.answers.read() == silent.answers.read() == b""
        assert idle.call("PING") == "PONG"
    port, = [pid for child in children(node.program.pid) for pid in children(child)]
    os.kill(port, signal.SIGSTOP)  # the worst that clients could do to it
    try:
        primary.kill_server()
        second = group.settled(group.others(primary))
    finally:
        os.kill(port, signal.SIGKILL)
    wait_until("it is back", lambda: ask(node, "SENTINEL", "get-master-addr-by-name", "redis") == [second.agent.ip, "6379"])
