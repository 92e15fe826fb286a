"""Lets the program of a release fill a data directory, and packs it into data_dirs/ for data_dirs_test.py.

    PYTHONPATH=tests python3 tests/upgrade/make_data_dir.py build/released/hearsay

Run it once after each release, and first add what that release can newly store. Never replace an existing archive.
An archive has the directory (data), the agent's configuration, and what the release answered (answers.json).
"""
import json
import signal
import subprocess
import sys
import tarfile
import tempfile
import urllib.request
from contextlib import closing
from pathlib import Path

from support.cluster import ANSWER_SECONDS, Cluster, wait_until

ARCHIVES = Path(__file__).parent / "data_dirs"
FIRST_KEY = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
NEXT_KEY = "/v38+/r5+Pf29fTz8vHw7+7t7Ovq6ejn5uXk4+Lh4N8="
FILE_TEXT = "a line of a file\n" * 1000
# By the release that introduced them. The handler hangs while the file "hold" exists, so that later events wait.
SETTINGS = {
    (0, 3): """[[leader]]
name = "jobs"
voters = ["a"]
lease = "2s"
[[on]]
event = "deploy"
run = ["/bin/sh", "-c", "cat >> handled; while [ -e hold ]; do sleep 0.1; done"]
""",
    (0, 4): '[[access_role]]\nname = "web"\nwrite = ["kv:web/*"]\n',
}
WEB = {"name": "web", "address": "web.example", "port": 8080, "tags": ["v1"], "meta": {"env": "prod"},
       "weights": {"passing": 3, "warning": 1},
       "checks": [{"id": "alive", "ttl": "1h", "notes": "it reports"}, {"id": "follows", "alias_service": "db"}]}
# Only 0.3 accepted these. Each has the text that must be in the reason for its health.
INVALID = {"typo": ({"address": "10.0.0.256"}, "10.0.0.256"), "star": ({"address": "*"}, "is not an address"),
           "url": ({"check": {"http": "http://127.0.0.1:99999/"}}, "URL")}


def release_of(version):
    return tuple(int(part) for part in version.split("."))


def add_agents(cluster, release, peer_key, **options):
    """The directory remembers addresses, so each release has fixed ones, below the networks of other tests."""
    network = f"127.{32 + release[0]}.{release[1]}"
    # 0.1 saved changed keys only in a keyring file.
    keys = ["--encrypt", FIRST_KEY] if release >= (0, 2) else ["--keyring-file", "data/keyring.json"]
    ip, peer_ip = (f"{network}.{2 * release[2] + number}" for number in (1, 2))
    siblings = ["--set", "kv.siblings=notes/"] if release >= (0, 2) else []
    servers = ["--set", f"consul={ip}:8500"] if release >= (0, 3) else []
    agent = cluster.hearsay("a", "--data-dir", "data", "--config", "agent.toml", *keys, *siblings, *servers, tags={"role": "db"},
                            ip=ip, **options)
    return agent, cluster.hearsay("peer", *siblings, encrypt=peer_key, ip=peer_ip, **options)


def consul(agent, method, path, body=None):
    request = urllib.request.Request(f"http://{agent.ip}:8500/v1/{path}", body and json.dumps(body).encode(), method=method)
    with urllib.request.urlopen(request, timeout=ANSWER_SECONDS) as answer:
        return json.loads(answer.read() or "null")


def store_kv(agent, home):
    (home / "bytes").write_bytes(bytes(range(256)))
    for words in (["put", "app/limit", "100"], ["put", "app/limit", "250"], ["put", "app/empty", ""], ["put", "app/gone", "1"],
                  ["delete", "app/gone"], ["put", "app/bytes", "--file", str(home / "bytes")],
                  ["put", "brief", "1", "--ttl", "1h"]):
        agent.ask("kv", *words)
    return [["kv", "list", "app/"], ["kv", "get", "app/bytes"], ["kv", "history", "app/limit"], ["kv", "siblings", "notes/today"]]


