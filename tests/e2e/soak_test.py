"""All features at once under faults. `script/soak all` does the same for longer."""
import pytest

from support.soak_all import Soak, grows_steadily


@pytest.mark.long
def test_the_promises_hold_after_a_round_of_faults(network_cluster):
    soak = Soak(network_cluster, seed=2, nodes=7)
    assert soak.run(seconds=12) == [], soak.journal.path.read_text()


def test_only_steady_growth_counts_as_a_leak():
    assert grows_steadily(list(range(20, 60, 2)), slack=4)
    assert not grows_steadily([20] * 10 + [60] * 10, slack=4)
    assert not grows_steadily([20, 40, 60], slack=4)
