"""The package on a bare Debian, under a real systemd, in a cluster with two other machines."""
import json
import re
import shutil
import subprocess
import time

import pytest

from support.cluster import ROOT, wait_until
from support.debian import Debian, base_for, field, run
from support.namespaces import Machine

CONFIG = "/etc/hearsay/agent.toml"
KEY = "T9jncgl9mbLus+baTTa7q7nPSUrXwbDi2dhbtqir37s="
pytestmark = [pytest.mark.long, pytest.mark.timeout(900)]  # the first test may have to install Debian


@pytest.fixture
def boot(network_cluster, package, request):
    booted = []

    def one(**options):
        machine = Machine(network_cluster.switch, 100)
        network_cluster.machines.append(machine)
        booted.append(Debian(base_for(package), machine, network_cluster.directory / "debian", **options))
        return booted[0]

    yield one
    for machine in booted:
        try:
            if getattr(request.node, "call_failed", True):
                print(machine.sh("journalctl --lines 80", check=False).stdout)
        finally:
            machine.close()


@pytest.fixture
def debian(boot):
    return boot()


@pytest.fixture
def peers(network_cluster):
    return network_cluster.started(2, encrypt=KEY, profile="lan")


def configure(debian, seed):
    """Writes the configuration before the package is there."""
    text = f'join = ["{seed}"]\nencrypt = "{KEY}"\ndata_dir = "/var/lib/hearsay"\n'
    debian.write(CONFIG, text)
    return text


def unit(debian, name):
    return debian.out(f"systemctl show --value --property {name} hearsay")


def all_see(peers, status):
    wait_until(f"all see debian as {status}", lambda: all(peer.status_of("debian") == status for peer in peers))


def assert_never_failed(peers):
    for peer in peers:
        assert not re.search(r'"kind":\s*"failed"', peer.ask("why", "--format", "json", "debian").stdout)
        assert "failed debian" not in peer.log_text()


def test_install_joins_remove_leaves_and_purge_forgets(debian, peers, package):
    configure(debian, peers[0].ip)
    began = time.monotonic()
    debian.install(package)
    print(f"from dpkg -i to a member: {time.monotonic() - began:.1f} s")
    assert unit(debian, "StatusText") == "ready"
    assert debian.out("hearsay members").count("alive") == 3
    assert debian.out(f"stat -c %U /proc/{unit(debian, 'MainPID')}/") == "hearsay"
    assert debian.out("systemctl is-enabled hearsay") == "enabled"
    all_see(peers, "alive")
    debian.sh("hearsay kv put colour blue")

    debian.sh("dpkg --remove hearsay")
    all_see(peers, "left")
    assert unit(debian, "MainPID") == "0"
    assert debian.path("/var/lib/hearsay/kv.db").exists()

    debian.install(package)
    all_see(peers, "alive")
    debian.sh("dpkg --purge hearsay")
    all_see(peers, "left")
    assert_never_failed(peers)
    assert debian.out("find /etc /var/lib /usr /run -xdev -name '*hearsay*'") == ""


def test_a_fresh_agent_has_its_own_key_and_joins_as_the_manual_says(debian, peers, package):
    debian.install(package)
    assert unit(debian, "ActiveState") == "active"
    assert debian.out("stat -c '%U %a' /var/lib/hearsay/keyring.json") == "hearsay 600"
    assert peers[0].cluster.hearsay("stranger").start().ask("join", debian.ip, check=False).returncode == 1
    debian.write("/var/lib/hearsay/keyring.json", json.dumps([KEY]))
    debian.sh(f"""sed -i 's/^#join = .*/join = ["{peers[0].ip}"]/' {CONFIG}; systemctl restart hearsay""")
    all_see(peers, "alive")
    debian.sh("hearsay keys rotate")
    assert KEY not in debian.path("/var/lib/hearsay/keyring.json").read_text()


def test_three_machines_form_a_closed_cluster_with_the_commands_that_the_package_prints(debian, network_cluster, package):
    debian.sh(re.search(r"hearsay identity init .*", debian.install(package))[0])
    others = [network_cluster.hearsay(name, "--data-dir", network_cluster.directory / f"{name}-data", encrypt=KEY).start()
              for name in ("n2", "n3")]
    for other in others:
        other.ask(*debian.out(f"hearsay invite --name {other.name} --role full 2>/dev/null").split()[1:])
    debian.sh("systemctl restart hearsay")
    all_see(others, "alive")
    assert "2 of 2 members" in debian.out("hearsay revoke n3 --wait all")


