"""Up to release 0.3, the check of `kv sync` could write into the new version of a directory of any size."""
import pytest

from support.cluster import wait_until


@pytest.mark.parametrize("flags, shares", [([], False), (["--read-only-check"], True)])
def test_a_check_gets_its_own_files_unless_it_only_reads(fleet, flags, shares):
    one = fleet.add()
    for half in "ab":
        one.api("POST", "/v1/kv", {"changes": [{"key": f"web/{half}{number}", "value": "1"} for number in range(501)]})
    live = one.home / "web"
    fleet.start(one, "kv", "sync", live, "--prefix", "web", *flags,
                "--check", f"if [ $HEARSAY_DIR/a0 -ef {live}/a0 ]; then touch {one.home}/shared; fi")
    wait_until("it has the files", (live / "b0").exists)
    one.ask("kv", "put", "web/b0", "2")
    wait_until("it has the change", lambda: (live / "b0").read_text() == "2")
    assert (one.home / "shared").exists() == shares
