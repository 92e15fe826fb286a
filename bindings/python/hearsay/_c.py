"""hearsay/c.h for ctypes: its structs and functions, and conversions in both directions."""
import ctypes
import math
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from ctypes import POINTER, Structure, c_char_p, c_int, c_size_t, c_uint, c_uint16, c_uint32, c_uint64, c_void_p
from datetime import timedelta
from pathlib import Path
from typing import Any

from ._errors import Code, Error
from ._types import Instance, KvValue, Member

MEMBER, EVENT, STATE, KV, LOG, MISSED, SERVICE, QUERY, LEADER = 1, 2, 4, 8, 16, 32, 64, 128, 256  # hearsay_kind
Texts = POINTER(c_char_p)


class Options(Structure):
    _fields_ = [("name", c_char_p), ("bind", c_char_p), ("advertise", c_char_p), ("seeds", Texts), ("tags", Texts),
                ("keys", Texts), ("data_dir", c_char_p), ("profile", c_char_p), ("cluster", c_char_p), ("zone", c_char_p)]


class Entry(Structure):
    _fields_ = [("key", c_char_p), ("value", c_void_p), ("value_bytes", c_size_t)]


class Entries(Structure):
    _fields_ = [("items", POINTER(Entry)), ("count", c_size_t)]


class CMember(Structure):
    _fields_ = [("name", c_char_p), ("address", c_char_p), ("status", c_char_p), ("zone", c_char_p), ("tags", Entries),
                ("is_self", c_int)]


class Members(Structure):
    _fields_ = [("items", POINTER(CMember)), ("count", c_size_t)]


class CNotice(Structure):
    _fields_ = [("kind", c_int), ("what", c_char_p), ("name", c_char_p), ("value", c_void_p), ("value_bytes", c_size_t),
                ("member", POINTER(CMember)), ("ticket", c_uint64)]


class CKvValue(Structure):
    _fields_ = [("version", c_char_p), ("value", c_void_p), ("value_bytes", c_size_t)]


class KvValues(Structure):
    _fields_ = [("items", POINTER(CKvValue)), ("count", c_size_t)]


class CKvChange(Structure):
    _fields_ = [("key", c_char_p), ("value", c_char_p), ("value_bytes", c_size_t), ("ttl_ms", c_uint64),
                ("if_version", c_char_p), ("replaces", Texts)]


class Strings(Structure):
    _fields_ = [("items", Texts), ("count", c_size_t)]


class Registration(Structure):
    _fields_ = [("service", c_char_p), ("id", c_char_p), ("address", c_char_p), ("port", c_uint16), ("weight", c_uint16),
                ("tags", Texts), ("meta", Texts), ("health", c_char_p)]


class CInstance(Structure):
    _fields_ = [("service", c_char_p), ("id", c_char_p), ("member", c_char_p), ("address", c_char_p), ("port", c_uint16),
                ("weight", c_uint16), ("tags", Strings), ("meta", Entries), ("health", c_char_p)]


class Instances(Structure):
    _fields_ = [("items", POINTER(CInstance)), ("count", c_size_t)]


class QueryOptions(Structure):
    _fields_ = [("name", c_char_p), ("payload", c_char_p), ("payload_bytes", c_size_t), ("members", Texts), ("tags", Texts),
                ("timeout_ms", c_uint64)]


class CQueryResult(Structure):
    _fields_ = [("answers", Entries), ("silent", Strings), ("asked", c_uint32)]


class CLeader(Structure):
    _fields_ = [("name", c_char_p), ("address", c_char_p), ("member", c_char_p), ("epoch", c_uint64)]


class Election(Structure):
    _fields_ = [("name", c_char_p), ("voters", Texts), ("address", c_char_p), ("lease_ms", c_uint64),
                ("voters_number", c_uint32)]


class InvitationOptions(Structure):
    _fields_ = [("name", c_char_p), ("role", c_char_p), ("write", Texts), ("uses", c_uint32), ("lasts_ms", c_uint64)]


