"""The container and the manifests. No engine runs here: the test does what the kubelet and the cluster's DNS would do
with these files."""
import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

import kubernetes.client
import pytest
import yaml

from support.cluster import ROOT, wait_until
from support.debian import Debian, base_for, run
from support.namespaces import Machine

OBJECTS = {one["kind"]: one for one in yaml.safe_load_all((ROOT / "packaging/kubernetes/hearsay.yaml").read_text())}
SERVICE, SET = OBJECTS["Service"], OBJECTS["StatefulSet"]
POD = SET["spec"]["template"]["spec"]
CONTAINER = POD["containers"][0]
IMAGE = dict(re.findall(r"^(ENV|ENTRYPOINT) (.*)", (ROOT / "packaging/container/Containerfile").read_text(), re.M))
SECRETS = {("hearsay", "key"): "T9jncgl9mbLus+baTTa7q7nPSUrXwbDi2dhbtqir37s="}
DOMAIN = "default.svc.cluster.local"


def check_schema(value, kind):
    """Compares a value with a type of Kubernetes' client, which is generated from the API's schema."""
    if kind in ("str", "int", "bool"):
        assert type(value).__name__ == kind, f"{value!r} is no {kind}"
    elif inner := re.fullmatch(r"list\[(.*)\]|dict[(\[]str, (.*)[)\]]", kind):
        assert isinstance(value, list if inner[1] else dict), f"{value!r} is no {kind}"
        for item in value if inner[1] else value.values():
            check_schema(item, inner[1] or inner[2])
    elif kind != "object":
        model = getattr(kubernetes.client, kind)
        names = {key: name for name, key in model.attribute_map.items()}
        for key, item in value.items():
            assert key in names, f"{kind} has no {key}"
            check_schema(item, model.openapi_types[names[key]])
        model(**{names[key]: item for key, item in value.items()})  # raises if a required key is missing


def test_the_manifests_fit_the_schema():
    for kind, one in OBJECTS.items():
        check_schema(one, one["apiVersion"].split("/")[-1].upper() + kind)
    labels = SET["spec"]["template"]["metadata"]["labels"]
    assert SERVICE["spec"]["selector"] == labels == SET["spec"]["selector"]["matchLabels"]
    assert OBJECTS["PodDisruptionBudget"]["spec"]["selector"]["matchLabels"] == labels
    assert (SERVICE["spec"]["clusterIP"], SERVICE["metadata"]["name"]) == ("None", SET["spec"]["serviceName"])


@pytest.mark.parametrize("wrong", [{"name": "a", "arg": []}, {"name": "a", "args": [1]}, {"args": []}])
def test_the_schema_finds_mistakes(wrong):
    with pytest.raises((AssertionError, ValueError)):
        check_schema(wrong, "V1Container")


class Pod:
    def __init__(self, kubelet, name):
        self.name, self.machine = name, kubelet.new_machine()
        volume = kubelet.directory / f"{name}.volume"
        (volume / "lost+found").mkdir(parents=True, exist_ok=True)
        rights = POD["securityContext"]
        run("sh", "-ec", f"chgrp -R {rights['fsGroup']} .; chmod -R g+rwX .; find . -type d -exec chmod g+s {{}} +", cwd=volume)
        secret = lambda ref: SECRETS[ref["name"], ref["key"]]
        variables = IMAGE["ENV"].split() + [f"{one['name']}={secret(one['valueFrom']['secretKeyRef'])}" for one in CONTAINER["env"]]
        self.confined = ["env", "-i", *variables, "/usr/bin/setpriv", "--no-new-privs", shutil.which("chroot"),
                         f"--userspec={rights['runAsUser']}:{rights['runAsGroup']}", f"--groups={rights['fsGroup']}",
                         kubelet.image]
        mounts = (f"echo {name} >/proc/sys/kernel/hostname; mount --bind -o ro {kubelet.image} {kubelet.image}; "
                  f"mount -t proc proc {kubelet.image}/proc; "
                  f"mount --bind {volume} {kubelet.image}{CONTAINER['volumeMounts'][0]['mountPath']}; exec \"$@\"")
        self.log = kubelet.directory / f"{name}.log"
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                [*self.machine.prefix, "unshare", "--mount", "--uts", "--pid", "--fork", "--kill-child", "sh", "-ec", mounts,
                 "pod", *self.confined, *json.loads(IMAGE["ENTRYPOINT"]), *CONTAINER["args"]], stdout=log, stderr=log)
        kubelet.pods.append(self)
        wait_until(f"{name} runs", lambda: self.log.read_text().count("listening on") > kubelet.starts.count(name))
        kubelet.starts.append(name)

    def exec(self, command):
        return run(*self.machine.enter, "nsenter", f"--target={self.process.pid}", "--mount", "--uts", "--root",
                   *self.confined, *command, check=False, timeout=60)

    def passes(self, probe):
        return self.exec(CONTAINER[probe]["exec"]["command"]).returncode == 0

    def members(self):
        members = json.loads(self.exec(["hearsay", "members", "--format", "json"]).stdout)["members"]
        return {member["name"]: member["status"] for member in members}

    def delete(self):
        """The agent must end by itself after the hook, as SIGTERM would not let it leave."""
        hook = self.exec(CONTAINER["lifecycle"]["preStop"]["exec"]["command"])
        assert hook.returncode == 0, hook.stdout
        assert self.process.wait(POD["terminationGracePeriodSeconds"]) == 0
        self.machine.close()


