"""One Redis or Valkey server as the coordinator sees it: what it reads there, and the commands that change its role.

The mark. Each promotion writes a mark into the data, so it is replicated and saved in order with all other writes. It is
a Redis function and no key, so FLUSHALL and eviction leave it alone. It names the epoch, the primary, and the process
(run_id) of each server. A server is *whole* if its own copy names its own process: then it has caught up since it
started, and has not forgotten a write that it confirmed.

The fence. A coordinator opens a connection, closes those of earlier coordinators, and only then asks whether it still
leads. So the commands of one that stood still either come before those of its successor, or never arrive.
"""
import json
import re
import socket
import ssl
import time
from collections.abc import Callable
from dataclasses import asdict, dataclass, field, replace
from typing import Any

from hearsay_failover.messages import option

ANSWER_SECONDS = 1.0
NOBODY = ("127.0.0.1", 1)  # a replica of this address keeps its data, takes no writes and feeds no replica
Address = tuple[str, int]
Command = tuple[str | int, ...]
# By the error with which a server refuses a write: the setting that causes it, and the value that would not.
LIMITS = {"NOREPLICAS": ("min-replicas-to-write", "0"), "OOM": ("maxmemory", "0"), "MISCONF": ("stop-writes-on-bgsave-error", "no")}
BARRIER = ("PUBLISH", "hearsay:mark", "")
ALLOW_COMMANDS = ("remove rename-command for that, or give the ACL user +replicaof +config +info +function|load +fcall_ro +publish "
                  "+client +multi +discard, and allchannels or &hearsay:*")
# All that a failover needs, each with arguments.
NEEDED = {"REPLICAOF": "NO ONE", "CONFIG GET": "a", "CONFIG SET": "a b", "INFO": "", "FUNCTION LOAD": "a", "FCALL_RO": "a 0",
          "PUBLISH": "hearsay:mark a", "CLIENT SETNAME": "a", "CLIENT ID": "", "CLIENT LIST": "", "CLIENT KILL": "ID 1",
          "CLIENT PAUSE": "0", "CLIENT UNPAUSE": ""}


class Refusal(OSError):
    """The server has answered with an error."""


def is_wrong_password(error: OSError) -> bool:
    return isinstance(error, Refusal) and str(error).startswith(("WRONGPASS", "NOAUTH", "ERR AUTH"))


def is_missing_command(error: OSError) -> bool:
    return isinstance(error, Refusal) and str(error).lower().startswith(("err unknown", "noperm"))


def advice_for(error: OSError, port: int) -> str:
    if isinstance(error, ssl.SSLError):
        return f"{option('tls_ca_file')} must have signed its certificate, and with tls-auth-clients it wants {option('tls_cert_file')}"
    if is_missing_command(error):
        return ALLOW_COMMANDS
    if is_wrong_password(error):
        return (f"the password must be the servers' requirepass, or that of {option('user')}; "
                f"in {option('password_file')} it has no quotes or spaces around it")
    if str(error).startswith(("LOADING", "BUSY")):
        return "try again when it has finished"
    if "handshake" in str(error):
        return f"{port} must be its tls-port"
    if isinstance(error, (ConnectionResetError, BrokenPipeError)) or str(error).startswith("DENIED"):
        return f"it may be in protected mode: give it a password, or set protected-mode no; or it wants TLS ({option('tls_ca_file')})"
    return f"it needs a server of version 7 or later on port {port} of its member's address (bind)"


@dataclass(frozen=True)
class Login:
    password: str = ""
    user: str = ""  # of the ACL; empty: the default one
    tls: ssl.SSLContext | None = None


@dataclass(frozen=True)
class Mark:
    epoch: int = 0  # 0: the data has never had a primary
    primary: str = ""
    runs: dict[str, str] = field(default_factory=dict)  # by member


