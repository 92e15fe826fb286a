"""The command line."""
import argparse
import sys
import time
from pathlib import Path
from threading import Thread

from hearsay_failover import __version__, messages
from hearsay_failover.setup.check import check_election, check_group
from hearsay_failover.coordinator import Coordinator
from hearsay_failover.setup.from_sentinel import convert, toml_table
from hearsay_failover.group_view import GroupView
from hearsay_failover.agent.group import Agent
from hearsay_failover.messages import Complaint, log, name_thread, printable
from hearsay_failover.processes import can_bind, exit_if_a_thread_fails, notify_systemd
from hearsay_failover.sentinel.port import start_sentinel_port
from hearsay_failover.settings import GROUP_KEYS, AgentSettings, Group, Settings, make_group, make_sentinel, read_settings
from hearsay_failover.supporter import Supporter
from hearsay_failover.watchdog import Watchdog

CONFIG = Path("/etc/hearsay/failover.toml")
ROUND_SECONDS = 0.1


def serve_group(group: Group, agent: Agent, watchdog: Watchdog, prefix: str) -> None:
    name_thread(prefix)
    coordinator, complaint, supporter = None, Complaint(), Supporter(GroupView(group, agent))
    supporter.view.start(supporter.name_primary)
    with complaint:
        check_election(group, agent)
    while True:
        watchdog.feed()
        with complaint:
            term = agent.term()
            if coordinator and coordinator.term != term:
                log(f"term {coordinator.term} is over")
                coordinator.close()
                coordinator = None
            if term and not coordinator:
                log(f"this program coordinates in term {term}")
                coordinator, supporter.offer_after = Coordinator(group, agent, term), 0
            if coordinator:
                coordinator.round()
            else:
                supporter.offer_relief()
        time.sleep(ROUND_SECONDS if coordinator else 3 * ROUND_SECONDS)


def prefix_of(group: Group, settings: Settings) -> str:
    return f"{group.name}: " if len(settings.groups) > 1 else ""


def serve(settings: Settings) -> None:
    exit_if_a_thread_fails()
    if settings.sentinel:
        start_sentinel_port(settings, settings.sentinel)
    watchdogs = [Watchdog(group.watchdog_port) for group in settings.groups]
    log(f"watching {', '.join(group.name for group in settings.groups)}")
    for group, watchdog in zip(settings.groups, watchdogs):
        Thread(target=serve_group, args=(group, Agent(settings.agent, group.name), watchdog, prefix_of(group, settings)), daemon=True).start()
    while True:
        if not any(watchdog.is_hungry for watchdog in watchdogs):
            notify_systemd("READY=1\nWATCHDOG=1")
        time.sleep(1)


def check(settings: Settings) -> bool:
    foreign = [host for host, _, _ in settings.sentinel.listen if not can_bind(host)] if settings.sentinel else []
    for host in foreign:
        log(f"cannot listen on {host} for Sentinel's clients; use an address of this machine")
    is_well = not foreign
    for group in settings.groups:
        name_thread(prefix_of(group, settings))
        agent = Agent(settings.agent, group.name)
        faults = check_group(group, agent)
        for fault in faults:
            log(fault)
        if not faults:
            print(f"{group.name}: the agent and the servers on {', '.join(group.members)} have all that a failover needs")
            if not agent.coordinator()[0]:
                print(f"{group.name}: nobody coordinates now, so nothing fails over; the service must run, and a majority of the voters")
        is_well = is_well and not faults
    return is_well


def print_elections(settings: Settings, voters: list[str]) -> None:
    if len(voters) in (0, 2) or len(voters) > 9 or len(set(voters)) < len(voters):
        raise ValueError("name three or five different members as voters, such as --print-elections n1,n2,n3")
    for group in settings.groups:
        print(toml_table("[[leader]]", {"name": Agent(settings.agent, group.name).election, "voters": voters,
                                        "address": f"127.0.0.1:{group.watchdog_port}", "stand": "while_listening"}), end="")


