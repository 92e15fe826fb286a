"""The settings, from a configuration file or from flags. Both become the same tables, which are checked in one place.

Functions raise ValueError for a wrong setting, and OSError for a file that cannot be used.
"""
import codecs
import difflib
import os
import re
import ssl
import tomllib
from collections import Counter
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from hearsay_failover.messages import option

Table = dict[str, Any]
FILE_BYTES_MAX = 1 << 20
GROUPS_MAX = 16  # the elections of an agent
REDIS_PORT, WATCHDOG_PORT = 6379, 26380
PATIENCE_SECONDS = 10
MAX_LAG_SECONDS = 10
HOST = r"[\w.-]+|\[?[\w:.%]+]?"
TEXT, TEXTS, NUMBER, SECONDS = "a text in quotes", "a list of texts", "a whole number", "a number of seconds"
COUNT, PORT, PORTS = "a whole number above 0", "a port number", "a table of port numbers"
HOSTS = 'a table of host names without ports, such as { n1 = "redis1.example.com" }'
SWITCH, SENTINEL_TABLE, GROUP_TABLES = "true or false", "one table: [sentinel]", "tables: [[group]]"
LOGIN_KEYS = dict.fromkeys(("user", "password", "password_file", "tls_ca_file", "tls_cert_file", "tls_key_file"), TEXT)
GROUP_KEYS = LOGIN_KEYS | {"name": TEXT, "members": TEXTS, "wait": NUMBER, "port": PORT, "ports": PORTS, "hosts": HOSTS,
                           "watchdog_port": PORT, "silence": SECONDS, "patience": SECONDS, "max_lag": SECONDS,
                           "quorum": COUNT, "parallel_syncs": COUNT, "wait_for_restart": SWITCH}
SENTINEL_KEYS = LOGIN_KEYS | {"listen": TEXTS, "tls_listen": TEXTS}
TOP_KEYS = {"agent": TEXT, "token_file": TEXT, "sentinel": SENTINEL_TABLE, "group": GROUP_TABLES}
KINDS: Table = {
    TEXT: lambda value: isinstance(value, str),
    TEXTS: lambda value: isinstance(value, list) and all(map(KINDS[TEXT], value)),
    SWITCH: lambda value: type(value) is bool,
    NUMBER: lambda value: type(value) is int,
    COUNT: lambda value: type(value) is int and value > 0,
    SECONDS: lambda value: type(value) in (int, float) and value >= 0,
    PORT: lambda value: type(value) is int and 0 < value < 65536,
    PORTS: lambda value: isinstance(value, dict) and all(map(KINDS[PORT], value.values())),
    HOSTS: lambda value: isinstance(value, dict) and all(
        isinstance(host, str) and re.fullmatch(HOST, host) and host.count(":") != 1 for host in value.values()),
    SENTINEL_TABLE: lambda value: isinstance(value, dict),
    GROUP_TABLES: lambda value: isinstance(value, list) and all(isinstance(table, dict) for table in value),
}


@dataclass(frozen=True)
class Login:
    password: str = ""
    user: str = ""  # of the ACL; empty: the default one
    tls: ssl.SSLContext | None = None


@dataclass(frozen=True)
class Group:
    name: str
    members: dict[str, int]  # with the port of each one's server
    wait: int
    login: Login = Login()
    hosts: dict[str, str] = field(default_factory=dict)  # by member
    silence: float | None = None  # None: until the member is declared failed
    patience: float = PATIENCE_SECONDS
    max_lag: float = MAX_LAG_SECONDS
    wait_for_restart: bool = False
    quorum: int | None = None
    parallel_syncs: int = 1
    watchdog_port: int = WATCHDOG_PORT

    @property
    def election(self) -> str:
        return election_name(self.name)

    @property
    def down_after(self) -> float:
        """What corresponds to Sentinel's down-after-milliseconds. `patience` may be infinite."""
        return min(self.silence or self.patience, 1e6)


@dataclass(frozen=True)
class SentinelSettings:
    listen: list[tuple[str, int, ssl.SSLContext | None]]
    user: str
    password: str


@dataclass(frozen=True)
class AgentSettings:
    address: str = os.environ.get("HEARSAY_HTTP_ADDR", "127.0.0.1:7980")
    token_file: str = os.environ.get("HEARSAY_HTTP_TOKEN_FILE", "")


@dataclass(frozen=True)
class Settings:
    agent: AgentSettings
    groups: list[Group]
    sentinel: SentinelSettings | None

    def prefix_of(self, group: Group) -> str:
        """For its messages."""
        return f"{group.name}: " if len(self.groups) > 1 else ""


