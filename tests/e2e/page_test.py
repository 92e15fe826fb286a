"""The page in Chromium, on real agents. Screenshots of every view stay in build/results/page."""
import shlex
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from selenium.webdriver.common.keys import Keys

from support.browser import Browser, as_stranger, below_prefix
from support.cluster import ANSWER_SECONDS, HEARSAY, Cluster, HearsayAgent, wait_until
from support.namespaces import NetworkCluster
from support.sites import SitesCluster, see, start_all

pytestmark = [pytest.mark.xdist_group("page"), pytest.mark.long]  # one browser for all

NAMES = ".rows tbody th"
ROW = ".rows tbody tr"


@pytest.fixture(scope="module")
def chromium(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Browser]:
    browser = Browser(tmp_path_factory.mktemp("chromium"))
    yield browser
    browser.driver.quit()


@pytest.fixture
def browser(chromium: Browser) -> Iterator[Browser]:
    chromium.emulate()
    yield chromium
    chromium.open("about:blank")
    assert chromium.complaints() == []


def page_of(agent: HearsayAgent, choices: str = "") -> str:
    return f"http://{agent.http}/#{choices}"


def joined(cluster: Cluster, *agents: HearsayAgent) -> tuple[HearsayAgent, ...]:
    for agent in agents:
        agent.start()
    for agent in agents[1:]:
        agent.join(agents[0])
    cluster.agree({agent.name: "alive" for agent in agents})
    return agents


def test_it_follows_members_that_stand_still_die_and_return(cluster: Cluster, browser: Browser) -> None:
    n1, n2, n3, _ = cluster.started(4)
    browser.open(page_of(n1))
    browser.shows("h1", "4 of 4 alive", "all stores equal")

    n2.process.send_signal(signal.SIGSTOP)
    browser.shows(".news li", "n2 was")
    n2.process.send_signal(signal.SIGCONT)
    browser.shows("h1", "4 of 4 alive")

    n3.kill()
    browser.shows(ROW, "n3", "failed")
    browser.shows(".tile", "n3", "failed")
    browser.click("h1 a", "1 failed")
    browser.lists(NAMES, ["n3"])
    browser.shows("aside", "n3 has failed", "joined")

    failed_at = [one["at"] for one in n1.api("GET", "/v1/timeline")["notices"]
                 if one["kind"] == "failed" and one["member"] == "n3"][-1]
    n3.start().join(n1)
    browser.shows("h1", "4 of 4 alive")
    browser.shows("aside dd", "alive")
    browser.choose(f"view=time&at={failed_at}")
    browser.shows(".sentence", "1 failed", "This is the past")
    browser.shows(".tile", "n3", "failed")
    browser.click(".sentence a", "Back to now")
    browser.shows(".tile", "n3", "alive")


def test_the_past_shows_a_zone_that_was_cut_off(sites: SitesCluster, browser: Browser) -> None:
    quick = ("--set", "zones.interval=400ms", "--set", "zones.timeout=3s", "--set", "contact.reconnect_interval=1s")
    (a1,), _ = (sites.zone(name, 1, *quick) for name in "ab")
    start_all(sites, a1)
    see([a1], "b", "direct")
    with as_stranger(a1) as url:
        browser.open(url)
        sites.cut("ab")
        browser.shows(ROW, "b1", "unreachable")
        wait_until("its time is that of the cut", lambda: browser.run(
            "return Math.abs(Date.parse(document.querySelector('.rows time').dateTime) - Date.parse(arguments[0])) < 100",
            a1.members()["b1"]["unreachable_since"]))
        during = [one["at"] for one in a1.json("timeline")["notices"] if one["kind"] == "zone"][-1]
        sites.cut()
        see([a1], "b", "direct")
        browser.shows("h1", "2 of 2 alive")
        browser.choose(f"view=time&at={during}")
        browser.shows(".sentence", "1 of 2 alive, 1 unreachable", "This is the past")
        browser.shows(".tile", "b1", "unreachable")
        browser.shows(".lanes", "Alive 1 Unreachable 1")


def test_a_frozen_member_that_counts_as_alive_is_marked(cluster: Cluster, browser: Browser) -> None:
    # Only members of its own zone would suspect it.
    n1, n2 = joined(cluster, *(cluster.hearsay(name, "--zone", name, "--set", "zones.timeout=10m") for name in ("n1", "n2")))
    browser.open(page_of(n1))
    browser.shows("h1", "2 of 2 alive", "all stores equal")
    n2.process.send_signal(signal.SIGSTOP)
    try:
        browser.shows(".tile.silent", "n2", "silent")
        browser.lists(NAMES, ["n2", "n1"])
    finally:
        n2.process.send_signal(signal.SIGCONT)
    browser.shows(".tile.alive", "n2")


