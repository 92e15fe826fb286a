"""Inspects one server, and changes nothing. Functions raise OSError."""
from contextlib import closing, suppress

from hearsay_failover.decisions.facts import Address
from hearsay_failover.decisions.setups import Inspection
from hearsay_failover.messages import option
from hearsay_failover.servers.errors import Refusal, is_missing_command, is_wrong_password
from hearsay_failover.servers.info import parse_info
from hearsay_failover.servers.protocol import Connection
from hearsay_failover.servers.server import Server
from hearsay_failover.settings import Login

# All that a failover needs, each with arguments.
NEEDED = {"REPLICAOF": "NO ONE", "CONFIG GET": "a", "CONFIG SET": "a b", "INFO": "", "FUNCTION LOAD": "a",
          "FCALL_RO": "a 0", "PUBLISH": "hearsay:mark a", "CLIENT SETNAME": "a", "CLIENT ID": "", "CLIENT LIST": "",
          "CLIENT KILL": "ID 1", "CLIENT PAUSE": "0", "CLIENT UNPAUSE": ""}


def missing_commands(server: Server, commands: dict[str, str]) -> list[str]:
    """A transaction checks the name and the permission of each command when it is queued. None of them runs."""
    server.call(("MULTI",))
    missing = []
    for name, arguments in commands.items():
        try:
            server.call((*name.split(), *arguments.split()))
        except Refusal as error:
            if is_missing_command(error):
                missing.append(name)
    server.call(("DISCARD",))
    return missing


def wrong_settings(server: Server, wait: int) -> list[str]:
    """Those that would spoil a failover."""
    found, login = [], server.login
    if login.tls and server.setting("tls-replication") != "yes":
        found.append("it would follow a primary without TLS; set tls-replication yes")
    if has_wrong_masterauth(server):
        fix = "set it like requirepass" if login.password else "the servers have none, so clear it"
        found.append(f"masterauth is not the password, so it cannot follow a primary; {fix}")
    if (has := server.setting("min-replicas-to-write")) != str(wait):
        found.append(f"min-replicas-to-write is {has}, and {option('wait')} is {wait}; make them equal")
    if wait and server.setting("min-replicas-max-lag") == "0":
        found.append("it takes writes without replicas, and those can be lost; set min-replicas-max-lag 2")
    if server.setting("repl-ping-replica-period") != "1":
        found.append("replicas hear too seldom of an idle primary; set repl-ping-replica-period 1")
    if server.setting("replica-read-only") != "yes":
        found.append("it takes writes as a replica, and those are lost; set replica-read-only yes")
    return found


def inspect(server: Server) -> Inspection:
    memory, users = parse_info(server.call(("INFO", "memory"))[0]), None
    with suppress(Refusal):  # a failover does not need this command
        lines = map(str.split, server.call(("ACL", "LIST"))[0])
        users = {name: frozenset(rules) - {"sanitize-payload"} for _, name, *rules in lines}
    return Inspection(
        server.look(), users=users,
        is_full=0 < int(memory["maxmemory"]) < int(memory["used_memory"]) - int(memory["mem_not_counted_for_evict"]),
        evicts=memory["maxmemory_policy"].startswith("allkeys"),
        can_kill_scripts=not missing_commands(server, {"SCRIPT KILL": "", "FUNCTION KILL": ""}),
        has_sentinels=any(client.get("name", "").startswith("sentinel-") for client in server.clients("pubsub")))


def replica_login(server: Server) -> Login:
    return Login(server.setting("masterauth"), server.setting("masteruser"), server.login.tls)


def has_wrong_masterauth(server: Server) -> bool:
    """Only the password of this program's own user is known. That of another user must be tried."""
    login = replica_login(server)
    return login.user == server.login.user and login.password != server.login.password


def try_as_replica(primary: Address, login: Login) -> None:
    """The server checks the permission before it finds that the offset is no number. So it copies nothing."""
    with closing(Connection(primary, login)) as connection:
        connection.log_in(harmless="")
        try:
            connection.call(("REPLCONF",), ("PSYNC", "?", "check"))
        except Refusal as error:
            if is_missing_command(error) or is_wrong_password(error):
                raise
