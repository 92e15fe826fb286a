"""`file sync --stages` on real agents."""
import hashlib
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from support.cluster import HEARSAY, wait_until
from support.fleet import has, rollout, run, seen


def test_the_deletion_of_a_file_is_followed_like_any_version(fleet, tmp_path):
    agents = n1, _ = fleet.add(), fleet.add()
    (tmp_path / "file").write_text("1")
    for name in ("conf", "extra"):
        run(n1, f"file put {tmp_path}/file --as web/{name} --wait 2")
    for one in agents:
        fleet.sync(one, kind="file", then="cat $HEARSAY_DIR/conf")
    fleet.settle()
    assert "--wait" in run(n1, "file delete web/extra --wait all", 2)
    assert "done: 2 members" in run(n1, "file delete web/extra --wait applied")
    assert not any((one.home / "web/extra").exists() for one in agents)
    run(n1, f"file put {tmp_path}/file --as web/extra --wait applied")
    assert "halted in stage 1" in run(n1, "file delete web/conf --wait applied", 1)
    assert [has(one) for one in agents] == ["1", "1"]


def test_a_newcomer_gets_the_last_good_file_after_several_bad_ones(fleet, tmp_path):
    agents = [fleet.add() for _ in range(2)]

    def put(text, wait, status=0):
        (tmp_path / "conf").write_text(text)
        return run(agents[0], f"file put {tmp_path}/conf --as web/conf --wait {wait}", status)

    put("1", 2)
    for one in agents:
        fleet.sync(one, kind="file")
    fleet.settle()
    put(good := "x" * 3_000_000, "applied")
    for text in ("bad1", "bad2", "bad3"):
        assert "2 members have the version before" in put(text, "applied", 1)
    fleet.sync(new := fleet.add(), kind="file")
    wait_until("the newcomer has it", lambda: seen(new) == good, 60)
    assert sorted("bad" in seen(one) for one in agents) == [False, True]
    printed = run(new, "file rollback web/conf --wait applied")
    assert "done: 3 members" in printed and "already had" not in printed
    assert rollout(new)["history"][0]["state"] == "halted", "the last good version needs no stages"
    put("4", "applied")
    assert "already had its last good version" in run(agents[0], "file rollback web/conf --wait applied")
    assert has(new) == good
    run(new, f"file rollback web/conf --to {hashlib.sha256(b'4').hexdigest()[:8].upper()} --wait applied")
    assert has(new) == "4"
    assert "knows no version" in run(new, "file rollback web/conf --to 0000", 1)


def test_a_member_that_a_file_is_not_for_does_not_pass_with_it_and_still_goes_back(fleet, tmp_path):
    n1, n2 = fleet.add("--tag", "r=1"), fleet.add()

    def put(text, more, status=0):
        (tmp_path / "conf").write_text(text)
        return run(n1, f"file put {tmp_path}/conf --as web/conf {more}", status)

    put("1", "--wait 2")
    for one in (n1, n2):
        fleet.sync(one, kind="file")
    fleet.settle()
    assert "done: 1 member has applied it\nits changes are not for these (--tag): n2\n" in put("2", "--where r=1 --wait applied")
    assert (seen(n1), seen(n2)) == ("12", "1")
    put("bad", "")
    run(n1, "rollout skip web n1")
    n1.ask("rollout", "resume", "web", check=False)  # in case n1 was quicker
    wait_until("n2 has gone back", lambda: seen(n2).endswith("bad1"))


def test_a_member_that_loses_a_file_by_its_tag_takes_part_in_the_stages(fleet, tmp_path):
    n1, n2 = fleet.add("--tag", "r=1"), fleet.add()
    (tmp_path / "file").write_text("1")
    for name in ("conf", "bin"):
        run(n1, f"file put {tmp_path}/file --as web/{name} --wait 2")
    for one in (n1, n2):
        fleet.sync(one, kind="file", then="test -e $HEARSAY_DIR/bin")
    fleet.settle()
    assert "2 members have the version before" in run(n1, f"file put {tmp_path}/file --as web/bin --tag r=1 --wait applied", 1)
    run(n2, f"file sync {n2.home}/boot --prefix web/ --once --last-good")
    assert (n2.home / "boot/bin").exists()


def test_a_halted_file_does_not_displace_the_good_one_before_it(fleet, tmp_path):
    one = fleet.add()

    def put(text, more, status=0):
        (tmp_path / "conf").write_text(text)
        run(one, f"file put {tmp_path}/conf --as web/conf {more}", status)

    def copies():
        return [row.split()[-1] for row in run(one, "file history web/conf").splitlines()[1:]]

    put("1", "--wait 1")
    fleet.sync(one, kind="file")
    fleet.settle()
    put("bad", "--wait applied", 1)
    put("3", "--wait applied")
    wait_until("the halted one is removed", lambda: copies() == ["1", "0", "1"], 60)
    run(one, "file rollback web/conf --wait applied")
    assert has(one) == "1"