def read_text(file: str | Path) -> str:
    """Also as Windows saves it."""
    try:
        with open(file, "rb") as stream:
            data = stream.read(FILE_BYTES_MAX + 1)
    except OSError as error:
        raise OSError(f"cannot read {file}: {error.strerror}") from error
    if len(data) > FILE_BYTES_MAX:
        raise OSError(f"{file} is larger than 1 MiB; is it the right file?")
    try:
        text = data.decode("utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig")
    except UnicodeDecodeError:
        text = "\0"
    if "\0" in text:
        raise OSError(f"{file} is not text in UTF-8; save it as UTF-8")
    return re.sub("\r\n?", "\n", text)


@contextmanager
def inside(place: str) -> Iterator[None]:
    try:
        yield
    except ValueError as error:
        raise ValueError(f"{place}: {error}") from error


def advice_for_key(key: str, keys: dict[str, str]) -> str:
    if key in TOP_KEYS:
        return "move it above the first table"
    if key in GROUP_KEYS:
        return "it belongs in a [[group]]"
    similar = difflib.get_close_matches(key.lower()[:100], keys, 1, 0.7)
    return f"did you mean {similar[0]}?" if similar else f"use {', '.join(keys)}"


def checked(table: Table, keys: dict[str, str], directory: Path) -> Table:
    """The table, with its files relative to the directory."""
    for key, value in table.items():
        if key not in keys:
            raise ValueError(f"there is no key {key[:100]} here; {advice_for_key(key, keys)}")
        if not KINDS[keys[key]](value):
            raise ValueError(f"{option(key)} must be {keys[key]}")
    return {key: str(directory / value) if key.endswith("_file") else value for key, value in table.items()}


def require(table: Table, *pairs: tuple[str, str]) -> None:
    for key, needed in pairs:
        if table.get(key) and not table.get(needed):
            raise ValueError(f"{option(key)} needs {option(needed)}")


def repeated(values: Iterable[str]) -> str | None:
    return next((value for value, times in Counter(values).items() if times > 1), None)


def password_of(table: Table) -> str:
    if "password" in table and "password_file" in table:
        raise ValueError("give either password or password_file")
    if "password_file" in table:
        return read_text(table["password_file"]).rstrip("\n")
    return str(table.get("password", ""))