def make_parser() -> argparse.ArgumentParser:
    words = argparse.ArgumentParser(description="Replaces the primary of a group of Redis or Valkey servers when it fails.",
                                    usage="%(prog)s [--config FILE | MEMBER... --wait K [FLAG...]] [--check | --print-elections VOTERS]\n"
                                          "       %(prog)s --from-sentinel FILE", epilog="Exit status: 0 done, 1 failed, 2 wrong usage.")
    words.add_argument("--version", action="version", version=f"hearsay-failover {__version__}")
    words.add_argument("--config", type=Path, metavar="FILE", help=f"the configuration (default: {CONFIG})")
    job = words.add_mutually_exclusive_group()
    job.add_argument("--check", action="store_true", help="only say what is wrong with the agent and the servers")
    job.add_argument("--print-elections", nargs="+", metavar="VOTERS", help="print what the agent's configuration needs, for voters such as n1,n2,n3")
    job.add_argument("--from-sentinel", type=Path, metavar="FILE", help="print the configuration that corresponds to this sentinel.conf")
    one = words.add_argument_group("one group, without a configuration file")
    one.add_argument("members", nargs="*", metavar="MEMBER", help="all members that run a server of the group")
    one.add_argument("--wait", type=int, metavar="K", help="the servers' min-replicas-to-write, and the clients' WAIT")
    one.add_argument("--name", help="for `hearsay leader` and DNS; the election is NAME-failover (default: redis)")
    one.add_argument("--port", type=int, help="of the servers (default: 6379)")
    one.add_argument("--password-file", metavar="FILE", help="the servers' requirepass and masterauth")
    one.add_argument("--user", help="the ACL user whose password that is")
    one.add_argument("--tls-ca-file", metavar="FILE", help="use TLS, and trust the servers that this authority has signed")
    one.add_argument("--tls-cert-file", metavar="FILE", help="this program's certificate, for tls-auth-clients")
    one.add_argument("--tls-key-file", metavar="FILE", help="its key, if that is in another file")
    one.add_argument("--silence", type=float, metavar="SECONDS", help="after which the primary's machine counts as lost (default: when its member fails)")
    one.add_argument("--patience", type=float, metavar="SECONDS", help="with a primary that hangs (default: 10)")
    one.add_argument("--watchdog-port", type=int, metavar="PORT", help="in the address of [[leader]] (default: 26380)")
    one.add_argument("--sentinel", metavar="IP:PORT", help="answer the clients of Sentinel here, such as 0.0.0.0:26379")
    one.add_argument("--sentinel-password-file", metavar="FILE", help="the password that those clients need")
    return words


def split_names(words: list[str]) -> list[str]:
    return " ".join(words).replace(",", " ").split()


def settings_from_flags(words: argparse.ArgumentParser, given: argparse.Namespace) -> Settings | None:
    """None: no flag describes a group."""
    group = {key: value for key, value in vars(given).items() if key in GROUP_KEYS and value not in (None, [])}
    if given.sentinel_password_file is not None and given.sentinel is None:
        words.error("--sentinel-password-file needs --sentinel")
    if sum(map(bool, (group or given.sentinel is not None, given.config, given.from_sentinel))) > 1:
        words.error("give only one of these: --config, --from-sentinel, or the flags of a group")
    if not group and given.sentinel is None:
        return None
    password = {} if given.sentinel_password_file is None else {"password_file": given.sentinel_password_file}
    try:
        return Settings(AgentSettings(), [make_group(group | {"members": split_names(given.members)})],
                        None if given.sentinel is None else make_sentinel({"listen": [given.sentinel]} | password))
    except ValueError as error:
        words.error(printable(str(error)))


def main() -> None:
    words = make_parser()
    given = words.parse_args()
    try:
        settings = settings_from_flags(words, given)
        messages.names_keys = not settings
        if given.from_sentinel:
            text, notes = convert(given.from_sentinel, Agent(AgentSettings(), ""))
            print(text, end="", flush=True)
            for note in notes:
                log(note)
            return
        if not settings and not given.config and not CONFIG.exists():
            words.error(f"there is no {CONFIG}; write it, or name the members and --wait")
        settings = settings or read_settings(given.config or CONFIG)
        if given.print_elections:
            print_elections(settings, split_names(given.print_elections))
        elif given.check:
            sys.exit(0 if check(settings) else 1)
        else:
            serve(settings)
    except (OSError, ValueError) as error:
        sys.exit(printable(str(error)))
    except KeyboardInterrupt:
        sys.exit(130)
