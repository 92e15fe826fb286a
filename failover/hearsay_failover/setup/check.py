"""--check: finds what would spoil a failover, and changes no server."""
import time
from contextlib import closing
from itertools import permutations

from hearsay_failover.coordinator import CANNOT_SAVE
from hearsay_failover.agent.group import Agent
from hearsay_failover.messages import log, option
from hearsay_failover.servers.server import ALLOW_COMMANDS, Login, Server, advice_for
from hearsay_failover.settings import Group

FAILOVER_SECONDS = 0.5


def check_election(group: Group, agent: Agent) -> None:
    """Raises OSError if this program cannot be elected."""
    agent.standing()
    if not agent.stands_on(group.watchdog_port):
        raise OSError(f'the [[leader]] {agent.election} needs address = "127.0.0.1:{group.watchdog_port}" '
                      f'({option("watchdog_port")}) and stand = "while_listening"')


def check_agent(group: Group, agent: Agent) -> list[str]:
    faults = []
    for step in (lambda: check_election(group, agent), agent.check_permissions):
        try:
            step()
        except OSError as error:
            faults.append(str(error))
    return faults


def check_replication(servers: dict[Server, Login]) -> list[str]:
    """Any server may have to follow any other, with its own masteruser and masterauth."""
    faults = {}
    for replica, primary in permutations(servers, 2):
        try:
            with closing(Server(primary.name, *primary.address, servers[replica])) as server:
                server.try_as_replica()
        except OSError as error:
            faults[replica] = (f"{replica.name}: it could not follow {primary.name}: {error.strerror or error}; "
                               "its masteruser and masterauth must be valid there, with +psync +replconf +ping")
    return list(faults.values())


def check_servers(group: Group, agent: Agent) -> tuple[list[str], list[str]]:
    """The faults, and the servers that Sentinel watches."""
    faults, watched, logins, replicas = [], [], {}, 0
    for name, port in group.members.items():
        ip = ""
        try:
            ip, _ = agent.address_of(name)
            with closing(Server(name, ip, port, group.login)) as server:
                server.log_in()
                if missing := server.missing_commands():
                    version = "; functions need version 7 or later" if "FCALL_RO" in missing else ""
                    faults.append(f"{name}: it lacks {', '.join(missing)}; {ALLOW_COMMANDS}{version}")
                    continue
                view = server.look()
                replicas += view.replicas
                if not view.can_save:
                    faults.append(f"{name}: it {CANNOT_SAVE}")
                faults += [f"{name}: {fault}" for fault in server.faults(group.wait)]
                logins[server] = server.replica_login()
                if server.has_sentinels():
                    watched.append(name)
        except OSError as error:
            faults.append(f"{name}: {error.strerror or error}" + (f"; {advice_for(error, port)}" if ip else ""))
    if group.wait and replicas >= len(group.members):
        faults.append("a replica that is not among the members follows the group, and WAIT counts it; find it with ROLE, and add or detach it")
    return faults + check_replication(logins), watched


def check_group(group: Group, agent: Agent) -> list[str]:
    """Raises OSError if the agent does not answer."""
    agent.own_name()
    faults, watched = check_servers(group, agent)
    if faults:  # a failover closes all connections, so only a fault that lasts is reported
        time.sleep(FAILOVER_SECONDS)
        faults, watched = check_servers(group, agent)
    if watched:
        log(f"note: Sentinel still watches {', '.join(watched)}; do not leave both running after the move")
    return check_agent(group, agent) + faults
