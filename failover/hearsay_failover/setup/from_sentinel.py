"""--from-sentinel: turns a sentinel.conf into this program's configuration.

Each directive is carried over, or is Sentinel's own bookkeeping, or is named with the reason why it is left out. What would
let more clients in than before is refused. The servers say what the file does not.
"""
import glob
import hashlib
import json
import re
import socket
from collections import defaultdict
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

from hearsay_failover.agent.group import Agent
from hearsay_failover.processes import can_bind
from hearsay_failover.servers.quoting import split_words
from hearsay_failover.servers.server import NOBODY, Address, Server, advice_for
from hearsay_failover.settings import GROUPS_MAX, WATCHDOG_PORT, Table, inside, join_address, make_login, make_settings, read_text

INCLUDES_MAX = 100
# With the number of arguments that each needs. 0: one or more.
CARRIED = {"port": 1, "tls-port": 1, "bind": 0, "protected-mode": 1, "requirepass": 1, "user": 0, "aclfile": 1, "dir": 1,
           "tls-replication": 1, "tls-auth-clients": 1, "tls-ca-cert-file": 1, "tls-cert-file": 1, "tls-key-file": 1,
           "tls-client-cert-file": 1, "tls-client-key-file": 1, "sentinel monitor": 4, "sentinel known-replica": 3, "sentinel known-slave": 3,
           "sentinel down-after-milliseconds": 2, "sentinel auth-pass": 2, "sentinel auth-user": 2}
BOOKKEEPING = ("myid", "current-epoch", "config-epoch", "leader-epoch", "known-sentinel", "latency-tracking-info-percentiles")
LEFT_OUT = {
    "systemd runs the program, and keeps its log": ("daemonize", "supervised", "pidfile", "logfile", "loglevel", "syslog-enabled"),
    "all replicas follow at once, and a failover never gives up": ("parallel-syncs", "failover-timeout"),
    "run the script from an [[on]] table of the agent, with leader = NAME": ("notification-script", "client-reconfig-script"),
    "clients are told the IP addresses of the members": ("announce-ip", "announce-port", "announce-hostnames", "resolve-hostnames"),
    "the agents protect the election": ("sentinel-user", "sentinel-pass"),
}
REFUSED = {"rename-command": "renamed commands are not supported; restrict them with an ACL instead",
           "tls-ca-cert-dir": "put the authorities into one file, and name it with tls-ca-cert-file"}


def toml_value(value: Any) -> str:
    if isinstance(value, dict):
        return "{ " + ", ".join(f"{toml_value(key)} = {one}" for key, one in value.items()) + " }"
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")


def toml_table(head: str, table: Table) -> str:
    return f"\n{head}\n" + "".join(f"{key} = {toml_value(value)}\n" for key, value in table.items())


