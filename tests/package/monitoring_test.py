"""The alert rules and the dashboard, with Prometheus' own promtool and a real agent."""
import json
import re
import urllib.request

import pytest
import yaml

from support import foreign
from support.cluster import ROOT, wait_until
from support.debian import run

ALERTS = ROOT / "packaging/prometheus/alerts.yml"
DASHBOARD = ROOT / "packaging/prometheus/dashboard.json"
RULES = yaml.safe_load(ALERTS.read_text())["groups"][0]["rules"]
QUERIES = [target["expr"].replace("$__rate_interval", "5m").replace("$job", "h").replace("$instance", ".*")
           for panel in json.loads(DASHBOARD.read_text())["panels"] for target in panel["targets"]]
# For each alert, the series of agent "a" that differs from a healthy cluster, with a value for each minute.
TROUBLES = {
    "HearsayAgentDown": ("up", "0x30"),
    "HearsayMemberFailed": ('hearsay_members{status="failed"}', "1x30"),
    "HearsayViewsDiffer": ('hearsay_members{status="alive"}', "7x30"),
    "HearsayCutOff": ("hearsay_cut_off", "1x30"),
    "HearsayAddressUnseen": ("hearsay_address_unseen", "1x30"),
    "HearsayZoneCutOff": ("hearsay_zones_cut_off", "1x30"),
    "HearsayAgentSlow": ("hearsay_local_health", "3x30"),
    "HearsayKeysDiffer": ("hearsay_keys_differ", "1x30"),
    "HearsayLeaderless": ("hearsay_leaders_lost", "1x30"),
    "HearsayConfigurationUnsaved": ("hearsay_kv_unsaved", "4x30"),
    "HearsayLimitNear": ('hearsay_limit_used{name="tokens"}', "450x30"),
    "HearsayLimitReached": ("hearsay_dropped_rumor_limit_total", "0+5x30"),
    "HearsayHandlersFail": ("hearsay_handlers_failures_total", "0+1x30"),
    "HearsayShutOut": ("hearsay_identities_shut_out", "1x30"),
    "HearsayForbiddenWrites": ("hearsay_identities_forbidden", "0+1x30"),
    "HearsayRolloutHalted": ("hearsay_rollouts_halted", "1x30"),
}


@pytest.fixture(scope="module")
def promtool():
    return foreign.debian("prometheus" if foreign.DEBIAN_12 else "promtool") / "usr/bin/promtool"


@pytest.fixture
def healthy(cluster):
    """The series of a real agent, each with its value for half an hour."""
    agent = cluster.hearsay("a", "--data-dir", cluster.directory / "data").start()
    agent.ask("kv", "put", "a", "b")  # these services have figures only when they are used
    agent.ask("identity", "init", "--key", cluster.directory / "owner.pem")
    agent.api("POST", "/v1/rollouts/steps", {"prefix": "web/", "stages": "1", "soak_ms": 0})
    wait_until("the rollout is at rest", lambda: "done" in agent.ask("rollout", "status").stdout)
    agent.ask("leader", "scheduler", "--take", "10.0.0.1:9000", "--epoch", "1")
    with urllib.request.urlopen(f"http://{agent.http}/metrics", timeout=30) as answer:
        samples = re.findall(r"^(hearsay_\S+) (\S+)$", answer.read().decode(), re.M)
    return {"up": "1x30"} | {name: f"{value}x30" for name, value in samples}


def scraped(**agents):
    def labelled(name, instance):
        metric, _, labels = name.rstrip("}").partition("{")
        return f'{metric}{{job="h",instance="{instance}",{labels}}}'

    return [{"series": labelled(name, instance), "values": values}
            for instance, series in agents.items() for name, values in series.items()]


def evaluate(promtool, folder, cases):
    (folder / "cases.yml").write_text(json.dumps({"rule_files": [str(ALERTS)], "tests": cases}))
    run(promtool, "test", "rules", folder / "cases.yml")


def test_promtool_accepts_the_rules(promtool):
    assert f"{len(RULES)} rules found" in run(promtool, "check", "rules", "--lint-fatal", ALERTS).stdout


def test_an_agent_has_every_metric_that_is_named(healthy):
    named = set(re.findall(r"\bhearsay_\w+", ALERTS.read_text() + DASHBOARD.read_text()))
    assert len(named) > 30
    assert named - {name.partition("{")[0] for name in healthy} == set()


def test_each_alert_fires_for_its_trouble_alone(promtool, healthy, tmp_path):
    assert set(TROUBLES) == {rule["alert"] for rule in RULES}

    def case(changes, alerts):
        firing = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in alerts]
        used = {name: values for name, values in healthy.items() if name.partition("{")[0] in ALERTS.read_text()}
        return {"interval": "1m", "input_series": scraped(a=used | changes, b=used), "promql_expr_test": [
            {"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": "25m", "exp_samples": firing}]}

    evaluate(promtool, tmp_path, [case({}, [])] + [case(dict([change]), [name]) for name, change in TROUBLES.items()])


def test_each_query_of_the_dashboard_has_an_answer(promtool, healthy, tmp_path):
    asked = [{"expr": f"count({query}) > bool 0", "eval_time": "10m", "exp_samples": [{"labels": "{}", "value": 1}]}
             for query in QUERIES]
    evaluate(promtool, tmp_path, [{"interval": "1m", "input_series": scraped(a=healthy), "promql_expr_test": asked}])