def test_a_member_that_gets_the_tag_of_a_file_tries_it_and_can_halt_it(fleet, tmp_path):
    n1, n2 = fleet.add("--tag", "r=1"), fleet.add()
    (tmp_path / "conf").write_text("1")
    run(n1, f"file put {tmp_path}/conf --as web/conf --wait 2")
    fleet.sync(n1, kind="file", then="true")
    fleet.sync(n2, kind="file")
    fleet.settle()
    (tmp_path / "conf").write_text("bad")
    run(n1, f"file put {tmp_path}/conf --as web/conf --where r=1 --wait applied")
    n2.put_tags({"r": "1"})
    wait_until("it has gone back", lambda: seen(n2) == "1bad1" and rollout(n1)["state"] == "halted", 60)


def test_a_member_that_gets_the_tag_of_a_file_counts_as_one_that_has_applied_it(fleet, tmp_path):
    n1, n2 = fleet.add("--tag", "r=1"), fleet.add()
    (tmp_path / "conf").write_text("1")
    run(n1, f"file put {tmp_path}/conf --as web/conf --wait 2")
    for one in (n1, n2):
        fleet.sync(one, kind="file")
    fleet.settle()
    run(n1, f"file put {tmp_path}/conf --as web/extra --tag r=1 --wait applied")
    assert "done: 1 member has applied it" in run(n1, "rollout status web --wait")
    n2.put_tags({"r": "1"})
    wait_until("it counts", lambda: "done: 2 members have applied it" in run(n1, "rollout status web --wait"), 60)


def test_the_last_member_with_the_last_good_file_says_so_when_it_leaves(fleet, tmp_path):
    worker = fleet.add("--set", "ephemeral=true", "--tag", "r=1")
    server = fleet.add()
    (tmp_path / "conf").write_text("1")
    run(worker, f"file put {tmp_path}/conf --as web/conf --tag r=1")
    fleet.sync(worker, kind="file")
    wait_until("the first version is done", lambda: rollout(server)["good"])
    (tmp_path / "conf").write_text("bad")
    run(server, f"file put {tmp_path}/conf --as web/conf --tag r=1 --wait applied", 1)
    assert "the last good version of web/conf" in run(worker, "leave", 1)


def test_a_rollback_without_members_never_returns_to_the_halted_file(fleet, tmp_path):
    operator, server = fleet.add(), fleet.add()
    for text, wait, status in (("1", "2", 0), ("bad", "applied", 1)):
        (tmp_path / "conf").write_text(text)
        run(operator, f"file put {tmp_path}/conf --as web/conf --wait {wait}", status)
        if not status:
            fleet.sync(server, kind="file")
            wait_until("it is the first version", lambda: rollout(operator)["state"] == "done")
    server.sync.terminate()
    server.sync.wait()
    run(server, "leave")
    wait_until("the server has left", lambda: operator.status_of(server.name) == "left")
    run(operator, f"force-leave {server.name} --prune")
    assert "blocked" in run(operator, "rollout resume web")
    assert "do not repeat the command" in run(operator, "file rollback web/conf --wait applied --timeout 3s", 1)
    assert "that has passed its rollout" in run(operator, "file rollback web/conf", 1)


def test_members_with_a_tag_have_a_first_stage_of_their_own(fleet, tmp_path):
    agents = [fleet.add() for _ in range(4)]
    (tmp_path / "conf").write_text("1")
    run(agents[0], f"file put {tmp_path}/conf --as web/conf --wait 4")
    fails_early = f"test -e {tmp_path}/broken && grep -q 2 $HEARSAY_DIR/conf"
    then = f"cat $HEARSAY_DIR/db >> $HEARSAY_DIR/../seen; ! ({fails_early}) && ! grep -q bad $HEARSAY_DIR/db"
    for one in agents:
        fleet.sync(one, kind="file", then=then, stages="1")
    fleet.settle()
    # The halt keeps this change for the next version, and shows who is first.
    (tmp_path / "broken").touch()
    (tmp_path / "conf").write_text("2")
    run(agents[0], f"file put {tmp_path}/conf --as web/conf --wait applied", 1)
    (tmp_path / "broken").unlink()
    databases = [one for one in agents if one.name != rollout(agents[0])["members"][0]["name"]]
    for one in databases:
        one.put_tags({"role": "db"})
    (tmp_path / "db").write_text("bad")
    said = run(agents[0], f"file put {tmp_path}/db --as web/db --tag role=db --wait applied", 1)
    assert "halted in stage 2 of 2" in said
    assert sorted(seen(one) for one in databases) == ["", "", "bad"]