class SentinelConf:
    """Methods raise ValueError or OSError."""

    def __init__(self, file: Path):
        self.lines: dict[str, list[list[str]]] = defaultdict(list)  # the arguments, by directive
        self.left_out: dict[str, str] = {}  # the reason, by directive
        self.directory, self.files = file.resolve().parent, 0
        self.read(file)
        if acl := self.file("aclfile"):
            self.read(Path(acl))

    def read(self, file: Path) -> None:
        self.files += 1
        if self.files > INCLUDES_MAX:
            raise OSError(f"{file} includes itself, or there are more than {INCLUDES_MAX} files")
        for number, line in enumerate(map(str.strip, read_text(file).split("\n")), 1):
            if line and not line.startswith("#"):
                with inside(f"{file}, line {number}"):
                    self.take(split_words(line))

    def take(self, words: list[str]) -> None:
        length = 2 if words[0].lower() == "sentinel" else 1
        directive, arguments = " ".join(words[:length]).lower(), words[length:]
        short = directive.removeprefix("sentinel ")
        if short in REFUSED:
            raise ValueError(REFUSED[short])
        if directive == "include" and len(arguments) == 1:
            pattern = str(self.directory / arguments[0])
            for file in sorted(glob.glob(pattern)) if "*" in pattern else [pattern]:
                self.read(Path(file))
        elif directive in CARRIED:
            if not arguments or CARRIED[directive] not in (0, len(arguments)):
                raise ValueError(f"{directive} needs {CARRIED[directive] or 'some'} arguments")
            at = {"port": 0, "tls-port": 0, "monitor": 2, "known-replica": 2, "known-slave": 2, "down-after-milliseconds": 1}.get(short)
            if at is not None and not arguments[at].isdecimal():
                raise ValueError(f"{arguments[at]} is not a number")
            self.lines[directive.replace("slave", "replica")].append(arguments)
        elif short not in BOOKKEEPING:
            self.left_out[directive[:100]] = next((why for why, names in LEFT_OUT.items() if short in names), "there is no such setting")

    def value(self, directive: str, default: str = "") -> str:
        return self.lines[directive][-1][0] if self.lines[directive] else default

    def file(self, directive: str) -> str:
        return self.value(directive) and str(self.directory / self.value("dir") / self.value(directive))

    def of_group(self, name: str, directive: str) -> list[list[str]]:
        return [arguments[1:] for arguments in self.lines[f"sentinel {directive}"] if arguments[0] == name]

    def clients_login(self) -> Table:
        """An ACL line for the default user overrides requirepass."""
        password = self.value("requirepass")
        users = {"default": ["on", f">{password}" if password else "nopass", "+@all"]} | {name: rules for name, *rules in self.lines["user"]}
        active = {name: rules for name, rules in users.items() if "on" in map(str.lower, rules)}
        if len(active) != 1:
            raise ValueError(f"{len(active)} users can log in, and the port has one; in a copy of the file, turn all off but the clients' user")
        (user, rules), = active.items()
        known = {"#" + hashlib.sha256(password.encode()).hexdigest(): f">{password}"}
        secrets = {known.get(rule, rule) for rule in rules if rule.startswith((">", "#")) or rule.lower() == "nopass"}
        if len(secrets) != 1 or min(secrets).startswith("#"):
            raise ValueError(f"the user {user} needs exactly one readable password; in a copy of the file, write >PASSWORD in place of #HASH")
        if not {"+@all", "allcommands"} & set(rules) or any(rule.startswith("-") for rule in rules):
            self.left_out[f"the permissions of the user {user}"] = "a client that has logged in can also ask for SENTINEL FAILOVER"
        return {"user": "" if user == "default" else user, "password": min(secrets)[1:] if min(secrets).startswith(">") else ""}

    def port_table(self) -> Table:
        table = self.clients_login()
        binds = self.lines["bind"][-1] if self.lines["bind"] else ["*", "-::*"]
        if self.value("protected-mode").lower() == "yes" and not table["password"]:
            binds = ["127.0.0.1", "-::1"]
        hosts = [host for bind in binds for host in [{"*": "0.0.0.0", "::*": "::"}.get(bind.lstrip("-"), bind.lstrip("-"))]
                 if not bind.startswith("-") or can_bind(host)]
        for key, port in (("listen", int(self.value("port", "26379"))), ("tls_listen", int(self.value("tls-port", "0")))):
            table[key] = [join_address(host, port) for host in hosts if port]
        if table["tls_listen"]:
            table |= {"tls_cert_file": self.file("tls-cert-file"), "tls_key_file": self.file("tls-key-file")}
            if self.value("tls-auth-clients").lower() not in ("no", "optional"):
                table["tls_ca_file"] = self.file("tls-ca-cert-file")
        return {key: value for key, value in table.items() if value}

    def servers_login(self, name: str) -> Table:
        table = {key: value for key, directive in (("user", "auth-user"), ("password", "auth-pass")) for value, in self.of_group(name, directive)}
        if self.value("tls-replication").lower() == "yes":
            table["tls_ca_file"] = self.file("tls-ca-cert-file")
            for part in ("cert", "key"):
                table[f"tls_{part}_file"] = self.file(f"tls-client-{part}-file") or self.file(f"tls-{part}-file")
        return {key: value for key, value in table.items() if value}


