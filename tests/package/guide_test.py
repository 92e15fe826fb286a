"""Follows docs/guide.md on three bare Debian machines: runs each example that begins with "# On n1:" or the like."""
import contextlib
import re
import shutil
import subprocess
import sys

import pytest

from support.cluster import ROOT, wait_until
from support.debian import Debian, base_for, run
from support.namespaces import Machine

EXAMPLES = re.findall(r"^```sh\n# On (.*?):\n(.*?)^```$", (ROOT / "docs/guide.md").read_text(), re.M | re.S)
pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]  # the first test may have to install Debian


@pytest.fixture
def machines(network_cluster, package, request):
    """n1 to n3 at the guide's addresses, with the package in /srv, and with a web server on n2."""
    booted = {}
    with contextlib.ExitStack() as cleanup:
        for number in (1, 2, 3):
            name, machine = f"n{number}", Machine(network_cluster.switch, number, network="10.0.0")
            network_cluster.machines.append(machine)
            debian = booted[name] = Debian(base_for(package), machine, network_cluster.directory / name)
            cleanup.callback(debian.close)
            run("nsenter", f"--target={debian.pid}", "--uts", "hostname", name)
            debian.sh("rm -rf /var/lib/apt/lists/*")  # the dependencies are installed, and apt is slow to read the lists
            shutil.copy(package, debian.path("/srv"))
            if name == "n2":
                web = cleanup.enter_context(subprocess.Popen(
                    [*machine.prefix, sys.executable, "-m", "http.server", "8080", "--bind", "0.0.0.0"],
                    cwd=network_cluster.directory, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
                cleanup.callback(web.kill)
        yield booted
        if getattr(request.node, "call_failed", True):
            for debian in booted.values():
                print(debian.sh("journalctl --lines 40", check=False).stdout)


def follow(debian, script):
    """Repeats the example until it succeeds, because a test reaches the next one sooner than a reader does.

    Returns its output.
    """
    def succeeds():
        done = debian.sh(f"cd /srv\n{script}", check=False)
        if done.returncode:
            raise ValueError(done.stdout)
        return done

    return wait_until(f"this works on {debian.ip}:\n{script}", succeeds).stdout


def start_syncs(machines, script):
    """Leaves the example running on these machines, and returns when each has written its files."""
    for debian in machines:
        debian.write("/srv/sync.sh", script)
        debian.sh("systemd-run sh /srv/sync.sh")
    for debian in machines:
        follow(debian, "cat /srv/app/limit")


def test_the_commands_of_the_guide_work(machines):
    n1, n2, n3 = machines.values()
    printed = ""
    for where, script in EXAMPLES:
        if "hs1-..." in script:
            script = script.replace("hs1-...", re.search(r"hs1-\S+", printed)[0])
        chosen = [machines[name] for name in re.findall(r"n\d", where)]
        if "second terminal" in where:
            start_syncs(chosen, script)
        else:
            printed += "".join(follow(debian, script) for debian in chosen)

    wait_until("n3 is back", lambda: n1.out("hearsay members").count("alive") == 3)
    assert n2.out("stat -c '%U %a' /var/lib/hearsay/identity") == "hearsay 600"
    wait_until("the service is healthy", lambda: "passing" in n3.sh("hearsay services web", check=False).stdout)
    assert (n3.out("cat /etc/app/limit"), n3.out("hearsay kv get app/limit")) == ("250", "400")
    for line in ("halted in stage 1 of 2", "5000 was rejected", "done: 3 members have applied it"):
        assert line in printed
    assert [debian.out("cat /srv/app/limit") for debian in machines.values()] == ["400"] * 3
    assert n3.out("sha256sum /srv/release.tar") == n1.out("sha256sum /srv/release.tar")