def store_services(agent, release):
    services = {"db": {"name": "db"}, "web1": dict(WEB)}
    if release >= (0, 4):
        services["web1"] |= {"enable_tag_override": True, "tagged_addresses": {"wan": {"address": "192.0.2.1", "port": 443}}}
    else:
        services |= {name: {"name": name, **fields} for name, (fields, _) in INVALID.items()}
    for name, service in services.items():
        agent.api("PUT", f"/v1/instances/{name}", service)
    consul(agent, "PUT", "agent/check/register", {"Name": "backup", "ServiceID": "db", "TTL": "1h"})
    consul(agent, "PUT", "agent/check/pass/alive")
    agent.ask("service", "maintenance", "db", "--reason", "new disk")
    return {name: agent.api("GET", f"/v1/instances/{name}") for name in services}


def store_rollout(agent, home):
    agent.ask("kv", "put", "site/conf", "good")
    sync = subprocess.Popen([agent.program, "kv", "sync", home / "site", "--prefix", "site/", "--stages", "1", "--soak", "1s",
                             "--then", "grep -q good $HEARSAY_DIR/conf"], env=agent.environment())
    try:
        wait_until("it is done", lambda: rollout_states(agent) == ["done"])
        agent.ask("kv", "put", "site/conf", "bad")
        wait_until("it is halted", lambda: rollout_states(agent) == ["halted"] and (home / "site/conf").read_text() == "good")
    finally:
        sync.terminate()
        sync.wait()


def rollout_states(agent):
    return [rollout["state"] for rollout in agent.json("rollout", "status", "site")["rollouts"]]


def fill(cluster, program, release):
    """Returns the answers that a later version must repeat."""
    home = cluster.directory
    (home / "agent.toml").write_text("# of the agent a\n" + "".join(text for since, text in SETTINGS.items() if release >= since))
    (home / "data").mkdir(mode=0o700)
    if release < (0, 2):
        (home / "data/keyring.json").write_text(json.dumps([FIRST_KEY]))
    agent, peer = (one.start() for one in add_agents(cluster, release, FIRST_KEY, program=program))
    if release >= (0, 2):
        for one in (agent, peer):
            one.ask("kv", "put", "notes/today", f"by {one.name}")
    agent.join(peer)
    cluster.agree({"a": "alive", "peer": "alive"})
    agent.ask("tags", "--set", "role=web")
    for step, key in (("install", NEXT_KEY), ("use", NEXT_KEY), ("remove", FIRST_KEY)):
        agent.ask("keys", step, key)
    answers, commands = {}, []
    if release >= (0, 2):
        commands += store_kv(agent, home)
        wait_until("it has both values", lambda: "by peer" in agent.ask("kv", "siblings", "notes/today").stdout)
    if release >= (0, 3):
        answers["services"] = store_services(agent, release)
        (home / "model").write_text(FILE_TEXT)
        agent.ask("file", "put", str(home / "model"))
        answers["epoch"] = agent.json("leader", "jobs", "--wait")["epoch"]
        (home / "hold").touch()
        for payload in ("first", "waiting"):
            agent.ask("event", "deploy", payload)
            wait_until("the handler runs", (home / "handled").exists)
    if release >= (0, 4):
        consul(agent, "PUT", "kv/flagged?flags=42", "value")
        store_rollout(agent, home)
        answers["token"] = agent.ask("token", "create", "--role", "web").stdout.strip()
        agent.ask("identity", "init", "--key", str(home / "owner.pem"))
        commands += [["token", "list"], ["identity", "list"]]
    answers["commands"] = {" ".join(words): agent.json(*words) for words in commands}
    answers["incarnation"] = agent.members()["a"]["incarnation"]
    answers["generation"] = agent.info()["node"]["state"]["generation"]
    assert agent.end(signal.SIGTERM) == 0
    return answers


def without_owner(entry):
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = ""
    return entry


def main(program):
    version = subprocess.check_output([program, "--version"], text=True).split()[1]
    with tempfile.TemporaryDirectory() as home, closing(Cluster(home)) as cluster:
        try:
            answers = fill(cluster, program, release_of(version))
        except Exception:
            cluster.dump_logs()
            raise
        Path(home, "answers.json").write_text(json.dumps(answers, indent=2) + "\n")
        with tarfile.open(ARCHIVES / f"{version}.tar.gz", "x:gz") as archive:
            for name in ("data", "agent.toml", "answers.json"):
                archive.add(Path(home, name), name, filter=without_owner)


if __name__ == "__main__":
    if len(sys.argv) != 2 or not Path(sys.argv[1]).is_file():
        sys.exit(__doc__)
    main(Path(sys.argv[1]).resolve())
