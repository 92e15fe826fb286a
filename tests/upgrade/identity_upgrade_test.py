"""A cluster with identities goes from the last release to the present program, one machine at a time, and back."""
import signal
import sqlite3
from contextlib import closing

from support.cluster import HEARSAY, ROOT, wait_until
from support.identities import run

RELEASED = ROOT / "build/released/hearsay"


def test_identities_roles_and_invitations_survive_an_upgrade_and_a_downgrade(cluster):
    config = cluster.directory / "roles.toml"
    config.write_text('[[access_role]]\nname = "web"\nwrite = ["kv:web/*", "rollout:web/*"]\n')
    owner = f"--key {cluster.directory}/owner.pem"

    def start(name, program):
        return cluster.hearsay(name, "--data-dir", cluster.directory / f"data-{name}", "--config", config, program=program).start()

    def restart(agent, program):
        agent.end(signal.SIGTERM)
        agent.program = program
        agent.start()
        run(agent, "wait")

    def permissions(name):
        return next(one["write"] for one in n1.json("identity", "list")["members"] if one["name"] == name)

    def join(agent, invitation):
        wait_until(f"{agent.name} joins", lambda: agent.ask("join", "--invitation", invitation, check=False).returncode == 0)

    n1, n2, n3 = (start(f"n{number}", RELEASED) for number in (1, 2, 3))
    run(n1, f"identity init {owner}")
    run(n1, "identity require")
    reusable, cancelled = (n1.json("invite", "--name", "n*", "--role", "web", "--uses", "9") for _ in range(2))
    run(n1, f"identity cancel {cancelled['id']}")
    for agent in (n2, n3):
        join(agent, reusable["invitation"])
    run(n1, f"identity certify n2 --admitter {owner} --wait all")
    run(n3, "kv put web/a 1 --wait all")

    restart(n1, HEARSAY)
    listed = n1.json("identity", "list")
    assert listed["outdated"] == ["n2", "n3"] and listed["waiting_protections"]
    assert [(one["id"], one["uses_left"]) for one in listed["invitations"]] == [(reusable["id"], 7)]
    assert permissions("n3") == ["kv:web/*", "rollout:*", "agent"]
    assert "n2, n3" in n1.ask("identity", "add-owner", "A" * 43 + "=", *owner.split(), check=False).stderr
    n4 = start("n4", RELEASED)
    assert "cancelled" in n4.ask("join", "--invitation", cancelled["invitation"], check=False).stderr
    join(n4, n1.json("invite", "--name", "n*", "--role", "web", "--uses", "2")["invitation"])
    n5 = start("n5", HEARSAY)
    join(n5, n2.json("invite", "--name", "n5", "--role", "web")["invitation"])
    wait_until("n1 has heard of n5", lambda: n1.status_of("n5") == "alive")
    assert "5 of 5" in run(n1, "identity certify n3 --role web --wait all")
    assert permissions("n3") == ["kv:web/*", "rollout:web/*"]
    run(n3, "kv put web/b 2 --wait all")

    for agent in (n2, n3, n4):
        restart(agent, HEARSAY)
    wait_until("none is outdated", lambda: "outdated" not in n1.json("identity", "list"))
    restart(n1, RELEASED)
    wait_until("n2 has taken it back", lambda: n2.json("identity", "list").get("outdated") == ["n1"])
    assert "failed n1" not in n2.log_text()
    join(start("n6", RELEASED), reusable["invitation"])
    cluster.agree({agent.name: "alive" for agent in cluster.agents})
    for agent in cluster.agents:
        wait_until(f"{agent.name} has the keys", lambda: agent.ask("kv", "list", check=False).stdout.count("web/") == 2)


def test_keys_of_the_last_release_get_proofs_and_then_travel_through_limited_members(cluster):
    config = cluster.directory / "roles.toml"
    config.write_text('[[access_role]]\nname = "web"\nwrite = ["kv:web/*"]\n')
    n1, n2, n3 = (cluster.hearsay(name, "--data-dir", cluster.directory / f"data-{name}", "--config", config, program=RELEASED).start()
                  for name in ("n1", "n2", "n3"))
    run(n1, f"identity init --key {cluster.directory}/owner.pem")
    run(n1, "identity require")
    for agent in (n2, n3):
        run(agent, "join --invitation " + n1.json("invite", "--name", agent.name, "--role", "web")["invitation"])
    cluster.agree({agent.name: "alive" for agent in cluster.agents})
    n3.kill()
    run(n1, "kv put db/address 10.0.0.7 --wait 2")
    for agent in (n1, n2):
        agent.end(signal.SIGTERM)
        agent.program = HEARSAY
        agent.start()

    def saved_proofs():
        with closing(sqlite3.connect(f"file:{cluster.directory}/data-n2/kv.db?mode=ro", uri=True)) as file:
            has_table = file.execute("SELECT 1 FROM sqlite_schema WHERE name = 'proofs'").fetchall()
            return has_table and file.execute("SELECT key FROM proofs").fetchall()

    wait_until("n2 has the countersignature of n1", saved_proofs, 60)
    n1.kill()
    n3.program = HEARSAY
    n3.start()
    wait_until("n3 has the key", lambda: n3.ask("kv", "get", "db/address", check=False).stdout == "10.0.0.7", 60)
    assert "(proven)" not in run(n3, "kv history db/address")


def test_files_pass_between_the_releases_until_forward_secrecy_is_required(cluster):
    def start(name, program, *flags):
        return cluster.hearsay(name, "--data-dir", cluster.directory / f"data-{name}", *flags, program=program).start()

    def invitation(name):
        return new.json("invite", "--name", name, "--role", "full")["invitation"]

    new, old = start("new", HEARSAY), start("old", RELEASED)
    run(new, f"identity init --key {cluster.directory}/owner.pem")
    run(new, "identity require")
    run(old, "join --invitation " + invitation("old"))
    cluster.agree({"new": "alive", "old": "alive"})
    for agent in (new, old):
        file = cluster.directory / f"from-{agent.name}"
        file.write_bytes(agent.name.encode() * 100_000)
        assert "2 of 2" in run(agent, f"file put {file} --wait all")

    strict = start("strict", HEARSAY, "--set", "crypto.require_forward_secrecy=true")
    run(strict, "join --invitation " + invitation("strict"))
    wait_until("the old member knows the strict one", lambda: old.status_of("strict"))
    wait_until("it is refused", lambda: "forward secrecy" in strict.ask("join", old.address, check=False).stderr)
    wait_until("the log names the cause", lambda: "does not talk to old" in strict.log_text())
    wait_until("`why` names it too", lambda: "It runs release 0.4" in run(strict, "why old"), 60)
