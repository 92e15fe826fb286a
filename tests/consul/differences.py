"""Removes from a pair of answers what docs/consul.md lists as a difference. Each use names its row of that table, and
fails if the table does not have it."""
import re
from urllib.parse import unquote

from support.cluster import ROOT

INDEXES = ("CreateIndex", "ModifyIndex")
# Fields that both have, whose values say which product or which run it is.
OWN_VALUES = {"ContentHash", "NodeID", "Version", "Revision", "Coord"}
# Consul has added these between 1.7 and the version that hearsay announces.
LATER_FIELDS = {"Interval", "Timeout", "ExposedPort", "Mode", "ServiceSocketPath", "PrimaryDatacenter"}


class Differences:
    def __init__(self):
        table = (ROOT / "docs/consul.md").read_text().partition("## Differences from Consul")[2].partition("\n## ")[0]
        self.rows = set(re.findall(r"^\| ([^|]+?) \|", table, re.M)) - {"Topic"}

    def allow(self, row, applies=True):
        assert row in self.rows, f"docs/consul.md does not list the difference {row!r}"
        return applies

    def is_refused_only_here(self, request, ours):
        """Consul would accept this change, so it must not be asked."""
        if not isinstance(ours.body, str):
            return False
        return ours.status == 400 and (self.allow("Names and addresses", "not an address" in ours.body)
                                       or self.allow("Ids of checks", "belongs to" in ours.body))

    def for_consul(self, request, ours):
        """Without the field that hearsay has named as ignored, and that Consul would refuse."""
        method, target, body = request
        return (method, target, without(body, "Nothing")) if self.allow("Ignored parts", "Nothing" in ours.ignored) else request

    def is_change_missed_by_consul(self, target, changes):
        """A key was written, and then deleted with a shorter prefix than the one that is read."""
        def key_of(request_target):
            return unquote(request_target.partition("/kv/")[2].partition("?")[0])

        read, is_written = key_of(target), False
        for method, changed, _ in changes:
            is_written |= method == "PUT" and key_of(changed).startswith(read)
            if is_written and method == "DELETE" and "recurse" in changed and read and read[:-1].startswith(key_of(changed)):
                return self.allow("Deleted prefixes")
        return False

    def explains_status(self, request, ours, theirs):
        method, target, body = request
        pair = (ours.status, theirs.status)
        return (self.allow("Ignored parts", ours.status == 400 and re.search(r"[?&](ns|index|wait)=|state/fine", target))
                or self.allow("Ignored parts", pair == (200, 400) and re.search("index|wait", ours.ignored))
                or self.allow("Data centres", ours.status == 500 and "dc=none" in target)
                or self.allow("Consistency", 400 in pair and "stale" in target and "consistent" in target)
                or self.allow("Status of errors", pair in ((400, 500), (404, 500)) or (pair == (404, 200) and "/deregister/" in target))
                or self.allow("Filters", pair == (200, 500) and "filter=" in target))

    def tidy(self, value, target, path=()):
        """The same for both sides: lists in one order, and without what differs on purpose."""
        if value == "maintenance" and not path and "/name/" in target and self.allow("Checks in answers"):
            return "critical"
        if isinstance(value, list):
            rows = [self.tidy(one, target, path) for one in value if not self.is_server(one)]
            is_ordered = "/kv/" in target or "/event/" in target or (path[-1:] in (("Tags",), ("ServiceTags",)))
            return rows if is_ordered or not self.allow("Order") else sorted(rows, key=identity)
        if not isinstance(value, dict):
            return value
        dropped = set(OWN_VALUES)
        if "CheckID" in value:
            self.allow("Checks in answers")
            dropped |= {"Definition"} | ({"Type"} if "/agent/health/" in target else set())
            dropped.add("ServiceTags")
            if value["CheckID"] != "serfHealth" and value.get("Output") not in ("said", "told") or "/agent/checks" not in target:
                dropped.add("Output")
            if "maintenance" in value["CheckID"] and value["Notes"] != "new disk":
                dropped.add("Notes")
        if ("Node" in value and "Address" in value) or "LTime" in value:
            dropped |= {"ID"} | ({"LTime"} if self.allow("Events") else set())
        if self.allow("Servers"):
            dropped |= {"consul", "consul-network-segment", "Server", "DebugConfig", "Stats"}
            if "Addr" in value:
                dropped |= set(value) - {"Name", "Addr", "Status"}
        return {key: self.tidy(one, target, (*path, key)) for key, one in value.items() if key not in dropped}

    def is_server(self, row):
        return isinstance(row, dict) and row.get("Service") == "consul" and self.allow("Servers")

    def mismatch(self, ours, theirs, path=""):
        """Where two tidy answers differ, apart from their indexes; None: nowhere."""
        if theirs is None and ours in ([], {}) and self.allow("Empty and additional fields"):
            return None
        if isinstance(ours, dict) and isinstance(theirs, dict):
            extra = set(ours) - set(theirs) - ({"Datacenter", *INDEXES, *LATER_FIELDS} if self.allow("Empty and additional fields") else set())
            missing = set(theirs) - set(ours)
            if extra or missing:
                return f"{path}: only hearsay has {sorted(extra)}, only Consul has {sorted(missing)}"
            pairs = [(ours[key], theirs[key], f"{path}.{key}") for key in theirs if key not in INDEXES]
        elif isinstance(ours, list) and isinstance(theirs, list) and len(ours) == len(theirs):
            pairs = [(one, other, f"{path}[{number}]") for number, (one, other) in enumerate(zip(ours, theirs))]
        else:
            return None if ours == theirs else f"{path}: hearsay {ours!r}, Consul {theirs!r}"
        return next(filter(None, (self.mismatch(*pair) for pair in pairs)), None)

    def tidy_dns(self, answer, is_ours):
        def record(name, kind, data):
            if kind == "SRV" and is_ours and self.allow("DNS weights"):
                priority, weight, rest = data.split(" ", 2)
                data = f"{priority} {int(weight) // 256} {rest}"
            return name, kind, data

        def kept(section, kind, data):
            return not (kind == "TXT" and (section == "additional" or "consul-network-segment" in data) and self.allow("DNS text records"))

        return {"code": answer["code"], **{section: sorted(record(*one) for one in answer[section] if kept(section, *one[1:]))
                                           for section in ("answer", "additional")}}

    def explains_dns(self, question, ours, theirs):
        name, kind = question
        codes = (ours["code"], theirs["code"])
        is_empty = not ours["answer"] and not theirs["answer"]
        has_alias = any(row[1] == "CNAME" or (row[1] == "SRV" and re.search(r"(example\.org|service\.consul|node\.consul)\.$", row[2]))
                        for answer in (ours, theirs) for row in answer["answer"])
        return (self.allow("DNS names without records", is_empty and (name.startswith(("service", "none.node")) or ".none." in name))
                or self.allow("DNS aliases", has_alias and codes in (("NOERROR", "NOERROR"), ("NXDOMAIN", "NOERROR")))
                or self.allow("DNS text records", kind == "TXT" and ".service" in name and not ours["answer"])
                or self.allow("DNS addresses", ".addr" in name or (kind == "PTR" and not name.startswith("REVERSE"))))


def without(value, name):
    if isinstance(value, dict):
        return {key: without(inner, name) for key, inner in value.items() if key != name}
    return [without(inner, name) for inner in value] if isinstance(value, list) else value


def identity(row):
    """What names an object among others, on both sides."""
    if not isinstance(row, dict):
        return str(row)
    inner = row["Service"] if isinstance(row.get("Service"), dict) else row
    return next((str(inner[key]) for key in ("CheckID", "ServiceID", "Key", "ID", "Node", "Name") if key in inner), "")


def indexes_in(value, path=""):
    """{place: (CreateIndex, ModifyIndex)} of all objects in a tidy answer."""
    if isinstance(value, list):
        return {place: pair for one in value for place, pair in indexes_in(one, f"{path}/{identity(one)}").items()}
    if not isinstance(value, dict):
        return {}
    found = {path: (value["CreateIndex"], value["ModifyIndex"])} if "ModifyIndex" in value else {}
    for key, one in value.items():
        found.update(indexes_in(one, f"{path}.{key}"))
    return found
