"""--from-sentinel: turns a sentinel.conf into this program's configuration. The servers say what the file does not."""
import ipaddress
import json
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

from hearsay_failover.agent.client import Agent
from hearsay_failover.decisions.facts import NOBODY, Address
from hearsay_failover.decisions.setups import warn_of_size
from hearsay_failover.servers.addresses import resolve
from hearsay_failover.servers.errors import advice_for
from hearsay_failover.servers.info import parse_info, primary_in, replicas_in
from hearsay_failover.servers.protocol import Connection
from hearsay_failover.settings import (
    GROUPS_MAX, WATCHDOG_PORT, Login, Table, inside, make_login, make_settings, split_address)
from hearsay_failover.setup.sentinel_conf import OF_GROUPS, SentinelConf

Members = dict[str, str]  # the IP address of each that is up


def toml_value(value: Any) -> str:
    if isinstance(value, dict):
        return "{ " + ", ".join(f"{toml_value(key)} = {toml_value(item)}" for key, item in value.items()) + " }"
    return json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")


def toml_table(head: str, table: Table) -> str:
    return f"\n{head}\n" + "".join(f"{key} = {toml_value(value)}\n" for key, value in table.items())


def is_host_name(host: str) -> bool:
    """One that other machines can use."""
    with suppress(ValueError):
        ipaddress.ip_address(host)
        return False
    return host.lower() != "localhost"


def member_at(host: str, members: Members, here: str) -> str:
    ips = resolve(host)
    is_loopback = bool(ips) and all(ipaddress.ip_address(ip).is_loopback for ip in ips)
    if found := [name for name, ip in members.items() if ip in ips] or [name for name in members if name == host]:
        return found[0]
    if is_loopback and is_host_name(host):
        return here  # Debian gives a machine's own name a loopback address
    if is_loopback or not ips:
        raise ValueError(f"{host} {'is a loopback address' if ips else 'does not resolve'}; "
                         "in a copy of the file, write the member's IP address")
    raise ValueError(f"no member has the address {host}; start an agent there and let it join, "
                     "or run SENTINEL RESET if that server is gone")


def ask_server(name: str, address: Address, login: Login) -> tuple[int, list[Address]]:
    """Its min-replicas-to-write, and the addresses of its primary and its replicas."""
    try:
        with closing(Connection(address, login)) as server:
            server.log_in()
            info, wait = parse_info(server.call(("INFO", "replication"))[0]), server.setting("min-replicas-to-write")
    except OSError as error:
        raise ValueError(f"the server on {name} cannot be used: {error.strerror or error}; "
                         f"{advice_for(error, address[1])}") from error
    others = [primary_in(info), *((replica["ip"], int(replica["port"])) for replica in replicas_in(info))]
    return int(wait), [other for other in others if other and other != NOBODY]


def servers_table(conf: SentinelConf, group: str, members: Members, here: str) -> Table:
    """Of the servers in the file, their primaries and their replicas."""
    lines = conf.of_group(group, "monitor") + conf.of_group(group, "known-replica")
    known, login = [(host, int(port)) for host, port, *_ in lines], make_login(conf.servers_login(group))
    ports: dict[str, int] = {}
    hosts: dict[str, str] = {}
    waits = []
    while known:
        host, port = known.pop(0)
        name = member_at(host, members, here)
        if ports.get(name, port) != port:
            raise ValueError(f"{name} runs two servers of this group; each needs a member of its own")
        if is_host_name(host) and conf.value("sentinel announce-hostnames").lower() == "yes":
            hosts.setdefault(name, host)
        if name not in ports:
            ports[name] = port
            wait, others = ask_server(name, (members[name], port), login)
            waits.append(wait)
            known += others
    port_table: Table = {"port": port} if len(set(ports.values())) == 1 else {"ports": dict(sorted(ports.items()))}
    host_table = {"hosts": dict(sorted(hosts.items()))} if hosts else {}
    return {"members": sorted(ports), **port_table, **host_table, "wait": max(waits)}


def safeguards_table(conf: SentinelConf, group: str) -> Table:
    seconds = conf.number(group, "down-after-milliseconds", 30000) / 1000
    silence = min(max(seconds, 1), 600)
    if silence != seconds:
        conf.left_out[f"the exact down-after-milliseconds of {group}"] = f"the nearest possible silence is {silence} s"
    table: Table = {"silence": silence, "patience": max(seconds, 1), "max_lag": 10 * silence, "wait_for_restart": True}
    if (syncs := conf.number(group, "parallel-syncs", 1)) > 1:
        table["parallel_syncs"] = syncs
    majority = max(len(conf.of_group(group, "known-sentinel")) + 1, 3) // 2 + 1
    if (quorum := conf.number(group, "monitor", 0)) > majority:
        table["quorum"] = quorum
    else:
        conf.left_out[f"the quorum of {group}"] = ("the coordinator must reach a majority of the voters, and asks "
                                                   "their programs; set `quorum` to demand a fixed number")
    return table


def group_names(conf: SentinelConf) -> list[str]:
    names = sorted(name for name, *_ in conf.lines["sentinel monitor"])
    if not 0 < len(names) <= GROUPS_MAX:
        raise ValueError(f"it needs 1 to {GROUPS_MAX} lines `sentinel monitor`")
    for directive in OF_GROUPS:
        if unknown := {name for name, *_ in conf.lines[directive]} - set(names):
            if directive not in ("sentinel parallel-syncs", "sentinel known-sentinel"):  # which are harmless to lose
                raise ValueError(f"there is no `sentinel monitor {min(unknown)}`")
            conf.left_out[f"{directive} {min(unknown)}"] = "there is no such group"
    return names


def convert(file: Path, agent: Agent) -> tuple[str, list[str]]:
    """The configuration, and notes on what it leaves out."""
    conf, tables = SentinelConf(file), []
    with inside(str(file)):
        names, sentinel = group_names(conf), conf.port_table()
        members = {member["name"]: split_address(member["addr"])[0] for member in agent.read("/v1/members", "members")
                   if member["status"] not in ("failed", "left")}
        taken = {int(conf.value("port", "0")), int(conf.value("tls-port", "0"))}
        for name, port in zip(names, (port for port in range(WATCHDOG_PORT, 65536) if port not in taken)):
            with inside(name):
                tables.append({"name": name, **servers_table(conf, name, members, agent.own_name()),
                               **safeguards_table(conf, name), **conf.servers_login(name), "watchdog_port": port})
        settings = make_settings({"sentinel": sentinel, "group": tables}, Path())
    top = {"agent": agent.address} | ({"token_file": str(Path(agent.token_file).resolve())} if agent.token_file else {})
    text = toml_table("# Converted from a configuration of Sentinel.", top) + toml_table("[sentinel]", sentinel)
    notes = [f"left out: {directive}: {why}" for directive, why in conf.left_out.items()]
    notes.append("as with Sentinel, a primary that has exited gets `silence` to return with its last writes; "
                 "without `wait_for_restart`, it is replaced at once")
    for group in settings.groups:
        notes += [f"warning: {group.name}: {warning}" for warning in warn_of_size(group)]
        if not group.wait:
            notes.append(f"{group.name} has wait = 0, because its servers have no min-replicas-to-write; "
                         "as with Sentinel, a failover can lose confirmed writes")
    return text.lstrip() + "".join(toml_table("[[group]]", table) for table in tables), notes
