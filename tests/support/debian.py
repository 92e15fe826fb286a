"""A machine that runs a bare Debian with systemd as its first process, for tests of the packages.

It has its own files, processes, host name, control groups and network. The kernel's settings are read-only there, and
it has no real devices. All machines share one unpacked Debian, and each keeps its changes in memory.
"""
import fcntl
import hashlib
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

from support.cluster import ROOT, wait_until

CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "hearsay/bare"
CLEAN = ["env", "-i", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8",
         "DEBIAN_FRONTEND=noninteractive"]
# These would reach beyond the namespaces.
NO_CAPABILITIES = "-sys_module,-sys_time,-sys_rawio,-sys_boot,-syslog,-audit_read,-audit_control,-audit_write,-mac_admin"


def run(*command, check=True, **options):
    """Runs a command. Its standard error is a part of `stdout`."""
    done = subprocess.run([str(word) for word in command], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, **options)
    if check and done.returncode:
        raise AssertionError(f"{' '.join(done.args)} ended with {done.returncode}:\n{done.stdout}")
    return done


def field(package, name):
    return run("dpkg-deb", "--field", package, name).stdout.strip()


def base_for(package, *more):
    """The Debian that this package was built for, with systemd, the package's dependencies, and these packages."""
    suite = {"12": "bookworm", "13": "trixie"}[re.search(r"\+deb(\d+)$", field(package, "Version"))[1]]
    wanted = ", ".join(["systemd, ca-certificates", re.sub(r" \(.*?\)", "", field(package, "Depends")), *more])
    base = CACHE / f"{suite}-systemd-{hashlib.sha256(wanted.encode()).hexdigest()[:8]}"
    CACHE.mkdir(parents=True, exist_ok=True)
    with open(f"{base}.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        complete = base / "complete"
        if not complete.exists() or time.time() - complete.stat().st_mtime > 30 * 86400:
            shutil.rmtree(base, ignore_errors=True)
            run(ROOT / "tests/bare/unpack", suite, base)
            run("unshare", "--mount", "--pid", "--fork", "--kill-child", f"--mount-proc={base}/proc", *CLEAN, "chroot", base,
                "sh", "-c", 'apt-get -q update && apt-get -qy --no-install-recommends satisfy "$0" && apt-get clean', wanted)
            complete.touch()
    return base


def new_control_group(name):
    """An empty group below that of this process. systemd takes it for the whole tree."""
    mounts = re.findall(r"^\S+ (\S+) cgroup2 ", Path("/proc/self/mounts").read_text(), re.M)
    assert mounts, "systemd needs a mounted cgroup2, and this machine has none"
    own = re.search(r"^0::/(.*)", Path("/proc/self/cgroup").read_text(), re.M)[1]
    group = Path(mounts[0]) / own / name
    group.mkdir()
    return group


BOOT = r"""
set -eu
base=$1 scratch=$2
shift 2
mount -t tmpfs tmpfs "$scratch"
cd "$scratch"
mkdir upper work new
mount -t overlay overlay -o "lowerdir=$base,upperdir=$scratch/upper,workdir=$scratch/work" new
cd new
mount -t proc proc proc
mount --bind -o ro proc/sys proc/sys
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/null /dev/zero /dev/full /dev/random /dev/urandom /dev/fd /dev/stdin /dev/stdout /dev/stderr dev/
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=0666 devpts dev/pts
ln -s pts/ptmx dev/ptmx
echo debian >etc/hostname
echo debian >/proc/sys/kernel/hostname
printf '[Unit]\nWants=systemd-journald.service sysinit.target\n' >etc/systemd/system/test.target
for unit in sysctl binfmt modules-load random-seed pstore; do ln -sf /dev/null "etc/systemd/system/systemd-$unit.service"; done
pivot_root . mnt
umount --lazy /mnt
exec "$@"
"""


class Debian:
    """Boots in the network of `machine` (support.namespaces)."""

    def __init__(self, base, machine, directory, systemd=True):
        self.ip = machine.ip
        directory.mkdir()
        self.group = new_control_group(f"hearsay-test-{os.getpid()}-{time.monotonic_ns()}")
        first = ["/lib/systemd/systemd", "--unit=test.target"] if systemd else ["sleep", "infinity"]
        self.log = directory.with_suffix(".log")
        with open(self.log, "wb") as log:
            self.holder = subprocess.Popen(
                [*machine.prefix, "sh", "-c", 'echo $$ >"$0/cgroup.procs" && exec "$@"', self.group,
                 "unshare", "--mount", "--pid", "--uts", "--ipc", "--cgroup", "--fork", "--kill-child", *CLEAN,
                 "container=hearsay-test", "sh", "-c", BOOT, "boot", base, directory,
                 "setpriv", f"--bounding-set={NO_CAPABILITIES}", *first], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            self.pid = wait_until("the first process runs", lambda: self._first_process(Path(first[0]).name))
            self.root = Path(f"/proc/{self.pid}/root")
            if systemd:
                wait_until("systemd has started", lambda: self.sh("systemctl is-active test.target", check=False).returncode == 0)
        except BaseException:
            self.close()
            raise

    def _first_process(self, name):
        assert self.holder.poll() is None, f"cannot boot; this test needs root and overlayfs:\n{self.log.read_text()}"
        pid = int(Path(f"/proc/{self.holder.pid}/task/{self.holder.pid}/children").read_text())
        return Path(f"/proc/{pid}/comm").read_text().strip() == name and pid

    def enter(self):
        """Words before a command that run it on this machine."""
        return ["nsenter", f"--target={self.pid}", "--mount", "--pid", "--uts", "--ipc", "--net", "--root", "--wd",
                "setpriv", f"--bounding-set={NO_CAPABILITIES}", *CLEAN]

    def sh(self, script, check=True):
        return run(*self.enter(), "sh", "-ec", script, check=check, timeout=150)

    def out(self, script):
        return self.sh(script).stdout.strip()

    def path(self, name):
        """A file of this machine. REQUIRES: no absolute link on the way."""
        return self.root / name.lstrip("/")

    def write(self, name, text):
        self.path(name).parent.mkdir(parents=True, exist_ok=True)
        self.path(name).write_text(text)

    def install(self, package):
        """Returns what dpkg prints."""
        shutil.copy(package, self.path("/srv/package.deb"))
        return self.out("dpkg -i /srv/package.deb")

    def close(self):
        self.holder.kill()
        self.holder.wait()
        wait_until("all processes have ended", lambda: "populated 0" in (self.group / "cgroup.events").read_text())
        for folder, _, _ in os.walk(self.group, topdown=False):
            os.rmdir(folder)
