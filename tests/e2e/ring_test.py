"""Real agents agree on the owner of a key, before and after one of them dies."""
import re
import urllib.error
from bisect import bisect_left
from urllib.parse import quote

import pytest

from support.cluster import ROOT, wait_until

KEYS = ["user:42", "", "ein Schlüssel", "a/b?c=d&e", *(f"k{i}" for i in range(30))]


def owners(agent, key, **more):
    asked = "".join(f"&{name}={value}" for name, value in more.items())
    return agent.api("GET", f"/v1/ring/owners?key={quote(key, safe='')}{asked}")


def names(agent, key, **more):
    return [owner["name"] for owner in owners(agent, key, **more)["owners"]]


@pytest.mark.parametrize("family", ["swim", "heartbeat"])
def test_all_agents_name_the_same_owners_and_the_next_one_answers_after_a_crash(cluster, family):
    agents = [cluster.hearsay(f"n{i}", "--family", family, *(["--join", cluster.agents[0].address] if i > 1 else []),
                              tags={"zone": f"z{i % 2}", **({"ring.weight": "0"} if i == 5 else {})}).start() for i in range(1, 6)]
    cluster.agree({agent.name: "alive" for agent in agents})
    before = {key: names(agents[0], key, replicas=2) for key in KEYS}
    assert len({owner for found in before.values() for owner in found}) == 4, "all but the one that wants nothing"
    assert all({agents[int(name[1]) - 1].tags["zone"] for name in found} == {"z0", "z1"} for found in before.values())
    for agent in agents[1:]:
        assert {key: names(agent, key, replicas=2) for key in KEYS} == before

    first = before["user:42"][0]
    dead = next(agent for agent in agents if agent.name == first)
    dead.kill()
    others = [agent for agent in agents if agent is not dead]
    wait_until("nobody names the dead one", lambda: all(first not in names(agent, "user:42", replicas=2) for agent in others))
    after = owners(others[0], "user:42", replicas=2)
    assert after["home"] == before["user:42"] and [one.get("in_place_of") for one in after["owners"]].count(first) == 1, after
    for agent in others:
        found = {key: names(agent, key, replicas=2) for key in KEYS}
        assert found == {key: names(others[0], key, replicas=2) for key in KEYS}
        assert all(found[key] == before[key] for key in KEYS if first not in before[key]), "nothing else has moved"


def test_the_client_of_the_document_finds_the_same_owners(cluster):
    source = re.search(r"^```python\n(.*?)^```$", (ROOT / "docs/ring.md").read_text(), re.M | re.S)[1]
    client = {}
    exec(source, client)
    agents = cluster.started(3)
    for key in KEYS:
        answer = owners(agents[0], key)
        assert client["owner"](key, ["n3", "n1", "n2"]) == answer["owners"][0]["name"]
        assert client["place"](key) == answer["hash"]

    # As in the document's text on weights and slots.
    agents[1].put_tags({"ring.weight": "2.5"})
    wait_until("the weight is known", lambda: agents[0].members()["n2"]["tags"])
    places = sorted((client["place"](name, i), name) for name, weight in [("n1", 1), ("n2", 2.5), ("n3", 1)]
                    for i in range(int(256 * weight + 0.5)))
    for key in KEYS:
        at = bisect_left(places, (client["place"](key) >> 18 << 18,)) % len(places)
        assert names(agents[0], key, slots=16384) == [places[at][1]]


def test_the_commands_show_owners_and_shares_and_say_what_is_wrong(cluster):
    n1 = cluster.hearsay("n1", tags={"ring.weight": "much"}).start()
    lines = n1.ask("ring", "owners", "user:42", "--replicas", "3").stdout.splitlines()
    assert len(lines) == 2 and lines[1].split()[0] == "n1", lines
    status = n1.ask("ring", "status").stdout
    assert "100.0 %" in status and "n1: ring.weight is neither 0 nor 0.01 to 100: 1 is taken" in status, status
    assert n1.json("ring", "status")["members"][0]["owns"] == 1
    assert n1.json("ring", "owners", "user:42", "--slots", "16384")["slot"] == 322826553 >> 18
    for flags, cause in [(["--slots", "1000"], "1000 slots cannot be had"), (["--replicas", "99"], "99 replicas cannot be had"),
                         (["--tag", "role=db"], "nobody has this key")]:
        done = n1.ask("ring", "owners", "k", *flags, check=False)
        assert done.returncode == 1 and cause in done.stderr, done
    with pytest.raises(urllib.error.HTTPError, match="400"):
        n1.api("GET", "/v1/ring/owners?key=k&replica=2")