def test_an_open_agent_is_named_and_a_lost_key_is_made_anew(debian, package):
    debian.write(CONFIG, 'data_dir = "/var/lib/hearsay"\n')
    assert "names no key" in debian.install(package)
    debian.write(CONFIG, 'data_dir = "/var/lib/hearsay"\nkeyring_file = "/var/lib/hearsay/keyring.json"\n')
    assert "made a new key" in debian.install(package)
    debian.sh("hearsay file put /bin/sh --wait all && hearsay file get sh --to /srv/sh && cmp /bin/sh /srv/sh")

    debian.sh(f"""systemctl stop hearsay; hearsay agent --config {CONFIG} --data-dir /srv/by-hand >/dev/null 2>&1 &
                  hearsay wait --members 1 && hearsay keys rotate && hearsay leave""")
    assert debian.out("stat -c %U /var/lib/hearsay/keyring.json") == "hearsay"


def test_a_directory_that_the_unit_protects_is_named_with_the_cure(debian, package):
    debian.install(package)
    debian.sh(f"""install -d -o hearsay /srv/data; sed -i 's|^data_dir.*|data_dir = "/srv/data"|' {CONFIG}""")
    debian.sh("systemctl restart hearsay", check=False)
    wait_until("the journal says why", lambda: "ReadWritePaths=" in debian.out("journalctl -u hearsay"))


def released_package(package, folder):
    """The last release as a package. It is the present package with the released program, whose libraries come along."""
    program = ROOT / "build/released/hearsay"
    assert program.exists(), "script/released builds the last release"
    version = run(program, "--version").stdout.split()[1]
    run("dpkg-deb", "--raw-extract", package, folder)
    shutil.copy(program, folder / "usr/bin/hearsay")
    (folder / "usr/lib/hearsay").mkdir(parents=True)
    for library in re.findall(r"=> (\S+/lib(?:fmt|toml|stdc\+\+)\S+)", run("ldd", program).stdout):
        shutil.copy(library, folder / "usr/lib/hearsay")
    (service,) = folder.glob("**/hearsay.service")
    service.write_text(service.read_text().replace("Type=notify", "Type=notify\nEnvironment=LD_LIBRARY_PATH=/usr/lib/hearsay"))
    control = folder / "DEBIAN/control"
    control.write_text(control.read_text().replace(field(package, "Version"), version))
    (folder / "DEBIAN/md5sums").unlink()
    run("dpkg-deb", "-Znone", "--build", folder, f"{folder}.deb")
    return f"{folder}.deb", version


def test_an_upgrade_from_the_last_release_keeps_member_configuration_and_data(debian, peers, package, tmp_path):
    old, old_version = released_package(package, tmp_path / "released")
    text = configure(debian, peers[0].ip)
    debian.install(old)
    all_see(peers, "alive")
    debian.sh("export LD_LIBRARY_PATH=/usr/lib/hearsay; hearsay wait --members 3; hearsay tags --set role=db")
    time.sleep(3)  # new members watch each other after two seconds; before that, nobody would notice a crash
    release = lambda: peers[1].ask("state", "get", "debian", "release", check=False).stdout.strip()
    wait_until("the old release is known", lambda: release() == old_version)

    debian.install(package)
    wait_until("the new release is known", lambda: release() == field(package, "Version").split("+")[0])
    all_see(peers, "alive")
    assert_never_failed(peers)
    assert all("left debian" not in peer.log_text() for peer in peers)
    assert debian.out("hearsay tags") == "role=db"
    assert debian.path(CONFIG).read_text() == text


def test_an_upgrade_does_not_end_an_agent_whose_configuration_has_a_fault(debian, package):
    debian.install(package)
    pid = unit(debian, "MainPID")
    debian.sh(f"echo 'jion = []' >>{CONFIG}")
    said = debian.install(package)
    assert "jion" in said and "the old agent keeps running" in said
    assert unit(debian, "MainPID") == pid


def test_an_upgrade_does_not_start_an_agent_that_has_left(debian, package):
    debian.install(package)
    debian.sh("hearsay leave")
    wait_until("it has ended", lambda: unit(debian, "ActiveState") == "inactive")
    assert "stays down" in debian.install(package)
    assert unit(debian, "ActiveState") == "inactive"


def test_reload_takes_changes_and_reports_faults(debian, package):
    debian.install(package)
    pid = unit(debian, "MainPID")
    debian.sh(f"printf '[tags]\\nrole = \"web\"\\n' >>{CONFIG}; systemctl reload hearsay")
    wait_until("the tag is set", lambda: debian.out("hearsay tags") == "role=web")
    debian.sh(f"echo nonsense >>{CONFIG}")
    assert debian.sh("systemctl reload hearsay", check=False).returncode != 0
    assert (unit(debian, "ActiveState"), unit(debian, "MainPID")) == ("active", pid)


