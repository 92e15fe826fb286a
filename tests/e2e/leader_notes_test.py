"""What programs note about a leader in the shared configuration, as `hearsay leader` and `hearsay why` show it."""


def test_the_history_is_in_the_order_of_epochs_and_why_shows_the_last_that_name_the_member(cluster):
    n1, = cluster.started(1)
    done = n1.ask("leader", "db", "--history")
    assert done.stdout == "" and "Nothing is noted" in done.stderr
    assert "history of leaders" not in n1.ask("why", "n1").stdout

    notes = {f"db/history/{epoch}": "n1, of course" for epoch in range(5, 11)}
    notes |= {"db/history/11": "n11 \x1b[2J", "db/history/soon": "n1", "db/other/3": "n1", "jobs/history/2": "again n1", "x": "n1"}
    for key, text in notes.items():
        n1.ask("kv", "put", f"leaders/{key}", text)
    lines = n1.ask("leader", "db", "--history").stdout.splitlines()
    assert lines[:-1] == [f"epoch {epoch}: n1, of course" for epoch in range(5, 11)]
    assert lines[-1].startswith("epoch 11: n11 ") and "\x1b" not in lines[-1]
    assert n1.ask("leader", "--history").stdout.endswith("\njobs, epoch 2: again n1\n")
    assert n1.json("leader", "jobs", "--history") == {"history": [{"name": "jobs", "epoch": 2, "text": "again n1"}]}
    assert n1.ask("why", "n1").stdout.partition("In the history of leaders:\n")[2].splitlines() == [
        *(f"  db, epoch {epoch}: n1, of course" for epoch in range(6, 11)), "  jobs, epoch 2: again n1"]
    assert n1.ask("leader", "db", "--history", "--wait", check=False).returncode == 2


def test_the_status_is_shown_while_nobody_leads(cluster):
    n1, = cluster.started(1)
    n1.ask("kv", "put", "leaders/db/status-old", "another key")
    assert "another key" not in n1.ask("leader", "db", check=False).stderr
    n1.ask("kv", "put", "leaders/db/status", "too few servers")
    done = n1.ask("leader", "db", check=False)
    assert done.returncode == 3 and "db: too few servers\n" in done.stderr
    n1.ask("leader", "db", "--take", "10.0.0.5:9000", "--epoch", "1")
    assert n1.ask("leader", "db").stderr == ""