def test_keys_and_choices_go_into_the_address(cluster: Cluster, browser: Browser) -> None:
    places = {"db1": "east", "web1": "west", "web2": "east"}
    agents = joined(cluster, *(cluster.hearsay(name, tags={"rack": rack}) for name, rack in places.items()))
    for agent, load in zip(agents, ("5", "9", "10")):
        agent.ask("state", "set", "load", load)
    browser.open(page_of(agents[0]))
    browser.lists(".group h3", ["east 2", "west 1"])

    browser.click(".menu summary")
    browser.click(".menu input[value='state:load']")
    browser.click(".rows thead button", "load")
    browser.shows("[aria-sort=ascending]", "load")
    browser.click(".rows thead button", "load")
    browser.lists(NAMES, ["web2", "web1", "db1"])  # as numbers
    browser.press("/", "web")
    browser.lists(NAMES, ["web2", "web1"])
    browser.press(Keys.ESCAPE, "jjk", Keys.ENTER)
    browser.shows("aside", "web2", "load 10")

    browser.driver.refresh()
    browser.lists(NAMES, ["web2", "web1"])
    browser.shows("aside", "web2")
    browser.press(Keys.ESCAPE)
    browser.lists("aside", [])
    browser.press("?")
    browser.shows("dialog[open]", "next and previous row")


def test_every_view_shows_its_facts_and_a_command_that_works(cluster: Cluster, browser: Browser) -> None:
    key = subprocess.run([HEARSAY, "keygen"], capture_output=True, text=True, check=True).stdout.strip()
    ada, bob = (cluster.hearsay(name, "--set", 'kv.siblings=["notes/"]', encrypt=key).start() for name in ("ada", "bob"))
    ada.ask("kv", "put", "notes/today", "disk 3 is slow")
    bob.ask("kv", "put", "notes/today", "restarted n4")
    bob.join(ada)
    cluster.agree({"ada": "alive", "bob": "alive"})
    bob.ask("event", "deploy", "v7")
    bob.ask("leader", "scheduler", "--take", "10.0.0.5:9000", "--epoch", "7")
    bob.api("PUT", "/v1/instances/web", {"name": "web", "port": 8080, "check": {"ttl": "1h"}})
    bob.api("PUT", "/v1/checks/service:web", {"health": "warning", "output": "the disk is nearly full"})
    views = {
        "members": ("view=members", "main", "2 members", "bob alive"),
        "member": ("view=members&member=bob", "aside", "bob is alive", "the disk is nearly full"),
        "other": ("view=members&as=bob&status=alive", "main", "bob sees the same as ada"),
        "reach": ("view=reach", "main", "2 answered"),
        "spread": ("view=spread&of=event&name=deploy", "main", "2 of 2 have event deploy"),
        "time": ("view=time", "main", "Alive 2", "event deploy"),
        "configuration": ("view=configuration&key=notes/today", ".side-by-side", "disk 3 is slow", "restarted n4"),
        "services": ("view=services", "main", "0 of 1", "bob warning"),
        "roles": ("view=roles", "main", "scheduler leads bob", "50.0 %"),
        "rollouts": ("view=rollouts", "main", "There are no rollouts"),
        "identities": ("view=identities", "main", "knows no identities"),
        "agent": ("view=agent", "main", "encrypts with", "unique in the cluster"),
    }
    browser.open(page_of(ada))
    commands = set()
    for name, (choices, selector, *texts) in views.items():
        browser.choose(choices)
        for width, theme in ((1600, "light"), (1600, "dark"), (375, "dark"), (375, "light")):
            browser.emulate(width, theme)
            browser.shows(selector, *texts)
            browser.keep_screenshot(f"{name}-{width}-{theme}")
            browser.shows(".connection", "live")
            assert browser.run("return document.documentElement.scrollWidth") <= width, name
        assert browser.texts(".command"), name
        assert key not in browser.texts("body")[0]
        commands.update(browser.texts(".command"))
    for command in commands:
        wait_until(f"`{command}` works", lambda: ada.ask(*shlex.split(command)[1:], check=False).returncode == 0)
    asked = browser.run("return performance.getEntriesByType('resource').map(entry => entry.name)")
    assert asked and all(url.startswith(f"http://{ada.http}/v1/") for url in asked)


def test_the_longest_ipv4_address_is_not_cut_off(cluster: Cluster, browser: Browser) -> None:
    agent = cluster.hearsay("ada", tags={"role": "web"}).start()
    for width, choices in ((1600, ""), (1280, ""), (1280, "member=ada"), (375, "")):
        browser.open("about:blank")
        browser.emulate(width)
        browser.open(page_of(agent, choices))
        browser.shows(ROW, agent.address)
        hidden_px = browser.run("""const cell = document.querySelector(`.rows td[title="${arguments[0]}"]`);
            cell.firstChild.data = "200.200.200.200:60000";
            return cell.scrollWidth - cell.clientWidth""", agent.address)
        assert hidden_px == 0, (width, choices)


