"""The decisions of the Redis failover, as tables. The server "a" is or was the primary of epoch 5000."""
import json
import re
from dataclasses import replace

import pytest

from hearsay_failover.decisions.facts import Mark, Origin, Record, View
from hearsay_failover.decisions.liveness import Silence, Symptom, Verdict, Witnesses, count_opinions, reason_for_failure, works_out_of_reach
from hearsay_failover.decisions.origin import is_taken, with_origins
from hearsay_failover.decisions.progress import Lag, Progress
from hearsay_failover.decisions.promotion import Blocked, choose, chosen_by_operator
from hearsay_failover.decisions.replicas import StrandedWriters, is_deposed, is_offset_due, is_worth_storing, next_mark, next_to_follow
from hearsay_failover.decisions.setups import Inspection, warn_of_servers, warn_of_size, warn_of_voters
from hearsay_failover.decisions.steps import Action, Situation, next_step
from hearsay_failover.servers.errors import Refusal
from hearsay_failover.servers.marks import decode_mark, encode_mark
from hearsay_failover.settings import Group

MARK = Mark(5000, "a", {name: f"run-{name}" for name in "abc"}, "orders", "id")
FORMAT_1 = replace(MARK, group="", group_id="")
CACHE = Mark(9000, "c", {"c": "elsewhere"}, "cache", "other")
STAGING = replace(CACHE, group="orders")
NAMELESS = replace(CACHE, group="", group_id="")
LATER = replace(MARK, epoch=5001, primary="b")
RECORD = Record("id", 5000, "a")


def group(wait=1, names="abc", **more):
    return Group("orders", dict.fromkeys(names, 1), wait, **more)


def replica(name, offset=100, **more):
    view = View(name, (name, 1), f"run-{name}", 0, MARK, offset, keys=1, follows=("a", 1), is_linked=True, unheard_seconds=0,
                replication_id="stream", backlog_start=1)
    return replace(view, **more)


def unlinked(name, offset=100, **more):
    return replace(replica(name, offset, follows=("nobody", 1), is_linked=False, unheard_seconds=None), **more)


def primary(offset=100, **more):
    return replace(unlinked("a", offset, follows=None), **more)


def restarted(name, offset=100, **more):
    return unlinked(name, offset, run=f"new-{name}", **more)


def with_file(name, mark, **more):
    return restarted(name, 999, mark=mark, replication_id=f"other-{name}", **more)


def empty(name):
    return with_file(name, Mark(), keys=0)


def by_name(views):
    return {view.name: view for view in views}


def table(columns, rows):
    return pytest.mark.parametrize(columns, rows.values(), ids=rows.keys())


@table("views, record, origins", {
    "another group's file": ([primary(), with_file("c", CACHE)], RECORD, "OWN FOREIGN"),
    "the same name elsewhere": ([replica("b"), with_file("c", STAGING)], Record(), "OWN FOREIGN"),
    "a foreign file of format 1": ([replica("b", mark=FORMAT_1), with_file("c", NAMELESS)], Record(), "OWN UNKNOWN"),
    "an own file of format 1": ([replica("b"), with_file("c", FORMAT_1)], RECORD, "OWN OWN"),
    "a clone beside the healthy primary": ([primary(), restarted("b", mark=LATER)], RECORD, "OWN UNKNOWN"),
    "a recorded later epoch": ([primary(), restarted("b", mark=LATER)], Record("id", 5001, "b"), "OWN OWN"),
    "the record decides after a power cut": ([restarted("b"), with_file("c", STAGING)], RECORD, "OWN FOREIGN"),
    "the name decides without a record": ([restarted("b"), with_file("c", CACHE)], Record(), "OWN FOREIGN"),
    "nothing decides": ([restarted("b"), with_file("c", STAGING)], Record(), "UNKNOWN UNKNOWN"),
    "a running server outweighs the record": ([replica("b"), with_file("c", STAGING)], Record("other", 9000, "c"), "OWN FOREIGN"),
    "only a server with other data answers": ([with_file("c", STAGING)], RECORD, "UNKNOWN"),
    "a new group is seeded": ([empty("b"), with_file("c", CACHE)], Record(), "OWN OWN"),
    "a backup is restored": ([empty("a"), empty("b"), with_file("c", Mark())], RECORD, "OWN OWN OWN"),
    "two sets of data without marks": ([with_file("b", Mark()), with_file("c", Mark())], Record(), "UNKNOWN UNKNOWN"),
    "the group is renamed": ([primary(mark=replace(MARK, group="old"))], Record(), "OWN"),
    "another group uses the server": ([primary(), replica("c", mark=CACHE, run="elsewhere")], RECORD, "OWN")})
