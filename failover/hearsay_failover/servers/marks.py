"""How the mark is stored: as a Redis function and no key, so that FLUSHALL and eviction leave it alone.

The function takes the format that its caller reads. Without one it returns format 1, because programs of release 0.4
fail on further fields. A function that they have written returns format 1 to every caller.
"""
import json
from dataclasses import asdict
from functools import lru_cache

from hearsay_failover.decisions.facts import Mark

FORMAT = 2
READ_MARK = ("FCALL_RO", "hearsay_mark", 0, FORMAT)


def encode_mark(mark: Mark) -> str:
    """The library for FUNCTION LOAD."""
    first = {"epoch": mark.epoch, "primary": mark.primary, "runs": mark.runs}
    old, new = (json.dumps(json.dumps(fields)) for fields in (first, {"format": FORMAT} | asdict(mark)))
    return ("#!lua name=hearsay\nredis.register_function{function_name='hearsay_mark', "
            f"flags={{'no-writes', 'allow-stale'}}, callback=function(_, args) return args[1] and {new} or {old} end}}")


@lru_cache
def decode_mark(text: str) -> Mark:
    """Raises OSError for a later format, so that such a server is left alone."""
    try:
        fields = dict(json.loads(text))
        if fields.get("format", 1) > FORMAT:
            raise OSError(f"its mark has format {fields['format']}; upgrade this program")
        runs = {name: str(run) for name, run in dict(fields["runs"]).items()}
        return Mark(int(fields["epoch"]), str(fields["primary"]), runs, str(fields.get("group", "")),
                    str(fields.get("group_id", "")), int(fields.get("offset", 0)),
                    tuple(map(str, fields.get("former", ()))))
    except (KeyError, TypeError, ValueError):
        return Mark()
