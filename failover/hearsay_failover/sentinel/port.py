"""Serves Sentinel's protocol in a process of its own, so that no client can delay a failover."""
import asyncio
import asyncio.sslproto
import os
import resource
import socket
import ssl
from contextlib import suppress
from functools import partial
from itertools import count

from hearsay_failover.agent.group import Agent
from hearsay_failover.processes import listen, start_restarting
from hearsay_failover.servers.quoting import split_words
from hearsay_failover.sentinel.commands import Session, encode
from hearsay_failover.sentinel.view import SWITCH, SentinelView
from hearsay_failover.settings import SentinelSettings, Settings

CLIENTS_MAX = 10_000
TLS_BUFFER_BYTES = 4096  # for each client, instead of 256 KiB
FIRST_LOOK_SECONDS = 0.2  # clients wait until the agent and the servers have answered
# ioredis 5 closes for good if this message arrives while it reconnects, which it does just when the primary changes.
SWITCH_DELAY_SECONDS = 0.5
WORDS_MAX = 65
WORD_BYTES_MAX = 1024
COMMAND_SECONDS = 10  # to send the rest of a command and read its answer, and to log in


def start_sentinel_port(settings: Settings, own: SentinelSettings) -> None:
    """REQUIRES: no thread has been started. The process ends with this one. Raises OSError if it cannot listen."""
    listeners = {listen(host, port, "if Sentinel still runs on this machine, stop it"): tls for host, port, tls in own.listen}
    views = {group.name: SentinelView(group, Agent(settings.agent, group.name), own.listen[0][1]) for group in settings.groups}
    start_restarting("the process for Sentinel's clients", lambda parent: asyncio.run(SentinelPort(views, own).serve(listeners, parent)))
    for listener in listeners:
        listener.close()


def read_length(line: bytes, mark: bytes, most: int) -> int:
    if line[:1] != mark or not line[1:].strip().isdigit() or int(line[1:]) > most:
        raise ValueError(f"expected {mark.decode()} and a length of at most {most}")
    return int(line[1:])


async def read_command(first: bytes, reader: asyncio.StreamReader) -> list[str]:
    """Raises ValueError if it is none."""
    line = first if first == b"\n" else first + await reader.readuntil()
    if line.lower().startswith((b"post ", b"host:")):  # a web page could put commands into the body
        raise ValueError("this is not an HTTP server")
    if first != b"*":
        return split_words(line.decode(errors="replace").strip())
    words = [await reader.readexactly(read_length(await reader.readuntil(), b"$", WORD_BYTES_MAX) + 2)
             for _ in range(read_length(line, b"*", WORDS_MAX))]
    if not all(word.endswith(b"\r\n") for word in words):
        raise ValueError("a word does not have its stated length")
    return [word[:-2].decode(errors="surrogateescape") for word in words]


class SentinelPort:
    def __init__(self, views: dict[str, SentinelView], settings: SentinelSettings):
        self.views, self.settings, self.numbers = views, settings, count(1)
        self.clients: dict[asyncio.StreamWriter, Session] = {}  # the one that has been silent longest first
        _, files = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        self.clients_max = min(CLIENTS_MAX, files // 2)

    async def serve(self, listeners: dict[socket.socket, ssl.SSLContext | None], parent: int) -> None:
        os.nice(5)
        asyncio.sslproto.SSLProtocol.max_size = TLS_BUFFER_BYTES
        loop = asyncio.get_running_loop()
        loop.add_reader(parent, os._exit, 0)
        for view in self.views.values():
            view.start(partial(loop.call_soon_threadsafe, self.tell_events, view))
        await asyncio.sleep(FIRST_LOOK_SECONDS)
        servers = []
        for listener, tls in listeners.items():
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            on_client = partial(self.on_client, listener.getsockname()[1], tls)
            servers.append(await asyncio.start_server(on_client, sock=listener, limit=4 * WORD_BYTES_MAX, backlog=511))
        await asyncio.gather(*(server.serve_forever() for server in servers))

    def tell_events(self, view: SentinelView) -> None:
        for channel, text in view.new_events():
            if channel == SWITCH:
                asyncio.get_running_loop().call_later(SWITCH_DELAY_SECONDS, self.publish, channel, text)
            else:
                self.publish(channel, text)

    def publish(self, channel: str, text: str) -> None:
        for writer, session in self.clients.items():
            if writer.is_closing() or not (messages := session.messages(channel, text)):
                continue
            if writer.transport.get_write_buffer_size():
                writer.transport.abort()
            else:
                writer.write(messages)

    async def on_client(self, port: int, tls: ssl.SSLContext | None, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if len(self.clients) >= self.clients_max:
            oldest = min(self.clients, key=lambda one: (self.clients[one].is_allowed, self.clients[one].subscriptions > 0))
            del self.clients[oldest]
            oldest.transport.abort()
        session = self.clients[writer] = Session(self.views, self.settings, port, next(self.numbers))
        try:
            with suppress(OSError, EOFError):
                if tls:  # here, so that a client counts during its handshake
                    await writer.start_tls(tls, ssl_handshake_timeout=COMMAND_SECONDS)
                while await self.answer(reader, writer, session) and writer in self.clients:
                    self.clients[writer] = self.clients.pop(writer)
                    await asyncio.sleep(0)  # the others' turn
        except (ValueError, asyncio.LimitOverrunError) as error:
            writer.write(encode(OSError(f"Protocol error: {error if isinstance(error, ValueError) else 'the line is too long'}"), 2))
        finally:
            self.clients.pop(writer, None)
            writer.transport.abort()

    async def answer(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, session: Session) -> bool:
        """False: the client wants no more."""
        async with asyncio.timeout(None if session.is_allowed else COMMAND_SECONDS):
            first = await reader.readexactly(1)
        async with asyncio.timeout(COMMAND_SECONDS):
            if not (words := await read_command(first, reader)):
                return True
            try:
                answer = await session.run(words)
            except OSError as error:
                answer = error
            writer.write(encode(answer, session.protocol))
            await writer.drain()
        return words[0].lower() != "quit"
