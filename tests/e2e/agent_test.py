"""One agent and its command line: what it refuses and prints, how programs are informed, and accidents that must not
stop it."""
import fcntl
import http.client
import json
import os
import signal
import subprocess
import sys

import pytest

from support.cluster import HEARSAY, GOSSIP_PORT, wait_until
from support.namespaces import Namespace

NOBODY = "127.0.0.1:9"  # the discard port: nobody answers there


def run(*words, **options):
    return subprocess.run([str(HEARSAY), *words], capture_output=True, text=True, timeout=30, **options)


def ended(agent):
    """Launches an agent that should refuse to start. Returns (exit status, what it printed)."""
    agent.launch()
    return agent.process.wait(timeout=30), agent.log_text()


def test_a_taken_port_is_named_together_with_a_cure(cluster):
    first = cluster.hearsay("first").start()
    status, said = ended(cluster.hearsay("second", ip=first.ip, http=f"{first.ip}:7981"))
    assert status == 1
    assert f"{first.ip}:{GOSSIP_PORT}" in said and "--bind" in said


def test_the_bridge_of_containers_is_not_advertised():
    machine = Namespace()
    try:
        for words in ("link add eth0 type veth peer name eth1", "link add docker0 type bridge",
                      "address add 198.51.100.7/24 dev eth0", "address add 172.17.0.1/16 dev docker0",
                      "link set eth0 up", "link set eth1 up", "link set docker0 up",
                      "route add default via 198.51.100.1"):
            machine.run("ip", *words.split())
        command = [*machine.enter, str(HEARSAY), "agent", "--name", "a", "--bind", "0.0.0.0", "--http", ""]
        assert advertised(command) == "198.51.100.7:7946"
        machine.run("ip", "address", "add", "10.9.0.7/24", "dev", "eth1")
        assert advertised(command) == "10.9.0.7:7946"
    finally:
        machine.close()


def advertised(command):
    """The address that an agent advertises if it is started with this command."""
    agent = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    try:
        said = []
        for line in agent.stdout:
            said.append(line)
            if "advertised as " in line:
                return line.split("advertised as ")[1].strip()
        raise AssertionError("".join(said))
    finally:
        agent.kill()
        agent.communicate()


@pytest.mark.parametrize("addresses, flags, expected", [
    (["2001:db8::7/64"], [], "[2001:db8::7]:7946"),
    (["198.51.100.7/24"], [], "198.51.100.7:7946"),
    (["198.51.100.7/24", "2001:db8::7/64"], [], "198.51.100.7:7946"),
    ([], [], "127.0.0.1:7946"),
    (["198.51.100.7/24", "2001:db8::7/64"], ["--advertise", "eth0:8000"], "198.51.100.7:8000"),
])
def test_whatever_addresses_a_machine_has_the_default_start_works(addresses, flags, expected):
    machine = Namespace()
    try:
        machine.run("ip", *"link add eth0 type veth peer name eth1".split())
        for name in ("eth0", "eth1"):
            machine.run("ip", "link", "set", name, "up")
        for address in addresses:
            machine.run("ip", "address", "add", address, "dev", "eth0", *(["nodad"] if ":" in address else []))
        assert advertised([*machine.enter, str(HEARSAY), "agent", "--name", "a", "--http", "", *flags]) == expected
    finally:
        machine.close()


def test_an_agent_binds_to_an_interface_by_its_name(cluster):
    machine = Namespace()
    try:
        machine.run("ip", *"link add eth0 type veth peer name eth1".split())
        machine.run("ip", *"address add 10.9.0.7/24 dev eth0".split())
        command = [*machine.enter, str(HEARSAY), "agent", "--check", "--name", "a", "--http", "", "--bind"]
        down = subprocess.run([*command, "eth0"], capture_output=True, text=True, timeout=20)
        assert down.returncode != 0 and "the interface eth0 has no address" in down.stderr
        wrong = subprocess.run([*command, "ethernet0"], capture_output=True, text=True, timeout=20)
        assert wrong.returncode != 0 and "an interface of this machine" in wrong.stderr and "eth0" in wrong.stderr
    finally:
        machine.close()


def test_all_faults_of_a_configuration_are_reported_at_once(cluster, tmp_path):
    config = tmp_path / "bad.toml"
    config.write_text('nmae = "x"\nprofile = "moon"\n[swim]\nprobe_intervall = "1s"\n')
    status, said = ended(cluster.hearsay("a", "--config", str(config)))
    assert status != 0
    for expected in ("nmae", "name", "moon", "probe_intervall", "probe_interval"):
        assert expected in said


def test_without_a_data_directory_that_is_said_once(cluster):
    agent = cluster.hearsay("a").start()
    agent.says("joined a")
    assert agent.log_text().count("--data-dir") == 1


