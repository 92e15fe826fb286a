"""Aggregates with real agents: from one agent's own knowledge, and by gossip among all members."""
import pytest

from support.cluster import wait_until


@pytest.mark.parametrize("family", ["swim", "heartbeat"])
def test_members_are_summed_up_by_what_an_agent_knows_and_by_gossip(cluster, family):
    agents = n1, n2, n3 = [cluster.hearsay(f"n{i}", "--family", family).start() for i in (1, 2, 3)]
    for agent in agents[1:]:
        agent.join(n1)
    for agent, words in zip(agents, (["dc=eu", "load=0.7"], ["dc=eu", "load=0.2"], ["dc=us"])):
        agent.ask("state", "publish", *words)
    wait_until("n3 knows what all publish", lambda: n3.json("aggregate", "load")["count"] == 2)
    assert n3.ask("aggregate", "load", "sum").stdout == "0.9\n"
    assert n3.ask("aggregate", "load", "max", "--where", "dc=e*").stdout == "0.7\n"
    assert n3.ask("aggregate", "load", "quantile", "0.5").stdout == "0.2\n"
    done = n3.ask("aggregate", "load")
    lines = [line.split() for line in done.stdout.splitlines()]
    assert lines[0] == ["load", "Value", "Member"] and ["max", "0.7", "n1"] in lines and ["avg", "0.45"] in lines, done.stdout
    assert done.stderr == "1 member does not count: n3 publishes none\n"

    def counted():
        found = n3.json("aggregate", "load", "--gossip")
        return not any(one["why"] == "silent" for one in found["left_out"]) and found
    found = wait_until("all take part", counted)
    assert found["sum"] == 0.9 and found["error"]["sum"] == 0 and found["min"] == {"value": 0.2, "member": "n2"}, found

    for words, parts in [(("dc",), ('"dc" is no number', "as 0.7")), (("dc", "--gossip"), ('"dc" is no number', "as 0.7")),
                         (("lode",), ('nobody publishes "lode"', "publish lode=")),
                         (("load", "--where", "dc=mars"), ("is selected where dc=mars", "members --state dc")),
                         (("load", "quantile", "1.5", "--gossip"), ('"1.5" is no quantile', "0 to 1")),
                         (("load", "--where", "eu"), ("not of the form KEY=VALUE", "--where dc=eu"))]:
        refused = n1.ask("aggregate", *words, check=False)
        assert refused.returncode and all(part in refused.stderr for part in parts), (words, refused.stderr)
