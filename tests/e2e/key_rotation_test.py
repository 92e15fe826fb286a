"""Changes the keys of a running cluster: replaces them, restarts with them, and switches encryption on."""
import base64
import hashlib
import json
import os
import signal

import pytest

from support.cluster import wait_for_lifelines, wait_until

OLD = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
NEW = "/v38+/r5+Pf29fTz8vHw7+7t7Ovq6ejn5uXk4+Lh4N8="


def name_of(key):
    return hashlib.sha256(base64.b64decode(key)).hexdigest()[:8]


def with_file(cluster, name, keys, *flags):
    """An agent with a keyring file of its own, not started."""
    path = cluster.directory / f"{name}.keyring"
    path.write_text(json.dumps(keys))
    path.chmod(0o600)
    agent = cluster.hearsay(name, "--keyring-file", str(path), *flags)
    agent.keyring = path
    return agent


def keys_of(agent):
    return json.loads(agent.keyring.read_text())


def with_files(cluster, count, keys, *flags):
    """Agents n1 .. n<count>, joined, each with a keyring file of its own."""
    agents = [with_file(cluster, f"n{i + 1}", keys, *flags).start() for i in range(count)]
    for agent in agents[1:]:
        agent.join(agents[0])
    cluster.agree({a.name: "alive" for a in agents})
    return agents


def test_the_heartbeat_protocol_rotates_its_keys(cluster):
    agents = with_files(cluster, 3, [OLD], "--family", "heartbeat")
    assert "is the only key" in agents[1].ask("keys", "rotate", NEW).stdout
    assert [keys_of(agent) for agent in agents] == [[NEW]] * 3


@pytest.mark.quick
def test_a_key_is_replaced_and_a_restart_begins_with_the_new_one(cluster):
    a, b, c = agents = with_files(cluster, 3, [OLD])
    assert "installed on 3 of 3" in a.ask("keys", "install", NEW).stdout
    assert "used by 3 of 3" in b.ask("keys", "use", NEW).stdout
    assert "removed from 3 of 3" in c.ask("keys", "remove", OLD).stdout
    for agent in agents:
        assert json.loads(agent.keyring.read_text()) == [NEW]
        assert agent.keyring.stat().st_mode & 0o777 == 0o600
    c.kill()
    c.start()
    c.join(a)
    cluster.agree({agent.name: "alive" for agent in agents})
    assert all("suspected n" not in line for agent in (a, b) for line in agent.log_text().splitlines()
               if "suspected n3" not in line), "only the killed one was ever in doubt"
    table = c.ask("keys", "list").stdout
    assert name_of(NEW) in table and name_of(OLD) not in table and table.count("3 of 3") == 2
    assert NEW in table and OLD not in table
    # Keys are never logged.
    assert not any(NEW in agent.log_text() or OLD in agent.log_text() for agent in agents)


def test_a_member_that_cannot_save_refuses_and_is_named(cluster):
    a, b = with_files(cluster, 2, [OLD])
    (b.keyring.parent / (b.keyring.name + ".new") / "in the way").mkdir(parents=True)
    ended = a.ask("keys", "install", NEW, check=False)
    assert ended.returncode == 1
    assert "installed on 1 of 2" in ended.stdout and "cannot be saved" in ended.stdout and "n2" in ended.stderr
    assert json.loads(b.keyring.read_text()) == [OLD]
    unsafe = a.ask("keys", "use", NEW, check=False)
    assert unsafe.returncode == 1 and "n2" in unsafe.stderr and "install" in unsafe.stderr
    cluster.agree({"n1": "alive", "n2": "alive"})


def test_rotate_leaves_one_new_key_and_prints_none(cluster):
    agents = with_files(cluster, 3, [OLD])
    said = agents[0].ask("keys", "rotate").stdout
    (key,) = keys_of(agents[0])
    assert key != OLD and all(keys_of(agent) == [key] for agent in agents)
    assert name_of(key) in said and key not in said and OLD not in said
    for step in ("installed on 3 of 3", "used by 3 of 3", f"{name_of(OLD)} removed from 3 of 3", "is the only key"):
        assert step in said, said
    cluster.agree({agent.name: "alive" for agent in agents})
    # With --key-file, the first run creates the file, and a second run finds nothing to do.
    file = cluster.directory / "new.key"
    answer = agents[1].json("keys", "rotate", "--key-file", str(file))
    given = file.read_text().strip()
    assert file.stat().st_mode & 0o777 == 0o600 and all(keys_of(agent) == [given] for agent in agents)
    assert answer["fingerprint"] == name_of(given) and answer["error"] is None and given not in json.dumps(answer)
    assert [step["action"] for step in answer["steps"]] == ["install", "use", "remove"]
    assert "is the only key" in agents[2].ask("keys", "rotate", "--key-file", str(file)).stdout
    assert all(keys_of(agent) == [given] for agent in agents)


def test_a_rotation_that_cannot_be_finished_stops_where_all_read_each_other(cluster):
    agents = with_files(cluster, 3, [OLD])
    in_the_way = agents[2].keyring.parent / (agents[2].keyring.name + ".new") / "in the way"
    in_the_way.mkdir(parents=True)
    ended = agents[0].ask("keys", "rotate", check=False)
    assert ended.returncode == 1 and "n3" in ended.stdout and "cannot be saved" in ended.stdout
    new = keys_of(agents[0])[1]
    assert f"hearsay keys rotate {name_of(new)}" in ended.stderr and new not in ended.stdout + ended.stderr
    assert [keys_of(agent) for agent in agents] == [[OLD, new], [OLD, new], [OLD]]
    cluster.agree({agent.name: "alive" for agent in agents})
    assert "a rotation is unfinished" in agents[2].ask("keys", "list").stdout
    assert "key rotation unfinished" in agents[1].ask("summary", check=False).stdout
    assert agents[1].info()["node"]["keys"]["rotation_unfinished"] == 1
    in_the_way.rmdir()
    in_the_way.parent.rmdir()
    agents[1].ask("keys", "rotate", name_of(new))
    assert [keys_of(agent) for agent in agents] == [[new]] * 3