def test_it_names_a_line_that_is_broken_one_way(network_cluster: NetworkCluster, browser: Browser) -> None:
    n1, n2, n3 = network_cluster.started(3)
    n3.machine.receive(no_datagrams_from=[n2.ip])
    with as_stranger(n1) as url:
        browser.open(url)
        browser.click("h1 a", "broken one way")
        browser.shows("main tr", "n2 n3 loses packets; the way back works")
        wait_until("its cell is marked", lambda: browser.run(
            "return [...document.querySelectorAll('.matrix .broken')].map(cell => cell.title.split(':')[0])") == ["n2 to n3"])
        browser.keep_screenshot("one-way")


def test_another_view_has_its_differences_marked(cluster: Cluster, browser: Browser) -> None:
    n1, n2 = cluster.started(2)
    n2.kill()
    cluster.agree({"n1": "alive", "n2": "failed"})
    late = cluster.hearsay("late").start()
    late.join(n1)  # a newcomer is not told of failed members
    browser.open(page_of(late, "view=reach"))
    browser.shows("main tr", "n2 n1 as seen by n1")
    browser.open(page_of(n1))
    browser.shows(ROW, "late", "alive")
    browser.click("[name=as]")
    browser.press("late", Keys.TAB)
    browser.shows(".note", "late and n1 differ about 1 member", "n2 is unknown for late, and failed for n1")
    browser.shows("h1", "2 of 2 alive")
    browser.click(".note a", "Back to the view of n1")
    browser.shows("h1", "2 of 3 alive")


def test_it_says_when_its_agent_is_gone_and_goes_on_when_it_is_back(cluster: Cluster, browser: Browser) -> None:
    agent = cluster.hearsay("ada").start()
    browser.open(page_of(agent))
    browser.shows("h1", "1 of 1 alive")
    agent.ask("event", "before")
    browser.shows(".news li", "event before")
    agent.kill()
    browser.shows("[role=alert]", "The agent ada does not answer", "You see what it knew at")
    agent.start().ask("event", "after")
    browser.shows(".news li", "this agent started")
    browser.shows(".news li", "event after")
    browser.lists("[role=alert]", [""])
    assert "before" not in browser.texts(".news")[0]

    for at, *texts in (("2020-02-03T04:05:06", "knows nothing of that time", "2020-02-03 04:05:06 UTC", "ada runs since"),
                       ("2999-01-01T01:00:00+01:00", "1 of 1 alive", "2999-01-01 00:00:00 UTC is in the future"),
                       ("5", "1 of 1 alive", "cannot be read")):
        browser.choose(f"at={at}")
        browser.shows(".sentence", *texts)


def test_a_hidden_tab_sleeps_and_misses_nothing(cluster: Cluster, browser: Browser) -> None:
    agent = cluster.hearsay("ada").start()
    browser.open(page_of(agent))
    agent.ask("event", "first")
    browser.shows(".news li", "event first")
    tab = browser.driver.current_window_handle
    browser.driver.switch_to.new_window("tab")
    try:
        wait_until("the stream is closed", lambda: agent.info()["http"]["streams_open"] == 0)
        agent.ask("event", "second")
    finally:
        browser.driver.close()
        browser.driver.switch_to.window(tab)
    browser.lists(".news li:has(a[href*=event]) span", ["event second", "event first"])


def test_names_and_values_stay_text(cluster: Cluster, browser: Browser) -> None:
    name, value = "<b>it's/#?&%$(x)</b>", "<img src=x><script>document.title='ran'</script>"
    ada, odd = cluster.hearsay("ada").start(), cluster.hearsay("odd", tags={"constructor": value})
    odd.name = name  # its log keeps the plain name
    odd.start().join(ada)
    odd.ask("kv", "put", name, value)
    browser.open(page_of(ada, "group=tag:constructor"))
    browser.lists(".group h3", [f"{value} 1", "no constructor 1"])
    browser.click(".tile", name)
    browser.shows("aside", f"{name} is alive", value)
    assert shlex.split(browser.texts("aside .command")[0]) == ["hearsay", "why", name]
    browser.click(".news a[href*=configuration]", name)
    browser.lists(".version pre", [value])
    assert browser.run("return document.querySelectorAll('img, div script').length") == 0


