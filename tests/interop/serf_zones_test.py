"""Serf agents in one of the data centres of a cluster with zones."""
import pytest

from support.cluster import wait_until
from support.sites import see, start_all


@pytest.mark.long
def test_what_serf_says_of_a_zone_that_is_cut_off_is_not_believed(sites):
    a, b = sites.zone("a", 2), sites.zone("b", 2)
    start_all(sites, a[0])
    serf = sites.serf("a-serf", tags={"zone": "a"}).start()
    serf.join(a[0])
    everybody = {agent.name: "alive" for agent in sites.agents}
    sites.agree(everybody)
    assert a[0].json("zones")["without_zone"] == 1
    sites.cut("ab")
    wait_until("Serf has lost zone b", lambda: {serf.status_of(agent.name) for agent in b} == {"failed"}, 120)
    see(a, "b", "cut_off")
    sites.agree(everybody, a)
    serf.join(a[1])  # it reads a table with unreachable members
    sites.cut()
    sites.agree(everybody, within=120)
    assert not any(" failed b" in agent.log_text() for agent in a)
