"""Finds the servers and machines of a group."""
import ipaddress
import socket

from hearsay_failover.agent.client import Agent
from hearsay_failover.decisions.facts import Address
from hearsay_failover.settings import Group

KNOCK_SECONDS = 0.3


def resolve(host: str) -> list[str]:
    """Empty: it does not resolve."""
    try:
        return sorted({str(found[4][0]) for found in socket.getaddrinfo(host, None, type=socket.SOCK_STREAM)})
    except (OSError, UnicodeError):
        return []


def find_server(group: Group, agent: Agent, name: str) -> Address:
    """Always an IP address, so that neither replicas nor programs depend on DNS in a failover. Raises OSError."""
    ip, _ = agent.address_of(name)
    if host := group.hosts.get(name):
        if not (ips := resolve(host)):
            raise OSError(f"its host name {host} does not resolve")
        # On its own machine, a name often has a loopback address, which is of no use to others.
        usable = [found for found in ips if not ipaddress.ip_address(found).is_loopback]
        if usable and ip not in usable:
            ip = min(usable, key=lambda found: (":" in found) != (":" in ip))
    return ip, group.members[name]


def knock(address: Address) -> bool | None:
    """Whether a program listens there. None: not even the machine answers, which it does while its programs hang."""
    try:
        socket.create_connection(address, KNOCK_SECONDS).close()
    except OSError as error:
        return False if isinstance(error, ConnectionRefusedError) else None
    return True