def member_at(host: str, members: list[Table]) -> tuple[str, str]:
    """Its name and its IP address."""
    try:
        ips = {found[4][0] for found in socket.getaddrinfo(host, None)}
    except OSError:
        ips = set()
    known = [(member["name"], member["addr"].rpartition(":")[0].strip("[]")) for member in members if member["status"] not in ("failed", "left")]
    if found := [one for one in known if one[1] in ips] or [one for one in known if one[0] == host]:
        return found[0]
    if not ips or ips <= {"127.0.0.1", "::1"}:
        raise ValueError(f"{host} {'is a loopback address' if ips else 'does not resolve'}; in a copy of the file, write the member's IP address")
    raise ValueError(f"no member has the address {host}; start an agent there and let it join, or run SENTINEL RESET if that server is gone")


def find_servers(known: list[Address], login: Table, members: list[Table]) -> Iterator[tuple[str, int, int]]:
    """These servers, their primaries and their replicas: the member, port and min-replicas-to-write of each."""
    ports: dict[str, int] = {}
    while known:
        host, port = known.pop()
        name, ip = member_at(host, members)
        if ports.get(name, port) != port:
            raise ValueError(f"{name} runs two servers of this group; each needs a member of its own")
        if name in ports:
            continue
        ports[name], credentials = port, make_login(login)
        try:
            with closing(Server(name, ip, port, credentials)) as server:
                server.log_in()
                info, = server.call(("INFO", "replication"))
                yield name, port, int(server.setting("min-replicas-to-write"))
        except OSError as error:
            raise ValueError(f"the server on {name} cannot be used: {error.strerror or error}; {advice_for(error, port)}") from error
        others = re.findall(r"(?:\d:ip=|master_host:)([^,\s]+)(?:,port=|\s+master_port:)(\d+)", info)
        known += {(other, int(its_port)) for other, its_port in others} - {NOBODY}


def group_table(conf: SentinelConf, name: str, members: list[Table]) -> Table:
    login = conf.servers_login(name)
    known = [(host, int(port)) for host, port, *_ in conf.of_group(name, "monitor") + conf.of_group(name, "known-replica")]
    names, ports, waits = zip(*sorted(find_servers(known, login, members)))
    seconds = int([["30000"], *conf.of_group(name, "down-after-milliseconds")][-1][0]) / 1000
    silence = min(max(seconds, 1), 600)
    if silence != seconds:
        conf.left_out[f"the exact down-after-milliseconds of {name}"] = f"the nearest possible silence is {silence} s"
    table = {"name": name, "members": list(names)} | ({"port": ports[0]} if len(set(ports)) == 1 else {"ports": dict(zip(names, ports))})
    return table | {"wait": max(waits), "silence": silence, "patience": max(seconds, 1)} | login


def convert(file: Path, agent: Agent) -> tuple[str, list[str]]:
    """The configuration, and what it leaves out."""
    conf, groups = SentinelConf(file), []
    with inside(str(file)):
        names = sorted(name for name, *_ in conf.lines["sentinel monitor"])
        if not 0 < len(names) <= GROUPS_MAX:
            raise ValueError(f"it needs 1 to {GROUPS_MAX} lines `sentinel monitor`")
        if unknown := {name for directive, lines in conf.lines.items() if directive.startswith("sentinel ") for name, *_ in lines} - set(names):
            raise ValueError(f"there is no `sentinel monitor {min(unknown)}`")
        sentinel, members = conf.port_table(), agent.call("GET", "/v1/members")["members"]
        taken = {int(conf.value("port", "0")), int(conf.value("tls-port", "0"))}
        for name, port in zip(names, (port for port in range(WATCHDOG_PORT, 65536) if port not in taken)):
            with inside(name):
                groups.append(group_table(conf, name, members) | {"watchdog_port": port})
        make_settings({"sentinel": sentinel, "group": groups}, Path())
    top = {"agent": agent.address} | ({"token_file": str(Path(agent.token_file).resolve())} if agent.token_file else {})
    text = toml_table("# Converted from a configuration of Sentinel.", top) + toml_table("[sentinel]", sentinel)
    left_out = conf.left_out | {"the quorum": "a majority of the voters decides"}
    notes = [f"left out: {directive}: {why}" for directive, why in left_out.items()]
    notes += [f"{group['name']} has wait = 0, because its servers have no min-replicas-to-write; as with Sentinel, a failover can lose "
              "confirmed writes" for group in groups if not group["wait"]]
    return text.lstrip() + "".join(toml_table("[[group]]", group) for group in groups), notes
