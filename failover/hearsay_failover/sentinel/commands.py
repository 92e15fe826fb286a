"""The commands that Sentinel's clients send, and their answers in RESP 2 and 3."""
import asyncio
import hmac
import time
from fnmatch import fnmatchcase

from hearsay_failover.agent.group import SWITCH_SECONDS
from hearsay_failover.messages import printable
from hearsay_failover.servers.server import Refusal
from hearsay_failover.sentinel.view import CHANNELS, SentinelView
from hearsay_failover.settings import SentinelSettings

VERSION = "7.0.0"  # of the Sentinel whose answers these are
SUBSCRIPTIONS_MAX = 64
CHANNEL_LETTERS_MAX = 100
HANDOVER_SECONDS = 3  # from one coordinator to the next
SUBSCRIBING = ("subscribe", "unsubscribe", "psubscribe", "punsubscribe")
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
        return head + b"".join(encode(one, protocol) for pair in value.items() for one in pair)
    if isinstance(value, (list, tuple)):
        mark = b">" if isinstance(value, tuple) and protocol == 3 else b"*"
        return mark + b"%d\r\n" % len(value) + b"".join(encode(one, protocol) for one in value)
    data = str(value).encode(errors="surrogateescape")
    return b"$%d\r\n%s\r\n" % (len(data), data)


def as_texts(fields: dict[str, object]) -> dict[str, str]:
    return {name: str(value) for name, value in fields.items()}


class Session:
    """One client. Its methods raise OSError for an answer that is an error."""

    def __init__(self, views: dict[str, SentinelView], settings: SentinelSettings, port: int, number: int):
        self.views, self.user, self.password, self.port, self.number = views, settings.user, settings.password, port, number
        self.protocol = 2
        self.is_allowed = not self.password
        self.channels: set[str] = set()
        self.patterns: set[str] = set()
        self.matching: dict[str, list[str]] = {}  # the patterns, by channel

    @property
    def subscriptions(self) -> int:
        return len(self.channels) + len(self.patterns)

    def messages(self, channel: str, text: str) -> bytes:
        found: list[tuple[str, ...]] = [("pmessage", pattern, channel, text) for pattern in self.matching.get(channel, [])]
        if channel in self.channels:
            found.append(("message", channel, text))
        return b"".join(encode(one, self.protocol) for one in found)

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
            case ["client", "setname", _] | ["client", "setinfo", "lib-name" | "lib-ver", _]:
                return OK
            case ["client", "tracking", "on" | "off", *_]:  # rueidis needs it; there are no keys that could change
                return OK
            case ["role"]:
                return ["sentinel", list(self.views)]
            case ["info", *_]:
                return self.info()
            case ["sentinel", "masters"]:
                return [as_texts(one) for one in self.masters()]
            case ["sentinel", "get-master-addr-by-name", _]:
                return list(map(str, view.primary)) if (view := self.views.get(words[2])) and view.primary else None
            case ["sentinel", "master" | "replicas" | "slaves" | "sentinels" | "ckquorum" | "failover" as verb, _]:
                if not (view := self.views.get(words[2])):
                    raise OSError("No such master with that name")
                if not view.primary:
                    raise OSError(f"No such master with that name yet; `hearsay leader {words[2]}` says why")
                return await self.about_group(view, verb)
        name = " ".join(words[:2 if words[0].lower() in ("sentinel", "client") else 1])[:100]
        raise OSError(f"unknown command '{name}', or wrong arguments; this is hearsay's failover, which serves only what clients need")

    def log_in(self, password: str, user: str | None = None) -> bytes:
        if not self.password and user is None:
            raise OSError("AUTH <password> called without any password configured for the default user. "
                          "Are you sure your configuration is correct?")
        fits = not self.password or hmac.compare_digest(password.encode(errors="surrogateescape"), self.password.encode())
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
                case "setname", _, *rest:
                    pass
                case _:
                    raise OSError(f"Syntax error in HELLO option '{rest[0][:100]}'")
        if not self.is_allowed:
            raise Refusal("NOAUTH HELLO must be called with the client already authenticated, or with AUTH")
        self.protocol = int(protocol)
        return {"server": "redis", "version": VERSION, "proto": self.protocol, "id": self.number, "mode": "sentinel", "modules": []}

    def subscribe(self, verb: str, names: list[str]) -> bytes:
        held = self.patterns if verb.startswith("p") else self.channels
        if "un" not in verb and (len(held | set(names)) > SUBSCRIPTIONS_MAX or max(map(len, names)) > CHANNEL_LETTERS_MAX):
            raise OSError(f"a client can have {SUBSCRIPTIONS_MAX} subscriptions of {CHANNEL_LETTERS_MAX} characters")
        answers = b""
        for name in names or sorted(held):
            (held.discard if "un" in verb else held.add)(name)
            answers += encode((verb, name, self.subscriptions), self.protocol)
        self.matching = {channel: [pattern for pattern in self.patterns if fnmatchcase(channel, pattern)] for channel in CHANNELS}
        return answers or encode((verb, None if self.protocol == 3 else b"$-1\r\n", self.subscriptions), self.protocol)

    def masters(self) -> list[dict[str, object]]:
        return [view.master() for view in self.views.values() if view.primary]

    def info(self) -> str:
        masters = self.masters()
        lines = ["# Server", f"redis_version:{VERSION}", "redis_mode:sentinel", f"tcp_port:{self.port}", "", "# Sentinel",
                 f"sentinel_masters:{len(masters)}", "sentinel_tilt:0"]
        for number, one in enumerate(map(as_texts, masters)):
            lines.append(f"master{number}:name={one['name']},status={'ok' if one['flags'] == 'master' else 'sdown'},"
                         f"address={one['ip']}:{one['port']},slaves={one['num-slaves']},sentinels={int(one['num-other-sentinels']) + 1}")
        return "\r\n".join([*lines, ""])

    async def about_group(self, view: SentinelView, verb: str) -> object:
        if verb == "master":
            return as_texts(view.master())
        if verb not in ("ckquorum", "failover"):
            return [as_texts(one) for one in (view.sentinels(self.port) if verb == "sentinels" else view.announced_replicas())]
        usable, votes = len(view.voters.keys() - view.stopped), sum(is_up for _, is_up in view.voters.values())
        if not view.is_coordinated and (votes < view.quorum or time.monotonic() > view.coordinated + HANDOVER_SECONDS):
            raise Refusal(f"NOQUORUM {usable} usable Sentinels. Nobody coordinates; `hearsay leader {view.agent.election}` says why")
        if verb == "ckquorum":
            return b"+OK %d usable Sentinels. Quorum and failover authorization can be reached\r\n" % usable
        if not any(one["flags"] == "slave" and one["slave-priority"] and one["master-link-status"] == "ok" for one in view.replicas()):
            raise Refusal("NOGOODSLAVE No suitable replica to promote")
        epoch, asked = view.switch_asked
        if epoch == view.epoch and time.monotonic() < asked + SWITCH_SECONDS:
            raise Refusal("INPROG Failover already in progress")
        view.switch_asked = view.epoch, time.monotonic()
        await asyncio.to_thread(view.agent.ask_for_switch, view.epoch)
        return OK
