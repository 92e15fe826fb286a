"""Failover programs of release 0.4 and of today watch one group, with each other's marks."""
import pytest

from support.cluster import ROOT, wait_until
from support.redis_group import FAILOVER, Counter, end, epoch_of, launcher_of, mark_of


@pytest.mark.long
def test_programs_are_upgraded_one_by_one_and_snapshots_of_the_release_are_taken(make_group, tmp_path):
    group = make_group()
    for node in group.servers:
        node.launcher, node.agent.program = launcher_of("78b631a7", tmp_path), ROOT / "build/released/hearsay"
    primary = group.start()
    epoch, upgraded = epoch_of(primary), group.others(primary)[0]

    def only_coordinator(node):
        for other in group.servers:
            end(other.program)
        node.start_program()
        group.coordinator([node])

    upgraded.launcher = FAILOVER / "hearsay-failover"
    only_coordinator(upgraded)
    group_id = wait_until("the mark has the new format", lambda: mark_of(primary)["group_id"])
    wait_until("it is recorded", lambda: all(group_id in node.note("record") for node in group.servers))
    assert group.settled() is primary and epoch_of(primary) == epoch

    # The release reads that mark, and writes one of its own.
    only_coordinator(primary)
    upgraded.start_program()
    primary.kill_server()
    second = group.settled(group.others(primary))
    primary.start_server()
    assert group.verify() is second and "group_id" not in mark_of(second)

    for node in group.servers:
        end(node.program)
    for node in group.servers:
        node.shut_down()
    for node in group.servers:
        node.launcher = upgraded.launcher
        node.start_server()
        node.start_program()
    group.counter = Counter(group, group.counter)
    assert mark_of(group.verify())["group_id"] == group_id
