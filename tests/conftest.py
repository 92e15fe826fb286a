"""Fixtures for tests of real processes: a cluster that is closed after the test. If the test fails, its logs are
printed."""
import pytest

from support.answers import checked_answers
from support.cluster import Cluster
from support.fleet import Fleet
from support.disks import small_disk_for
from support.namespaces import NetworkCluster
from support.redis_group import Group
from support.sites import SitesCluster


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item):
    report = (yield).get_result()
    if report.when == "call":
        item.call_failed = report.failed


def pytest_collection_modifyitems(items):
    items.sort(key=lambda item: item.get_closest_marker("long") is None)


def torn_down(cluster, request, lines=60):
    yield cluster
    cluster.close()
    if getattr(request.node, "call_failed", True):
        cluster.dump_logs(lines)


@pytest.fixture(autouse=True)
def answers_fit_the_description(request, monkeypatch):
    if request.path.parent.name == "e2e":
        yield from checked_answers(monkeypatch)
    else:
        yield


@pytest.fixture
def cluster(tmp_path, request):
    yield from torn_down(Cluster(tmp_path), request)


@pytest.fixture
def small_disk(cluster):
    yield from small_disk_for(cluster)


@pytest.fixture
def network_cluster(tmp_path, request):
    """Gives each agent its own machine. A file whose tests all need that calls it `cluster`."""
    yield from torn_down(NetworkCluster(tmp_path), request, lines=400)


@pytest.fixture
def sites(tmp_path, request):
    """Three data centres."""
    yield from torn_down(SitesCluster(tmp_path), request)


@pytest.fixture
def make_group(network_cluster, request):
    """Redis servers under the failover program."""
    groups = []
    yield lambda **options: groups.append(Group(network_cluster, **options)) or groups[-1]
    for group in groups:
        group.close()
        if getattr(request.node, "call_failed", True):
            group.dump_logs()


@pytest.fixture
def fleet(request):
    made = Fleet(request.getfixturevalue(getattr(request, "param", "cluster")))
    yield made
    made.end_processes()
