"""Serves Sentinel's protocol in a process of its own, so that no client can delay a failover."""
import asyncio
import os
import resource
import signal
import socket
import ssl
from contextlib import suppress
from functools import partial
from itertools import count
from threading import Thread

from hearsay_failover.agent.client import Agent
from hearsay_failover.agent.leaders import Leaders
from hearsay_failover.processes import listen, start_restarting
from hearsay_failover.sentinel.commands import Session, encode
from hearsay_failover.sentinel.stream import LINE_BYTES_MAX, Stream, TlsStream
from hearsay_failover.sentinel.view import SWITCH, SentinelView
from hearsay_failover.sentinel.voters import Voters
from hearsay_failover.servers.quoting import split_words
from hearsay_failover.settings import SentinelSettings, Settings

CLIENTS_MAX = 10_000
FIRST_LOOK_SECONDS = 0.2  # clients wait until the agent and the servers have answered
# ioredis 5 closes for good if this message arrives while it reconnects, which it does just when the primary changes.
SWITCH_DELAY_SECONDS = 0.5
WORDS_MAX = 65
WORD_BYTES_MAX = 1024
COMMAND_SECONDS = 10  # to send the rest of a command and read its answer, and to log in


def start_sentinel_port(settings: Settings, own: SentinelSettings) -> None:
    """REQUIRES: no thread has been started. The process ends with this one. Raises OSError if it cannot listen."""
    advice = "if Sentinel still runs on this machine, stop it"
    listeners = {listen(host, port, advice): tls for host, port, tls in own.listen}
    start_restarting("the process for Sentinel's clients",
                     lambda parent: asyncio.run(SentinelPort(own).serve(settings, listeners, parent)))
    for listener in listeners:
        listener.close()


def stop_listening(listeners: list[socket.socket]) -> None:
    """Unlike closing, this also holds for the copies in other processes."""
    for listener in listeners:
        with suppress(OSError):  # it has stopped already
            listener.shutdown(socket.SHUT_RD)


def end_process(listeners: list[socket.socket]) -> None:
    """Clients reconnect at once. node-redis hangs for good if that connection is accepted, and then reset."""
    stop_listening(listeners)
    os._exit(0)


def read_length(line: bytes, mark: bytes, most: int) -> int:
    if line[:1] != mark or not line[1:].strip().isdigit() or int(line[1:]) > most:
        raise ValueError(f"expected {mark.decode()} and a length of at most {most}")
    return int(line[1:])


async def read_command(first: bytes, stream: Stream) -> list[str]:
    """Raises ValueError if it is none."""
    line = first if first == b"\n" else first + await stream.read_line()
    if line.lower().startswith((b"post ", b"host:")):  # a web page could put commands into the body
        raise ValueError("this is not an HTTP server")
    if first != b"*":
        return split_words(line.decode(errors="replace").strip())
    words = [await stream.read(read_length(await stream.read_line(), b"$", WORD_BYTES_MAX) + 2)
             for _ in range(read_length(line, b"*", WORDS_MAX))]
    if not all(word.endswith(b"\r\n") for word in words):
        raise ValueError("a word does not have its stated length")
    return [word[:-2].decode(errors="surrogateescape") for word in words]


class SentinelPort:
    def __init__(self, settings: SentinelSettings):
        self.settings, self.numbers = settings, count(1)
        self.views: dict[str, SentinelView] = {}
        self.clients: dict[Stream, Session] = {}  # the one that has been silent longest first
        _, files = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        self.clients_max = min(CLIENTS_MAX, files // 2)

    def watch_groups(self, settings: Settings) -> None:
        """It does not ask the main process, so that clients get true answers also while that hangs."""
        agent = Agent(settings.agent)
        leaders, voters = Leaders(agent), Voters(agent, self.settings.listen[0][1])
        on_change = partial(asyncio.get_running_loop().call_soon_threadsafe, self.tell_events)
        self.views = {group.name: SentinelView(group, leaders, voters, on_change) for group in settings.groups}
        leaders.start()
        for follow in (voters.follow, *(view.follow for view in self.views.values())):
            Thread(target=follow, daemon=True).start()

    async def await_agent(self, listeners: list[socket.socket]) -> None:
        """Meanwhile it refuses connections. It could tell nothing, and a subscriber would wait here in vain."""
        while any(view.leaders.error for view in self.views.values()):
            stop_listening(listeners)
            await asyncio.sleep(FIRST_LOOK_SECONDS)

    async def serve(self, settings: Settings, listeners: dict[socket.socket, ssl.SSLContext | None],
                    parent: int) -> None:
        os.nice(5)
        asyncio.get_running_loop().add_reader(parent, end_process, list(listeners))
        asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, end_process, list(listeners))
        self.watch_groups(settings)
        await self.await_agent(list(listeners))
        await asyncio.sleep(FIRST_LOOK_SECONDS)
        servers = []
        for listener, tls in listeners.items():
            listener.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            on_client = partial(self.on_client, listener.getsockname()[1], tls)
            servers.append(await asyncio.start_server(on_client, sock=listener, limit=LINE_BYTES_MAX, backlog=511))
        await asyncio.gather(*(server.serve_forever() for server in servers))

    def tell_events(self, view: SentinelView) -> None:
        for channel, text in view.new_events():
            # Those that subscribe during the delay have the new address already.
            streams = [stream for stream, session in self.clients.items() if session.messages(channel, text)]
            if channel == SWITCH:
                asyncio.get_running_loop().call_later(SWITCH_DELAY_SECONDS, self.publish, streams, channel, text)
            else:
                self.publish(streams, channel, text)

    def publish(self, streams: list[Stream], channel: str, text: str) -> None:
        for stream in streams:
            session = self.clients.get(stream)
            if not session or stream.transport.is_closing() or not (messages := session.messages(channel, text)):
                continue
            if stream.transport.get_write_buffer_size():
                stream.transport.abort()
            else:
                stream.write(messages)

    async def on_client(self, port: int, tls: ssl.SSLContext | None, reader: asyncio.StreamReader,
                        writer: asyncio.StreamWriter) -> None:
        if len(self.clients) >= self.clients_max:
            oldest, _ = min(self.clients.items(), key=lambda item: (item[1].is_allowed, item[1].subscriptions > 0))
            del self.clients[oldest]
            oldest.transport.abort()
        stream = TlsStream(reader, writer, tls) if tls else Stream(reader, writer)
        session = self.clients[stream] = Session(self.views, self.settings, port, next(self.numbers))
        try:
            with suppress(OSError, EOFError):
                async with asyncio.timeout(COMMAND_SECONDS):
                    await stream.open()
                while await self.answer(stream, session) and stream in self.clients:
                    self.clients[stream] = self.clients.pop(stream)
                    await asyncio.sleep(0)  # the others' turn
        except ValueError as error:
            stream.write(encode(OSError(f"Protocol error: {error}"), 2))
        finally:
            self.clients.pop(stream, None)
            stream.transport.abort()

    async def answer(self, stream: Stream, session: Session) -> bool:
        """False: the client wants no more."""
        async with asyncio.timeout(None if session.is_allowed else COMMAND_SECONDS):
            first = await stream.read(1)
        async with asyncio.timeout(COMMAND_SECONDS):
            if not (words := await read_command(first, stream)):
                return True
            try:
                answer = await session.run(words)
            except OSError as error:
                answer = error
            stream.write(encode(answer, session.protocol))
            await stream.writer.drain()
        return words[0].lower() != "quit"
