"""Thousands of members in one process. They answer pings and exchanges of tables as memberlist does, and publish services, but do not gossip.

REQUIRES: a network namespace, because they listen on all addresses.
"""
import ipaddress
import socket
import struct
import threading
from collections.abc import Iterator
from contextlib import suppress

import msgpack

PORT = 7000
FIRST_ADDRESS = ipaddress.IPv4Address("127.30.0.1")
IP_PKTINFO = 8
PING, ACK, ALIVE, PUSH_PULL, COMPOUND, USER, COMPRESSED, WITH_CHECKSUM = 0, 2, 4, 6, 7, 8, 9, 12
STATE_DELTAS = bytes([USER, 0xE0, 6])
SERF_VERSIONS = bytes([1, 5, 2, 2, 5, 5])
LZW_CLEAR, LZW_END = 256, 257


def pack(value: object) -> bytes:
    return bytes(msgpack.packb(value, use_bin_type=False))


def inflate_lzw(packed: bytes) -> bytes:
    """Only for datagrams, which never fill the table."""
    bits = int.from_bytes(packed, "little")
    strings = [bytes([byte]) for byte in range(256)] + [b"", b""]
    plain = previous = b""
    while True:
        width = len(strings).bit_length()
        code, bits = bits % 2 ** width, bits >> width
        if code == LZW_END:
            return plain
        if code == LZW_CLEAR:
            continue
        string = strings[code] if code < len(strings) else previous + previous[:1]
        if previous:
            strings.append(previous + string[:1])
        plain, previous = plain + string, string


def messages_in(packet: bytes) -> Iterator[bytes]:
    if packet[0] == WITH_CHECKSUM:
        yield from messages_in(packet[5:])
    elif packet[0] == COMPRESSED:
        yield from messages_in(inflate_lzw(msgpack.unpackb(packet[1:], raw=True)[b"Buf"]))
    elif packet[0] == COMPOUND:
        begin = 2 + 2 * packet[1]
        for length in struct.unpack_from(f">{packet[1]}H", packet, 2):
            yield packet[begin:begin + length]
            begin += length
    else:
        yield packet


def with_length(length_format: str, text: str) -> bytes:
    return struct.pack(length_format, len(text)) + text.encode()


def facts_of(member: int) -> dict[str, object]:
    return {"Addr": (FIRST_ADDRESS + member).packed, "Port": PORT, "Incarnation": 1, "Vsn": SERF_VERSIONS,
            "Meta": b"\xff" + pack({"role": "worker", "rack": f"r{member // 40}"})}


class Crowd:
    def __init__(self, size: int):
        self.names = [f"machine-{number:05}" for number in range(size)]
        self.versions = [0] * size
        self.acked = threading.Event()
        self.datagrams = socket.socket(type=socket.SOCK_DGRAM)
        self.datagrams.setsockopt(socket.IPPROTO_IP, IP_PKTINFO, 1)
        self.datagrams.bind(("", PORT))
        self.listener = socket.create_server(("", PORT))
        for work in (self.answer_pings, self.send_tables):
            threading.Thread(target=work, daemon=True).start()

    def introduce(self, agent: tuple[str, int]) -> None:
        """Makes the first member known to the agent."""
        self.send(bytes([ALIVE]) + pack(dict(facts_of(0), Node=self.names[0])), FIRST_ADDRESS.packed, agent)

    def publish(self, member: int, values: dict[str, str], agent: tuple[str, int]) -> None:
        """Sends the agent new values of a member (src/wire/state.h)."""
        before = self.versions[member]
        self.versions[member] += len(values)
        head = with_length("B", self.names[member]) + struct.pack(">IIQQQI", 1, 1, before, self.versions[member], 0, len(values))
        entries = (struct.pack(">QB", version, 0) + with_length("B", key) + with_length(">I", value)
                   for version, (key, value) in enumerate(values.items(), before + 1))
        self.send(STATE_DELTAS + struct.pack(">BH", 0, 1) + head + b"".join(entries), (FIRST_ADDRESS + member).packed, agent)

    def wait_until_read(self, agent: tuple[str, int]) -> None:
        """The agent answers this ping after all that was sent before it."""
        self.acked.clear()
        self.send(bytes([PING]) + pack({"SeqNo": 1}), FIRST_ADDRESS.packed, agent)
        if not self.acked.wait(60):
            raise TimeoutError(f"the agent at {agent[0]} does not answer")

    def send(self, message: bytes, source: bytes, agent: tuple[str, int]) -> None:
        self.datagrams.sendmsg([message], [(socket.IPPROTO_IP, IP_PKTINFO, struct.pack("i4s4x", 0, source))], 0, agent)

    def answer_pings(self) -> None:
        while True:
            packet, ancillary, _, agent = self.datagrams.recvmsg(65536, 64)
            destination = ancillary[0][2][8:]
            for message in messages_in(packet):
                if message[0] == ACK:
                    self.acked.set()
                elif message[0] == PING:
                    self.send(bytes([ACK]) + pack({"SeqNo": msgpack.unpackb(message[1:], raw=True)[b"SeqNo"]}), destination, agent)

    def send_tables(self) -> None:
        rows = (pack({"Name": name, "State": 0, **facts_of(number)}) for number, name in enumerate(self.names))
        table = bytes([PUSH_PULL]) + pack({"Nodes": len(self.names), "UserStateLen": 0, "Join": False}) + b"".join(rows)
        while True:
            with self.listener.accept()[0] as stream, suppress(OSError):
                stream.recv(65536)
                stream.sendall(table)
                while stream.recv(65536):  # closing before the end of the request would reset the connection
                    pass
