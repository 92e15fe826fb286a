"""Parses docs/reference/http.md: the routes, the fields of their answers, and the examples."""
import json
import re
from dataclasses import dataclass, field

EXAMPLE = re.compile(r"^```\n(\$ curl .*?)^```$", re.M | re.S)
PLACEHOLDER = re.compile(r"(?<![A-Za-z])[A-Z]{3,}(?![a-z])")
SHOWN_LINES = 7  # of an answer


def anchor_of(heading):
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def cells(row):
    return [cell.strip() for cell in re.split(r"(?<!\\)\|", row)[1:-1]]


@dataclass
class Section:
    heading: str
    text: str
    fields: dict = field(default_factory=dict)  # "members[].name" -> its meaning

    def __post_init__(self):
        for table in re.findall(r"^\| (?:field|header) \| meaning \|\n\|.*\n((?:\|.*\n)*)", self.text, re.M):
            for names, meaning in map(cells, table.splitlines()):
                self.fields.update(dict.fromkeys(re.findall(r"`([^`]+)`", names), meaning))

    def examples(self):
        return EXAMPLE.findall(self.text)

    def links(self):
        return re.findall(r"\]\(#([\w-]+)\)", self.text)


class Page:
    def __init__(self, text):
        parts = re.split(r"^##+ (.*)\n", text, flags=re.M)
        self.sections = {anchor_of(heading): Section(heading, body) for heading, body in zip(parts[1::2], parts[2::2])}
        self.metrics = set(re.findall(r"`(hearsay_\w+)", text))

    def routes(self):
        """The routes as the program writes them, such as "GET /v1/members/"."""
        return {re.sub(r"[A-Z]+(/go/PATH)?$", "", section.heading.split("?")[0]) if "/v1/" in section.heading else section.heading
                for section in self.sections.values() if re.match(r"[A-Z]+ /", section.heading)}

    def unknown(self, answer, section):
        """The fields of an answer to this section's route that the page does not explain."""
        while not section.fields:  # it refers to another section: "The answer is that of PUT"
            section = self.sections[section.links()[0]]
        return self._unknown(answer, section.fields, "")

    def _unknown(self, value, fields, name):
        """`name` is the path of the value, such as "members[].tags"; it is empty for a whole answer."""
        if isinstance(value, list) and any(isinstance(one, (dict, list)) for one in value):
            return sorted({other for one in value for other in self._unknown(one, fields, name + "[]")})
        if isinstance(value, dict) and (not name or any(self._fits(other, name, True) for other in fields)):
            return [other for key, inner in value.items() for other in self._unknown(inner, fields, f"{name}.{key}".lstrip("."))]
        known = [meaning for other, meaning in fields.items() if self._fits(other, name) and self._is_metric(meaning, other, name)]
        if isinstance(value, dict) and known:
            return self._linked(value, known[0], name)
        return [] if known or value in (None, []) and any(self._fits(other, name, True) for other in fields) else [name]

    @staticmethod
    def _fits(path, name, is_within=False):
        """Returns true if the row `path` explains the field `name`; "tags.KEY" explains all tags. With `is_within`,
        returns true if the row explains a field inside of `name`."""
        known = PLACEHOLDER.sub(r"[^\0]+", re.escape(path).replace(r"\[\]", r"(\[\])?"))
        return re.fullmatch(known, name) is not None if not is_within else any(
            re.fullmatch(PLACEHOLDER.sub(r"[^.]+", re.escape(path[:end])), name)
            for end in range(len(path)) if path[end] in ".[")

    def _is_metric(self, meaning, path, name):
        """Returns false if the meaning names metrics, and none of them exists. In `hearsay_NAME_total`, NAME
        stands for the field's name."""
        words = dict(zip(PLACEHOLDER.findall(path), re.fullmatch(PLACEHOLDER.sub("(.+)", re.escape(path)), name).groups())) \
            if PLACEHOLDER.search(path) else {"NAME": name.rpartition(".")[2]}
        named = re.findall(r"`(hearsay_\w+)`", meaning)
        return not named or any(PLACEHOLDER.sub(lambda m: words.get(m[0], m[0]), metric) in self.metrics for metric in named)

    def _linked(self, value, meaning, name):
        """The unknown fields of a value that another section explains, in its table or in a part of it."""
        found = [[f"{name}: its fields"]]
        for target in re.findall(r"\]\(#([\w-]+)\)", meaning):
            fields = self.sections[target].fields
            for root in {""} | {path[:end] for path in fields for end in range(len(path)) if path[end] == "."}:
                inner = {path[len(root):].lstrip("."): meaning for path, meaning in fields.items() if path.startswith(root)}
                found.append([f"{name}: {other}" for other in self._unknown(value, inner, "")])
        return min(found, key=len)


def answers_in(printed):
    """All JSON in what curl printed: one answer, or the events of a stream."""
    body = printed.partition("\n\n")[2] if printed.startswith("HTTP/") else printed
    texts = re.findall(r"^data: (.*?)(?=\n\n|\Z)", body, re.M | re.S) or [body]
    return [json.loads(text) for text in texts if text.lstrip().startswith("{")]


def beginning(printed):
    """The names of the first fields or headers. They stay the same when the request is repeated later."""
    return re.findall(r'"([^"]+)":|^([\w-]+): ', printed, re.M)[:3]


def laid_out(printed, width=120):
    """An answer as the page shows it: not too wide, and not too long."""
    lines = []
    for line in printed.strip().splitlines():
        while len(line) > width:
            at = max(line.rfind(mark, 0, width) for mark in (',"', ",{", ": ")) + 1 or width
            lines.append(line[:at])
            line = line[at:]
        lines.append(line.rstrip())
    return "\n".join(lines[:SHOWN_LINES] + ["..."] * (len(lines) > SHOWN_LINES)) + "\n"