class RingOptions(Structure):
    _fields_ = [("replicas", c_uint32), ("tokens", c_uint32), ("slots", c_uint32), ("tags", Texts)]


# The package brings its own library, which is built from the same commit.
library = ctypes.CDLL(str(Path(__file__).with_name("libhearsay.so")))


def _raise_unless_ok(code: Any, *_: Any) -> Any:
    if code != 0:
        raise Error(Code(code), library.hearsay_last_error().decode(errors="replace"))


def _declare() -> None:
    handle, new_handle, text, size = c_void_p, POINTER(c_void_p), c_char_p, c_size_t
    entries, members = POINTER(POINTER(Entries)), POINTER(POINTER(Members))
    with_code: dict[str, list[Any]] = {
        "start_with_version": [c_int, POINTER(Options), Texts, new_handle],
        "join": [handle, Texts],
        "wait_until_ready": [handle, c_uint64],
        "leave": [handle],
        "list_members": [handle, members],
        "set_tag": [handle, text, text],
        "publish": [handle, text, text, size, c_uint64],
        "unpublish": [handle, text],
        "read_state": [handle, text, entries],
        "fire_event": [handle, text, text, size],
        "kv_write": [handle, POINTER(CKvChange), size, POINTER(POINTER(CKvValue))],
        "kv_versions": [handle, text, POINTER(POINTER(KvValues))],
        "kv_history": [handle, text, POINTER(POINTER(KvValues))],
        "kv_get": [handle, text, POINTER(POINTER(Entry))],
        "kv_list": [handle, text, entries],
        "register_service": [handle, POINTER(Registration)],
        "deregister_service": [handle, text],
        "list_services": [handle, POINTER(POINTER(Strings))],
        "find_instances": [handle, text, Texts, text, POINTER(POINTER(Instances))],
        "query": [handle, POINTER(QueryOptions), POINTER(POINTER(CQueryResult))],
        "stop_queries": [handle],
        "take_queries": [handle, Texts],
        "answer_query": [handle, c_uint64, text, size],
        "read_leader": [handle, text, POINTER(POINTER(CLeader))],
        "join_election": [handle, POINTER(Election)],
        "leave_election": [handle, text],
        "take_lead": [handle, text, c_uint64, text, c_uint64],
        "step_down": [handle, text, c_uint64],
        "invite": [handle, POINTER(InvitationOptions), POINTER(POINTER(Entry))],
        "join_by_invitation": [handle, text],
        "revoke": [handle, text],
        "watch_open": [handle, c_uint, text, new_handle],
        "watch_next": [handle, POINTER(POINTER(CNotice))],
        "ring_open": [handle, POINTER(RingOptions), new_handle],
        "ring_owners": [handle, text, size, members],
    }
    for name, parameters in with_code.items():
        function = getattr(library, f"hearsay_{name}")
        function.argtypes, function.errcheck = parameters, _raise_unless_ok
    for name in ("free", "close", "watch_close", "ring_close"):
        function = getattr(library, f"hearsay_{name}")
        function.argtypes, function.restype = [c_void_p], None
    library.hearsay_watch_fd.argtypes = [handle]
    library.hearsay_last_error.restype = text


_declare()


def to_text(text: str) -> bytes:
    if not isinstance(text, str):
        raise TypeError(f"expected a str, not {type(text).__name__}")
    if "\0" in text:
        raise Error(Code.INVALID_ARGUMENT, f"{text!r} has a zero character; only values and payloads may have one")
    return text.encode(errors="surrogateescape")


def to_optional(text: str | None) -> bytes | None:
    return None if text is None else to_text(text)


def to_value(value: bytes | str) -> tuple[bytes, int]:
    try:
        data = value.encode(errors="surrogateescape") if isinstance(value, str) else bytes(memoryview(value))
    except TypeError:
        raise TypeError(f"str or bytes is needed, not {type(value).__name__}: write str(value)") from None
    return data, len(data)