@dataclass(frozen=True)
class View:
    """What a server has said of itself."""
    name: str
    address: Address
    run: str
    mark: Mark
    offset: int
    keys: int
    priority: int
    follows: Address | None  # None: it is a primary
    heard_seconds_ago: int | None  # from its primary; None: it has no link
    can_save: bool  # otherwise it refuses writes as a primary
    wait: int  # its min-replicas-to-write
    replicas: int  # that are connected
    good_replicas: int  # that count for min-replicas-to-write
    history: str  # the replication ID, which a primary shares with its replicas
    is_announced: bool  # to clients, as a replica
    seen: float = field(default_factory=time.monotonic)

    @property
    def works_as_primary(self) -> bool:
        return not self.follows and self.is_whole and self.mark.primary == self.name and self.good_replicas >= self.wait

    def copies(self, primary: "View") -> bool:
        """Also if it knows the primary by a host name or by another address."""
        return self.follows == primary.address or (self.heard_seconds_ago is not None and self.history == primary.history)

    @property
    def is_whole(self) -> bool:
        return self.mark.runs.get(self.name) == self.run

    @property
    def has_offset(self) -> bool:
        """A server that has loaded an append-only file has 0, however new its data is."""
        return self.is_whole or self.offset > 0 or not self.mark.epoch

    @property
    def position(self) -> tuple[int, int, bool]:
        """The greater one has the newer data. Offsets of different epochs say nothing about each other."""
        return self.mark.epoch, self.offset if self.mark.epoch or self.keys else 0, self.keys > 0

    def __str__(self) -> str:
        place = self.offset if self.has_offset else f"unknown with {self.keys} keys"
        return f"{self.name} at {self.mark.epoch}/{place}" + ("" if self.is_whole else " (not whole)")


