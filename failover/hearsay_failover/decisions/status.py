"""The sentences that `hearsay leader` shows."""
from hearsay_failover.decisions.facts import View, Views
from hearsay_failover.decisions.progress import Lag
from hearsay_failover.decisions.promotion import Blocked, surely_newest
from hearsay_failover.decisions.replicas import followers_of
from hearsay_failover.messages import option
from hearsay_failover.settings import Group

CANNOT_SAVE = ("cannot save, so it takes no writes as a primary; repair its disk, or continue without it: "
               "CONFIG SET stop-writes-on-bgsave-error no appendonly no")


def describe_servers(views: Views) -> str:
    return ", ".join(map(str, views.values()))


def describe_primary(group: Group, primary: View, views: Views, stale: list[str]) -> str:
    followers = followers_of(primary, views)
    ready = [view.name for view in followers if view.is_ready and view.name not in stale]
    parts = [f"{primary.name} is the primary", f"replicas: {', '.join(ready) or 'none'}"]
    parts += [f"{name} {CANNOT_SAVE}" for name, view in views.items() if not view.can_save]
    if unlinked := [name for name, view in views.items() if view is not primary and not view.is_linked]:
        parts.append(f"still connecting or copying: {', '.join(unlinked)} (if that lasts, run --check)")
    if stale:
        parts.append(f"more than {group.max_lag:g} s behind, so unable to take over: {', '.join(stale)}")
    return "; ".join(parts)


def describe_choice(group: Group, best: View, views: Views, lag: Lag) -> str:
    if not best.has_data:
        return "all are empty, so it is as good as any"
    is_sure = all(view.has_offset for view in views.values() if view.epoch == best.epoch)
    choice = "it has the newest data" if is_sure else "it should have the newest data"
    if not best.epoch or not best.has_offset or lag is Lag.NONE:
        return choice
    limit = "up to" if lag is Lag.RECENT else "more than"
    return f"it may lack the writes of {limit} {group.max_lag:g} s, but {choice}"


def describe_block(group: Group, blocked: Blocked, views: Views) -> str:
    whole = ", ".join(name for name, view in views.items() if view.is_whole) or "none"
    servers = ", ".join(f"{view} with {view.keys} keys (whole)" if view.is_whole else str(view)
                        for view in views.values())
    if not any(view.epoch for view in views.values()) and len(views) < len(group.members):
        return f"no server that answers has data from a primary of this group: {servers}"
    if blocked is Blocked.TOO_FEW and not surely_newest(views):
        blocked = Blocked.INCOMPARABLE  # the operator needs the details to choose
    return {
        Blocked.TOO_FEW: f"too few servers are sure to have all confirmed writes ({whole})",
        Blocked.BEHIND: f"its last writes may be missing on {servers}, so a promotion waits for "
                        f"{group.down_after:g} s, and for as long as it loads its data",
        Blocked.STALE: f"the writes of more than {group.max_lag:g} s ({option('max_lag')}) may be missing on {servers}",
        Blocked.INCOMPARABLE: f"nobody can tell which is the newest of {servers}",
        Blocked.UNWILLING: f"all that answer have replica-priority 0 ({', '.join(views)})",
    }[blocked]


def describe_way_out(group: Group, blocked: Blocked, views: Views, epoch: int, is_named: bool) -> str:
    caution = "The last primary may still work for other machines, so check that first. " if is_named else ""
    first = "Choose one, and" if len(views) == len(group.members) else "Start the others, or"
    if blocked is Blocked.BEHIND:
        caution, first = "", "Wait, or"
    if blocked is Blocked.UNWILLING:
        first = "Give one a priority (CONFIG SET replica-priority 100), or"
    member = "" if surely_newest(views) else ":MEMBER"
    return f"{caution}{first} accept a loss: hearsay kv put leaders/{group.name}/accept-loss {epoch}{member}"
