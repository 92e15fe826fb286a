"""Files pass between this version and the last release, and stay when a member changes between them."""
import random

from support.cluster import HEARSAY, ROOT
from support.files import MIB, figures, got, holder, put, together

RELEASED = ROOT / "build/released/hearsay"


def test_new_versions_of_a_file_travel_both_ways_and_survive_an_upgrade(cluster):
    old, new = together(cluster, holder(cluster, "old", program=RELEASED), holder(cluster, "new"))
    contents = random.Random(1).randbytes(5 * MIB)
    for origin in (old, new, old):
        contents = b"more" + contents
        put(origin, contents)
        assert got(old) == got(new) == contents
    new.ask("file", "rollback", "app.bin", "--wait", "all")
    assert got(old) == contents[4:]

    old.end(15)
    old.program = HEARSAY
    old.start().join(new)
    put(new, b"last" + contents)
    assert got(old) == b"last" + contents and figures(old)["bytes_received_total"] < MIB