def test_origin(views, record, origins):
    assert [view.origin.name for view in with_origins(group(), by_name(views), record, ("a", 1)).values()] == origins.split()


@table("wait, writes, watched, view, lag", {
    "it has all": (0, 1, 30, unlinked("b", 130), Lag.NONE),
    "it lacks one write": (0, 1, 30, unlinked("b", 129), Lag.RECENT),
    "it lacks all of max_lag": (1, 1, 30, unlinked("b", 120), Lag.RECENT),
    "it lacks more, although its link is up": (1, 1, 30, replica("b", 118), Lag.STALE),
    "nothing was written since its link broke": (0, 0, 30, unlinked("b", unheard_seconds=30), Lag.NONE),
    "it has missed a promotion": (0, 0, 30, replica("b", 999, mark=replace(MARK, epoch=4000)), Lag.STALE),
    "nobody watched, and its link broke long ago": (0, 0, 0, unlinked("b", unheard_seconds=30), Lag.STALE),
    "nobody watched, and its link has just broken": (0, 0, 0, unlinked("b", unheard_seconds=1), Lag.NONE),
    "nobody watched, but writes needed replicas": (1, 0, 0, unlinked("b", unheard_seconds=30), Lag.NONE),
    "the primary's last snapshot": (0, 1, 30, restarted("a", 130), Lag.NONE),
    "a snapshot that has counted other writes": (0, 1, 30, with_file("b", MARK), Lag.STALE),
    "the primary's old snapshot": (0, 1, 30, restarted("a", 101), Lag.STALE),
    "the primary's append-only file": (0, 1, 30, restarted("a", 0, is_append_only=True), Lag.RECENT)})
def test_lag(wait, writes, watched, view, lag):
    progress = Progress(group(wait))
    for second in range(1, watched + 1):
        progress.observe({"a": primary(100 + writes * second, seen=second)}, second)
    for now in (31, 500):  # waiting changes nothing
        later = replace(view, seen=now, unheard_seconds=view.unheard_seconds and view.unheard_seconds + now - 31)
        progress.observe({view.name: later}, now)
        assert progress.lag_of(later) is lag


@pytest.mark.parametrize("settings, heard, lag", [
    (group(0), ((5000, 100), 25, 25), Lag.NONE), (group(0), ((5000, 101), 2, 2), Lag.RECENT), (group(0), ((5000, 101), 25, 25), Lag.STALE),
    (group(0, wait_for_restart=True), ((5000, 100), 1, 1), Lag.RECENT)])
def test_lag_by_what_another_program_has_seen(settings, heard, lag):
    progress = Progress(settings)
    progress.observe({"a": primary()}, 0)
    progress.observe({}, 1)
    progress.hear_of(*heard)
    assert progress.lag_of(replica("b")) is lag


@pytest.mark.parametrize("witness, offsets", [(replica("b"), [100, 0]), (restarted("a"), [100, 0]), (restarted("b"), [0, 0])])
def test_the_offset_of_a_snapshot_that_has_diverged_is_unknown(witness, offsets):
    assert [view.offset for view in with_origins(group(), by_name([witness, with_file("c", MARK)]), RECORD, None).values()] == offsets


@pytest.mark.parametrize("is_append_only, changes, seen, is_due", [(True, 1, 6, True), (False, 1, 6, False), (True, 0, 6, False), (True, 1, 4, False)])
def test_append_only_files_get_an_offset_while_there_are_writes(is_append_only, changes, seen, is_due):
    assert is_offset_due(group(), primary(changes=changes, seen=seen), {"b": replica("b", is_append_only=is_append_only)}, primary()) == is_due


@pytest.mark.parametrize("unreachable_until, lag", [(0.5, Lag.NONE), (2, Lag.RECENT), (20, Lag.STALE)])
def test_lag_if_the_primary_has_exited_while_it_was_cut_off(unreachable_until, lag):
    progress = Progress(group(0))
    progress.observe({"a": primary()}, 0)
    progress.observe({}, 1)
    progress.note_unseen_end(unreachable_until)
    assert progress.lag_of(replica("b")) is lag


@pytest.mark.parametrize("run, leaders, taken", [("elsewhere", {"cache-failover": True}, True), ("elsewhere", {}, False), ("new", {"cache-failover": True}, False)])
def test_a_server_is_taken_while_its_other_group_runs(run, leaders, taken):
    assert is_taken(group(), replica("c", mark=CACHE, run=run), leaders.get) == taken


