"""Members that get or lose a tag at an awkward moment. With other tags, the same version has other files."""
import time

import pytest

from support.cluster import wait_until
from support.fleet import rollout, run

# It fails on a machine that is broken, and with a bad file.
COMMAND = ('cat $HEARSAY_DIR/conf >> $MACHINE/seen 2>/dev/null; echo >> $MACHINE/runs; '
           '! test -e $MACHINE/broken && ! grep -qs bad $HEARSAY_DIR/conf $HEARSAY_DIR/site')


def put(one, tmp_path, text, flags, status=0):
    (tmp_path / "file").write_text(text)
    return run(one, f"file put {tmp_path}/file {flags}", status)


def start_sync(fleet, one, option="--then", soak="1s", stages="1"):
    one.sync = fleet.start(one, "file", "sync", one.home / "web", "--prefix", "web/", "--stages", stages, "--soak", soak,
                           option, COMMAND, MACHINE=str(one.home))


def start_fleet(fleet, tmp_path, count, **options):
    agents = [fleet.add() for _ in range(count)]
    put(agents[0], tmp_path, "1", f"--as web/site --wait {count}")
    for one in agents:
        start_sync(fleet, one, **options)
    fleet.settle()
    return agents


def pass_with_bad_untried_file(n1, tmp_path):
    put(n1, tmp_path, "bad", "--as web/conf --tag role=db")
    put(n1, tmp_path, "2", "--as web/site --wait applied")


def tag(machines):
    for one in machines:
        one.put_tags({"role": "db"})


def have_file(machines):
    return [one for one in machines if (one.home / "web/conf").exists()]


def have_run_it(machines):
    return [one for one in machines if (one.home / "seen").exists() and (one.home / "seen").read_text()]


def site_of(one):
    return (one.home / "web/site").read_text()


def expect_one_turn(n1, machines):
    wait_until("one has tried the file, and has gone back",
               lambda: have_run_it(machines) and rollout(n1)["state"] == "halted" and not have_file(machines), 90)
    time.sleep(6)  # longer than the pause before a retry
    assert len(have_run_it(machines)) == 1 and not have_file(machines)


def start_broken_machines(fleet, count, option="--then"):
    machines = [fleet.add() for _ in range(count)]
    for one in machines:
        (one.home / "broken").touch()
        start_sync(fleet, one, option)
    wait_until("their commands have failed", lambda: all((one.home / "runs").exists() for one in machines))
    return machines


@pytest.mark.parametrize("option", ["--then", "--check"])
def test_a_retry_of_the_first_files_brings_no_untried_file(fleet, tmp_path, option):
    (n1,) = start_fleet(fleet, tmp_path, 1)
    pass_with_bad_untried_file(n1, tmp_path)
    machines = start_broken_machines(fleet, 2, option)
    tag(machines)
    expect_one_turn(n1, machines)


def test_a_tag_between_the_boot_script_and_the_sync_brings_no_untried_file(fleet, tmp_path):
    (n1,) = start_fleet(fleet, tmp_path, 1)
    pass_with_bad_untried_file(n1, tmp_path)
    machines = [fleet.add() for _ in range(2)]
    for one in machines:
        run(one, "wait")
        run(one, f"file sync {one.home}/web --prefix web/ --once --last-good")
    tag(machines)
    for one in machines:
        start_sync(fleet, one)
    expect_one_turn(n1, machines)
    assert [site_of(one) for one in machines] == ["2", "2"]


def test_a_machine_whose_first_files_have_failed_takes_a_later_file_back(fleet, tmp_path):
    (n1,) = start_fleet(fleet, tmp_path, 1)
    pass_with_bad_untried_file(n1, tmp_path)
    (one,) = machines = start_broken_machines(fleet, 1)
    wait_until("it is halted", lambda: rollout(n1)["state"] == "halted")
    tag(machines)
    one.sync.terminate()
    one.sync.wait()
    start_sync(fleet, one)
    time.sleep(3)
    assert not have_run_it(machines)
    (one.home / "broken").unlink()
    run(n1, "rollout resume web")
    expect_one_turn(n1, machines)
    assert site_of(one) == "2"


def test_going_back_after_a_failure_brings_no_untried_file(fleet, tmp_path):
    (n1,) = machines = start_fleet(fleet, tmp_path, 1)
    pass_with_bad_untried_file(n1, tmp_path)
    n1.sync.terminate()
    n1.sync.wait()
    n1.sync = fleet.start(n1, "file", "sync", n1.home / "web", "--prefix", "web/", "--stages", "1", "--soak", "1s", "--then",
                          f"if grep -q bad $HEARSAY_DIR/site; then sleep 4; fi; {COMMAND}", MACHINE=str(n1.home))
    put(n1, tmp_path, "bad", "--as web/site")
    wait_until("its command runs", lambda: site_of(n1) == "bad")
    tag(machines)
    wait_until("it has gone back", lambda: rollout(n1)["state"] == "halted" and site_of(n1) == "2")
    time.sleep(2)
    # A turn is allowed, because it is a late member now. But that must take the file back.
    wait_until("it does not keep the file", lambda: not have_file(machines), 20)


def test_members_that_get_the_tag_while_they_wait_have_a_first_stage_of_their_own(fleet, tmp_path):
    agents = start_fleet(fleet, tmp_path, 3, soak="6s")
    put(agents[0], tmp_path, "bad", "--as web/conf --tag role=db")
    put(agents[0], tmp_path, "2", "--as web/site")
    first = wait_until("the first stage has begun", lambda: next((one for one in agents if site_of(one) == "2"), None))
    others = [one for one in agents if one is not first]
    tag(others)
    expect_one_turn(first, others)


def expect_file_to_stay_untried(fleet, n1, untagged):
    def has_passed():
        return any(row["name"] == untagged.name and row["state"] == "passed" for row in rollout(n1)["members"])

    wait_until("it has passed without the file", lambda: has_passed() and site_of(untagged) == "2" and not have_file([untagged]))
    time.sleep(2)
    assert rollout(n1).get("untried_groups")
    machines = [fleet.add("--tag", "role=db") for _ in range(2)]
    for one in machines:
        start_sync(fleet, one)
    expect_one_turn(n1, machines)


@pytest.mark.parametrize("moment", ["after its boot script", "between two tries"])
def test_a_machine_that_loses_its_tag_in_its_turn_does_not_pass_for_the_group(fleet, tmp_path, moment):
    (n1,) = start_fleet(fleet, tmp_path, 1)
    pass_with_bad_untried_file(n1, tmp_path)
    one = fleet.add("--tag", "role=db")
    if moment == "after its boot script":
        run(one, "wait")
        run(one, f"file sync {one.home}/web --prefix web/ --once --last-good")
        one.put_tags({})
        start_sync(fleet, one)
    else:
        start_sync(fleet, one)
        wait_until("its command has failed", lambda: have_run_it([one]))
        one.put_tags({})
    expect_file_to_stay_untried(fleet, n1, one)


def test_a_wait_for_another_file_includes_a_member_that_has_got_the_tag_after_its_turn(fleet, tmp_path):
    agents = start_fleet(fleet, tmp_path, 2, soak="4s")
    put(agents[0], tmp_path, "good", "--as web/conf --tag role=db")
    (tmp_path / "site").write_text("2")
    wait = fleet.start(agents[0], "file", "put", tmp_path / "site", "--as", "web/site", "--wait", "applied")
    wait_until("both have had their turn", lambda: [site_of(one) for one in agents] == ["2", "2"])
    tag(agents)
    assert wait.wait(90) == 0 and have_file(agents) == agents
