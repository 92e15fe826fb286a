"""The commands that Sentinel's clients send, and their answers in RESP 2 and 3."""
import asyncio
import hmac
import time
from fnmatch import fnmatchcase

from hearsay_failover.agent.notes import REQUEST_SECONDS
from hearsay_failover.messages import printable
from hearsay_failover.sentinel.view import CHANNELS, SentinelView
from hearsay_failover.sentinel.voters import sentinel_id
from hearsay_failover.servers.errors import Refusal
from hearsay_failover.settings import SentinelSettings

VERSION = "7.0.0"  # of the Sentinel whose answers these are
SUBSCRIPTIONS_MAX = 64
CHANNEL_LETTERS_MAX = 100
HANDOVER_SECONDS = 3  # from one coordinator to the next
SUBSCRIBING = ("subscribe", "unsubscribe", "psubscribe", "punsubscribe")
VALKEY_NAMES = {"primary": "master", "primaries": "masters", "get-primary-addr-by-name": "get-master-addr-by-name"}
# For COMMAND: the number of words. A negative one is a minimum.
ARITIES = {"auth": -2, "client": -2, "command": -1, "hello": -1, "info": -1, "ping": -1, "psubscribe": -2, "quit": 1,
           "punsubscribe": -1, "role": 1, "sentinel": -2, "subscribe": -2, "unsubscribe": -1}
OK = b"+OK\r\n"


def encode(value: object, protocol: int) -> bytes:
    """Bytes are an answer already. A tuple is a message of a subscription."""
    if isinstance(value, bytes):
        return value
    if isinstance(value, OSError):
        text = printable(str(value))
        return f"-{'' if isinstance(value, Refusal) else 'ERR '}{text}\r\n".encode()
    if value is None:
        return b"_\r\n" if protocol == 3 else b"*-1\r\n"
    if isinstance(value, int):
        return b":%d\r\n" % value
    if isinstance(value, dict):
        head = b"%%%d\r\n" % len(value) if protocol == 3 else b"*%d\r\n" % (2 * len(value))
        return head + b"".join(encode(item, protocol) for pair in value.items() for item in pair)
    if isinstance(value, (list, tuple)):
        mark = b">" if isinstance(value, tuple) and protocol == 3 else b"*"
        return mark + b"%d\r\n" % len(value) + b"".join(encode(item, protocol) for item in value)
    data = str(value).encode(errors="surrogateescape")
    return b"$%d\r\n%s\r\n" % (len(data), data)


def as_texts(fields: dict[str, object]) -> dict[str, str]:
    return {name: str(value) for name, value in fields.items()}


def unknown_command(words: list[str]) -> OSError:
    return OSError(f"unknown command '{' '.join(words)[:100]}', or wrong arguments; "
                   "this is hearsay's failover, which serves only what clients need")


