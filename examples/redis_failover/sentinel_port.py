"""Serves Sentinel's protocol in a process of its own, so that no client can delay a failover."""
import asyncio
import os
import resource
import socket
import traceback
from contextlib import suppress
from itertools import count

from coordinator import Group
from local_agent import Agent
from sentinel_commands import Session, encode
from sentinel_view import Address, GroupView

CLIENTS_MAX = 10_000
WORDS_MAX = 65
WORD_BYTES_MAX = 1024
COMMAND_SECONDS = 10  # to send the rest of a command and read its answer, and to log in


def start_sentinel_port(address: str, password: str, group: Group) -> None:
    """REQUIRES: no thread has been started. The process ends with this one. Raises OSError if it cannot listen."""
    host, _, port = address.rpartition(":")
    if not host or not port.isdecimal() or not 0 < int(port) < 65536:
        raise OSError(f"--sentinel {address} is not an address with a port; write for example 0.0.0.0:26379")
    listener = socket.create_server((host.strip("[]"), int(port)), family=socket.AF_INET6 if ":" in host else socket.AF_INET)
    parent, held_open = os.pipe()
    if os.fork() == 0:
        try:
            os.close(held_open)
            os.nice(1)
            asyncio.run(SentinelPort(GroupView(group, Agent(group.name), int(port)), password).serve(listener, parent))
        except Exception:
            traceback.print_exc()
        finally:
            os._exit(1)
    listener.close()
    os.close(parent)


def read_length(line: bytes, mark: bytes, most: int) -> int:
    if line[:1] != mark or not line[1:].strip().isdigit() or int(line[1:]) > most:
        raise ValueError(f"expected {mark.decode()} and a length of at most {most}")
    return int(line[1:])


async def read_command(first: bytes, reader: asyncio.StreamReader) -> list[str]:
    """Raises ValueError if it is none."""
    line = first if first == b"\n" else first + await reader.readuntil()
    words = line.split()
    if first == b"*":
        words = [(await reader.readexactly(read_length(await reader.readuntil(), b"$", WORD_BYTES_MAX) + 2))[:-2]
                 for _ in range(read_length(line, b"*", WORDS_MAX))]
    elif line.lower().startswith((b"post ", b"host:")):  # a web page could put commands into the body
        raise ValueError("this is not an HTTP server")
    return [word.decode(errors="surrogateescape") for word in words]


class SentinelPort:
    def __init__(self, view: GroupView, password: str):
        self.view, self.password, self.numbers = view, password, count(1)
        self.clients: dict[asyncio.StreamWriter, Session] = {}  # the one that has been silent longest first
        _, files = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        self.clients_max = min(CLIENTS_MAX, files // 2)

    async def serve(self, listener: socket.socket, parent: int) -> None:
        loop = asyncio.get_running_loop()
        loop.add_reader(parent, os._exit, 0)
        self.view.start(lambda old, new: loop.call_soon_threadsafe(self.tell_switch, old, new))
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        await (await asyncio.start_server(self.on_client, sock=listener, limit=4 * WORD_BYTES_MAX, backlog=511)).serve_forever()

    def tell_switch(self, old: Address, new: Address) -> None:
        for writer, session in self.clients.items():
            if writer.transport.get_write_buffer_size():
                writer.transport.abort()
            else:
                writer.write(session.messages(" ".join((self.view.group.name, *old, *new))))

    async def on_client(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if len(self.clients) >= self.clients_max:
            oldest = min(self.clients, key=lambda one: (self.clients[one].is_allowed, self.clients[one].subscriptions > 0))
            del self.clients[oldest]
            oldest.transport.abort()
        session = self.clients[writer] = Session(self.view, self.password, next(self.numbers))
        try:
            with suppress(OSError, EOFError):
                while await self.answer(reader, writer, session) and writer in self.clients:
                    self.clients[writer] = self.clients.pop(writer)
                    await asyncio.sleep(0)  # the others' turn
        except (ValueError, asyncio.LimitOverrunError) as error:
            writer.write(encode(OSError(f"Protocol error: {error}"), 2))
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
