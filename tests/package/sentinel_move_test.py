"""Follows docs/sentinel.md on three Debian machines with Debian's Redis and Sentinel: there, through a failover, and back."""
import contextlib
import re
import shutil
import textwrap

import pytest

from support.cluster import ROOT, wait_until
from support.debian import Debian, base_for
from support.namespaces import Machine

MOVE, BACK = (re.findall(r"```sh\n(.*?) *```", part, re.S) for part in (ROOT / "docs/sentinel.md").read_text().split("## Go back"))
pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]  # it may have to install Debian


@pytest.fixture
def machines(network_cluster, package, packages, request):
    booted = []
    with contextlib.ExitStack() as cleanup:
        for number in (1, 2, 3):
            network_cluster.machines.append(machine := Machine(network_cluster.switch, number, network="10.0.0"))
            booted.append(debian := Debian(base_for(package, "python3, redis-server, redis-sentinel"), machine, network_cluster.directory / f"n{number}"))
            cleanup.callback(debian.close)
            debian.write("/etc/hearsay/agent.toml", f'name = "n{number}"\njoin = ["10.0.0.1"]\ndata_dir = "/var/lib/hearsay"\n')
            debian.install(package)
            shutil.copy(*packages.glob("hearsay-failover_*.deb"), debian.path("/srv"))
            debian.sh(f"""rm -rf /var/lib/apt/lists/* /usr/sbin/policy-rc.d
                printf 'bind *\\nprotected-mode no\\nrepl-diskless-sync-delay 0\\n{"replicaof 10.0.0.1 6379" * (number > 1)}' >>/etc/redis/redis.conf
                sed -i 's/mymaster 127.0.0.1/mymaster 10.0.0.1/; s/mymaster 30000/mymaster 3000/; /^bind /d' /etc/redis/sentinel.conf
                echo 'sentinel failover-timeout mymaster 5000' >>/etc/redis/sentinel.conf
                systemctl start redis-server redis-sentinel""")
        yield booted
        if getattr(request.node, "call_failed", True):
            for debian in booted:
                print(debian.sh("journalctl --lines 40; tail -n 20 /var/log/redis/*", check=False).stdout)


def follow(machines, scripts):
    for script in scripts:
        for debian in machines:
            print(debian.out("cd /srv\n" + textwrap.dedent(script)))


def primary_of(machines, other_than=None):
    """Waits until all name it on Sentinel's port, and both others have its writes."""
    def find():
        ip, = {ip for one in machines for ip in re.findall(
            r"status=ok,address=(.*):6379,slaves=2,sentinels=3", one.sh("redis-cli -p 26379 INFO", check=False).stdout) or [None]}
        primary, = [one for one in machines if one.ip == ip and one is not other_than]
        return primary.sh(r"printf 'INCR n\nWAIT 2 1000\n' | redis-cli", check=False).stdout.endswith("\n2\n") and primary
    return wait_until("all name one primary", find, within=120)


def test_the_move_and_the_way_back_work(machines):
    first = primary_of(machines)
    first.sh("redis-cli SET old data")
    follow(machines, MOVE)
    assert primary_of(machines) is first
    assert first.out("stat -c '%G %a' /etc/hearsay/failover.toml") == "hearsay 640"

    first.sh("systemctl kill --signal KILL redis-server")  # systemd restarts it at once, without the data
    second = primary_of(machines, other_than=first)
    assert first.out("redis-cli GET old") == "data"
    before = first.out("systemctl show --value --property MainPID hearsay-failover")
    first.sh("dpkg -i /srv/hearsay-failover_*.deb")
    assert first.out("systemctl show --value --property MainPID hearsay-failover") not in (before, "0")

    assert primary_of(machines) is second
    follow(machines, BACK)
    assert primary_of(machines) is second
    second.sh("dpkg --purge hearsay-failover; systemctl restart redis-server")
    assert not second.path("/etc/hearsay/failover.toml").exists() and not second.path("/usr/share/hearsay-failover").exists()
    assert primary_of(machines).out("redis-cli GET old") == "data"
