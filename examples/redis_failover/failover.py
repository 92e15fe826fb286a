#!/usr/bin/python3
"""Replaces the primary of a group of Redis or Valkey servers when it fails (docs/failover.md).

Run it beside each voter's agent. The voters elect one of these programs, which then coordinates all servers:

  coordinator.py    decides who is the primary
  redis_server.py   talks to a server
  local_agent.py    talks to hearsay
  sentinel_*.py     answer the clients of Sentinel
  watchdog.py       gives the lease back if this program hangs
"""
import argparse
import codecs
import ssl
import sys
import time
from contextlib import closing
from pathlib import Path

from coordinator import CANNOT_SAVE, Coordinator, Group, log
from local_agent import Agent
from redis_server import ALLOW_COMMANDS, Login, Server, cure_for
from sentinel_port import start_sentinel_port
from watchdog import Watchdog

ROUND_SECONDS = 0.1


def read_password(file: Path) -> str:
    """Also as Windows saves it."""
    data = file.read_bytes()
    try:
        return data.decode("utf-16" if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8-sig").rstrip("\r\n")
    except UnicodeDecodeError as error:
        raise OSError(f"{file} is no text; save it as UTF-8") from error


def make_tls(authority: str, certificate: str | None, key: str | None) -> ssl.SSLContext:
    """As between Redis servers, the certificate must be of this authority, and may have any name."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    try:
        context.load_verify_locations(authority)
        if certificate:
            context.load_cert_chain(certificate, key, password="")
    except OSError as error:
        raise OSError(f"cannot use {', '.join(filter(None, (authority, certificate, key)))} for TLS: {error}") from error
    return context


def check(group: Group, agent: Agent, watchdog_port: int) -> list[str]:
    """What is wrong with the election and with the servers."""
    agent.standing()
    faults = []
    if not agent.stands_on(watchdog_port):
        faults.append(f'the [[leader]] {agent.election} needs address = "127.0.0.1:{watchdog_port}" (--watchdog-port) and stand = "while_listening"')
    for name in group.members:
        try:
            with closing(Server(name, agent.ip_of(name), group.port, group.login)) as server:
                server.log_in()
                if missing := server.missing_commands():
                    version = "; functions need version 7 or later" if "FCALL_RO" in missing else ""
                    faults.append(f"{name}: it lacks {', '.join(missing)}; {ALLOW_COMMANDS}{version}")
                    continue
                if not server.look().can_save:
                    faults.append(f"{name}: it {CANNOT_SAVE}")
                faults += [f"{name}: {fault}" for fault in server.faults(group.wait)]
        except OSError as error:
            faults.append(f"{name}: {error}; {cure_for(error, group.port)}")
    return faults


def serve(group: Group, agent: Agent, watchdog: Watchdog) -> None:
    coordinator = None
    complaint = ""
    while True:
        watchdog.feed()
        try:
            term = agent.term()
            if coordinator and coordinator.term != term:
                log(f"term {coordinator.term} is over")
                coordinator.close()
                coordinator = None
                agent.withdraw_from_dns()
            if term and not coordinator:
                log(f"this program coordinates in term {term}")
                coordinator = Coordinator(group, agent, term)
            if coordinator:
                coordinator.round()
            else:
                agent.standing()  # complains if there is no such election
            complaint = ""
        except OSError as error:
            if complaint != str(error):
                log(complaint := str(error))
        time.sleep(ROUND_SECONDS if coordinator else 3 * ROUND_SECONDS)


def main() -> None:
    words = argparse.ArgumentParser(description="Replaces the primary of a group of Redis or Valkey servers when it fails.")
    words.add_argument("members", nargs="+", metavar="MEMBER", help="all members that run a server of the group")
    words.add_argument("--wait", type=int, required=True, metavar="K", help="the servers' min-replicas-to-write, and the clients' WAIT")
    words.add_argument("--name", default="redis", help="for `hearsay leader` and DNS; the election is NAME-failover (default: redis)")
    words.add_argument("--port", type=int, default=6379, help="of the servers (default: 6379)")
    words.add_argument("--password-file", type=Path, metavar="FILE", help="the servers' requirepass and masterauth")
    words.add_argument("--user", default="", help="the ACL user whose password that is")
    words.add_argument("--tls-ca-file", metavar="FILE", help="use TLS, and trust the servers that this authority has signed")
    words.add_argument("--tls-cert-file", metavar="FILE", help="this program's certificate, for tls-auth-clients")
    words.add_argument("--tls-key-file", metavar="FILE", help="its key, if that is in another file")
    words.add_argument("--patience", type=float, default=10, metavar="SECONDS", help="with a primary that hangs (default: 10)")
    words.add_argument("--watchdog-port", type=int, default=26380, metavar="PORT", help="in the address of [[leader]] (default: 26380)")
    words.add_argument("--sentinel", metavar="IP:PORT", help="answer the clients of Sentinel here, such as 0.0.0.0:26379")
    words.add_argument("--sentinel-password-file", type=Path, metavar="FILE", help="the password that those clients need")
    words.add_argument("--check", action="store_true", help="only say what is wrong with the servers")
    given = words.parse_args()
    members = sorted(" ".join(given.members).replace(",", " ").split())
    if twice := next((name for name in members if members.count(name) > 1), None):
        words.error(f"{twice} is named twice; is another member missing?")
    if not 0 <= given.wait < len(members):
        words.error(f"{len(members)} servers cannot confirm a write {given.wait} times; choose --wait 0 to {len(members) - 1}")
    for option, needed in (("sentinel_password_file", "sentinel"), ("tls_cert_file", "tls_ca_file"), ("tls_key_file", "tls_cert_file")):
        if getattr(given, option) and not getattr(given, needed):
            words.error(f"--{option} needs --{needed}".replace("_", "-"))
    try:
        sentinel_password = read_password(given.sentinel_password_file) if given.sentinel_password_file else ""
        if given.sentinel_password_file and not sentinel_password:
            raise OSError(f"{given.sentinel_password_file} is empty")
        password = read_password(given.password_file) if given.password_file else ""
        tls = None if given.tls_ca_file is None else make_tls(given.tls_ca_file, given.tls_cert_file, given.tls_key_file)
        group, agent = Group(given.name, members, given.port, Login(password, given.user, tls), given.wait, given.patience), Agent(given.name)
        if given.check:
            sys.exit("\n".join(check(group, agent, given.watchdog_port)) or 0)
        if given.sentinel is not None:
            start_sentinel_port(given.sentinel, sentinel_password, group)
        serve(group, agent, Watchdog(given.watchdog_port))
    except OSError as error:
        sys.exit(str(error))
    except KeyboardInterrupt:
        sys.exit(130)


if __name__ == "__main__":
    main()
