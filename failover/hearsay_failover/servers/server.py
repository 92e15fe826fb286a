"""One Redis or Valkey server: what the program reads there, and the commands that change its role.

The fence. A coordinator opens a connection, closes those of earlier coordinators, and only then asks whether it still
leads. So the commands of one that stood still either come before those of its successor, or never arrive.
"""
import select
import time
from collections.abc import Callable
from contextlib import suppress

from hearsay_failover.decisions.facts import NOBODY, Address, Mark, View
from hearsay_failover.servers.errors import Refusal
from hearsay_failover.servers.info import Fields, make_view, parse_fields, parse_info
from hearsay_failover.servers.marks import READ_MARK, decode_mark, encode_mark
from hearsay_failover.servers.protocol import ANSWER_SECONDS, Command, Connection, encode
from hearsay_failover.settings import Login

CLIENT_PREFIX = "hearsay-failover-"  # followed by the term, or by "watcher"
# By the error with which a server refuses a write: the setting that causes it, and the value that would not.
LIMITS = {"NOREPLICAS": ("min-replicas-to-write", "0"), "OOM": ("maxmemory", "0"),
          "MISCONF": ("stop-writes-on-bgsave-error", "no")}
BARRIER = ("PUBLISH", "hearsay:mark", "")
CLOSE_SUBSCRIBERS = ("CLIENT", "KILL", "TYPE", "pubsub")
CLOSE_ALL = (("CLIENT", "KILL", "TYPE", "normal"), CLOSE_SUBSCRIBERS)
LOOK = encode(("INFO", "server", "persistence", "replication", "errorstats", "keyspace"), READ_MARK,
              ("CONFIG", "GET", "replica-priority", "min-replicas-to-write"))
PROBE = encode(("INFO", "replication"))  # ACL users need not have PING
PROBE_SECONDS = 0.05


class Server(Connection):
    def __init__(self, name: str, address: Address, login: Login):
        super().__init__(address, login)
        self.name = name
        self.asked = 0.0  # when the oldest request without an answer was sent
        self.is_probed = False  # the answer to a probe is still to come
        self.readable = select.poll()
        self.readable.register(self.socket, select.POLLIN)

    def clients(self, kind: str = "normal") -> list[Fields]:
        return [parse_fields(line, " ") for line in self.call(("CLIENT", "LIST", "TYPE", kind))[0].splitlines()]

    def introduce(self, term: int | None) -> None:
        self.call(("CLIENT", "SETNAME", f"{CLIENT_PREFIX}{term or 'watcher'}"))

    def fence(self, term: int, still_leads: Callable[[], bool]) -> None:
        """Also closes this coordinator's own former connections, in which commands may still wait."""
        own, = self.call(("CLIENT", "ID"))
        for client in self.clients():
            before, _, its_term = client.get("name", "").partition(CLIENT_PREFIX)
            if not before and its_term.isdecimal() and int(its_term) <= term and int(client["id"]) != own:
                self.call(("CLIENT", "KILL", "ID", client["id"]))
        if not still_leads():
            raise OSError("this program does not coordinate any more")

    def probe(self) -> Fields | None:
        """Much cheaper than a look. None: it is slow to answer, and a look must come next."""
        self.asked = time.monotonic()
        self.socket.sendall(PROBE)
        self.is_probed = not self.readable.poll(1000 * PROBE_SECONDS)
        return None if self.is_probed else parse_info(self.receive(1)[0])

    def begin_look(self) -> None:
        if not self.is_probed:
            self.asked = time.monotonic()
        self.socket.sendall(LOOK)

    def answers_in_time(self) -> bool:
        return bool(self.readable.poll(max(1000 * (self.asked + ANSWER_SECONDS - time.monotonic()), 0)))

    def finish_look(self) -> View:
        *_, text, mark, settings = self.receive(3 + self.is_probed, harmless="NOFUNCTION")
        self.is_probed = False
        try:
            return make_view(self.name, self.address, self.asked, text, decode_mark(str(mark)),
                             dict(zip(settings[::2], settings[1::2])))
        except (KeyError, ValueError) as error:
            raise OSError(f"its answer is not that of Redis 7 or later ({error})") from error

    def look(self, *first: Command) -> View:
        """After these commands."""
        if first:
            self.asked = time.monotonic()
            self.call(*first)
        self.begin_look()
        return self.finish_look()

    def detach(self) -> View:
        """From now on it neither takes nor confirms a write, so its position cannot change."""
        return self.look(("REPLICAOF", *NOBODY), *CLOSE_ALL, ("CLIENT", "UNPAUSE"))

    def follow(self, primary: Address, closes_clients: bool) -> View:
        return self.look(("REPLICAOF", *primary), *(CLOSE_ALL if closes_clients else ()))

    def close_clients(self, subscribers_too: bool = True) -> View:
        """So that they look up the primary again. It spares the failover programs, which may be in a failover."""
        others = [("CLIENT", "KILL", "ID", client["id"]) for client in self.clients()
                  if not client.get("name", "").startswith(CLIENT_PREFIX)]
        return self.look(*others, *([CLOSE_SUBSCRIBERS] if subscribers_too else []))

    def kill_script(self) -> bool:
        """The server refuses if the script has written."""
        for kind in ("SCRIPT", "FUNCTION"):
            with suppress(Refusal):
                self.call((kind, "KILL"))
                return True
        return False

    def write_mark(self, mark: Mark, *first: Command, lifted: tuple[str, ...] = ()) -> View:
        """Also works with a full memory and after a failed snapshot, where other writes are refused.

        The server lifts the limits in `lifted` and restores them within one packet, which it runs without interruption,
        whatever becomes of this program. CLIENT PAUSE could stop it halfway. That stops PUBLISH, too, before anything
        has changed.
        """
        commands: list[Command] = [*first, ("FUNCTION", "LOAD", "REPLACE", encode_mark(mark))]
        if limits := [word for code in lifted for word in LIMITS[code]]:
            _, before = self.call(BARRIER, ("CONFIG", "GET", *limits[::2]))
            commands = [("CONFIG", "SET", *limits), *commands, ("CONFIG", "SET", *before)]
        try:
            self.call(BARRIER, *commands)
        except Refusal as refusal:
            if refusal.code not in LIMITS or refusal.code in lifted:
                raise
            return self.write_mark(mark, *first, lifted=(*lifted, refusal.code))
        return self.look()

    def promote(self, mark: Mark) -> View:
        """No replica may follow before the mark is there, so min-replicas-to-write would refuse it."""
        return self.write_mark(mark, ("REPLICAOF", "NO", "ONE"), lifted=("NOREPLICAS",))
