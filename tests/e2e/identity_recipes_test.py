"""Follows the recipes of docs/operating.md in a cluster with identities, in which most members have a limited role."""
import re
import shutil
import signal
import sqlite3
from contextlib import closing

import pytest

from support.cluster import ROOT, wait_until
from support.identities import agent, closed_cluster, invite, refusal, run

# The recipes that are not followed here, and why.
ELSEWHERE = {
    "Run it as a service": "no test installs by hand; tests/package/guide_test.py runs the same unit from the package",
    "Upgrade, and go back": "tests/upgrade/identity_upgrade_test.py follows it",
    "Choose the settings of SWIM": "it needs no cluster",
}


@pytest.fixture
def members(cluster):
    """n1 is the admitter. n3 has written a key."""
    n1, n2, n3 = closed_cluster(cluster, "web", "web")
    run(n3, "kv put web/before 1 --wait all")
    return n1, n2, n3


def all_is_well(cluster, *running):
    """These are the only members, they have the old key, and the writes of each reach all."""
    cluster.agree({one.name: "alive" for one in running}, running)
    for one in running:
        run(one, "wait")
        assert run(one, "kv get web/before") == "1"
        assert f"held by {len(running)} of {len(running)}" in one.ask("kv", "put", "web/after", one.name, "--wait", "all").stdout


def test_each_recipe_has_a_test():
    recipes = (ROOT / "docs/operating.md").read_text().partition("\n## Recipes\n")[2].partition("\n## ")[0]
    titles = set(re.findall(r"^### (.*)", recipes, re.M))
    assert titles > set(ELSEWHERE)
    for title in titles - set(ELSEWHERE):
        assert "test_" + title.lower().replace(" ", "_") in globals(), title


def test_take_a_machine_down_for_maintenance(cluster, members):
    n1, n2, n3 = members
    assert n3.end(signal.SIGTERM) == 0
    all_is_well(cluster, n1, n2, n3.start())

    n3.leave()
    assert n3.process.wait(timeout=30) == 0
    wait_until("it has left", lambda: n1.status_of("n3") == "left")
    n3.start().join(n2)
    all_is_well(cluster, n1, n2, n3)


def test_replace_a_machine(cluster, members):
    n1, n2, n3 = members
    n3.kill()
    wait_until("it has failed", lambda: n1.status_of("n3") == "failed")
    new = agent(cluster, "n3")
    run(new, invite(n1, "n3", "--role web --replace"))
    all_is_well(cluster, n1, n2, new)


def test_replace_the_machine_of_the_only_admitter(cluster, members):
    n1, n2, n3 = members
    n1.kill()
    run(n2, f"revoke n1 {n2.owner}")
    run(n2, f"identity certify n2 --admitter {n2.owner}")
    new = agent(cluster, "n1")
    run(new, invite(n2, "n1"))
    run(new, f"identity certify n1 --admitter {new.owner} --wait all")
    all_is_well(cluster, new, n2, n3)
    assert invite(new, "n4").startswith("join --invitation")


def test_remove_a_machine_that_is_not_replaced(cluster, members):
    n1, n2, n3 = members
    n3.kill()
    wait_until("it has failed", lambda: n2.status_of("n3") == "failed")
    run(n2, "force-leave n3 --prune")
    all_is_well(cluster, n1, n2)


def test_rename_a_member(cluster, members):
    n1, n2, n3 = members
    n3.leave()
    n3.process.wait(timeout=30)
    n3.name = "db3"
    assert "has the identity of n3" in refusal(n3, " ".join(n3.command()[1:]))
    (n3.data / "identity").unlink()
    run(n3.start(), invite(n1, "db3", "--role web"))
    run(n1, "revoke n3")
    all_is_well(cluster, n1, n2, n3)


def test_start_again_after_a_power_failure(cluster, members):
    n1, n2, n3 = members
    wait_until("they have saved their peers", lambda: all((one.data / "state.json").read_text().count('"addr"') == 2 for one in members))
    for one in members:
        one.kill()
    for one in (n3, n2):  # the admitter is the last to return
        one.start()
    wait_until("they find each other", lambda: n2.status_of("n3") == "alive")
    run(n2, "kv put web/early 1 --wait 2")
    all_is_well(cluster, n1.start(), n2, n3)
    wait_until("it has the write that it missed", lambda: n1.json("kv", "get", "web/early"))


def test_change_tags_and_settings(cluster, members):
    n1, n2, n3 = members
    run(n3, "tags --set rack=7")
    run(n3, "reload")
    n3.end(signal.SIGTERM)
    all_is_well(cluster, n1, n2, n3.start())
    wait_until("the tag is there", lambda: n2.members()["n3"]["tags"] == {"rack": "7"})


def test_restore_a_copy_of_the_shared_configuration(cluster, members):
    n1, n2, n3 = members
    backup = cluster.directory / "monday.db"
    with closing(sqlite3.connect(n3.data / "kv.db")) as database, closing(sqlite3.connect(backup)) as copy:
        database.backup(copy)
    run(n3, "kv put web/tuesday 1 --wait all")
    n3.end(signal.SIGTERM)
    for file in n3.data.glob("kv.db*"):
        file.unlink()
    shutil.copy(backup, n3.data / "kv.db")
    all_is_well(cluster, n1, n2, n3.start())
    assert run(n3, "kv get web/tuesday") == "1"