def test_members_is_a_table_for_people_and_json_for_programs(cluster):
    agent = cluster.hearsay("solo", tags={"role": "db"}).start()
    table = agent.ask("members").stdout
    assert "solo" in table and agent.address in table and "alive" in table and "\x1b" not in table
    rows = json.loads(agent.ask("members", "--format", "json").stdout)["members"]
    assert [(r["name"], r["addr"], r["status"], r["tags"]) for r in rows] == [
        ("solo", agent.address, "alive", {"role": "db"})]


def test_an_agent_that_is_not_there_is_named_and_the_status_is_1():
    done = run("members", "--http", NOBODY)
    assert done.returncode == 1 and NOBODY in done.stderr and not done.stdout


@pytest.mark.parametrize("words", [["nonsense"], ["members", "--nonsense"], ["agent", "--profile", "moon"]])
def test_wrong_usage_has_the_status_2(words):
    assert run(*words).returncode == 2


def test_join_says_who_did_not_answer(cluster):
    done = cluster.hearsay("a").start().ask("join", NOBODY, check=False)
    assert done.returncode == 1 and NOBODY in done.stderr


def test_keygen_makes_a_key_that_an_agent_takes(cluster):
    key = run("keygen").stdout.strip()
    assert len(key) == 44 and key != run("keygen").stdout.strip()
    cluster.hearsay("a", encrypt=key).start()


def test_a_web_page_of_somebody_else_is_refused(cluster):
    agent = cluster.hearsay("a").start()
    host, port = agent.http.rsplit(":", 1)
    for header in ({"Host": "evil.example"}, {"Origin": "https://evil.example"}):
        connection = http.client.HTTPConnection(host, int(port), timeout=10)
        connection.request("GET", "/v1/members", headers=header)
        answer = connection.getresponse()
        assert answer.status == 403
        assert {"cause", "cure"} <= set(json.loads(answer.read())["error"])


def test_an_answer_that_cannot_be_written_is_a_failure(cluster):
    agent = cluster.hearsay("a").start()
    with open("/dev/full", "w") as full:
        done = subprocess.run([str(HEARSAY), "members"], stdout=full, stderr=subprocess.PIPE, text=True, timeout=30,
                              env=agent.environment())
    assert done.returncode == 1 and "standard output" in done.stderr


def test_monitor_ends_with_its_reader(cluster):
    agent = cluster.hearsay("a").start()
    monitor = subprocess.Popen([str(HEARSAY), "monitor"], stdout=subprocess.PIPE, text=True, env=agent.environment())
    try:
        assert monitor.stdout.readline()
        monitor.stdout.close()
        monitor.wait(timeout=10)
    finally:
        monitor.kill()
        monitor.wait()


def test_monitor_tells_what_happens(cluster):
    a = cluster.hearsay("a").start()
    monitor = subprocess.Popen([str(HEARSAY), "monitor"], stdout=subprocess.PIPE, text=True, env=a.environment())
    try:
        cluster.hearsay("b", "--join", a.address).start()
        for line in monitor.stdout:
            if "b" in line.split() and "joined" in line:
                break
        else:
            raise AssertionError("monitor ended")
    finally:
        monitor.kill()
        monitor.wait()


# ---- ordinary accidents


def launch(agent, *more, **options):
    """Starts an agent whose output does not go to its log file."""
    options = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL, **options}
    agent.process = subprocess.Popen([*agent.command(), *more], stdin=subprocess.DEVNULL, env=agent.environment(), **options)
    wait_until(f"{agent.name} answers", agent.answers)
    return agent


def test_an_agent_runs_on_and_ends_when_nobody_reads_its_log(cluster):
    reader, writer = os.pipe()
    fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, 4096)
    os.write(writer, b"." * 4096)
    a = launch(cluster.hearsay("a", "--log-level", "debug"), stderr=writer)
    b = cluster.hearsay("b", "--join", a.address).start()
    cluster.agree({"a": "alive", "b": "alive"}, [a, b])
    assert a.end(signal.SIGTERM) == 0
    os.close(reader)
    os.close(writer)


def test_signals_reach_an_agent_from_its_first_moment_on(cluster, tmp_path):
    """The agent may inherit a mask that blocks all signals. A reload may come before it has read its configuration."""
    config = tmp_path / "agent.toml"
    config.write_text('[tags]\nrole = "web"\n')
    blocked = ("import os, signal, sys; signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals()); "
               "os.kill(os.getpid(), signal.SIGHUP); os.kill(os.getpid(), signal.SIGUSR1); os.execv(sys.argv[1], sys.argv[1:])")
    agent = cluster.hearsay("a", "--config", str(config))
    agent.prefix = ["/usr/bin/python3", "-c", blocked]
    agent.launch()
    agent.prefix = []
    wait_until("it has reloaded", lambda: "reloaded: nothing changed" in agent.log_text())
    assert agent.end(signal.SIGTERM) == 0


