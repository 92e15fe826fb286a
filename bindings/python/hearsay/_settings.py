"""Writes settings as KEY=VALUE, which the library reads as the agent reads --set."""
import json
import os
from collections.abc import Iterator, Mapping
from datetime import timedelta


def to_pairs(settings: Mapping[str, object]) -> Iterator[str]:
    """Takes {"swim.probe_interval": "1s"}, and {"swim": {"probe_interval": "1s"}} as tomllib returns it."""
    if not isinstance(settings, Mapping):
        raise TypeError(f"the settings must be a dict, not a {type(settings).__name__}")
    for key, value in settings.items():
        if isinstance(value, Mapping) and "." not in key and key != "tags":
            yield from to_pairs({f"{key}.{name}": inner for name, inner in value.items()})
        elif key == "kv.signers" and isinstance(value, Mapping):
            yield from (f"{key}={_written(key, {prefix: _written(key, keys)})}" for prefix, keys in value.items())
        else:
            yield f"{key}={_written(key, value)}"


def _written(key: str, value: object) -> str:
    plain = _plain(key, value)
    return plain if isinstance(plain, str) else json.dumps(plain, ensure_ascii=False)


def _plain(key: str, value: object) -> object:
    """The value with only strings, lists and dicts in it."""
    if isinstance(value, (str, os.PathLike)):
        return os.fsdecode(value)
    if isinstance(value, (int, float)):
        return json.dumps(value)
    if isinstance(value, timedelta):
        return f"{value // timedelta(microseconds=1)}us"
    if isinstance(value, Mapping):
        return {name: _plain(key, inner) for name, inner in value.items()}
    if isinstance(value, (list, tuple, set, frozenset)):
        return [_plain(key, inner) for inner in value]
    raise TypeError(f"the setting {key} cannot hold a {type(value).__name__}; give a str, or leave it out")