class Server:
    """A connection to a server. All methods raise OSError; after that it must be closed."""

    def __init__(self, name: str, ip: str, port: int, login: Login):
        self.name, self.address, self.login = name, (ip, port), login
        self.socket = socket.create_connection((ip, port), ANSWER_SECONDS)
        if login.tls:
            self.socket = login.tls.wrap_socket(self.socket)
        self.answers = self.socket.makefile("rb")

    def close(self) -> None:
        self.answers.close()
        self.socket.close()

    def read(self) -> Any:
        line = self.answers.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionResetError("it has closed the connection")
        kind, text = line[:1], line[1:-2].decode(errors="replace")
        if kind not in b"+-" and not (kind in b"*$:" and re.fullmatch(r"-?\d{1,19}", text)):
            raise OSError("its answer is not that of a Redis server")
        if kind == b"*":
            return [self.read() for _ in range(int(text))]
        if kind == b"$":
            return None if text == "-1" else self.answers.read(int(text) + 2)[:-2].decode(errors="replace")
        return Refusal(text) if kind == b"-" else int(text) if kind == b":" else text

    def call(self, *commands: Command, harmless: str | None = None) -> list[Any]:
        """Sends all in one packet, so that no other client comes between them. A harmless error becomes None."""
        packet = b""
        for command in commands:
            words = [str(word).encode() for word in command]
            packet += b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
        self.socket.sendall(packet)
        answers = [self.read() for _ in commands]
        for answer in answers:
            if isinstance(answer, Refusal) and not (harmless and harmless in str(answer)):
                raise answer
        return [None if isinstance(answer, Refusal) else answer for answer in answers]

    def setting(self, name: str) -> str:
        return str(self.call(("CONFIG", "GET", name))[0][1])

    def log_in(self) -> None:
        if self.login.user:
            self.call(("AUTH", self.login.user, self.login.password))
        elif self.login.password:
            self.call(("AUTH", self.login.password))

    def fence(self, term: int, still_leads: Callable[[], bool]) -> None:
        """Also closes this coordinator's own former connections, in which commands may still wait."""
        _, own, clients = self.call(("CLIENT", "SETNAME", f"hearsay-failover-{term}"), ("CLIENT", "ID"),
                                    ("CLIENT", "LIST", "TYPE", "normal"))
        for client, its_term in re.findall(r"^id=(\d+) .* name=hearsay-failover-(\d+) ", clients, re.M):
            if int(client) != own and int(its_term) <= term:
                self.call(("CLIENT", "KILL", "ID", client))
        if not still_leads():
            raise OSError("this program does not coordinate any more")

    def missing_commands(self) -> list[str]:
        """A transaction checks the name and the permission of each command when it is queued. None of them runs."""
        self.call(("MULTI",))
        missing = []
        for name, arguments in NEEDED.items():
            try:
                self.call((*name.split(), *arguments.split()))
            except Refusal as error:
                if is_missing_command(error):
                    missing.append(name)
        self.call(("DISCARD",))
        return missing

    def faults(self, wait: int) -> list[str]:
        """Settings that would spoil a failover."""
        found = []
        if self.login.tls and self.setting("tls-replication") != "yes":
            found.append("it would follow a primary without TLS; set tls-replication yes")
        if self.setting("masteruser") == self.login.user and self.setting("masterauth") != self.login.password:
            found.append("masterauth is not the password, so it cannot follow a primary; set it like requirepass")
        if (has := self.setting("min-replicas-to-write")) != str(wait):
            found.append(f"min-replicas-to-write is {has}, and {option('wait')} is {wait}; make them equal")
        if wait and self.setting("min-replicas-max-lag") == "0":
            found.append("it takes writes without replicas, and those can be lost; set min-replicas-max-lag 2")
        if self.setting("repl-ping-replica-period") != "1":
            found.append("replicas hear too seldom of an idle primary; set repl-ping-replica-period 1")
        if self.setting("replica-read-only") != "yes":
            found.append("it takes writes as a replica, and those are lost; set replica-read-only yes")
        return found

    def replica_login(self) -> Login:
        return Login(self.setting("masterauth"), self.setting("masteruser"), self.login.tls)

    def try_as_replica(self) -> None:
        """The server checks the permission before it finds that the offset is no number. So it copies nothing."""
        self.log_in()
        try:
            self.call(("REPLCONF",), ("PSYNC", "?", "check"))
        except Refusal as error:
            if is_missing_command(error) or is_wrong_password(error):
                raise

    def has_sentinels(self) -> bool:
        return " name=sentinel-" in self.call(("CLIENT", "LIST", "TYPE", "pubsub"))[0]

    def look(self, *first: Command) -> View:
        """After these commands."""
        *_, text, mark, priority, wait = self.call(
            *first, ("INFO", "server", "persistence", "replication", "keyspace"), ("FCALL_RO", "hearsay_mark", 0),
            ("CONFIG", "GET", "replica-priority"), ("CONFIG", "GET", "min-replicas-to-write"), harmless="Function not found")
        info = dict(line.split(":", 1) for line in text.splitlines() if ":" in line)
        view = View(self.name, self.address, info["run_id"], Mark(**json.loads(mark)) if mark else Mark(),
                    int(info["master_repl_offset"]), sum(map(int, re.findall(r":keys=(\d+)", text))), int(priority[1]),
                    (info["master_host"], int(info["master_port"])) if "master_host" in info else None,
                    int(info["master_last_io_seconds_ago"]) if info.get("master_link_status") == "up" else None,
                    info["rdb_last_bgsave_status"] == info["aof_last_write_status"] == "ok", int(wait[1]),
                    int(info["connected_slaves"]), int(info.get("min_slaves_good_slaves", wait[1])), info["master_replid"],
                    info.get("replica_announced") != "0")
        # Redis 8 makes up an offset from the size of its append-only file. It is true only after a synchronisation.
        is_made_up = not view.is_whole and info["aof_enabled"] == "1" and info["repl_backlog_active"] == "0"
        return replace(view, offset=0) if is_made_up else view

    def detach(self) -> View:
        """From now on it neither takes nor confirms a write, so its position stands still."""
        return self.look(("REPLICAOF", *NOBODY), ("CLIENT", "KILL", "TYPE", "normal"), ("CLIENT", "KILL", "TYPE", "pubsub"),
                         ("CLIENT", "UNPAUSE"))

    def write_mark(self, mark: Mark, *first: Command, lifted: tuple[str, ...] = ()) -> View:
        """Also works with a full memory and after a failed snapshot, where other writes are refused.

        The server lifts the limits in `lifted` and restores them within one packet, which it runs without interruption, whatever
        becomes of this program. CLIENT PAUSE could stop it halfway. That stops PUBLISH, too, before anything has changed.
        """
        code = ("#!lua name=hearsay\nredis.register_function{function_name='hearsay_mark', flags={'no-writes', 'allow-stale'}, "
                f"callback=function() return {json.dumps(json.dumps(asdict(mark)))} end}}")
        commands: list[Command] = [*first, ("FUNCTION", "LOAD", "REPLACE", code)]
        if limits := [word for error in lifted for word in LIMITS[error]]:
            _, before = self.call(BARRIER, ("CONFIG", "GET", *limits[::2]))
            commands = [("CONFIG", "SET", *limits), *commands, ("CONFIG", "SET", *before)]
        try:
            self.call(BARRIER, *commands)
        except Refusal as refusal:
            error = str(refusal).partition(" ")[0]
            if error not in LIMITS or error in lifted:
                raise
            return self.write_mark(mark, *first, lifted=(*lifted, error))
        return self.look()

    def promote(self, mark: Mark) -> View:
        """No replica may follow before the mark is there, so min-replicas-to-write would refuse it."""
        return self.write_mark(mark, ("REPLICAOF", "NO", "ONE"), lifted=("NOREPLICAS",))
