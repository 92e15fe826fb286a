"""--check: finds what would spoil a failover, and changes no server."""
import time
import tomllib
from contextlib import closing
from itertools import permutations

from hearsay_failover.agent.client import Agent
from hearsay_failover.agent.notes import Notes
from hearsay_failover.decisions.origin import is_taken
from hearsay_failover.decisions.setups import (
    UNLISTED_REPLICA, Inspection, has_unlisted_replica, warn_of_servers, warn_of_size, warn_of_voters)
from hearsay_failover.decisions.status import CANNOT_SAVE
from hearsay_failover.messages import log, name_thread, option
from hearsay_failover.processes import can_bind
from hearsay_failover.servers.addresses import find_server
from hearsay_failover.servers.errors import ALLOW_COMMANDS, advice_for
from hearsay_failover.servers.server import Server
from hearsay_failover.settings import Group, Login, Settings, service_name
from hearsay_failover.setup.server_check import (
    NEEDED, has_wrong_masterauth, inspect, missing_commands, replica_login, try_as_replica, wrong_settings)

FAILOVER_SECONDS = 0.5


def check_election(group: Group, agent: Agent) -> list[str]:
    """Returns the voters. Raises OSError if this program cannot be elected, or the settings do not fit them."""
    voters = list(agent.standing(group.election)["voters"])
    value, = [setting["value"] for setting in agent.read("/v1/settings", "settings") if setting["key"] == "leader"]
    tables = [table for table in tomllib.loads(f"leader = {value}")["leader"] if table["name"] == group.election]
    if not any(table.get("stand") == "while_listening" and table["address"].endswith(f":{group.watchdog_port}")
               for table in tables):
        raise OSError(f'the [[leader]] {group.election} needs address = "127.0.0.1:{group.watchdog_port}" '
                      f'({option("watchdog_port")}) and stand = "while_listening"')
    if group.quorum and group.quorum > len(voters):
        raise OSError(f"quorum is {group.quorum}, and there are {len(voters)} voters, so nothing fails over; lower it")
    if unknown := group.hosts.keys() - {*voters, *group.members}:
        raise OSError(f"hosts names {min(unknown)}, which is neither among the members nor a voter")
    return voters


def check_permissions(group: Group, agent: Agent) -> None:
    """The agent checks a token before it finds that there is no such epoch. No client gets the critical instance."""
    for name in (group.name, group.election):
        agent.call("DELETE", f"/v1/leader/{name}", epoch=0)
    Notes(agent, group.name).put("checked", "", seconds=1)
    service = service_name(group.name)
    agent.call("PUT", f"/v1/instances/{service}-primary-check", {"name": service, "check": {"ttl": "1s"}})
    agent.call("DELETE", f"/v1/instances/{service}-primary-check")


class GroupCheck:
    def __init__(self, group: Group, agent: Agent):
        self.group, self.agent = group, agent
        self.errors: list[str] = []
        self.warnings = list(warn_of_size(group))
        self.servers: list[Inspection] = []
        self.replica_logins: dict[str, Login] = {}

    def run(self) -> "GroupCheck":
        self.check_agent()
        for name in self.group.members:
            self.errors += [f"{name}: {error}" for error in self.check_member(name)]
        if self.group.wait and has_unlisted_replica(self.group, self.servers):
            self.errors.append(f"{UNLISTED_REPLICA}, and WAIT counts it; find it with ROLE, and add or detach it")
        self.check_replication()
        self.check_addresses()
        self.warnings += warn_of_servers(self.group, self.servers)
        return self

    def check_agent(self) -> None:
        try:
            self.warnings += warn_of_voters(self.group, check_election(self.group, self.agent))
        except OSError as error:
            self.errors.append(str(error))
        try:
            check_permissions(self.group, self.agent)
        except OSError as error:
            self.errors.append(str(error))

    def check_member(self, name: str) -> list[str]:
        address = None
        try:
            address = find_server(self.group, self.agent, name)
            with closing(Server(name, address, self.group.login)) as server:
                server.log_in()
                return self.check_server(server)
        except OSError as error:
            return [f"{error.strerror or error}" + (f"; {advice_for(error, address[1])}" if address else "")]

    def check_server(self, server: Server) -> list[str]:
        if missing := missing_commands(server, NEEDED):
            version = "; functions need version 7 or later" if "FCALL_RO" in missing else ""
            return [f"it lacks {', '.join(missing)}; {ALLOW_COMMANDS}{version}"]
        if not has_wrong_masterauth(server):  # wrong_settings reports that
            self.replica_logins[server.name] = replica_login(server)
        self.servers.append(inspection := inspect(server))
        if is_taken(self.group, inspection.view, lambda election: self.agent.leader(election).get("leads")):
            return [f"the group {inspection.view.mark.group} uses this server; correct the port, "
                    "or after a rename remove its [[leader]] from the agents"]
        return ([] if inspection.view.can_save else [f"it {CANNOT_SAVE}"]) + wrong_settings(server, self.group.wait)

    def check_addresses(self) -> None:
        views = [server.view for server in self.servers]
        ips = {view.name: self.agent.address_of(view.name)[0] for view in views}
        for view, other in permutations(views, 2):
            if view.run == other.run and view.name < other.name:
                self.errors.append(f"{view.name} and {other.name} are the same server; correct hosts or ports")
            elif view.address[0] == ips[other.name] != ips[view.name]:
                self.errors.append(f"hosts gives {view.name} the address of {other.name}; correct it")

    def check_replication(self) -> None:
        """Any server may have to follow any other, with its own masteruser and masterauth."""
        errors = {}
        for replica, primary in permutations([server.view for server in self.servers], 2):
            if replica.name not in self.replica_logins:
                continue
            try:
                try_as_replica(primary.address, self.replica_logins[replica.name])
            except OSError as error:
                errors[replica.name, primary.priority > 0] = (
                    f"{replica.name}: it could not follow {primary.name}: {error.strerror or error}; "
                    "its masteruser and masterauth must be valid there, with +psync +replconf +ping")
        for (_, is_likely), text in errors.items():
            (self.errors if is_likely else self.warnings).append(text)


def check_group(group: Group, agent: Agent) -> bool:
    found = GroupCheck(group, agent).run()
    if found.errors:  # a failover closes all connections, so only an error that lasts is reported
        time.sleep(FAILOVER_SECONDS)
        found = GroupCheck(group, agent).run()
    for line in found.errors + [f"warning: {warning}" for warning in found.warnings]:
        log(line)
    if watched := [server.view.name for server in found.servers if server.has_sentinels]:
        log(f"note: Sentinel still watches {', '.join(watched)}; do not leave both running after the move")
    if found.errors:
        return False
    result = "can be used, but see the warnings" if found.warnings else "have all that a failover needs"
    print(f"{group.name}: the agent and the servers on {', '.join(group.members)} {result}")
    if not agent.leader(group.election).get("leads"):
        print(f"{group.name}: nobody coordinates now, so nothing fails over; "
              "the service must run, and a majority of the voters")
    return True


def check(settings: Settings) -> bool:
    """Warnings do not make it fail. Raises OSError if the agent does not answer."""
    foreign = [host for host, _, _ in settings.sentinel.listen if not can_bind(host)] if settings.sentinel else []
    for host in foreign:
        log(f"cannot listen on {host} for Sentinel's clients; use an address of this machine")
    agent, results = Agent(settings.agent), [not foreign]
    agent.own_name()
    for group in settings.groups:
        name_thread(settings.prefix_of(group))
        results.append(check_group(group, agent))
    return all(results)
