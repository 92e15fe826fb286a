"""A connection that speaks the Redis protocol."""
import socket
from typing import Any

from hearsay_failover.decisions.facts import Address
from hearsay_failover.servers.errors import NoHandshake, Refusal
from hearsay_failover.settings import Login

ANSWER_SECONDS = 1.0
UNACKNOWLEDGED_MS = 1500  # ends a long wait if not even the machine takes the request
TCP_USER_TIMEOUT = getattr(socket, "TCP_USER_TIMEOUT")  # the mypy of Debian 12 does not know it
Command = tuple[str | int, ...]


def encode(*commands: Command) -> bytes:
    parts = []
    for command in commands:
        words = [str(word).encode() for word in command]
        parts += [b"*%d\r\n" % len(words), *(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)]
    return b"".join(parts)


class Connection:
    """All methods raise OSError. After one that is no Refusal, it must be closed."""

    def __init__(self, address: Address, login: Login):
        self.address, self.login = address, login
        self.socket = socket.create_connection(address, ANSWER_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.setsockopt(socket.IPPROTO_TCP, TCP_USER_TIMEOUT, UNACKNOWLEDGED_MS)
        if login.tls:
            try:
                self.socket = login.tls.wrap_socket(self.socket)
            except TimeoutError as error:
                raise NoHandshake("it does not answer the TLS handshake") from error
        self.answers = self.socket.makefile("rb")

    def close(self) -> None:
        self.answers.close()
        self.socket.close()

    def read(self) -> Any:
        line = self.answers.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionResetError("it has closed the connection")
        kind, rest = line[:1], line[1:-2]
        if kind in b"+-":
            text = rest.decode(errors="replace")
            return Refusal(text) if kind == b"-" else text
        if kind not in b"*$:" or len(rest) > 19 or not rest.removeprefix(b"-").isdigit():
            raise OSError("its answer is not that of a Redis server")
        number = int(rest)
        if kind == b"*":
            return [self.read() for _ in range(number)]
        if kind == b"$":
            return None if number < 0 else self.read_text(number)
        return number

    def read_text(self, length: int) -> str:
        data = self.answers.read(length + 2)
        if len(data) < length + 2:
            raise ConnectionResetError("it has closed the connection")
        return data[:-2].decode(errors="replace")

    def receive(self, count: int, harmless: str = "") -> list[Any]:
        """An error with the code `harmless` becomes None."""
        answers = [self.read() for _ in range(count)]
        for answer in answers:
            if isinstance(answer, Refusal) and answer.code != harmless:
                raise answer
        return [None if isinstance(answer, Refusal) else answer for answer in answers]

    def call(self, *commands: Command, harmless: str = "") -> list[Any]:
        """Sends all in one packet, so that no other client comes between them."""
        self.socket.sendall(encode(*commands))
        return self.receive(len(commands), harmless)

    def setting(self, name: str) -> str:
        return str(self.call(("CONFIG", "GET", name))[0][1])

    def log_in(self, harmless: str = "NOPASSWORD") -> None:
        """As with Sentinel, a replica may be open to readers without a password."""
        if self.login.user:
            self.call(("AUTH", self.login.user, self.login.password))
        elif self.login.password:
            self.call(("AUTH", self.login.password), harmless=harmless)