def test_a_file_that_no_member_can_try_gets_a_warning(fleet, tmp_path):
    n1 = fleet.add("--tag", "role=web")
    (tmp_path / "conf").write_text("1")
    assert "warning" not in run(n1, f"file put {tmp_path}/conf --as web/conf --tag role=web")
    assert "no member that is up matches --tag" in run(n1, f"file put {tmp_path}/conf --as web/db --tag role=db")


def test_a_group_keeps_its_first_stage_when_its_members_are_in_many_others(fleet, tmp_path):
    tags = [f"t{number}=1" for number in range(7)]
    agents = [fleet.add(*[word for tag in tags for word in ("--tag", tag)]) for _ in range(3)]
    (tmp_path / "conf").write_text("1")
    run(agents[0], f"file put {tmp_path}/conf --as web/conf --wait 3")
    log = f"! grep -qs bad $HEARSAY_DIR/z || {{ echo >> {tmp_path}/harmed; sleep 2; false; }}"
    for one in agents:
        fleet.sync(one, kind="file", stages="1", then=f"test ! -e {tmp_path}/broken && {{ {log}; }}")
    fleet.settle()
    (tmp_path / "broken").touch()
    (tmp_path / "conf").write_text("2")
    run(agents[0], f"file put {tmp_path}/conf --as web/conf --wait applied", 1)
    for subset in range(1, 71):
        where = " ".join(f"--tag {tag}" for bit, tag in enumerate(tags) if subset >> bit & 1)
        run(agents[0], f"file put {tmp_path}/conf --as web/{subset} {where}")
    first = rollout(agents[0])["members"][0]["name"]
    crowded, other = [one for one in agents if one.name != first]
    crowded.put_tags({"z": "1", **dict(tag.split("=") for tag in tags)})
    other.put_tags({"z": "1"})
    (tmp_path / "broken").unlink()
    (tmp_path / "z").write_text("bad")
    said = run(agents[0], f"file put {tmp_path}/z --as web/z --tag z=1 --wait applied", 1)
    assert "halted in stage 2 of 2" in said
    assert (tmp_path / "harmed").read_text() == "\n"


def sync_files(fleet, tmp_path, files):
    """`files` has the flags for each name. The command of each sync waits while the file "held" exists."""
    agents = fleet.cluster.agents
    (tmp_path / "conf").write_text("1")
    for name, flags in files.items():
        run(agents[0], f"file put {tmp_path}/conf --as web/{name} {flags} --wait all")
    for one in agents:
        fleet.sync(one, kind="file", then=f"while test -e {tmp_path}/held; do sleep 0.1; done")
    fleet.settle()


def put_with_another_change(one, tmp_path, status, meanwhile):
    (tmp_path / "held").touch()
    (tmp_path / "conf").write_text("2")
    run(one, f"file put {tmp_path}/conf --as web/conf")
    with ThreadPoolExecutor() as pool:
        said = pool.submit(run, one, f"file put {tmp_path}/conf --as web/db --tag role=db --wait applied", status)
        wait_until("the file is put", lambda: "web/db" in run(one, "file list"), 30)
        try:
            meanwhile()
        finally:
            (tmp_path / "held").unlink()
    return said.result()


def test_a_file_does_not_count_as_applied_if_only_a_member_without_a_sync_has_its_tag(fleet, tmp_path):
    n1, n2 = fleet.add(), fleet.add()
    sync_files(fleet, tmp_path, {"conf": ""})
    said = put_with_another_change(n1, tmp_path, 1, lambda: fleet.add("--tag", "role=db"))
    assert "no member has applied web/db" in said
    assert has(n2) == "2"
    assert "done: 0 members" in run(n1, "file delete web/db --wait applied --timeout 60s")


def test_the_wait_for_a_file_includes_a_member_that_gets_its_tag_after_its_turn(fleet, tmp_path):
    n1 = fleet.add()
    sync_files(fleet, tmp_path, {"conf": ""})

    def tag_during_turn():
        wait_until("it applies both changes", lambda: has(n1) == "2")
        n1.put_tags({"role": "db"})

    put_with_another_change(n1, tmp_path, 0, tag_during_turn)
    assert (n1.home / "web/db").read_text() == "2"
    assert rollout(n1)["members"][0]["files"] == {"tagged": ["web/db"]}


def test_a_file_for_nobody_waits_for_a_member_until_an_operator_lets_it_pass(fleet, tmp_path):
    n1 = fleet.add()
    sync_files(fleet, tmp_path, {"conf": ""})
    run(n1, f"file put {tmp_path}/conf --as web/db --tag role=db")
    wait_until("it is blocked", lambda: "`hearsay rollout resume --all`" in rollout(n1)["reason"])
    assert "have not passed a stage" in run(n1, "rollout resume web --all --wait")


