"""Round trips as real agents estimate them, and the answer if there is no estimate."""
import urllib.error

import pytest

from support.cluster import wait_until


def test_members_are_listed_by_distance(cluster):
    n1, n2, n3 = cluster.started(3)
    known = wait_until("all have answered a probe", lambda: len(n1.json("rtt")["members"]) == 2 and n1.json("rtt")["members"])
    assert {one["name"] for one in known} == {"n2", "n3"}
    assert known == sorted(known, key=lambda one: one["rtt_us"]) and 0 < known[-1]["rtt_us"] < 500_000, known
    lines = n1.ask("rtt").stdout.splitlines()
    assert lines[0].split() == ["Name", "Round", "trip"] and len(lines) == 3 and lines[1].endswith(" ms"), lines
    assert n1.ask("rtt", "n2").stdout.endswith(" ms\n")
    assert 0 < n1.json("rtt", "n2", "n3")["rtt_us"] < 500_000
    assert n1.info()["node"]["coordinates"]["known"] == 2
    done = n1.ask("rtt", "n9", check=False)
    assert done.returncode == 1 and 'does not know how far "n9" is' in done.stderr, done
    n3.kill()
    wait_until("who is gone is no neighbour", lambda: [one["name"] for one in n1.json("rtt")["members"]] == ["n2"])


@pytest.mark.parametrize("flags", [["--set", "coordinates=false"], ["--family", "heartbeat"]])
def test_where_there_are_none_the_agent_says_so(cluster, flags):
    n1 = cluster.hearsay("n1", *flags).start()
    done = n1.ask("rtt", check=False)
    assert done.returncode == 1 and "keeps no network coordinates" in done.stderr and "coordinates = true" in done.stderr, done
    with pytest.raises(urllib.error.HTTPError, match="409"):
        n1.api("GET", "/v1/rtt")