def test_a_new_program_learns_the_floor_from_the_record_of_its_own_group_only():
    progress = Progress(group())
    progress.observe({"b": replica("b")}, 0)
    for group_id, lag in (("other", Lag.NONE), ("id", Lag.STALE)):
        progress.learn(Record(group_id, 5000, "a", (5000, 101)))
        assert progress.lag_of(replica("b")) is lag


FORKED = {"replication_id": "fork", "parent_id": "stream", "parent_offset": 50}


@table("wait, views, lag, chosen", {
    "data comes before priority": (1, [replica("b", 99, priority=1), replica("c")], Lag.NONE, "c"),
    "priority among equals": (1, [replica("b"), replica("c", priority=1)], Lag.NONE, "c"),
    "the epoch comes before the offset": (1, [replica("b", 1, mark=LATER), replica("c")], Lag.NONE, "b"),
    "too few are whole": (1, [replica("b"), restarted("c")], Lag.NONE, Blocked.TOO_FEW),
    "foreign counters do not count": (0, [replica("b"), with_file("c", CACHE, origin=Origin.FOREIGN)], Lag.NONE, "b"),
    "the primary may return": (0, [replica("b")], Lag.RECENT, Blocked.BEHIND),
    "a stale replica": (0, [replica("b")], Lag.STALE, Blocked.STALE),
    "a stale replica is all that is left": (0, [empty("a"), replica("b"), empty("c")], Lag.STALE, "b"),
    "a mark proves the file newer": (0, [restarted("a", 0, mark=replace(MARK, offset=101)), replica("b"), empty("c")], Lag.STALE, "a"),
    "nothing proves the file newer": (0, [restarted("a", 0), replica("b"), empty("c")], Lag.STALE, Blocked.INCOMPARABLE),
    "the primary's log against a lagging replica": (0, [restarted("a", 0, is_append_only=True), replica("b"), empty("c")], Lag.RECENT, "a"),
    "its last mark came after the replica's last write": (0, [restarted("a", 0, is_append_only=True, mark=replace(MARK, offset=99)), replica("b"), empty("c")], Lag.STALE, "a"),
    "the primary's log is an old one": (1, [restarted("a", 0), *(restarted(name, 0, mark=replace(MARK, offset=9)) for name in "bc")], Lag.STALE, "b"),
    "append-only files": (1, [restarted(name, 0) for name in "bac"], Lag.STALE, "a"),
    "unknown data may be the newest": (1, [restarted("a"), empty("b"), with_file("c", Mark(), origin=Origin.UNKNOWN)], Lag.STALE, Blocked.INCOMPARABLE),
    "only foreign data is left": (1, [empty("a"), empty("b"), with_file("c", CACHE, origin=Origin.FOREIGN)], Lag.STALE, Blocked.INCOMPARABLE),
    "a new group": (1, [empty(name) for name in "abc"], Lag.STALE, "a"),
    "a new group waits for all": (0, [empty("a")], Lag.NONE, Blocked.TOO_FEW),
    "one was promoted by hand": (1, [replica("b", 200, **FORKED), replica("c")], Lag.NONE, Blocked.INCOMPARABLE),
    "that one had all writes": (1, [replica("b", 200, **FORKED), replica("c", 50)], Lag.NONE, "b"),
    "one wrote on an old snapshot": (1, [restarted("a", 200, **FORKED), replica("b"), replica("c")], Lag.NONE, "b"),
    "priority 0 alone": (0, [replica("b", priority=0)], Lag.NONE, Blocked.UNWILLING),
    "priority 0 can hand over": (1, [replica("b", priority=0), replica("c", 99)], Lag.NONE, "b")})
def test_promotion(wait, views, lag, chosen):
    for may_return in (True, False):
        best = choose(group(wait), by_name(views), dict.fromkeys("abc", lag), may_return)
        assert (best.name if isinstance(best, View) else best) == ("b" if chosen is Blocked.BEHIND and not may_return else chosen)


@pytest.mark.parametrize("note, chosen", [("", None), ("6999", None), ("7000", "c"), ("7000:b", "b"), ("7000: b", "b"), ("7000:a", None)])
def test_the_operator_accepts_a_loss_for_one_epoch(note, chosen):
    views = by_name([replica("b", 1), replica("c")])
    assert chosen_by_operator(views, note, 7000) is views.get(chosen)


UNMARKED = [primary(mark=Mark()), replica("b", mark=Mark()), replica("c", mark=Mark())]


