"""Splits a line as Redis does in its configuration and in inline commands."""
import re

WORD = re.compile(r"""(?:"((?:\\.|[^"\\])*)"|'((?:\\'|[^'])*)'|([^\s"']+))(?:\s+|$)""")
ESCAPES = {b"n": b"\n", b"r": b"\r", b"t": b"\t", b"b": b"\b", b"a": b"\a"}


def split_words(line: str) -> list[str]:
    """Raises ValueError."""
    def unescape(found: re.Match[bytes]) -> bytes:
        return bytes.fromhex(found[1].decode()) if found[1] else ESCAPES.get(found[2], found[2])

    words, at = [], 0
    while at < len(line):
        if not (word := WORD.match(line, at)):
            raise ValueError("a quote is not closed, or stands within a word")
        double, single, plain = word.groups("")
        unescaped = re.sub(rb"\\x([0-9a-fA-F]{2})|\\(.)", unescape, double.encode()).decode()
        words.append(plain + single.replace("\\'", "'") + unescaped)
        at = word.end()
    return words
