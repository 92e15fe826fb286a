"""The command line."""
import argparse
import sys
from pathlib import Path

from hearsay_failover import __version__, messages
from hearsay_failover.agent.client import Agent
from hearsay_failover.messages import log, printable
from hearsay_failover.service import serve
from hearsay_failover.settings import GROUP_KEYS, AgentSettings, Settings, make_group, make_sentinel, read_settings
from hearsay_failover.setup.check import check
from hearsay_failover.setup.from_sentinel import convert, toml_table

CONFIG = Path("/etc/hearsay/failover.toml")
# The flags for one group, each with its type, its value and its help.
GROUP_FLAGS: list[tuple[str, type, str, str]] = [
    ("--wait", int, "K", "the servers' min-replicas-to-write, and the clients' WAIT"),
    ("--name", str, "NAME", "for `hearsay leader` and DNS; the election is NAME-failover (default: redis)"),
    ("--port", int, "PORT", "of the servers (default: 6379)"),
    ("--password-file", str, "FILE", "the servers' requirepass and masterauth"),
    ("--user", str, "USER", "the ACL user whose password that is"),
    ("--tls-ca-file", str, "FILE", "use TLS, and trust the servers that this authority has signed"),
    ("--tls-cert-file", str, "FILE", "this program's certificate, for tls-auth-clients"),
    ("--tls-key-file", str, "FILE", "its key, if that is in another file"),
    ("--silence", float, "SECONDS", "until the primary's machine counts as lost (default: until its member fails)"),
    ("--patience", float, "SECONDS", "with a primary that hangs (default: 10)"),
    ("--max-lag", float, "SECONDS", "of unconfirmed writes that a failover may lose (default: 10)"),
    ("--watchdog-port", int, "PORT", "in the address of [[leader]] (default: 26380)"),
    ("--sentinel", str, "IP:PORT", "answer the clients of Sentinel here, such as 0.0.0.0:26379"),
    ("--sentinel-password-file", str, "FILE", "the password that those clients need"),
]


def print_elections(settings: Settings, voters: list[str]) -> None:
    if len(voters) in (0, 2) or len(voters) > 9 or len(set(voters)) < len(voters):
        raise ValueError("name three or five different members as voters, such as --print-elections n1,n2,n3")
    if (quorum := max(group.quorum or 0 for group in settings.groups)) > len(voters):
        raise ValueError(f"quorum is {quorum}, so name at least as many voters")
    for group in settings.groups:
        table = {"name": group.election, "voters": voters, "address": f"127.0.0.1:{group.watchdog_port}",
                 "stand": "while_listening"}
        print(toml_table("[[leader]]", table), end="")


def make_parser() -> argparse.ArgumentParser:
    words = argparse.ArgumentParser(
        prog="hearsay-failover",
        description="Replaces the primary of a group of Redis or Valkey servers when it fails.",
        usage="%(prog)s [--config FILE | MEMBER... --wait K [FLAG...]] [--check | --print-elections VOTERS]\n"
              "       %(prog)s --from-sentinel FILE",
        epilog="Exit status: 0 done, 1 failed, 2 wrong usage.")
    words.add_argument("--version", action="version", version=f"%(prog)s {__version__}")
    words.add_argument("--config", type=Path, metavar="FILE", help=f"the configuration (default: {CONFIG})")
    job = words.add_mutually_exclusive_group()
    job.add_argument("--check", action="store_true", help="only say what is wrong with the agent and the servers")
    job.add_argument("--print-elections", nargs="+", metavar="VOTERS",
                     help="print what the agent's configuration needs, for voters such as n1,n2,n3")
    job.add_argument("--from-sentinel", type=Path, metavar="FILE",
                     help="print the configuration that corresponds to this sentinel.conf")
    group = words.add_argument_group("one group, without a configuration file")
    group.add_argument("members", nargs="*", metavar="MEMBER", help="all members that run a server of the group")
    for flag, kind, value, meaning in GROUP_FLAGS:
        group.add_argument(flag, type=kind, metavar=value, help=meaning)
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
            text, notes = convert(given.from_sentinel, Agent(AgentSettings()))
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