@table("views, more, action", {
    "all is well": ([primary(), replica("b")], {}, Action.KEEP),
    "a foreign epoch": ([primary(), replica("b"), with_file("c", CACHE, origin=Origin.FOREIGN)], {}, Action.KEEP),
    "no replica proves it": ([primary()], {}, Action.REPLACE),
    "this coordinator has proven it": ([primary()], {"announced": primary()}, Action.KEEP),
    "it is silent": ([replica("b")], {}, Action.SUSPECT),
    "its successor is silent": ([primary(), replica("c")], {"record": Record("id", 5001, "b")}, Action.SUSPECT),
    "it has restarted": ([restarted("a"), replica("b")], {}, Action.REPLACE),
    "it is a replica": ([unlinked("a"), replica("b")], {}, Action.REPLACE),
    "FUNCTION FLUSH": (UNMARKED[:2], {"last_mark": MARK}, Action.RESTORE_MARK),
    "a running group": (UNMARKED, {}, Action.TAKE_OVER),
    "its primary is back empty": ([primary(mark=Mark(), keys=0, replication_id="new"), *UNMARKED[1:]], {}, Action.REPLACE),
    "wait is too low": ([primary(wait=2)], {}, Action.RESIGN),
    "the term is too low": ([primary()], {"named_epoch": 7000}, Action.RESIGN),
    "the term is used up": ([primary()], {"next_epoch": 8000}, Action.RESIGN)})
def test_step(views, more, action):
    assert next_step(group(), replace(Situation(by_name(views), RECORD, 7, 7000), **more)).action is action


@pytest.mark.parametrize("limit, silence, reason", [
    (2, Silence(Symptom.REFUSES, 0, 0), "a refuses connections"), (2, Silence(Symptom.REFUSES, 99, 99, is_heard=True), None),
    (2, Silence(Symptom.LOADING, 0, 0), "a has restarted"), (2, Silence(Symptom.SILENT, 9, 1, is_member_gone=True), None),
    (2, Silence(Symptom.SILENT, 3, 3), "the machine of a has been silent for 2 s"), (2, Silence(Symptom.BUSY, 9, 9), None),
    (2, Silence(Symptom.BUSY, 11, 0), "a has not answered for 10 s"), (None, Silence(Symptom.SILENT, 9, 9), None),
    (None, Silence(Symptom.SILENT, 0, 0, is_member_gone=True), "the machine of a is gone")])
def test_failure(limit, silence, reason):
    assert reason_for_failure(group(silence=limit), "a", silence) == reason


def test_silence_counts_from_the_last_ping_but_not_while_the_program_stood_still():
    witnesses = Witnesses(0)
    for now, offset, expected in ((1, 10, (1, True)), (2, 10, (1, True)), (3, 10, (1, False)), (4, 11, (4, True)), (60, 11, (60, False))):
        views = {"b": replica("b", offset, seen=now)}
        witnesses.observe(views, now)
        assert witnesses.last_heard(views, 5000) == expected


def test_a_program_is_blind_when_no_server_has_answered_for_some_seconds():
    witnesses = Witnesses(0)
    witnesses.observe({"b": replica("b", 10, seen=2)}, 2)
    witnesses.observe({}, 4)
    assert not witnesses.is_blind(7) and witnesses.is_blind(9)


@pytest.mark.parametrize("quorum, works, is_overdue, verdict", [
    (None, [], False, Verdict.OPEN), (None, [], True, Verdict.FAILED), (None, [True, False], False, Verdict.FAILED),
    (None, [True], False, Verdict.OPEN), (None, [True], True, Verdict.WORKS), (3, [False], True, Verdict.OPEN),
    (3, [False, False], False, Verdict.FAILED)])
def test_opinions(quorum, works, is_overdue, verdict):
    assert count_opinions(group(0, quorum=quorum), 3, works, is_overdue) is verdict


@table("others, copying, told", {
    "those that can continue": ([unlinked("b"), unlinked("c")], 1, "bc"),
    "full copies take turns": ([unlinked("b", 1), unlinked("c", 1)], 0, "b"),
    "one is under way": ([unlinked("b", 1)], 1, ""),
    "one that serves nobody does not wait": ([restarted("b", 1)], 1, "b"),
    "a second primary does not wait": ([unlinked("b", 1, follows=None)], 1, "b"),
    "by another name, one at a time": ([replica(name, follows=("host", 1)) for name in "bc"], 0, "b")})
def test_who_is_told_to_follow(others, copying, told):
    first = primary(backlog_start=50)
    assert [view.name for view in next_to_follow(group(), first, by_name([first, *others]), copying)] == list(told)


