"""Queries between real agents: who gets them, when they end, and what is refused."""
import time

import pytest


@pytest.mark.parametrize("family", ["swim", "heartbeat"])
def test_filters_choose_who_is_asked_and_it_ends_when_nobody_has_anything_to_say(cluster, family):
    flags = ("--family", family)
    first, second, third = (cluster.hearsay(name, *flags, tags={"role": role}).start()
                            for name, role in (("n1", "db"), ("n2", "web"), ("n3", "web")))
    second.join(first)
    third.join(first)
    cluster.agree({"n1": "alive", "n2": "alive", "n3": "alive"})
    begun = time.monotonic()
    done = first.ask("query", "load", "--timeout", "60s", check=False)
    assert done.returncode == 1 and done.stdout == "", done
    assert "0 of 3 answered in " in done.stderr and "3 heard it and said nothing" in done.stderr, done
    assert time.monotonic() - begun < 30

    def asked(**body):
        return first.api("POST", "/v1/queries", {"name": "load", **body})["asked"]
    assert asked(tags={"role": "^web$"}) == 2
    assert asked(tags={"role": "^web$"}, nodes=["n1"]) == 0
    assert asked(nodes=["n1", "n3"]) == 2


def test_what_cannot_be_asked_is_refused(cluster):
    agent, = cluster.started(1)
    for words, part in [(("_serf_ping",), "Serf's own"), (("load", "--node", "n9"), '"n9" is no member'),
                        (("load", "--tag", "role=(web"), "regular expression"), (("load", "x" * 5000), "5000 bytes"),
                        (("load", "--relays", "6"), "it is 0 to 5"), (("load", "--timeout", "1h"), "not a valid timeout"),
                        (("load", "--tag", "role"), "not of the form KEY=VALUE")]:
        done = agent.ask("query", *words, check=False)
        assert done.returncode != 0 and part in done.stderr, done
