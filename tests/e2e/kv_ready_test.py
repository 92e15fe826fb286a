"""A member that returns is ready only after it has received what others wrote in the meantime."""
import signal


def test_a_member_that_returns_is_ready_when_its_configuration_is_up_to_date(cluster):
    a = cluster.hearsay("a", "--data-dir", str(cluster.directory / "a")).start()
    b = cluster.hearsay("b", "--data-dir", str(cluster.directory / "b"), "--join", a.address).start()
    b.ask("wait", "--members", "2")
    for turn in range(3):
        a.ask("kv", "put", "limit", f"old {turn}", "--wait", "all")
        b.end(signal.SIGTERM)
        a.ask("kv", "put", "limit", f"new {turn}")
        b.launch()
        b.ask("wait", "--members", "2")
        assert b.ask("kv", "get", "limit").stdout.strip() == f"new {turn}"
