"""The connection of one client. It does its own TLS, because that of asyncio keeps 256 KiB for each client."""
import asyncio
import ssl
from contextlib import suppress

LINE_BYTES_MAX = 4096


class Stream:
    """Reads raise OSError, EOFError, or ValueError for a line that is too long."""

    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter):
        self.reader, self.writer, self.transport = reader, writer, writer.transport
        self.unread = bytearray()

    async def open(self) -> None:
        pass

    async def receive(self) -> bytes:
        if not (data := await self.reader.read(LINE_BYTES_MAX)):
            raise EOFError()
        return data

    def write(self, data: bytes) -> None:
        self.writer.write(data)

    async def read(self, length: int) -> bytes:
        while len(self.unread) < length:
            self.unread += await self.receive()
        data = bytes(self.unread[:length])
        del self.unread[:length]
        return data

    async def read_line(self) -> bytes:
        while (end := self.unread.find(b"\n", 0, LINE_BYTES_MAX)) < 0:
            if len(self.unread) >= LINE_BYTES_MAX:
                raise ValueError("the line is too long")
            self.unread += await self.receive()
        return await self.read(end + 1)


class TlsStream(Stream):
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, context: ssl.SSLContext):
        super().__init__(reader, writer)
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context.wrap_bio(self.incoming, self.outgoing, server_side=True)

    def flush(self) -> None:
        self.writer.write(self.outgoing.read())

    async def exchange(self) -> None:
        self.flush()
        await self.writer.drain()
        self.incoming.write(await super().receive())

    async def open(self) -> None:
        try:
            while True:
                with suppress(ssl.SSLWantReadError):
                    return self.tls.do_handshake()
                await self.exchange()
        finally:
            self.flush()  # also the alert that says why it has failed

    async def receive(self) -> bytes:
        while True:
            with suppress(ssl.SSLWantReadError):
                if not (data := self.tls.read(LINE_BYTES_MAX)):
                    raise EOFError()
                return data
            await self.exchange()

    def write(self, data: bytes) -> None:
        try:
            self.tls.write(data)
            self.flush()
        except ssl.SSLError:
            self.transport.abort()