def test_a_closed_standard_error_does_not_send_the_log_to_a_peer(cluster):
    a = cluster.hearsay("a")
    a.prefix = ["sh", "-c", 'exec "$0" "$@" 2>&-']
    a.launch()
    a.prefix = []
    wait_until("a answers", a.answers)
    assert os.readlink(f"/proc/{a.process.pid}/fd/2") == "/dev/null"


def test_a_configuration_that_cannot_be_read_holds_up_the_reload_alone(cluster, tmp_path):
    config = tmp_path / "a.toml"
    config.write_text('[tags]\nrole = "db"\n')
    a = cluster.hearsay("a", "--config", str(config)).start()
    config.unlink()
    os.mkfifo(config)  # opening it hangs, as on a lost disk
    reload = subprocess.Popen([str(HEARSAY), "reload"], stderr=subprocess.PIPE, text=True, env=a.environment())
    a.ask("tags", "--set", "zone=n")
    said = reload.communicate(timeout=30)[1]
    assert reload.returncode == 1 and str(config) in said and "within 8s" in said and "stays in force" in said
    again = a.ask("reload", check=False)
    assert again.returncode == 1 and "since an earlier reload" in again.stderr
    config.write_text("")  # unblocks the thread that opened it
    config.unlink()
    config.write_text('log_level = "debug"\n[tags]\nrole = "db"\n')
    wait_until("it reloads", lambda: "log_level" in a.ask("reload").stdout)
    assert a.members()["a"]["tags"] == {"role": "db", "zone": "n"}


def test_a_configuration_from_a_pipe_stays_in_force(cluster):
    reader, writer = os.pipe()
    os.write(writer, b'[tags]\nrole = "web"\n')
    os.close(writer)
    a = launch(cluster.hearsay("a", "--config", f"/dev/fd/{reader}"), pass_fds=[reader])
    os.close(reader)
    done = a.ask("reload", check=False)
    assert done.returncode == 1 and "pipe" in done.stderr and "only once" in done.stderr
    assert a.members()["a"]["tags"] == {"role": "web"}


def test_a_unix_socket_that_somebody_removed_comes_back(cluster):
    path = cluster.directory / "a.sock"
    a = cluster.hearsay("a", "--http-socket", str(path)).start()
    path.unlink()
    wait_until("the socket is there", path.exists)
    assert "a  " in run("members", "--http", f"unix:{path}").stdout
    assert str(path) in a.log_text().split("somebody removed")[1]


FOLLOW = """
import socket, sys
followers = []
for i in range(int(sys.argv[2])):
    follower = socket.socket()
    follower.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
    follower.connect((sys.argv[1], 7980))
    follower.sendall(b"GET /v1/monitor HTTP/1.1\\r\\nHost: " + sys.argv[1].encode() + b"\\r\\n\\r\\n")
    followers.append(follower)
print("follows", flush=True)
sys.stdin.readline()
said = b""
while b"the last" not in said:
    got = followers[0].recv(4096)
    if not got: sys.exit("cut off")
    said += got
"""


@pytest.mark.long
def test_clients_whose_machine_is_gone_make_room_for_others_and_slow_ones_stay():
    here, there = Namespace(), Namespace()
    running = []

    def start(machine, *command):
        running.append(subprocess.Popen([*machine.enter, *command], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        return running[-1]

    def followers():
        return json.loads(here.run(str(HEARSAY), "info", "--format", "json"))["http"]["streams_open"]

    try:
        here.run("ip", "link", "add", "eth0", "type", "veth", "peer", "name", "eth0", "netns", str(there.holder.pid))
        for machine, ip in ((here, "10.9.0.1"), (there, "10.9.0.2")):
            machine.run("ip", "address", "add", f"{ip}/24", "dev", "eth0")
            machine.run("ip", "link", "set", "eth0", "up")
        start(here, str(HEARSAY), "agent", "--name", "a", "--bind", "10.9.0.1", "--http", "0.0.0.0:7980", "--profile", "local")
        wait_until("it listens", lambda: "alive" in subprocess.run([*here.enter, str(HEARSAY), "members"], capture_output=True, text=True).stdout)
        slow = start(here, sys.executable, "-c", FOLLOW, "127.0.0.1", "1")
        assert slow.stdout.readline() == "follows\n"
        gone = start(there, sys.executable, "-c", FOLLOW, "10.9.0.1", "63")
        assert gone.stdout.readline() == "follows\n"
        wait_until("all places are taken", lambda: followers() == 64)
        there.run("ip", "link", "set", "eth0", "down")
        for _ in range(100):  # more than the buffers of the slow client hold
            here.run(str(HEARSAY), "event", "news", "x" * 400)
        wait_until("there is room again", lambda: followers() == 1)
        here.run(str(HEARSAY), "event", "news", "the last")
        slow.stdin.write("\n")
        slow.stdin.flush()
        assert slow.wait(timeout=30) == 0
    finally:
        for process in running:
            process.kill()
            process.communicate()
        here.close()
        there.close()
