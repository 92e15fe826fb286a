"""`hearsay agent --serf-config`: Serf's JSON files as our configuration. tests/interop compares with real Serf agents."""
import json
import os
import shutil
import signal
import subprocess
import tempfile
import tomllib
from collections.abc import Iterator
from pathlib import Path

import pytest

from support.cluster import HEARSAY, Cluster, wait_until
from support.serf_config import from_serf_config, lines_of, write_serf_config
from support.serf_rpc import serf

KEY = "pUqJrVyVRj5jsiYEkM/tFQ=="
EVERY_KEY = {
    "node_name": "web-1", "role": "web", "disable_coordinates": True, "tags": {"dc": "eu", "role": "old"}, "tags_file": "",
    "bind": "0.0.0.0:7000", "advertise": "10.0.0.1", "encrypt_key": KEY, "keyring_file": "", "log_level": "WARN",
    "rpc_addr": ":7400", "rpc_auth": "open sesame", "protocol": 4, "replay_on_join": True, "query_response_size_limit": 2048,
    "query_size_limit": 2048, "user_event_size_limit": 1024, "start_join": ["10.0.0.2"], "event_handlers": ["user:deploy=a 'b c'"],
    "profile": "wan", "snapshot_path": "/var/lib/serf/snapshot", "leave_on_terminate": True, "skip_leave_on_interrupt": True,
    "discover": "prod", "mdns": {"interface": "eth1", "disable_ipv4": False, "disable_ipv6": True}, "interface": "lo",
    "reconnect_interval": "45s", "reconnect_timeout": "87600h", "tombstone_timeout": "1h30m", "disable_name_resolution": True,
    "enable_syslog": True, "syslog_facility": "LOCAL3", "retry_join": ["10.0.0.3:7000"], "retry_max_attempts": 3,
    "retry_interval": "5s", "rejoin_after_leave": True, "enable_compression": False, "statsite_addr": "localhost:8125",
    "statsd_addr": "localhost:8125", "broadcast_timeout": "10s", "validate_node_names": True,
}