def test_the_service_is_started_when_a_peer_answers_and_logs_with_levels(debian, network_cluster, package):
    late = network_cluster.hearsay("late", encrypt=KEY)
    debian.install(package)
    configure(debian, late.ip)
    debian.sh("systemctl restart --no-block hearsay")
    wait_until("it says why it waits", lambda: "none of the peers" in unit(debian, "StatusText"))
    assert unit(debian, "ActiveState") == "activating"
    journal = lambda priority: debian.out(f"journalctl --output cat --identifier hearsay --priority {priority}")
    wait_until("the warning is in the journal", lambda: "could not join" in journal("4..4"))
    assert "listening on" in journal("6..6") and "listening on" not in journal("4")
    late.start().join(debian.ip)
    wait_until("it is ready", lambda: (unit(debian, "ActiveState"), unit(debian, "StatusText")) == ("active", "ready"))


def test_the_first_agent_of_a_cluster_starts_without_its_peers(debian, package):
    configure(debian, "10.77.0.99")
    debian.install(package)
    assert (unit(debian, "ActiveState"), unit(debian, "NRestarts")) == ("active", "0")
    assert "none of the peers" in unit(debian, "StatusText")


def test_the_watchdog_is_fed_and_replaces_an_agent_that_hangs(debian, package):
    debian.write("/etc/systemd/system/hearsay.service.d/short.conf", "[Service]\nWatchdogSec=10s\nLimitCORE=0\n")
    debian.install(package)
    pid = unit(debian, "MainPID")
    time.sleep(12)
    assert unit(debian, "MainPID") == pid
    debian.sh(f"kill -STOP {pid}")
    wait_until("another one runs", lambda: unit(debian, "MainPID") not in ("0", pid) and unit(debian, "StatusText") == "ready")
    assert "Watchdog timeout" in debian.out("journalctl --unit hearsay")


def test_handlers_run_confined_and_the_unit_is_rated_well(debian, package):
    script = "env >env.new; touch /var/opt/escaped; mv env.new env"
    debian.write(CONFIG, f'[[on]]\nevent = "try"\nrun = ["/bin/sh", "-c", "cd /var/lib/hearsay; {script}"]\n')
    debian.sh("chmod 777 /var/opt")
    debian.install(package)
    debian.sh("hearsay event try")
    environment = wait_until("the handler has run", debian.path("/var/lib/hearsay/env").read_text)
    assert "HEARSAY_HTTP_ADDR" in environment and "NOTIFY_SOCKET" not in environment
    assert not debian.path("/var/opt/escaped").exists()
    assert debian.out("systemd-analyze verify --man=no hearsay.service") == ""
    print(debian.out("systemd-analyze security --threshold=20 hearsay.service").splitlines()[-1])


def test_beside_an_agent_on_the_same_port_it_says_so_and_takes_over_later(debian, package, tmp_path):
    run("dpkg-deb", "--extract", package, tmp_path / "own")
    shutil.copy(tmp_path / "own/usr/bin/hearsay", debian.path("/usr/local/bin"))
    debian.sh("systemd-run --unit own /usr/local/bin/hearsay agent; hearsay wait")
    debian.sh("systemd-run -p SyslogIdentifier=hearsay sh -c 'while sleep 0.02; do echo another agent logs; done'")
    said = debian.install(package)
    assert "another agent logs" not in said
    assert "port 7946" in said and "already in use" in said and "/usr/local/bin/hearsay" in said
    assert debian.out("systemctl is-active own") == "active"
    debian.sh("systemctl stop own")
    wait_until("the service runs", lambda: unit(debian, "ActiveState") == "active")


def test_a_unit_of_the_administrator_is_named_and_left_running(debian, package):
    debian.write("/etc/systemd/system/hearsay.service", "[Service]\nExecStart=/bin/sleep infinity\n")
    debian.sh("systemctl daemon-reload; systemctl start hearsay")
    pid = unit(debian, "MainPID")
    said = debian.install(package)
    assert "hides the package's service" in said and unit(debian, "MainPID") == pid
    debian.sh("rm /etc/systemd/system/hearsay.service; " + re.search(r"systemctl daemon-reload.*", said)[0])
    assert unit(debian, "StatusText") == "ready"


def test_without_systemd_it_names_a_command_that_works(boot, package):
    debian = boot(systemd=False)
    said = debian.install(package)
    assert "systemd does not run here" in said
    command = re.search(r"setpriv .*", said)[0]
    agent = subprocess.Popen([*debian.enter(), *command.split()], stdin=subprocess.DEVNULL)
    debian.sh("hearsay wait; hearsay leave")
    assert agent.wait(60) == 0
    debian.sh("dpkg --purge hearsay")
    assert not debian.path("/var/lib/hearsay").exists()
