"""Agents as containers run them: as process 1, as a user without rights, and on volumes that others have made."""
import os
import shutil
import signal
import subprocess

import pytest

from support.cluster import ANSWER_SECONDS, HEARSAY, wait_until

POD = 10001  # used as runAsUser and as fsGroup


@pytest.fixture
def program(cluster):
    """Copies the program to where every user may run it."""
    for directory in (cluster.directory, *cluster.directory.parents):
        if directory.stat().st_uid == os.geteuid() and str(directory) != "/":
            directory.chmod(directory.stat().st_mode | 0o11)
    return shutil.copy(HEARSAY, cluster.directory / "hearsay")


def pod(cluster, program, name, data, groups=POD):
    words = ["setpriv", f"--reuid={POD}", f"--regid={POD}", f"--groups={groups}"]
    return cluster.hearsay(name, "--data-dir", str(data), prefix=words, program=program)


def give_to_group(volume):
    """Does what the kubelet does at each start of a pod with fsGroup."""
    for command in (["chgrp", "-R", str(POD)], ["chmod", "-R", "g+rwX"]):
        subprocess.run([*command, str(volume)], check=True)
    subprocess.run(["find", str(volume), "-type", "d", "-exec", "chmod", "g+s", "{}", "+"], check=True)


def test_a_pod_starts_each_time_on_a_volume_of_its_group(cluster, small_disk, program):
    for number, data in enumerate((small_disk, small_disk / "hearsay")):
        agent = pod(cluster, program, f"a{number}", data)
        for life in range(1, 4):
            give_to_group(small_disk)
            agent.start()
            if life > 1:
                assert agent.ask("tags").stdout == f"life={life - 1}\n"
            agent.ask("tags", "--set", f"life={life}")
            agent.kill()


def test_a_volume_for_all_is_taken_without_the_files_of_others(cluster, small_disk, program):
    small_disk.chmod(0o777)
    a = pod(cluster, program, "a", small_disk).start()
    a.ask("tags", "--set", "role=db")
    a.kill()
    assert a.start().ask("tags").stdout == "role=db\n"
    a.kill()
    keys = small_disk / "keys.json"
    keys.write_text("{}")
    os.chown(keys, 65534, 65534)
    assert a.launch().process.wait(ANSWER_SECONDS) == 1
    a.says("keys.json belongs to another user (65534)")


def test_an_ordinary_directory_for_all_is_refused_with_advice_that_can_be_followed(cluster, program):
    data = cluster.directory / "data"
    data.mkdir()
    data.chmod(0o777)
    assert pod(cluster, program, "a", data).launch().process.wait(ANSWER_SECONDS) == 1
    cluster.agents[0].says(f"name a new one in it, {data}/hearsay")
    pod(cluster, program, "b", data / "hearsay").start()


def children_of_the_first(process):
    """The children of process 1 in the new namespace, zombies included. Process 1 is the only child of `unshare`."""
    first = subprocess.run(["pgrep", "-P", str(process.pid)], capture_output=True, text=True, check=True).stdout.strip()
    return subprocess.run(["ps", "--ppid", first, "-o", "stat="], capture_output=True, text=True, check=False).stdout.split()


def test_the_first_process_of_a_container_leaves_no_zombies(cluster):
    leaves_a_child = "(sleep 1000 &); exit"
    config = cluster.directory / "agent.toml"
    config.write_text(f"""
[[on]]
event = "e"
run = ["/bin/sh", "-c", "{leaves_a_child} 3"]
""")
    container = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc"]
    a = cluster.hearsay("a", "--config", config, prefix=container)
    a.launch()
    a.prefix = []  # commands run outside of the namespace
    wait_until("it answers", a.answers, ANSWER_SECONDS)
    for number in range(8):
        a.ask("event", "e", str(number))
    wait_until("each handler has ended with its own status", lambda: a.info()["node"]["handlers"]["failures_total"] == 8)
    wait_until("nothing is left", lambda: not children_of_the_first(a.process))

    a.ask("kv", "put", "app/a", "1")
    done = cluster.directory / "done"
    sync = subprocess.Popen([*container, HEARSAY, "kv", "sync", cluster.directory / "files", "--then", f"(sleep 1; touch {done}) &"],
                            env=a.environment(), stdout=subprocess.DEVNULL)
    try:
        wait_until("what a successful command has started runs to its end", done.exists)
        wait_until("and left nothing either", lambda: not children_of_the_first(sync))
    finally:
        sync.send_signal(signal.SIGKILL)
        sync.wait()
