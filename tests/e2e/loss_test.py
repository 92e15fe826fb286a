"""Five clusters of ten agents, one of them Serf's, lose packets for two minutes. The tests count living members that
were declared dead.

One test compares hearsay with Serf, so no other test may run beside it.
"""
import pytest

from support.cluster import wait_until
from support.loss import UnderLoss, all_alive

pytestmark = pytest.mark.alone

LOSS_SECONDS = 120
SUSPICION_SECONDS = 24  # the longest in a cluster of up to ten


@pytest.fixture(scope="module")
def clusters_under_loss(tmp_path_factory):
    clusters = {}
    try:
        for kind, udp, tcp in (("hearsay", 10, 0), ("hearsay", 20, 0), ("hearsay", 30, 0), ("hearsay", 25, 25),
                               ("serf", 25, 25)):
            clusters[kind, udp, tcp] = UnderLoss(tmp_path_factory.mktemp(f"{kind}-{udp}-{tcp}"), kind, 10, udp, tcp)
        for cluster in clusters.values():
            cluster.begin(LOSS_SECONDS)
        yield clusters
    finally:
        for cluster in clusters.values():
            cluster.close(show=bool(cluster.deaths) and cluster.kind == "hearsay")


def test_fifty_agents_begin_to_lose_packets(clusters_under_loss):
    for lossy in clusters_under_loss.values():
        wait_until(f"packets are lost: {lossy.title}", lambda lossy=lossy: all(
            agent.machine.dropped() > 0 for agent in lossy.agents), 30)


def test_ten_agents_that_lose_datagrams_declare_nobody_dead(clusters_under_loss, record_property, capsys):
    deaths = {}
    for percent in (10, 20, 30):
        lossy = clusters_under_loss["hearsay", percent, 0]
        deaths[percent] = lossy.wait()
        record_property(f"udp_loss_{percent}", str(lossy))
        with capsys.disabled():
            print(f"\n{lossy}", end="")
    assert not any(deaths.values()), deaths
    for percent in deaths:
        lossy = clusters_under_loss["hearsay", percent, 0]
        lossy.cluster.heal()
        lossy.cluster.agree(all_alive(lossy.agents), within=SUSPICION_SECONDS)


def test_under_loss_of_all_packets_hearsay_declares_no_more_dead_than_serf(clusters_under_loss, record_property, capsys):
    deaths = {}
    for kind in ("hearsay", "serf"):
        lossy = clusters_under_loss[kind, 25, 25]
        deaths[kind] = lossy.wait()
        record_property(f"all_loss_25_{kind}", str(lossy))
        with capsys.disabled():
            print(f"\n{lossy}", end="")
    assert len(deaths["hearsay"]) <= len(deaths["serf"]), deaths
    ours = clusters_under_loss["hearsay", 25, 25]
    ours.cluster.heal()
    ours.cluster.agree(all_alive(ours.agents), within=SUSPICION_SECONDS)
