"""The commands that Sentinel's clients send, and their answers in RESP 2 and 3."""
import asyncio
import hmac
from fnmatch import fnmatchcase

from redis_server import Refusal
from sentinel_view import GroupView

VERSION = "7.0.0"  # of the Sentinel whose answers these are
SWITCH = "+switch-master"
SUBSCRIPTIONS_MAX = 64
SUBSCRIBING = ("subscribe", "unsubscribe", "psubscribe", "punsubscribe")
OK = b"+OK\r\n"


def encode(value: object, protocol: int) -> bytes:
    """Bytes are an answer already. A tuple is a message of a subscription."""
    if isinstance(value, bytes):
        return value
    if isinstance(value, OSError):
        text = "".join(letter if letter.isprintable() else " " for letter in str(value))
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

    def __init__(self, view: GroupView, password: str, number: int):
        self.view, self.password, self.number = view, password, number
        self.protocol = 2
        self.is_allowed = not password
        self.channels: set[str] = set()
        self.patterns: set[str] = set()

    @property
    def subscriptions(self) -> int:
        return len(self.channels) + len(self.patterns)

    def messages(self, text: str) -> bytes:
        found: list[tuple[str, ...]] = [("pmessage", pattern, SWITCH, text) for pattern in self.patterns if fnmatchcase(SWITCH, pattern)]
        if SWITCH in self.channels:
            found.append(("message", SWITCH, text))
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
            case ["role"]:
                return ["sentinel", [self.view.group.name]]
            case ["info", *_]:
                return self.info()
            case ["sentinel", "masters"]:
                return [as_texts(self.view.master())] if self.view.primary else []
            case ["sentinel", "get-master-addr-by-name", _]:
                return list(self.view.primary) if self.view.primary and words[2] == self.view.group.name else None
            case ["sentinel", "master" | "replicas" | "slaves" | "sentinels" | "ckquorum" | "failover" as verb, _]:
                if words[2] != self.view.group.name or not self.view.primary:
                    raise OSError("No such master with that name")
                return await self.about_group(verb)
        name = " ".join(words[:2 if words[0].lower() in ("sentinel", "client") else 1])[:100]
        raise OSError(f"unknown command '{name}', or wrong arguments; this is hearsay's failover, which serves only what clients need")

    def log_in(self, password: str, user: str | None = None) -> bytes:
        if not self.password and user is None:
            raise OSError("AUTH <password> called without any password configured for the default user. "
                          "Are you sure your configuration is correct?")
        fits = not self.password or hmac.compare_digest(password.encode(errors="surrogateescape"), self.password.encode())
        if not fits or user not in (None, "default"):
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
        if "un" not in verb and len(held | set(names)) > SUBSCRIPTIONS_MAX:
            raise OSError(f"a client can have {SUBSCRIPTIONS_MAX} subscriptions")
        answers = b""
        for name in names or sorted(held):
            (held.discard if "un" in verb else held.add)(name)
            answers += encode((verb, name, self.subscriptions), self.protocol)
        return answers or encode((verb, None if self.protocol == 3 else b"$-1\r\n", self.subscriptions), self.protocol)

    def info(self) -> str:
        lines = ["# Server", f"redis_version:{VERSION}", "redis_mode:sentinel", f"tcp_port:{self.view.port}", "", "# Sentinel",
                 f"sentinel_masters:{1 if self.view.primary else 0}", "sentinel_tilt:0"]
        if self.view.primary:
            one = self.view.master()
            lines.append(f"master0:name={one['name']},status={'ok' if one['flags'] == 'master' else 'sdown'},"
                         f"address={one['ip']}:{one['port']},slaves={one['num-slaves']},sentinels={len(self.view.sentinels()) + 1}")
        return "\r\n".join([*lines, ""])

    async def about_group(self, verb: str) -> object:
        view = self.view
        if verb == "master":
            return as_texts(view.master())
        if verb not in ("ckquorum", "failover"):
            return [as_texts(one) for one in (view.sentinels() if verb == "sentinels" else view.replicas())]
        usable = sum(is_up for _, is_up in view.voters.values())
        if not view.is_coordinated:
            raise Refusal(f"NOQUORUM {usable} usable Sentinels. Nobody coordinates; `hearsay leader {view.agent.election}` says why")
        if verb == "ckquorum":
            return b"+OK %d usable Sentinels. Quorum and failover authorization can be reached\r\n" % usable
        if not any(one["flags"] == "slave" and one["slave-priority"] and one["master-link-status"] == "ok" for one in view.replicas()):
            raise Refusal("NOGOODSLAVE No suitable replica to promote")
        await asyncio.to_thread(view.agent.ask_for_switch, view.epoch)
        return OK
