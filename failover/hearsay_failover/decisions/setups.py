"""Finds set-ups that work today, and would take no writes after a failover."""
from collections.abc import Iterator
from dataclasses import dataclass

from hearsay_failover.decisions.facts import View
from hearsay_failover.messages import option
from hearsay_failover.settings import Group

UNLISTED_REPLICA = "a replica that is not among the members follows the group"


@dataclass(frozen=True)
class Inspection:
    view: View
    users: dict[str, frozenset[str]] | None = None  # with their ACL rules; None: it does not tell
    is_full: bool = False  # a replica ignores its maxmemory
    evicts: bool = False
    can_kill_scripts: bool = True
    has_sentinels: bool = False


def warn_of_size(group: Group) -> Iterator[str]:
    count = len(group.members)
    if count == 1:
        yield "the group has one server, so none can take over; add a replica"
    elif group.wait == count - 1:
        yield (f"with {option('wait')} {group.wait} and {count} servers, the loss of any server ends all writes; "
               f"add a server, or lower {option('wait')} and min-replicas-to-write")


def warn_of_voters(group: Group, voters: list[str]) -> Iterator[str]:
    if not set(voters) & group.members.keys():
        return
    if len(voters) == 1:
        yield f"{voters[0]} is the only voter, so nothing fails over if that machine is lost; use three voters"
    elif group.quorum == len(voters):
        yield f"quorum is {group.quorum}, so nothing fails over if the primary is lost with a voter's machine; lower it"


def has_unlisted_replica(group: Group, servers: list[Inspection]) -> bool:
    return sum(server.view.replicas for server in servers) >= len(group.members)


def warn_of_servers(group: Group, servers: list[Inspection]) -> Iterator[str]:
    if len(servers) == len(group.members) > 1 and sum(server.view.priority > 0 for server in servers) < 2:
        yield "fewer than two servers have a replica-priority above 0, so none can take over; raise it"
    if not group.wait and has_unlisted_replica(group, servers):
        yield f"{UNLISTED_REPLICA}, and would not follow a new primary; find it with ROLE, and add it"
    for server in servers:
        yield from (f"{server.view.name}: {warning}" for warning in warn_of_server(server, servers))


def warn_of_server(server: Inspection, servers: list[Inspection]) -> Iterator[str]:
    view, primary = server.view, next((other for other in servers if not other.view.follows), None)
    if not server.can_kill_scripts:
        yield "an endless script would cause a failover; give the ACL user +script|kill +function|kill"
    if not view.follows or not view.priority:
        return
    if server.is_full:
        effect = "evict keys" if server.evicts else "refuse writes"
        yield f"it has more data than its maxmemory allows, so as the primary it would {effect}; raise maxmemory"
    if primary and not view.is_linked:
        yield "it has no link to the primary, so it cannot take over; if that lasts, read its log"
    if primary and primary.users and server.users:
        if names := ", ".join(name for name, rules in primary.users.items() if server.users.get(name) != rules):
            yield f"the ACL users {names} are missing or differ from the primary's, so clients may fail; see ACL LIST"
