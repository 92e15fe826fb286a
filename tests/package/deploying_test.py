"""Follows docs/deploying.md with the package, systemd and nginx on three bare Debian machines."""
import contextlib
import re
import subprocess
import sys

import pytest

from support.cluster import ROOT, wait_until
from support.debian import Debian, base_for, run
from support.namespaces import Machine

SECTIONS = dict(re.findall(r"^## ([^\n]*)\n(.*?)(?=^## |\Z)", (ROOT / "docs/deploying.md").read_text(), re.M | re.S))
pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]  # it may have to install Debian


@pytest.fixture
def machines(network_cluster, package, request):
    """n1 to n3 with the package and one key. n2 and n3 have a backend."""
    booted = {}
    with contextlib.ExitStack() as cleanup:
        for number in (1, 2, 3):
            name, machine = f"n{number}", Machine(network_cluster.switch, number, network="10.0.0")
            network_cluster.machines.append(machine)
            debian = booted[name] = Debian(base_for(package, "nginx", "git"), machine, network_cluster.directory / name)
            cleanup.callback(debian.close)
            debian.machine = machine
            run("nsenter", f"--target={debian.pid}", "--uts", "hostname", name)
            debian.install(package)
            debian.write("/var/lib/hearsay/keyring.json", booted["n1"].out("cat /var/lib/hearsay/keyring.json"))
            if number > 1:
                debian.backend = cleanup.enter_context(subprocess.Popen(
                    [*machine.prefix, sys.executable, "-m", "http.server", f"808{number}", "--bind", "0.0.0.0"],
                    cwd=network_cluster.directory, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
                cleanup.callback(debian.backend.kill)
        yield booted
        if getattr(request.node, "call_failed", True):
            for debian in booted.values():
                print(debian.sh("journalctl --lines 60", check=False).stdout)


def follow(machines, *headings):
    """Runs the examples of these sections, and returns their output."""
    examples = re.findall(r"^```sh\n# On (.*?):\n(.*?)^```$", "".join(SECTIONS[heading] for heading in headings), re.M | re.S)
    return "\n".join(machines[name].out(f"cd /srv\n{script}") for where, script in examples for name in re.findall(r"n\d", where))


def form_cluster(machines):
    for debian in machines.values():
        debian.sh("systemctl restart hearsay")
    machines["n1"].sh("hearsay join 10.0.0.2 10.0.0.3; hearsay wait --members 3")
    follow(machines, "Register the backends")


def all_serve(machines, backends, header="200 OK"):
    for debian in machines.values():
        def serves():
            head = run(*debian.machine.prefix, "curl", "-sfI", "-m", "5", "--noproxy", "*", "http://127.0.0.1/", check=False)
            conf = debian.path("/etc/nginx/nginx.conf").read_text()
            return head.returncode == 0 and header in head.stdout and re.findall(r"server (10\S+);", conf) == backends
        wait_until(f"{debian.ip} serves from {backends}", serves)


def test_a_checkout_is_deployed_follows_its_backends_and_survives_the_loss_of_all_machines(machines):
    n1, _, n3 = machines.values()
    form_cluster(machines)
    follow(machines, "Deploy a checkout", "Configure the sync")
    all_serve(machines, ["10.0.0.2:8082", "10.0.0.3:8083"])
    assert not n3.path("/etc/nginx/hearsay/.git").exists()
    n3.backend.kill()
    all_serve(machines, ["10.0.0.2:8082"])

    printed = follow(machines, "Deploy a change", "Save a snapshot")
    assert all(text in printed for text in ("done: 3 members", "halted in stage 1", "it was taken back", "is halted")), printed
    assert sum("10.0.0.2:9/" in debian.out("cat /var/log/nginx/error.log") for debian in machines.values()) == 1
    all_serve(machines, ["10.0.0.2:8082"], "Version: 2")

    for debian in machines.values():
        debian.sh("systemctl stop nginx hearsay-sync@web hearsay; rm -r /etc/nginx/hearsay; : >/var/log/nginx/error.log\n"
                  "find /var/lib/hearsay -mindepth 1 ! -name keyring.json -delete")
    form_cluster(machines)
    for debian in machines.values():
        debian.sh("systemctl start --no-block hearsay-sync@web; systemctl start --no-block nginx")
        assert re.search(r"nginx.service +start waiting", debian.out("systemctl list-jobs"))
    follow(machines, "Restore it")
    all_serve(machines, ["10.0.0.2:8082"], "Version: 2")
    assert "halted" in n1.sh("hearsay rollout status web/", check=False).stdout
    assert not any("10.0.0.2:9/" in debian.out("cat /var/log/nginx/error.log") for debian in machines.values())

    n3.sh("dpkg --remove hearsay; ! systemctl is-active hearsay-sync@web")


def test_a_shutdown_halts_no_rollout_although_nginx_stops_before_its_sync(machines):
    n1, n2, _ = machines.values()
    form_cluster(machines)
    follow(machines, "Deploy a checkout", "Configure the sync")
    n1.write("/etc/systemd/system/nginx.service.d/slow.conf", "[Service]\nExecStopPost=sleep 3\n")
    n1.write("/etc/systemd/system/stopped.target", "[Unit]\nDefaultDependencies=no\nRequires=shutdown.target\n")
    n1.sh("systemctl daemon-reload; hearsay rollout status web/ --wait; cd /srv; touch web/new; hearsay kv deploy web --prefix web/")
    wait_until("n1 has passed the first stage", lambda: "stage 2" in n2.sh("hearsay rollout status web/", check=False).stdout)
    n1.sh("test -e /etc/nginx/hearsay/new; systemctl start --no-block stopped.target")
    n2.sh("hearsay rollout status web/ --wait --timeout 2m")
    assert "the machine is shutting down" in n1.out("journalctl --identifier hearsay")