def run_agent(*words: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([HEARSAY, "agent", *map(str, words)], capture_output=True, text=True, timeout=30)


def written(path: Path, keys: dict) -> Path:
    path.write_text(json.dumps(keys, indent=2))
    return path


def converted(*words: object) -> dict:
    done = run_agent("--print-config", *words)
    assert done.returncode == 0, done.stderr
    return tomllib.loads(done.stdout)


def test_every_key_is_taken_over_or_listed_and_the_result_loads_again(tmp_path: Path) -> None:
    done = run_agent("--print-config", "--serf-config", written(tmp_path / "serf.json", EVERY_KEY | {"bind": "127.0.0.1:7000"}))
    assert done.returncode == 0, done.stderr
    ours = tomllib.loads(done.stdout)
    expected = {
        "name": "web-1", "tags": {"dc": "eu", "role": "web"}, "coordinates": False, "bind": "127.0.0.1:7000",
        "advertise": "10.0.0.1:7946", "encrypt": KEY, "log_level": "warning", "serf_rpc": "0.0.0.0:7400", "serf_rpc_auth": "open sesame",
        "join": ["10.0.0.2", "10.0.0.3:7000"], "profile": "wan", "serf_snapshot": "/var/lib/serf/snapshot",
        "data_dir": "/var/lib/serf/snapshot.hearsay", "leave_on_terminate": True, "leave_on_interrupt": False, "discover": "prod",
        "discover_interface": "eth1", "discover_ipv4": True, "discover_ipv6": False, "name_conflict": "warn", "syslog": True,
        "syslog_facility": "LOCAL3", "syslog_tag": "serf", "rejoin_after_leave": True, "compression": False}
    assert {key: ours[key] for key in expected} == expected
    assert ours["events"]["replay"] and ours["contact"]["reconnect_interval"] == "5s"
    assert [ours["serf"][key] for key in ("broadcast_timeout", "tombstone_timeout")] == ["10s", "1h30m"]
    assert [(on["event"], on["run"]) for on in ours["on"]] == [(["deploy"], ["/bin/sh", "-c", "a 'b c'"])]
    listed = [line for line in done.stdout.splitlines() if line.startswith("# ")]
    assert {line.split()[2] for line in listed} == {
        "protocol", "query_response_size_limit", "query_size_limit", "user_event_size_limit", "retry_max_attempts", "statsite_addr",
        "statsd_addr", "validate_node_names", "reconnect_interval", "reconnect_timeout"}
    assert all(line[2:] in done.stderr for line in listed) and "holds secret keys" in done.stderr

    (tmp_path / "ours.toml").write_text(done.stdout)
    assert converted("--config", tmp_path / "ours.toml", "--serf-config", written(tmp_path / "none.json", {})) == ours
    assert converted("--config", tmp_path / "ours.toml") == {k: v for k, v in ours.items() if k not in ("encrypt", "serf_rpc_auth")}


def test_without_keys_the_defaults_are_those_of_serf(tmp_path: Path) -> None:
    ours = converted("--serf-config", written(tmp_path / "serf.json", {}))
    assert (ours["serf_rpc"], ours["name_conflict"], ours["serf"]["forget_after"]) == ("127.0.0.1:7373", "stop", "24h")
    assert ours["leave_on_interrupt"] and not ours["leave_on_terminate"] and ours["data_dir"] == ""


def test_files_are_merged_as_serf_merges_them(tmp_path: Path) -> None:
    directory = tmp_path / "serf.d"
    directory.mkdir()
    written(directory / "2.json", {"Node_Name": "b", "log_level": "", "leave_on_terminate": False, "profile": None,
                                   "tags": {"x": "2", "z": "2"}, "start_join": ["b"], "reconnect_timeout": "0s"})
    written(directory / "10.json", {"node_name": "a", "log_level": "err", "leave_on_terminate": True, "profile": "wan", "role": "db",
                                    "tags": {"x": "1", "y": "1"}, "start_join": ["a"], "reconnect_timeout": "2h"})
    (directory / "3.json.example").write_text("no JSON")
    last = written(tmp_path / "last.conf", {"start_join": ["c"], "tags": {"role": "web"}})
    ours = converted("--serf-config", directory, "--serf-config", last)
    assert (ours["name"], ours["log_level"], ours["leave_on_terminate"], ours["profile"]) == ("b", "error", True, "wan")
    assert ours["tags"] == {"x": "2", "y": "1", "z": "2", "role": "db"}
    assert ours["join"] == ["a", "b", "c"] and ours["serf"]["forget_after"] == "2h"


def test_our_own_settings_override_them(tmp_path: Path) -> None:
    serf = written(tmp_path / "serf.json", {"node_name": "a", "interface": "nowhere0", "encrypt_key": KEY, "tags": {"x": "1", "y": "1"},
                                            "start_join": ["a"], "snapshot_path": "/var/lib/serf/snapshot"})
    (tmp_path / "keyring").write_text(json.dumps([KEY]))
    (tmp_path / "ours.toml").write_text(f'name = "b"\nkeyring_file = "{tmp_path}/keyring"\ntags = {{ x = "2" }}\n')
    ours = converted("--bind", "127.0.0.1", "--join", "b", "--data-dir", "/srv/d", "--config", tmp_path / "ours.toml",
                     "--serf-config", serf)
    assert (ours["name"], ours["bind"], ours["data_dir"]) == ("b", "127.0.0.1:7946", "/srv/d")
    assert ours["tags"] == {"x": "2", "y": "1"} and ours["join"] == ["a", "b"] and "encrypt" not in ours
    assert converted("--serf-config", serf, "--bind", "127.0.0.1", "--keyring-file", "")["encrypt"] == KEY


@pytest.mark.parametrize("line, tables", [
    ("run", {"event": ["*"], "member": ["*"], "query": ["*"]}),
    ("=run", {"event": ["*"], "member": ["*"], "query": ["*"]}),
    ("member-join,member-reap=run", {"member": ["join", "reap"]}),
    ("user=run", {"event": ["*"]}),
    ("user:a:b,query:load,member-failed,user:c=run", {"event": ["a:b", "c"], "member": ["failed"], "query": ["load"]}),
])
def test_a_filter_becomes_tables(tmp_path: Path, line: str, tables: dict) -> None:
    ours = converted("--serf-config", written(tmp_path / "serf.json", {"event_handlers": [line]}))
    assert {kind: on[kind] for on in ours["on"] for kind in ("event", "member", "query") if kind in on} == tables
    assert all(on["run"][2].endswith("run") and on["queue"] == "serf" for on in ours["on"])


@pytest.mark.parametrize("text, message", [
    (b'{\n"bind": "",\n "node_nmae": "a"}', "serf.json:3: node_nmae: Serf has no such key; did you mean node_name?"),
    (b'{"zone": "eu"}', "serf.json:1: zone: Serf has no such key; it is a setting of hearsay"),
    (b'{"mdns": {"port": 1}}', "serf.json:1: mdns.port: Serf has no such key"),
    (b'{\n"tags": {},\n}', "serf.json: not valid JSON: syntax error at line 3"),
    ("{}".encode("utf-16"), "save it as UTF-8"),
    (b"", "serf.json: it is empty"),
    (b'["key"]', "serf.json: it holds a list, not an object"),
    (b'{"start_join": "a"}', "serf.json:1: start_join: it is a text, not a list"),
    (b'{"enable_syslog": "true"}', "serf.json:1: enable_syslog: it is a text, not true or false"),
    (b'{"tags": {"rack": 7}}', "serf.json:1: tags.rack: it is a number, not a text"),
    (b'{"retry_interval": "5"}', 'serf.json:1: retry_interval: "5" is not a duration'),
    (b'{"encrypt_key": "?"}', "serf.json:1: encrypt_key: the key is not base64"),
    (b'{"event_handlers": ["member-jion=a"]}', 'event_handlers: "member-jion" is not a filter; did you mean member-join?'),
    (b'{"event_handlers": ["deploy --to=all"]}', "begin with *= if it belongs to the command"),
    (b'{"rpc_addr": "0.0.0.0:7373"}', "serf.json:1: rpc_addr: every client that reaches"),
    (b'{"enable_syslog": true, "syslog_facility": "LOCAL8"}', 'syslog_facility: "LOCAL8" is not a syslog facility'),
    (b'{"discover": "a", "mdns": {"disable_ipv4": true, "disable_ipv6": true}}', "discover: both IPv4 and IPv6"),
])
def test_a_fault_names_file_and_key(tmp_path: Path, text: bytes, message: str) -> None:
    (tmp_path / "serf.json").write_bytes(text)
    done = run_agent("--check", "--serf-config", tmp_path)
    assert done.returncode == 1 and message in done.stderr


def test_a_repeated_key_is_named(tmp_path: Path) -> None:
    (tmp_path / "tags").write_text('{"role": "a", "role": "b"}')
    (tmp_path / "serf.json").write_text(f'{{"node_name": "a",\n"node_name": "b", "tags_file": "{tmp_path}/tags"}}')
    done = run_agent("--check", "--serf-config", tmp_path)
    assert done.returncode == 0
    assert '"node_name" appears a second time in line 2' in done.stderr and '"role" appears a second time' in done.stderr


def test_a_file_from_windows_is_read(tmp_path: Path) -> None:
    (tmp_path / "serf.json").write_bytes(b'\xef\xbb\xbf{\r\n"node_name": "a\\"b"\r\n}\r\n')
    assert converted("--serf-config", tmp_path)["name"] == 'a"b'


def test_a_reload_reads_the_files_again(cluster: Cluster, tmp_path: Path) -> None:
    agent = from_serf_config(cluster.hearsay("a"), tags={"role": "db"}).start()
    write_serf_config(agent, tags={"role": "web"}, event_handlers=["user=echo $SERF_TAG_ROLE >> ran"])
    agent.process.send_signal(signal.SIGHUP)
    agent.says("reloaded: tags, on changed")
    agent.ask("event", "deploy")
    wait_until("the new handler runs", lambda: lines_of(tmp_path / "ran") == ["web"])
    write_serf_config(agent, tags=[])
    refused = agent.ask("reload", check=False)
    assert refused.returncode == 1 and "serf.json:6: tags: it is a list" in refused.stderr
    assert agent.members()["a"]["tags"] == {"role": "web"}


def test_tags_of_a_file_are_not_printed_as_settings(tmp_path: Path) -> None:
    serf = written(tmp_path / "serf.json", {"tags_file": str(written(tmp_path / "tags", {"role": "db"}))})
    assert converted("--serf-config", serf, "--tag", "dc=eu")["tags"] == {"dc": "eu"}
    written(tmp_path / "tags", {"rack": 7})
    assert f"tags_file: {tmp_path}/tags: the tag rack is not a string" in run_agent("--check", "--serf-config", serf).stderr


@pytest.mark.parametrize("text, line", [
    (b"clock: 3\nalive: n2 10.0.0\nclock: 4\n", 2), (b"event-clock: -1\n", 1), (b"clock: 18446744073709551615\n", 1),
    (b"clock: 3\n\0\0\0\x1b[31m", 2), (b'{"node_name": "a"}', 1)])
def test_a_damaged_snapshot_stops_the_start(cluster: Cluster, tmp_path: Path, text: bytes, line: int) -> None:
    snapshot = tmp_path / "snapshot"
    snapshot.write_bytes(text)
    agent = from_serf_config(cluster.hearsay("a"), snapshot_path=str(snapshot))
    for more in ([], ["--check"]):
        done = run_agent(*agent.command()[2:], *more)
        assert done.returncode == 1 and f"snapshot {snapshot} is damaged: line {line} is not a record" in done.stderr
        assert "\x1b" not in done.stderr
    assert run_agent(*agent.command()[2:], "--check", "--set", "serf_snapshot=").returncode == 0


def test_a_snapshot_whose_last_line_is_cut_gives_its_peers(cluster: Cluster, tmp_path: Path) -> None:
    peer = cluster.hearsay("peer").start()
    (tmp_path / "snapshot").write_text(f"# old\nalive: long gone {peer.ip}:1\nalive: peer {peer.address}\ncoordinate: {{}}\n"
                                       "not-alive: long gone\nclock: 7\nalive: n3 10.")
    agent = from_serf_config(cluster.hearsay("a"), snapshot_path="snapshot").start()
    agent.says("continues from Serf's snapshot snapshot: 1 peer")
    cluster.agree({"a": "alive", "peer": "alive"})


def test_rejoin_after_leave_holds_for_our_own_leave(cluster: Cluster) -> None:
    peer = cluster.hearsay("peer").start()
    agent = from_serf_config(cluster.hearsay("a"), snapshot_path="snapshot", rejoin_after_leave=True).start()
    agent.join(peer)
    assert agent.end(signal.SIGINT) == 0
    cluster.agree({"a": "left", "peer": "alive"})
    agent.start()
    cluster.agree({"a": "alive", "peer": "alive"})


SERFS_USER = ["setpriv", "--reuid=4242", "--regid=4242", "--clear-groups"]


@pytest.fixture
def open_to_all() -> Iterator[Path]:
    """A directory with the program, which every user may read, and only root may write."""
    with tempfile.TemporaryDirectory() as name:
        os.chmod(name, 0o755)
        shutil.copy(HEARSAY, f"{name}/hearsay")
        yield Path(name)


def test_tags_and_keys_are_saved_in_a_directory_of_root_and_keep_their_rights(cluster: Cluster, open_to_all: Path) -> None:
    tags, keyring = written(open_to_all / "tags", {"a long": "value that goes"}), open_to_all / "keyring"
    keyring.write_text(json.dumps([KEY]))
    for path in (tags, keyring):
        os.chown(path, 4242, 7)
        os.chmod(path, 0o640)
    cluster.directory = open_to_all
    agent = from_serf_config(cluster.hearsay("n1", prefix=SERFS_USER, program=open_to_all / "hearsay"),
                             tags_file=str(tags), keyring_file=str(keyring)).start()
    agent.rpc = f"{agent.ip}:7373"
    assert serf(agent, "tags", "-set", "a=b", "-delete", "a long").returncode == 0
    wait_until("the tags are saved", lambda: json.loads(tags.read_text()) == {"a": "b"})
    assert serf(agent, "keys", "-install", "AAECAwQFBgcICQoLDA0ODw==").returncode == 0
    assert len(json.loads(keyring.read_text())) == 2
    assert {(path.stat().st_gid, path.stat().st_mode & 0o777) for path in (tags, keyring)} == {(7, 0o640)}
    os.chmod(tags, 0o440)
    refused = serf(agent, "tags", "-set", "a=c")
    assert refused.returncode == 1 and f"cannot write {tags}" in refused.stdout


def test_check_finds_a_data_directory_that_the_agent_cannot_make(open_to_all: Path) -> None:
    def check(*words: object) -> subprocess.CompletedProcess[str]:
        return subprocess.run([*SERFS_USER, open_to_all / "hearsay", "agent", "--check", *map(str, words)], capture_output=True,
                              text=True, timeout=30)

    done = check("--serf-config", written(open_to_all / "serf.json", {"snapshot_path": f"{open_to_all}/snapshot"}))
    assert done.returncode == 1 and "cannot write" in done.stderr and "snapshot.hearsay" in done.stderr
    done = check("--data-dir", open_to_all)
    assert done.returncode == 0 and "warning: this user cannot write" in done.stderr


def test_what_a_handler_starts_in_the_background_goes_on_and_the_log_names_its_line(cluster: Cluster) -> None:
    go, done = cluster.directory / "go", cluster.directory / "done"
    line = f"exec >/dev/null 2>&1; (for i in $(seq 600); do [ -e {go} ] && exec touch {done}; sleep 0.1; done) & exit 3"
    agent = from_serf_config(cluster.hearsay("n1"), event_handlers=[f"user:start={line}"]).start()
    agent.ask("event", "start")
    agent.says("exited with status 3", "(it runs `exec >/dev/null")
    go.touch()
    wait_until("the child has seen it", done.exists)