def test_a_halted_rollout_shows_its_reason_and_history(cluster: Cluster, browser: Browser) -> None:
    agent = cluster.hearsay("ada").start()
    step = {"prefix": "web/", "stages": "1", "soak_ms": 0, "fault": "<b>502</b>"}

    def steps_until(state: str) -> bool:
        step["done"] = agent.api("POST", "/v1/rollouts/steps", step)["id"]
        return state in agent.ask("rollout", "status").stdout

    wait_until("it takes part", lambda: steps_until("done"))
    steps_until("done")
    agent.ask("kv", "put", "web/conf", "1")
    wait_until("it is halted", lambda: steps_until("halted"))
    browser.open(page_of(agent))
    browser.click("nav a", "Rollouts")
    browser.shows("main", "halted in stage 1 of 1: ada: <b>502</b>")
    browser.click("summary", "History")
    browser.shows("details", "halted")
    browser.keep_screenshot("rollout")


def test_odd_names_get_commands_that_work(cluster: Cluster, browser: Browser) -> None:
    agent = cluster.hearsay("ada").start()
    for key in ("--help", ".."):
        agent.ask("kv", "put", "--", key, "seven")
    browser.open(page_of(agent))
    for choices, text, printed in (("view=configuration&key=--help", "seven", "seven"),
                                   ("view=spread&of=key&name=--help", "1 of 1 have", "1 of 1 have"),
                                   ("view=configuration&key=..", "a browser cannot ask", "seven")):
        browser.choose(choices)
        browser.shows("main", text)
        assert printed in agent.ask(*shlex.split(browser.texts(".card-head .command")[-1])[1:]).stdout


def test_a_wrong_clock_in_the_browser_is_named_and_does_no_harm(cluster: Cluster, browser: Browser) -> None:
    agent = cluster.hearsay("ada").start()
    agent.ask("event", "deploy")
    script = browser.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {
        "source": "{ const real = Date.now; Date.now = () => real() + 5.5 * 3600e3; }"})
    try:
        browser.open(page_of(agent))
        browser.shows("[role=alert]", "This browser's clock is 5 h ahead of the agent's")
        browser.shows(".news li", "event deploy")
        assert browser.texts(".rows time")[0].endswith((" s", " min"))
    finally:
        browser.driver.execute_cdp_cmd("Page.removeScriptToEvaluateOnNewDocument", script)


def test_a_reader_without_rights_is_asked_for_the_token(cluster: Cluster, browser: Browser) -> None:
    token = "a-token-for-readers"
    (cluster.directory / "token").write_text(token)
    agent = cluster.hearsay("ada", "--set", f"http_read_token_file={cluster.directory}/token").start()
    with as_stranger(agent) as url:
        browser.open(url)
        for typed, answer in (("short", "That is not a token"), (token.upper(), "does not accept"), (token, "1 of 1 alive")):
            browser.shows("h1", "This agent needs a token")
            browser.run("document.querySelector('input').select()")
            browser.press(typed, Keys.ENTER)
            browser.shows("body", answer)
        browser.driver.refresh()
        browser.shows("h1", "1 of 1 alive")
        assert token not in browser.driver.current_url

        (cluster.directory / "token").write_text(f"{token}-2")
        agent.ask("reload")
        browser.choose("view=agent")
        browser.shows("form", "token has changed")
        browser.press(f"{token}-2", Keys.ENTER)
        browser.shows("main", "running for")


def test_it_works_below_the_prefix_of_a_proxy(cluster: Cluster, browser: Browser) -> None:
    with below_prefix(cluster.hearsay("ada").start(), "/hs") as url:
        for ending in ("", "/"):
            browser.open(url + ending)
            browser.shows("h1", "1 of 1 alive")


def test_a_simulated_run_is_played_back(tmp_path: Path, browser: Browser) -> None:
    file = tmp_path / "run.html"
    subprocess.run([HEARSAY, "sim", "cluster", "--nodes", "120", "--joined", "--zone", "eu:60", "--zone", "</script>:60",
                    "--crash", "0@2s", "--for", "6s", "--playback", file], check=True, capture_output=True, timeout=4 * ANSWER_SECONDS)
    browser.open(file.as_uri())
    browser.shows("h1", "120 of 120 alive")
    browser.lists(".group h3", ["</script> 60", "eu 60"])
    browser.click("button", "10 times")
    browser.shows(".player", "00:00:06 of 00:00:06")
    browser.shows("h1", "119 of 120 alive, 1 failed")
    browser.shows(".group p", "failed: n0")
    browser.keep_screenshot("playback")

    assert len(browser.texts(NAMES)) < 60
    browser.run("document.querySelector('.rows').scrollTop = 1e6")
    browser.shows(NAMES, "n119")


def test_identities_are_listed_with_their_warnings(cluster: Cluster, browser: Browser) -> None:
    agent = cluster.hearsay("ada", "--data-dir", cluster.directory / "data").start()
    agent.ask("identity", "init", "--key", str(cluster.directory / "owner.pem"))
    browser.open(page_of(agent))
    browser.click("nav a", "Identities")
    browser.shows("main", "admitter", "the shared key is still in use")
    browser.keep_screenshot("identities")