def test_a_member_that_was_down_while_the_keys_changed_is_named_with_what_it_needs(cluster):
    a, b, c = agents = with_files(cluster, 3, [OLD])
    c.kill()
    cluster.agree({"n1": "alive", "n2": "alive", "n3": "failed"}, [a, b])
    refused = a.ask("keys", "rotate", check=False)
    assert refused.returncode == 1 and "n3 (it has failed)" in refused.stderr and keys_of(a) == [OLD]
    said = a.ask("keys", "rotate", "--force").stdout
    a.says("may lock out n3")
    (new,) = keys_of(a)
    for part in ("not there: n3 (failed)", f"needs the key {name_of(new)}", str(a.keyring)):
        assert part in said, said
    # n3 returns without the new key. Each side says which keys it has, and what to do.
    (cluster.directory / "n3.toml").write_text('log_level = "info"\n')
    c.flags += ["--join", a.address, "--config", str(cluster.directory / "n3.toml")]
    c.start()
    c.says("could not join", "with a key that this node does not have", "keyring")
    assert "firewall" not in c.log_text()
    told = wait_until("its info says so", lambda: c.info()["node"]["keys"]["trouble"])
    assert name_of(OLD) in told and "Give this node the keys" in told
    a.says("n3 uses a key that this node does not have", f"it has {name_of(new)}")
    assert "n3" in a.ask("info").stdout
    assert "its process runs" in a.ask("why", "n3").stdout
    c.keyring.write_text(a.keyring.read_text())
    assert "keyring_file" in c.ask("reload").stdout
    assert "nothing changed" in c.ask("reload").stdout
    cluster.agree({agent.name: "alive" for agent in agents})
    wait_until("all is well", lambda: not any(agent.info()["node"]["keys"]["differ"] for agent in agents))


def test_a_member_that_has_only_the_old_key_is_told_from_one_that_does_not_answer(cluster):
    a, b, c = with_files(cluster, 3, [OLD])
    c.kill()
    cluster.agree({"n1": "alive", "n2": "alive", "n3": "failed"}, [a, b])
    a.ask("keys", "install", NEW)
    a.ask("keys", "use", NEW, "--force")
    c.flags += ["--join", a.address]
    c.start()
    a.says(f"n3 still uses the old key {name_of(OLD)}", f"without the new key {name_of(NEW)}")
    assert f"encrypted with an old key, {name_of(OLD)}" in a.ask("why", "n3").stdout


def test_a_member_that_hangs_or_has_ended_keeps_the_others_from_a_new_key(cluster):
    a, b, c, d = with_files(cluster, 4, [OLD], "--set", "swim.suspicion_mult=100")  # a silent member does not fail
    wait_for_lifelines([a, b, c, d])  # without them, its crash below is found later than the command gives up
    a.ask("keys", "install", NEW)
    os.kill(d.process.pid, signal.SIGSTOP)
    hangs = a.ask("keys", "use", NEW, check=False)
    assert hangs.returncode == 1 and "n4" in hangs.stderr and "hearsay why n4" in hangs.stderr
    assert keys_of(a) == [OLD, NEW]
    os.kill(d.process.pid, signal.SIGCONT)
    cluster.agree({agent.name: "alive" for agent in (a, b, c, d)})
    d.kill()  # the others find out while they wait for its answer
    assert "n4 (it has failed)" in a.ask("keys", "use", NEW, check=False).stderr
    a.ask("force-leave", "--prune", "n4")
    wait_until("all have forgotten it", lambda: not any("n4" in agent.members() for agent in (a, b, c)))
    assert "used by 3 of 3" in a.ask("keys", "use", NEW).stdout


def test_without_keys_there_is_nothing_to_list(cluster):
    (a,) = cluster.started(1)
    ended = a.ask("keys", "list", check=False)
    assert ended.returncode == 1 and "not enabled" in ended.stderr and "keyring_file" in ended.stderr


def test_keys_without_a_file_change_until_the_restart_and_that_is_said(cluster):
    a = cluster.hearsay("a", encrypt=OLD).start()
    a.ask("keys", "install", NEW)
    a.says("not kept")


def test_encryption_is_switched_on_without_losing_anybody(cluster):
    """Restarts the nodes one by one for each stage, with a data directory, as docs/operating.md describes."""
    agents = []
    for name in ("n1", "n2", "n3"):
        agents.append(cluster.hearsay(name, "--data-dir", str(cluster.directory / name)).start())
    for agent in agents[1:]:
        agent.join(agents[0])
    alive = {a.name: "alive" for a in agents}
    cluster.agree(alive)
    plain = [list(a.flags) for a in agents]
    for incoming, outgoing in (("false", "false"), ("false", "true"), ("true", "true")):
        for agent, flags in zip(agents, plain):
            agent.end(signal.SIGTERM)
            agent.encrypt = OLD
            agent.flags = [*flags, "--set", f"crypto.verify_incoming={incoming}",
                           "--set", f"crypto.verify_outgoing={outgoing}"]
            agent.start()
            agent.join(next(a for a in agents if a is not agent))
            cluster.agree(alive)
    wait_until("nobody drops plaintext any more", lambda: all(
        a.info()["agent"]["encrypted"] for a in agents))
    stranger = cluster.hearsay("stranger").start()
    assert stranger.ask("join", agents[0].address, check=False).returncode == 1
