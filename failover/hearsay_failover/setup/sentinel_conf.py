"""Reads a sentinel.conf.

Each directive is carried over, or is Sentinel's own bookkeeping, or is named with the reason why it is left out. What
would let more clients in than before is refused.
"""
import glob
import hashlib
from collections import defaultdict
from pathlib import Path

from hearsay_failover.processes import can_bind
from hearsay_failover.servers.quoting import split_words
from hearsay_failover.settings import Table, inside, join_address, read_text

INCLUDES_MAX = 100
WILDCARDS = {"*": "0.0.0.0", "::*": "::"}
# With the number of arguments that each needs. 0: one or more.
OF_GROUPS = {"sentinel monitor": 4, "sentinel known-replica": 3, "sentinel known-slave": 3, "sentinel auth-pass": 2,
             "sentinel auth-user": 2, "sentinel down-after-milliseconds": 2, "sentinel parallel-syncs": 2,
             "sentinel known-sentinel": 0}
CARRIED = OF_GROUPS | {
    "port": 1, "tls-port": 1, "bind": 0, "protected-mode": 1, "requirepass": 1, "user": 0, "aclfile": 1, "dir": 1,
    "tls-replication": 1, "tls-auth-clients": 1, "tls-ca-cert-file": 1, "tls-cert-file": 1, "tls-key-file": 1,
    "tls-client-cert-file": 1, "tls-client-key-file": 1, "sentinel announce-hostnames": 1,
    "sentinel resolve-hostnames": 1}
# The arguments that are numbers.
NUMBERS = {"port": [0], "tls-port": [0], "monitor": [2, 3], "known-replica": [2], "known-slave": [2],
           "down-after-milliseconds": [1], "parallel-syncs": [1]}
BOOKKEEPING = ("myid", "current-epoch", "config-epoch", "leader-epoch", "latency-tracking-info-percentiles")
LEFT_OUT = {
    "systemd runs the program, and keeps its log": ("daemonize", "supervised", "pidfile", "logfile", "loglevel",
                                                    "syslog-enabled"),
    "a failover never gives up": ("failover-timeout",),
    "a restarted primary stays only if it has the newest data": ("master-reboot-down-after-period",
                                                                 "primary-reboot-down-after-period"),
    "run the script from an [[on]] table of the agent, with leader = NAME": ("notification-script",
                                                                             "client-reconfig-script"),
    "clients cannot change any setting": ("deny-scripts-reconfig",),
    "clients are told the addresses of the members, or their names in `hosts`": ("announce-ip", "announce-port"),
    "the agents protect the election": ("sentinel-user", "sentinel-pass"),
}
REFUSED = {"rename-command": "renamed commands are not supported; restrict them with an ACL instead",
           "tls-ca-cert-dir": "put the authorities into one file, and name it with tls-ca-cert-file"}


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
            if wrong := [arguments[at] for at in NUMBERS.get(short, []) if not arguments[at].isdecimal()]:
                raise ValueError(f"{wrong[0]} is not a number")
            self.lines[directive.replace("slave", "replica")].append(arguments)
        elif short not in BOOKKEEPING:
            reasons = (why for why, names in LEFT_OUT.items() if short in names)
            self.left_out[directive[:100]] = next(reasons, "there is no such setting")

    def value(self, directive: str, default: str = "") -> str:
        return self.lines[directive][-1][0] if self.lines[directive] else default

    def file(self, directive: str) -> str:
        return self.value(directive) and str(self.directory / self.value("dir") / self.value(directive))

    def of_group(self, name: str, directive: str) -> list[list[str]]:
        return [arguments[1:] for arguments in self.lines[f"sentinel {directive}"] if arguments[0] == name]

    def number(self, name: str, directive: str, default: int) -> int:
        lines = self.of_group(name, directive)
        return int(lines[-1][-1]) if lines else default

    def clients_login(self) -> Table:
        """An ACL line for the default user overrides requirepass."""
        password = self.value("requirepass")
        users = {"default": ["on", f">{password}" if password else "nopass", "+@all"]}
        users |= {name: rules for name, *rules in self.lines["user"]}
        active = {name: rules for name, rules in users.items() if "on" in map(str.lower, rules)}
        if len(active) != 1:
            raise ValueError(f"{len(active)} users can log in, and the port has one; "
                             "in a copy of the file, turn all off but the clients' user")
        (user, rules), = active.items()
        known = {"#" + hashlib.sha256(password.encode()).hexdigest(): f">{password}"}
        secrets = {known.get(rule, rule) for rule in rules if rule.startswith((">", "#")) or rule.lower() == "nopass"}
        if len(secrets) != 1 or min(secrets).startswith("#"):
            raise ValueError(f"the user {user} needs exactly one readable password; "
                             "in a copy of the file, write >PASSWORD in place of #HASH")
        if not {"+@all", "allcommands"} & set(rules) or any(rule.startswith("-") for rule in rules):
            why = "a client that has logged in can also ask for SENTINEL FAILOVER"
            self.left_out[f"the permissions of the user {user}"] = why
        secret, = secrets
        return {"user": "" if user == "default" else user, "password": secret[1:] if secret.startswith(">") else ""}

    def port_table(self) -> Table:
        table = self.clients_login()
        binds = self.lines["bind"][-1] if self.lines["bind"] else ["*", "-::*"]
        if self.value("protected-mode").lower() == "yes" and not table["password"]:
            binds = ["127.0.0.1", "-::1"]
        named = {bind: WILDCARDS.get(bind.lstrip("-"), bind.lstrip("-")) for bind in binds}
        hosts = [host for bind, host in named.items() if not bind.startswith("-") or can_bind(host)]
        for key, port in (("listen", self.value("port", "26379")), ("tls_listen", self.value("tls-port", "0"))):
            table[key] = [join_address(host, int(port)) for host in hosts if int(port)]
        if table["tls_listen"]:
            table |= {"tls_cert_file": self.file("tls-cert-file"), "tls_key_file": self.file("tls-key-file")}
            if self.value("tls-auth-clients").lower() not in ("no", "optional"):
                table["tls_ca_file"] = self.file("tls-ca-cert-file")
        return {key: value for key, value in table.items() if value}

    def servers_login(self, name: str) -> Table:
        table = {key: value for key, directive in (("user", "auth-user"), ("password", "auth-pass"))
                 for value, in self.of_group(name, directive)}
        if self.value("tls-replication").lower() == "yes":
            table["tls_ca_file"] = self.file("tls-ca-cert-file")
            for part in ("cert", "key"):
                table[f"tls_{part}_file"] = self.file(f"tls-client-{part}-file") or self.file(f"tls-{part}-file")
        return {key: value for key, value in table.items() if value}
