"""Checks that the last release cannot run survive a downgrade to it."""
import json
import signal

from support.cluster import HEARSAY, ROOT
from support.services import all_find


def test_a_newer_check_runs_again_after_a_downgrade_and_an_upgrade(cluster):
    data = cluster.directory / "data"
    agent = cluster.hearsay("n1", "--data-dir", data).start()
    agent.api("PUT", "/v1/instances/web", {"name": "web", "check": {"alias_node": "n1", "notes": "n" * 3900}})
    agent.end(signal.SIGTERM)
    agent.program = ROOT / "build/released/hearsay"
    agent.start().ask("service", "register", "other")
    agent.end(signal.SIGTERM)
    assert len(json.loads((data / "services.json").read_text())["services"]) == 2, "the release has rewritten the file"
    agent.program = HEARSAY
    all_find([agent.start()], {"web"})
