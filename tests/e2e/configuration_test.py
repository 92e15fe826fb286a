"""Ways to configure an agent: flags with shell variables, a container's environment, a directory of files."""
import os
import signal
import subprocess
import time

from support.cluster import HEARSAY, wait_until


def test_a_variable_that_is_not_set_takes_no_flag_away(cluster):
    seed, other = cluster.hearsay("seed").start(), cluster.hearsay("other")
    command = f'exec "$@" --data-dir=$NOT_SET --join={seed.address}'
    plain = other.command()
    other.command = lambda: ["sh", "-c", command, "sh", *plain]
    other.start()
    cluster.agree({"seed": "alive", "other": "alive"})
    other.says("--data-dir is empty; is a variable not set?")
    alone = subprocess.run(["sh", "-c", f"{HEARSAY} agent --join=$NOT_SET --bind={other.address}"], capture_output=True, text=True,
                           timeout=30)
    assert alone.returncode == 2 and "--join is empty; is a variable not set?" in alone.stderr


def test_a_container_needs_no_flags(cluster):
    seed = cluster.hearsay("seed").start()
    agent = cluster.hearsay("c1")
    told = {"HEARSAY_NAME": "c1", "HEARSAY_BIND": agent.address, "HEARSAY_HTTP": agent.http, "HEARSAY_PROFILE": "Local",
            "HEARSAY_JOIN": f"{seed.address}, {seed.ip}:1", "HEARSAY_TAGS": "role=web,rack=7", "HEARSAY_SWIM_SUSPICION_MULT": "9",
            "HEARSAY_DATA_DIR": "", "HEARSAY_TAG": "x", "HEARSAY_PORT": "tcp://10.0.0.1:7980"}
    agent.command = lambda: [str(HEARSAY), "agent", "--set", "swim.suspicion_mult=8"]
    agent.environment = lambda: dict(os.environ, HEARSAY_HTTP_ADDR=agent.http, **told)
    agent.start()
    cluster.agree({"seed": "alive", "c1": "alive"})
    assert agent.members()["c1"]["tags"] == {"role": "web", "rack": "7"}
    settings = {s["key"]: s for s in agent.json("info", "--settings")["settings"]}
    assert settings["join"]["source"] == "environment" and settings["join"]["where"] == "HEARSAY_JOIN"
    assert settings["swim.suspicion_mult"]["value"] == "8" and settings["swim.suspicion_mult"]["source"] == "flag"
    assert "environment, HEARSAY_BIND" in agent.ask("info", "--settings").stdout
    agent.says("HEARSAY_TAG is not a setting and has no effect; did you mean HEARSAY_TAGS?")
    assert "HEARSAY_PORT" not in agent.log_text()


def test_a_check_and_the_printed_configuration_know_the_environment():
    def run(*words, **variables):
        return subprocess.run([HEARSAY, "agent", *words], capture_output=True, text=True, timeout=30, env=dict(os.environ, **variables))
    assert 'cluster = "eu"' in run("--print-config", HEARSAY_CLUSTER="eu").stdout
    wrong = run("--check", HEARSAY_SWIM_PROBE_INTERVAL="5")
    assert wrong.returncode == 1 and 'HEARSAY_SWIM_PROBE_INTERVAL: "5" is not a duration' in wrong.stderr


def test_a_directory_of_files_is_one_configuration_and_a_reload_reads_it_again(cluster, tmp_path):
    (tmp_path / "10-base.toml").write_text('label = "a"\n[tags]\nrole = "db"\n')
    (tmp_path / "20-site.toml").write_text('label = ""\n')
    (tmp_path / "20-site.toml~").write_text("this is no TOML")
    checked = subprocess.run([HEARSAY, "agent", "--config", tmp_path, "--check"], capture_output=True, text=True, timeout=30)
    assert checked.returncode == 0, checked.stderr
    assert f"{tmp_path}/20-site.toml:1: label counts, and not that of {tmp_path}/10-base.toml:1" in checked.stderr
    a = cluster.hearsay("a", "--config", str(tmp_path)).start()
    assert a.members()["a"]["tags"] == {"role": "db"}
    (tmp_path / "30-more.toml").write_text('[tags]\nrole = "web"\nrack = "7"\n')
    assert "changed: tags" in a.ask("reload").stdout
    assert a.members()["a"]["tags"] == {"role": "web", "rack": "7"}
    (tmp_path / "30-more.toml").write_text("")
    emptied = a.ask("reload", check=False)
    assert emptied.returncode == 1 and "30-more.toml: it is empty now" in emptied.stderr
    (tmp_path / "30-more.toml").write_text("\n[tags]\nrole = 5\n")
    wrong = a.ask("reload", check=False)
    assert wrong.returncode == 1 and f"{tmp_path}/30-more.toml:3: tags.role" in wrong.stderr
    assert a.members()["a"]["tags"] == {"role": "web", "rack": "7"}


def test_a_file_that_is_being_written_does_not_end_an_agent_that_waits_for_its_machine(cluster, tmp_path):
    file = tmp_path / "a.toml"
    file.write_text('bind = "wg77"\n')
    a = cluster.hearsay("a")
    bound = f'name = "a"\nbind = "{a.address}"\nhttp = "{a.http}"\nprofile = "local"\n'
    a.command = lambda: [str(HEARSAY), "agent", "--config", str(file)]
    a.launch()
    a.says("which may still be booting: bind")
    file.write_text("")
    time.sleep(2.5)  # it reads the file once a second
    assert a.is_running(), a.log_text()
    file.write_text(bound)
    wait_until("it has started", a.answers)


def test_a_member_that_left_is_alone_and_not_ready_until_it_joins_somebody(cluster, tmp_path):
    stay, gone = cluster.hearsay("stay"), cluster.hearsay("gone", "--data-dir", str(tmp_path / "gone"))
    stay.start()
    gone.start()
    assert gone.ask("wait").stdout == "ready: 1 member is alive\n"
    gone.join(stay)
    gone.leave()
    gone.process.wait(timeout=30)
    for _ in range(2):  # this also survives restarts
        gone.start()
        waited = gone.ask("wait", "--timeout", "1s", check=False)
        assert waited.returncode == 1 and "it left its cluster the last time and has no peers to join" in waited.stderr
        gone.says("this node is alone: it left its cluster the last time", "`hearsay join HOST`")
        gone.end(signal.SIGTERM)
    gone.start()
    gone.join(stay)
    assert gone.ask("wait", "--members", "2").stdout == "ready: 2 members are alive\n"
    gone.end(signal.SIGTERM)
    gone.start()
    assert gone.ask("wait", "--members", "2").stdout == "ready: 2 members are alive\n"


def test_a_variable_with_serfs_name_is_not_sent_to_its_opposite_without_a_word():
    done = subprocess.run([HEARSAY, "agent", "--check"], env={"HEARSAY_SKIP_LEAVE_ON_INTERRUPT": "true"}, capture_output=True,
                          text=True, check=True)
    assert "HEARSAY_LEAVE_ON_INTERRUPT? (the other way round: true here is false there)" in done.stderr