@table("first, other, absent, offset", {
    "a usual delay": (primary(), replica("b", 95), [], 0),
    "a second behind": (primary(), replica("b", 89), [], 101),
    "without a link": (primary(), unlinked("b", 99), [], 101),
    "without a link and without writes": (primary(), unlinked("b"), [], 0),
    "writes are not counted any more": (primary(backlog_start=None), unlinked("b"), [], 101),
    "one is down": (primary(), replica("b"), [(5000, 100)], 101),
    "once is enough": (primary(mark=replace(MARK, offset=60)), unlinked("b", 50), [], 60)})
def test_the_mark_gets_an_offset_when_a_server_falls_behind(first, other, absent, offset):
    assert next_mark(first, by_name([first, other]), absent, (5000, 90)).offset == offset


@pytest.mark.parametrize("epoch, offset, is_stored", [(5000, 95, False), (5000, 70, True), (5000, 10, False), (5001, 95, True)])
def test_the_record_is_stored_for_a_promotion_and_for_a_server_that_became_stale(epoch, offset, is_stored):
    assert is_worth_storing(Record("id", epoch, "a", (5000, 90)), replace(RECORD, floor=(5000, 50)), [(5000, offset)]) == is_stored


def test_only_a_primary_of_an_earlier_epoch_is_deposed():
    later = Record("id", 5001, "b")
    assert [is_deposed(*case) for case in ((primary(), later), (primary(), RECORD), (replica("c"), later))] == [True, False, False]


def test_a_client_that_never_stops_writing_to_a_replica_is_closed_ever_more_seldom():
    writers = StrandedWriters(0)
    assert [second for second in range(40) if writers.should_close(replica("a", seen=second, refused_writes=second))] == [1, 2, 3, 5, 9, 17, 33]


@pytest.mark.parametrize("settings, voters, second, said", [
    (group(0, "ab"), "abc", Inspection(replica("b")), ""), (group(1, "ab"), "abc", Inspection(replica("b")), "ends all writes"),
    (group(0, "ab"), "a", Inspection(replica("b")), "only voter"), (group(quorum=3), "abc", Inspection(replica("b")), "quorum is 3"),
    (group(0, "ab"), "abc", Inspection(replica("b", priority=0)), "replica-priority"), (group(), "abc", Inspection(unlinked("b")), "no link"),
    (group(), "abc", Inspection(replica("b"), is_full=True), "refuse writes"), (group(), "abc", Inspection(replica("b"), {"app": {"off"}}), "users app"),
    (group(0), "abc", Inspection(replica("b", replicas=3)), "not among the members")])
def test_warnings(settings, voters, second, said):
    servers = [Inspection(primary(), {"app": {"on"}}), second]
    warnings = [*warn_of_size(settings), *warn_of_voters(settings, list(voters)), *warn_of_servers(settings, servers)]
    assert [said in warning for warning in warnings] == [True] * bool(said)


def test_a_mark_has_both_formats_and_a_later_one_is_refused():
    mark = replace(MARK, offset=7, former=("b",))
    new, old = map(json.loads, re.search(r'and (".*") or (".*") end', encode_mark(mark)).groups())
    assert list(map(decode_mark, (new, old, "[1]", "{}", "junk"))) == [mark, FORMAT_1, Mark(), Mark(), Mark()]
    with pytest.raises(OSError, match="format 3"):
        decode_mark('{"format": 3}')


@pytest.mark.parametrize("views, was_reached, is_upheld, expected", [
    ([replica("b")], True, False, True),
    ([replica("b", unheard_seconds=2)], True, True, False),  # it hangs
    ([replica("b", is_linked=False)], True, True, False),  # it has exited
    ([replica("b", follows=("c", 1))], True, True, False),
    ([unlinked("b")], False, True, True),  # it was promoted behind a split
    ([], False, True, True),
    ([], False, False, False),
    ([restarted("a"), replica("b")], False, True, False)])  # it answers here, so nobody knows better
def test_a_primary_out_of_reach_is_down_for_clients_unless_others_know_better(views, was_reached, is_upheld, expected):
    assert works_out_of_reach(group(silence=2), ("a", 1), by_name(views), was_reached, is_upheld) is expected


@pytest.mark.parametrize("line, code", [
    ("ERR unknown command 'FCALL_RO'", "UNKNOWN"), ("ERR Unknown subcommand", "UNKNOWN"), ("ERR Function not found", "NOFUNCTION"),
    ("ERR AUTH <password> called without any password configured", "NOPASSWORD"), ("ERR syntax error", "ERR"),
    ("NOAUTH Authentication required.", "NOAUTH")])
def test_errors_of_redis_without_a_code_of_their_own_get_one(line, code):
    assert Refusal(line).code == code