def test_the_deletion_of_a_members_only_file_does_not_count_as_applied(fleet, tmp_path):
    n1, n2 = fleet.add("--tag", "role=web"), fleet.add("--tag", "role=db")
    sync_files(fleet, tmp_path, {"conf": "--tag role=web", "db": "--tag role=db"})
    (tmp_path / "conf").write_text("2")
    assert "n2: this version has no file for it" in run(n1, f"file put {tmp_path}/conf --as web/db --tag role=web --wait applied")
    said = run(n1, "file delete web/db --wait applied --timeout 60s", 1)
    assert "no other file is left for them: n2" in said
    assert (n2.home / "web/db").exists()


def test_a_member_goes_back_to_no_files_if_its_first_one_is_bad(fleet, tmp_path):
    n1, n2 = fleet.add("--tag", "role=web"), fleet.add("--tag", "role=db")
    (tmp_path / "conf").write_text("1")
    run(n1, f"file put {tmp_path}/conf --as web/site --tag role=web --wait all")
    fleet.sync(n1, kind="file", then="true")
    fleet.sync(n2, kind="file", then="grep -qv bad $HEARSAY_DIR/conf")
    fleet.settle()
    (tmp_path / "conf").write_text("bad")
    assert "1 member has the version before" in run(n1, f"file put {tmp_path}/conf --as web/conf --tag role=db --wait applied", 1)
    assert not (n2.home / "web/conf").is_symlink()
    run(n1, "file delete web/conf --wait applied --timeout 60s")
    (tmp_path / "conf").write_text("2")
    run(n1, f"file put {tmp_path}/conf --as web/conf --tag role=db --wait applied")
    assert has(n2) == "2"


def halt_file_and_end_its_group(fleet, tmp_path):
    n1, n2 = fleet.add(), fleet.add("--tag", "role=db")
    (tmp_path / "conf").write_text("1")
    run(n1, f"file put {tmp_path}/conf --as web/site --wait all")
    run(n1, f"file put {tmp_path}/conf --as web/conf --tag role=db --wait all")
    fleet.sync(n1, kind="file", then="true")
    fleet.sync(n2, kind="file")
    fleet.settle()
    (tmp_path / "conf").write_text("bad")
    run(n1, f"file put {tmp_path}/conf --as web/conf --tag role=db --wait applied", 1)
    n2.sync.terminate()
    n2.sync.wait()
    run(n2, "leave")
    wait_until("nobody has the tag", lambda: "role=db" not in run(n1, "members --status alive"))
    return n1


def test_a_halted_file_does_not_pass_with_another_change_while_its_group_has_no_member(fleet, tmp_path):
    n1 = halt_file_and_end_its_group(fleet, tmp_path)
    good = rollout(n1)["good"]
    run(n1, f"file put {tmp_path}/conf --as web/site")
    wait_until("it is blocked", lambda: "take that change back" in rollout(n1)["reason"], 60)
    assert (rollout(n1)["state"], rollout(n1)["good"]) == ("blocked", good)
    run(n1, "file rollback web/conf --wait applied --timeout 60s")
    assert (n1.home / "web/site").read_text() == "bad"


def test_a_halted_file_can_be_taken_back_while_its_group_has_no_member(fleet, tmp_path):
    n1 = halt_file_and_end_its_group(fleet, tmp_path)
    assert "no member that is up matches --tag" in run(n1, f"file put {tmp_path}/conf --as web/conf --tag role=db")
    assert "no member whose sync is running gets web/conf" in run(n1, "file rollback web/conf --wait applied --timeout 60s")


def test_the_wait_continues_if_a_write_of_another_file_arrives_just_after_its_own(fleet, tmp_path):
    n1 = fleet.add()
    sync_files(fleet, tmp_path, {"conf": ""})

    def put_two_files(text):
        """Returns the exit status of the first put, and the seconds between the two."""
        (tmp_path / "held").touch()
        (tmp_path / "conf").write_text(text)
        words = ["file", "put", tmp_path / "conf", "--as", "web/conf", "--wait", "applied"]
        with subprocess.Popen([HEARSAY, *words], env=n1.environment(), stdout=subprocess.PIPE) as waiting:
            try:
                waiting.stdout.readline()  # it has seen its own version
                seen_at = time.monotonic()
                run(n1, f"file put {tmp_path}/conf --as web/other")
                pause = time.monotonic() - seen_at
            finally:
                (tmp_path / "held").unlink()
            waiting.communicate(timeout=60)
        return waiting.returncode, pause

    # On a busy machine, the second write may come so late that it is rightly taken for a replacement.
    tries = (put_two_files(str(number)) for number in range(2, 12))
    assert next(status for status, pause in tries if pause < 1.5) == 0
