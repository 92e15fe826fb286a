"""Rollouts on real agents that an autoscaler replaces all the time."""
import signal
import time

import pytest

from support.cluster import wait_until
from support.fleet import has, names_up, rollout, run


@pytest.mark.long
def test_a_good_version_passes_although_no_machine_lives_as_long_as_the_rollout(fleet):
    pause, soak = 7, "10s"
    deployer = fleet.add()
    run(deployer, "kv put web/conf 1")
    machines = []
    for _ in range(4):
        fleet.sync(new := fleet.add(), soak=soak)
        machines.append(new)
    wait_until("all have the first version", lambda: len(names_up(deployer)) == 4 and rollout(deployer)["good"], 60)
    command = fleet.start(deployer, "kv", "put", "web/conf", "2", "--wait", "applied", "--timeout", "3m")
    while command.poll() is None:
        next_at = time.monotonic() + pause
        fleet.sync(new := fleet.add(), soak=soak)
        machines.append(new)
        oldest = machines.pop(0)
        oldest.sync.terminate()
        oldest.sync.wait()
        oldest.end(signal.SIGTERM)
        time.sleep(max(0, next_at - time.monotonic()))
    assert command.returncode == 0, run(deployer, "rollout status web")
    wait_until("all have it", lambda: [has(one) for one in machines] == ["2"] * 4, 30)