def to_optional_value(value: bytes | str | None) -> tuple[bytes | None, int]:
    return (None, 0) if value is None else to_value(value)


def to_number(name: str, number: int, least: int, bits: int) -> int:
    """ctypes itself would drop the bits that do not fit."""
    if not isinstance(number, int):
        raise TypeError(f"{name} must be an int, not {type(number).__name__}")
    if not least <= number < 2 ** bits:
        raise Error(Code.INVALID_ARGUMENT, f"{name} is {number}; give a number from {least} to {2 ** bits - 1}")
    return number


def to_list(texts: Iterable[str]) -> Any:
    """A single text counts as a list of one, not of its letters."""
    items = [to_text(text) for text in ([texts] if isinstance(texts, str) else texts)]
    return (c_char_p * (len(items) + 1))(*items, None)


def to_tags(tags: Mapping[str, str] | None) -> Any:
    for key in tags or {}:
        if "=" in key:
            raise Error(Code.INVALID_ARGUMENT, f"the tag {key!r} has a '=' in its key; choose another key")
    return to_list(f"{key}={value}" for key, value in (tags or {}).items())


def to_service_tags(tags: Iterable[str]) -> Any:
    if isinstance(tags, Mapping):
        raise TypeError("the tags of a service are a list of str, not a dict; keys with values belong in meta")
    return to_list(tags)


def to_meta(meta: Mapping[str, str] | None) -> Any:
    for key, value in (meta or {}).items():
        if not isinstance(value, str):
            raise TypeError(f"the value of {key!r} in meta must be a str, not {type(value).__name__}")
    return to_tags(meta)


def to_ms(seconds: float | None, what: str = "time to live") -> int:
    if seconds is None:
        return 0
    if isinstance(seconds, (str, timedelta)):
        raise TypeError(f"give the {what} as a number of seconds, not as a {type(seconds).__name__}")
    if not 0 < seconds < 2 ** 53:
        raise Error(Code.INVALID_ARGUMENT, f"{seconds} is no {what}; give seconds above 0, or None")
    return math.ceil(seconds * 1000)


@contextmanager
def result(kind: Any, function: Any, *arguments: Any) -> Iterator[Any]:
    """Calls a function whose last parameter takes a result. Gives the struct or None, and releases it afterwards."""
    pointer = POINTER(kind)()
    try:
        function(*arguments, ctypes.byref(pointer))
        yield pointer.contents if pointer else None
    finally:
        library.hearsay_free(pointer)


def from_text(text: bytes) -> str:
    return text.decode(errors="surrogateescape")  # peers may send any bytes


def from_value(holder: Entry | CNotice | CKvValue) -> bytes:
    return ctypes.string_at(holder.value, holder.value_bytes)


def from_entries(entries: Entries) -> dict[str, bytes]:
    return {from_text(entry.key): from_value(entry) for entry in entries.items[:entries.count]}


def from_tags(entries: Entries) -> dict[str, str]:
    return {key: from_text(value) for key, value in from_entries(entries).items()}


def from_strings(strings: Strings) -> tuple[str, ...]:
    return tuple(map(from_text, strings.items[:strings.count]))


def from_kv_values(values: KvValues) -> list[KvValue]:
    return [KvValue(None if entry.value is None else from_value(entry), from_text(entry.version))
            for entry in values.items[:values.count]]


def from_instance(instance: CInstance) -> Instance:
    return Instance(from_text(instance.service), from_text(instance.id), from_text(instance.member),
                    from_text(instance.address), instance.port, instance.weight, from_strings(instance.tags),
                    from_tags(instance.meta), instance.health.decode())


def from_member(member: CMember) -> Member:
    tags = from_tags(member.tags)
    return Member(from_text(member.name), from_text(member.address), member.status.decode(), from_text(member.zone), tags,
                  bool(member.is_self))


def from_members(members: Members) -> list[Member]:
    return [from_member(member) for member in members.items[:members.count]]
