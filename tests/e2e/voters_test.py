"""Leaders that named voters elect, with real processes and real files."""
import json
import signal
import socket

from support.cluster import wait_until

VOTERS = 'name = "db"\nvoters = ["a", "b", "c"]\nlease = "2s"\n'
PATIENCE = 40


def configure(cluster, name, election):
    path = cluster.directory / f"{name}.toml"
    path.write_text(f"[[leader]]\n{election}")
    return path


def agent(cluster, name, election, disk=True):
    flags = ("--data-dir", cluster.directory / name) if disk else ()
    return cluster.hearsay(name, "--config", configure(cluster, name, election), *flags)


def joined(*agents):
    for one in agents:
        one.start()
    for one in agents[1:]:
        one.join(agents[0])
    return agents


def leader(one):
    """(member, epoch) as this agent knows it; None if nobody leads."""
    seen = one.api("GET", "/v1/leader")["leaders"]
    return (seen[0]["member"], seen[0]["epoch"]) if seen and seen[0]["leads"] else None


def led(agents, after=0):
    """Waits until all these agents name the same leader among them, in a later epoch. Returns it and its epoch."""
    def agreed():
        seen = {leader(one) for one in agents}
        found = seen.pop() if len(seen) == 1 else None
        return found and found[1] > after and next(((one, found[1]) for one in agents if one.name == found[0]), None)
    return wait_until(f"all know a leader after epoch {after}", agreed, PATIENCE)


def test_a_majority_elects_through_a_pause_a_crash_of_all_and_a_damaged_file(cluster):
    agents = joined(*(agent(cluster, name, VOTERS) for name in "abc"))
    led(agents)
    wait_until("all three vote", lambda: not any(one.api("GET", "/v1/elections")["elections"][0]["troubles"] for one in agents),
               PATIENCE)
    first, epoch = led(agents)
    files = {one: cluster.directory / one.name / "vote-db.json" for one in agents}
    assert sum(path.exists() and json.loads(path.read_text())["epoch"] >= epoch for path in files.values()) >= 2

    # When the paused leader continues, it does not claim its epoch.
    first.process.send_signal(signal.SIGSTOP)
    _, later = led([one for one in agents if one is not first], epoch)
    first.process.send_signal(signal.SIGCONT)
    assert leader(first) != (first.name, epoch)

    # Only the files know the epoch now, and one of them is lost.
    for one in agents:
        one.kill()
    files[first].write_text("{")
    joined(*agents)
    last, epoch = led(agents, later)
    first.says("vote-db.json is damaged")
    wait_until("the file is whole again", lambda: '"epoch"' in files[first].read_text(), PATIENCE)

    last.end(signal.SIGTERM)
    others = [one for one in agents if one is not last]
    led(others, epoch)
    others[0].kill()
    done = wait_until("one of three elects nobody", lambda: (done := others[1].ask("leader", "db", check=False))
                      .returncode == 3 and f"the voter {others[0].name} does not answer" in done.stderr and done, PATIENCE)
    assert done.stdout == ""


def test_a_candidate_without_a_disk_leads_while_its_service_listens(cluster):
    voter = 'name = "db"\nvoters = ["a"]\nlease = "2s"\n'
    stands = voter + 'address = ":6390"\nstand = "while_listening"\n'
    a, b, c = agents = joined(agent(cluster, "a", voter + 'stand = "never"\n'), agent(cluster, "b", stands, disk=False),
                              agent(cluster, "c", stands, disk=False))
    with socket.create_server((b.ip, 6390)):
        winner, epoch = led(agents)
        assert winner is b and a.ask("leader", "db").stdout == f"{b.ip}:6390\n"
    b.says("its service listens no more")
    wait_until("b does not lead", lambda: leader(a) is None, PATIENCE)
    with socket.create_server((c.ip, 6390)):
        assert led(agents, epoch)[0] is c


def test_a_wrong_list_is_named_and_a_reload_cures_it(cluster):
    a, b, c = agents = joined(agent(cluster, "a", VOTERS), agent(cluster, "b", VOTERS),
                              agent(cluster, "c", VOTERS.replace('"b"', '"typo"')))
    wait_until("a names the other list", lambda: "db: the voter c has another list of voters with the same number 1"
               in a.ask("leader").stderr, PATIENCE)
    assert "db: the voter typo is no member; let it join" in c.ask("leader", "db", check=False).stderr
    c.says("leader db: the voter typo is no member")
    assert leader(a) is None
    configure(cluster, "c", VOTERS)
    c.ask("reload")
    led(agents)