class Session:
    """One client. Its methods raise OSError for an answer that is an error."""

    def __init__(self, views: dict[str, SentinelView], settings: SentinelSettings, port: int, number: int):
        self.views, self.port, self.number = views, port, number
        self.user, self.password = settings.user, settings.password
        self.name = ""
        self.protocol = 2
        self.is_allowed = not self.password
        self.channels: set[str] = set()
        self.patterns: set[str] = set()
        self.matching: dict[str, list[str]] = {}  # the patterns, by channel

    @property
    def subscriptions(self) -> int:
        return len(self.channels) + len(self.patterns)

    @property
    def no_text(self) -> bytes | None:
        return None if self.protocol == 3 else b"$-1\r\n"

    def messages(self, channel: str, text: str) -> bytes:
        patterns = self.matching.get(channel, [])
        found: list[tuple[str, ...]] = [("pmessage", pattern, channel, text) for pattern in patterns]
        if channel in self.channels:
            found.append(("message", channel, text))
        return b"".join(encode(message, self.protocol) for message in found)

    async def run(self, words: list[str]) -> object:
        match [word.lower() for word in words]:
            case ["auth", _] | ["auth", _, _]:
                return self.log_in(*words[:0:-1])
            case ["hello", *_]:
                return self.hello(words[1:])
            case ["quit"]:
                return OK
            case _ if not self.is_allowed:
                raise Refusal("NOAUTH Authentication required.")
            case ["ping"] | ["ping", _] if self.subscriptions and self.protocol == 2:
                return ["pong", "".join(words[1:])]
            case ["ping"] | ["ping", _]:
                return words[1] if words[1:] else b"+PONG\r\n"
            case [verb, *names] if verb in SUBSCRIBING and (names or "un" in verb):
                return self.subscribe(verb, words[1:])
            case ["role"]:
                return ["sentinel", list(self.views)]
            case ["info", *_]:
                return self.info()
            case ["command"]:
                return [[name, arity, [], 0, 0, 0] for name, arity in ARITIES.items()]
            case ["client", *_]:
                return self.run_client(words)
            case ["sentinel", verb, *rest]:
                return await self.run_sentinel([VALKEY_NAMES.get(verb, verb), *rest], words)
        raise unknown_command(words[:1])

    def run_client(self, words: list[str]) -> object:
        match [word.lower() for word in words[1:]]:
            case ["id"]:
                return self.number
            case ["getname"]:
                return self.name or self.no_text
            case ["setname", _]:
                self.name = words[2]
                return OK
            case ["setinfo", "lib-name" | "lib-ver", _]:
                return OK
            case ["tracking", "on" | "off", *_]:  # rueidis needs it; there are no keys that could change
                return OK
        raise unknown_command(words[:2])

    async def run_sentinel(self, lowered: list[str], words: list[str]) -> object:
        match lowered:
            case ["myid"]:
                return sentinel_id(await asyncio.to_thread(next(iter(self.views.values())).agent.own_name))
            case ["masters"]:
                return list(map(as_texts, self.masters()))
            case ["get-master-addr-by-name", _]:
                view = self.views.get(words[2])
                return list(map(str, view.for_clients(view.primary))) if view and view.primary else None
            case ["master", _]:
                return as_texts(self.group(words[2]).master())
            case ["replicas" | "slaves", _]:
                return list(map(as_texts, self.group(words[2]).announced_replicas()))
            case ["sentinels", _]:
                return list(map(as_texts, self.group(words[2]).sentinels(self.port)))
            case ["ckquorum", _]:
                return check_quorum(self.group(words[2]))
            case ["failover", _] | ["failover", _, "coordinated"]:
                return await ask_for_switch(self.group(words[2]))
        raise unknown_command(words[:2])

    def group(self, name: str) -> SentinelView:
        if not (view := self.views.get(name)):
            raise OSError("No such master with that name")
        if not view.primary:
            raise OSError(f"No such master with that name yet; `hearsay leader {name}` says why")
        return view

    def log_in(self, password: str, user: str | None = None) -> bytes:
        if not self.password and user is None:
            raise OSError("AUTH <password> called without any password configured for the default user. "
                          "Are you sure your configuration is correct?")
        given = password.encode(errors="surrogateescape")
        fits = not self.password or hmac.compare_digest(given, self.password.encode())
        if not fits or (user or "default") != self.user:
            raise Refusal("WRONGPASS invalid username-password pair or user is disabled.")
        self.is_allowed = True
        return OK

    def hello(self, words: list[str]) -> object:
        protocol, *rest = words or [str(self.protocol)]
        if protocol not in ("2", "3"):
            raise Refusal("NOPROTO unsupported protocol version")
        while rest:
            match rest[0].lower(), *rest[1:]:
                case "auth", user, password, *rest:
                    self.log_in(password, user)
                case "setname", name, *rest:
                    self.name = name
                case _:
                    raise OSError(f"Syntax error in HELLO option '{rest[0][:100]}'")
        if not self.is_allowed:
            raise Refusal("NOAUTH HELLO must be called with the client already authenticated, or with AUTH")
        self.protocol = int(protocol)
        return {"server": "redis", "version": VERSION, "proto": self.protocol, "id": self.number, "mode": "sentinel",
                "modules": []}

    def subscribe(self, verb: str, names: list[str]) -> bytes:
        held = self.patterns if verb.startswith("p") else self.channels
        is_too_long = any(len(name) > CHANNEL_LETTERS_MAX for name in names)
        if "un" not in verb and (len(held | set(names)) > SUBSCRIPTIONS_MAX or is_too_long):
            raise OSError(f"a client can have {SUBSCRIPTIONS_MAX} subscriptions of {CHANNEL_LETTERS_MAX} characters")
        answers = b""
        for name in names or sorted(held):
            (held.discard if "un" in verb else held.add)(name)
            answers += encode((verb, name, self.subscriptions), self.protocol)
        self.matching = {channel: [pattern for pattern in self.patterns if fnmatchcase(channel, pattern)]
                         for channel in CHANNELS}
        return answers or encode((verb, self.no_text, self.subscriptions), self.protocol)

    def masters(self) -> list[dict[str, object]]:
        return [view.master() for view in self.views.values() if view.primary]

    def info(self) -> str:
        masters = self.masters()
        lines = ["# Server", f"redis_version:{VERSION}", "redis_mode:sentinel", f"tcp_port:{self.port}", "",
                 "# Sentinel", f"sentinel_masters:{len(masters)}", "sentinel_tilt:0"]
        for number, master in enumerate(map(as_texts, masters)):
            status, sentinels = "ok" if master["flags"] == "master" else "sdown", int(master["num-other-sentinels"]) + 1
            lines.append(f"master{number}:name={master['name']},status={status},"
                         f"address={master['ip']}:{master['port']},slaves={master['num-slaves']},sentinels={sentinels}")
        return "\r\n".join([*lines, ""])


def count_usable(view: SentinelView) -> int:
    """Raises Refusal if nobody coordinates."""
    election = view.group.election
    voters = view.voters.of(election)
    usable, votes = sum(voter.serves_clients for voter in voters), sum(voter.is_up for voter in voters)
    is_handover = votes >= view.voters.majority(election) and time.monotonic() < view.coordinated + HANDOVER_SECONDS
    if not view.coordinator()[0] and not is_handover:
        raise Refusal(f"NOQUORUM {usable} usable Sentinels. Nobody coordinates; `hearsay leader {election}` says why")
    return usable


def check_quorum(view: SentinelView) -> bytes:
    if (usable := count_usable(view)) < (view.group.quorum or 0):
        raise Refusal(f"NOQUORUM {usable} usable Sentinels. The quorum of this group is {view.group.quorum}")
    return b"+OK %d usable Sentinels. Quorum and failover authorization can be reached\r\n" % usable


async def ask_for_switch(view: SentinelView) -> bytes:
    count_usable(view)
    if not any(server.is_ready and server.priority for server in view.views.values()):
        raise Refusal("NOGOODSLAVE No suitable replica to promote")
    epoch, asked = view.switch_asked
    if epoch == view.epoch and time.monotonic() < asked + REQUEST_SECONDS:
        raise Refusal("INPROG Failover already in progress")
    view.switch_asked = view.epoch, time.monotonic()
    await asyncio.to_thread(view.notes.put, "switch", str(view.epoch), REQUEST_SECONDS)
    return OK