class Kubelet:
    """Gives each pod a new address, and answers the name of the headless service."""

    def __init__(self, cluster, image, ipv6):
        self.cluster, self.directory, self.image, self.ipv6 = cluster, cluster.directory, image, ipv6
        self.pods, self.starts = [], []
        self.hosts = self.directory / "hosts"
        self.hosts.touch()
        server = self.new_machine()
        (image / "etc/resolv.conf").write_text(f"search {DOMAIN}\nnameserver {server.ip}\noptions ndots:5\n")
        for place in ("proc", CONTAINER["volumeMounts"][0]["mountPath"].lstrip("/")):
            (image / place).mkdir(parents=True)
        self.dns = subprocess.Popen([*server.prefix, "dnsmasq", "--no-daemon", "--log-facility=/dev/null", "--conf-file=/dev/null",
                                     "--no-resolv", "--no-hosts", "--local=/#/", f"--addn-hosts={self.hosts}"])
        wait_until("dnsmasq listens", lambda: ":53" in server.run("ss", "-lun"))

    def new_machine(self):
        number = 11 + len(self.cluster.machines)
        machine = Machine(self.cluster.switch, number)
        self.cluster.machines.append(machine)
        if self.ipv6:
            machine.ip = f"fd77::{number}"
            machine.run("ip", "-4", "address", "flush", "dev", "eth0")
            machine.run("ip", "address", "add", f"{machine.ip}/64", "dev", "eth0", "nodad")
        return machine

    def publish(self, pods):
        named = [pod for pod in pods if SERVICE["spec"].get("publishNotReadyAddresses") or pod.passes("readinessProbe")]
        self.hosts.write_text("".join(f"{pod.machine.ip} {SERVICE['metadata']['name']}.{DOMAIN}\n" for pod in named))
        self.dns.send_signal(signal.SIGHUP)

    def close(self):
        # A process that has changed its user no longer dies with its parent.
        for parent in (pod.process.pid for pod in self.pods if pod.process.poll() is None):
            for child in Path(f"/proc/{parent}/task/{parent}/children").read_text().split():
                os.kill(int(child), signal.SIGKILL)
        for process in (self.dns, *(pod.process for pod in self.pods)):
            process.kill()
            process.wait()
        for log in self.directory.glob("hearsay-*.log"):
            print(f"---- {log.name} ----\n{log.read_text()}")


@pytest.fixture
def image(network_cluster, package):
    """The files of the image, made as the Containerfile makes them."""
    machine = Machine(network_cluster.switch, 100)
    network_cluster.machines.append(machine)
    debian = Debian(base_for(package), machine, network_cluster.directory / "debian", systemd=False)
    try:
        debian.install(package)
        shutil.copy(ROOT / "packaging/container/gather", debian.path("/tmp"))
        debian.sh("/tmp/gather /image")
        return shutil.copytree(debian.path("/image"), network_cluster.directory / "image", symlinks=True)
    finally:
        debian.close()


@pytest.fixture(params=["IPv4", "IPv6"])
def kubelet(network_cluster, image, request):
    made = Kubelet(network_cluster, image, request.param == "IPv6")
    yield made
    made.close()


@pytest.mark.long
@pytest.mark.timeout(900)  # the first test may have to install Debian
def test_pods_find_each_other_and_are_replaced_without_a_failure(kubelet):
    names = [f"{SET['metadata']['name']}-{number}" for number in range(SET["spec"]["replicas"])]
    pods = [Pod(kubelet, name) for name in names]

    def agree(expected):
        wait_until(f"all see {expected}", lambda: all(pod.members() == expected for pod in pods), within=120)
        wait_until("all are ready", lambda: all(pod.passes("readinessProbe") for pod in pods))

    wait_until("it lives", lambda: pods[0].passes("livenessProbe"))
    assert not pods[0].passes("readinessProbe")  # the service has no addresses yet
    kubelet.publish(pods)
    agree(dict.fromkeys(names, "alive"))
    assert pods[-1].exec(["hearsay", "tags", "--set", "kept=yes"]).returncode == 0

    pods.pop().delete()
    agree(dict.fromkeys(names, "alive") | {names[-1]: "left"})
    pods.append(Pod(kubelet, names[-1]))
    kubelet.publish(pods)
    agree(dict.fromkeys(names, "alive"))
    assert pods[-1].exec(["hearsay", "tags"]).stdout == "kept=yes\n"
    assert all("failed hearsay-" not in pod.log.read_text() for pod in pods)