def make_tls(table: Table, is_server: bool) -> ssl.SSLContext:
    """As in Redis, the other side's certificate must be of the authority, and may have any name."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if is_server else ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    files = authority, certificate, key = [table.get(f"tls_{part}_file") for part in ("ca", "cert", "key")]
    given = [str(file) for file in files if file]
    for file in given:
        read_text(file)  # OpenSSL does not say which one it cannot read
    try:
        if authority:
            context.load_verify_locations(authority)
            context.verify_mode = ssl.CERT_REQUIRED
        if certificate:
            context.load_cert_chain(certificate, key, password="")
    except OSError as error:
        raise OSError(f"cannot use {', '.join(given)} for TLS: {error}; "
                      "they must be PEM files without a passphrase") from error
    return context


def make_login(table: Table) -> Login:
    require(table, ("tls_cert_file", "tls_ca_file"), ("tls_key_file", "tls_cert_file"))
    tls = make_tls(table, is_server=False) if "tls_ca_file" in table else None
    return Login(password_of(table), table.get("user", ""), tls)


def ports_by_member(table: Table) -> dict[str, int]:
    members, ports = sorted(table["members"]), table.get("ports", {})
    if odd := [member for member in members if not member.strip() or "," in member]:
        raise ValueError(f'"{odd[0]}" is not the name of a member; write for example members = ["n1", "n2", "n3"]')
    if twice := repeated(members):
        raise ValueError(f"{twice} is named twice; is another member missing?")
    if unknown := ports.keys() - set(members):
        raise ValueError(f"ports names {min(unknown)}, which is not among the members")
    return {member: ports.get(member, table.get("port", REDIS_PORT)) for member in members}


def hosts_by_member(table: Table, ports: dict[str, int]) -> dict[str, str]:
    hosts = {member: host.strip("[]") for member, host in table.get("hosts", {}).items()}
    if twice := repeated(join_address(hosts[member].lower(), ports[member]) for member in hosts.keys() & ports.keys()):
        raise ValueError(f"hosts gives two members the address {twice}; each needs a server of its own")
    if local := {host.lower() for host in hosts.values()} & {"localhost", "0.0.0.0", "::", "127.0.0.1", "::1"}:
        raise ValueError(f"hosts has {min(local)}, which means another machine to every client; use a name of its own")
    return hosts


def make_group(table: Table, directory: Path = Path()) -> Group:
    table = checked(table, GROUP_KEYS, directory)
    name, silence = table.get("name", "redis"), table.get("silence")
    if not re.fullmatch(r"[\w.:-]{1,55}", name, re.ASCII):
        raise ValueError(f"{option('name')} must have 1 to 55 letters, digits, '-', '_', '.' or ':'")
    if not table.get("members") or "wait" not in table:
        raise ValueError(f"name the members that run a server, and give {option('wait')}: their min-replicas-to-write")
    members, wait = ports_by_member(table), table["wait"]
    if not 0 <= wait < len(members):
        raise ValueError(f"{len(members)} servers cannot confirm a write {wait} times; "
                         f"choose {option('wait')} 0 to {len(members) - 1}")
    patience = table.get("patience", max(PATIENCE_SECONDS, silence or 0))
    if silence is not None and not 1 <= silence <= min(patience, 600):
        raise ValueError(f"{option('silence')} must be 1 to 600 seconds, and no more than {option('patience')}")
    if not 1 <= table.get("max_lag", MAX_LAG_SECONDS) <= 6000:
        raise ValueError(f"{option('max_lag')} must be 1 to 6000 seconds")
    hosts = hosts_by_member(table, members)
    plain = {key: table[key] for key in ("max_lag", "wait_for_restart", "quorum", "parallel_syncs", "watchdog_port")
             if key in table}
    return Group(name, members, wait, make_login(table), hosts, silence, patience, **plain)


def split_address(address: str) -> tuple[str, int]:
    host, _, port = address.rpartition(":")
    if not re.fullmatch(HOST, host) or not port.isdecimal() or not 0 < int(port) < 65536:
        raise ValueError(f'"{address}" is not an address with a port; write IP:PORT')
    return host.strip("[]"), int(port)


def join_address(host: str, port: int) -> str:
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


def make_sentinel(table: Table, directory: Path = Path()) -> SentinelSettings:
    table = checked(table, SENTINEL_KEYS, directory)
    require(table, ("tls_listen", "tls_cert_file"))
    require(table, *((f"tls_{part}_file", "tls_listen") for part in ("ca", "cert", "key")))
    password = password_of(table)
    if not password and table.keys() & {"user", "password", "password_file"}:
        raise ValueError("the password for Sentinel's clients is empty or missing")
    tls = make_tls(table, is_server=True) if table.get("tls_listen") else None
    listen = [(*split_address(address), context) for key, context in (("listen", None), ("tls_listen", tls))
              for address in table.get(key, [])]
    if not listen:
        raise ValueError('add listen = ["0.0.0.0:26379"], or tls_listen')
    return SentinelSettings(listen, table.get("user", "default"), password)


def make_settings(table: Table, directory: Path) -> Settings:
    table, groups = checked(table, TOP_KEYS, directory), []
    if not 0 < len(table.get("group", [])) <= GROUPS_MAX:
        raise ValueError(f"it needs 1 to {GROUPS_MAX} tables [[group]]")
    for number, group in enumerate(table["group"], 1):
        with inside(f"[[group]] {group.get('name', number)}"):
            groups.append(make_group(group, directory))
    servers = [f"{member}:{port}" for group in groups for member, port in group.members.items()]
    for what, values in (("name", [service_name(group.name).lower() for group in groups]),
                         ("watchdog_port", [str(group.watchdog_port) for group in groups]),
                         ("server", servers)):
        if twice := repeated(values):
            raise ValueError(f"two groups have the {what} {twice}; give each its own")
    with inside("[sentinel]"):
        sentinel = make_sentinel(table["sentinel"], directory) if "sentinel" in table else None
    if sentinel and (both := {port for _, port, _ in sentinel.listen} & {group.watchdog_port for group in groups}):
        raise ValueError(f"[sentinel] listens on {min(both)}, which is a group's watchdog_port; "
                         "choose another watchdog_port")
    if "agent" in table:
        with inside("agent"):
            split_address(table["agent"])
    agent = AgentSettings(table.get("agent", AgentSettings.address), table.get("token_file", AgentSettings.token_file))
    if agent.token_file:
        read_text(agent.token_file)
    return Settings(agent, groups, sentinel)


def election_name(group: str) -> str:
    return f"{group}-failover"


def service_name(group: str) -> str:
    """Sentinel allows more in a name than DNS does."""
    return re.sub("[.:]", "-", group)


def read_settings(file: Path) -> Settings:
    text = read_text(file)
    with inside(str(file)):
        if re.search(r"^[ \t]*sentinel[ \t]+monitor\s", text, re.M | re.I):
            raise ValueError("this is a configuration of Sentinel; convert it with --from-sentinel")
        try:
            return make_settings(tomllib.loads(text), file.parent)
        except tomllib.TOMLDecodeError as error:
            is_typeset = re.search("[\u00a0\u2018-\u201e]", text)
            advice = "; replace curly quotes and non-breaking spaces with plain ones" if is_typeset else ""
            raise ValueError(f"{error}{advice}") from error
