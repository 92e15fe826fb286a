"""Reads the answers of INFO and CLIENT LIST."""
from hearsay_failover.decisions.facts import Address, Mark, View

Fields = dict[str, str]


def parse_info(text: str) -> Fields:
    return dict([line.split(":", 1) for line in text.split("\r\n") if ":" in line])


def parse_fields(text: str, separator: str = ",") -> Fields:
    return dict(field.split("=", 1) for field in text.split(separator) if "=" in field)


def replicas_in(info: Fields) -> list[Fields]:
    names = [f"slave{number}" for number in range(int(info["connected_slaves"]))]
    return [parse_fields(info[name]) for name in names if name in info]


def primary_in(info: Fields) -> Address | None:
    return (info["master_host"], int(info["master_port"])) if "master_host" in info else None


def make_view(name: str, address: Address, seen: float, text: str, mark: Mark, settings: Fields) -> View:
    info, databases = parse_info(text), parse_info(text.partition("# Keyspace")[2])
    wait = int(settings["min-replicas-to-write"])
    is_linked = info.get("master_link_status") == "up"
    unheard = int(info.get("master_last_io_seconds_ago" if is_linked else "master_link_down_since_seconds", -1))
    is_append_only, has_backlog = info["aof_enabled"] == "1", info["repl_backlog_active"] == "1"
    # Redis 8 makes up an offset from the size of its append-only file. It is true only after a synchronisation.
    is_made_up = is_append_only and not has_backlog and mark.runs.get(name) != info["run_id"]
    has_parent = info["second_repl_offset"] != "-1"
    return View(
        name, address, info["run_id"], seen, mark,
        offset=0 if is_made_up else int(info["master_repl_offset"]),
        keys=sum(int(parse_fields(database).get("keys", 0)) for database in databases.values()),
        priority=int(settings["replica-priority"]),
        follows=primary_in(info),
        is_linked=is_linked,
        unheard_seconds=None if unheard < 0 else unheard,
        can_save=info["rdb_last_bgsave_status"] == info["aof_last_write_status"] == "ok",
        is_append_only=is_append_only,
        wait=wait,
        replicas=int(info["connected_slaves"]),
        good_replicas=int(info.get("min_slaves_good_slaves", wait)),
        copying_replicas=sum(replica["state"] != "online" for replica in replicas_in(info)),
        replication_id=info["master_replid"],
        parent_id=info["master_replid2"] if has_parent else "",
        parent_offset=int(info["second_repl_offset"]) - 1,
        backlog_start=int(info["repl_backlog_first_byte_offset"]) if has_backlog else None,
        changes=int(info["rdb_changes_since_last_save"]),
        is_announced=info.get("replica_announced") != "0",
        refused_writes=int(parse_fields(info.get("errorstat_READONLY", "")).get("count", 0)))
