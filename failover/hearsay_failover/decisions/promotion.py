"""Chooses the server to promote. All others then copy it, so this is where data can be lost.

A write that `WAIT k` has confirmed is on k+1 of the N servers. So any N-k whole servers include one that has it. Once
these are detached, the others are too few to confirm another write, and the greatest position among the detached ones
has all confirmed writes. The lag of that server limits the loss of other writes.
"""
from dataclasses import replace
from enum import Enum, auto

from hearsay_failover.decisions.facts import Origin, View, Views
from hearsay_failover.decisions.progress import Lag
from hearsay_failover.settings import Group


class Blocked(Enum):
    """Why no server is promoted without the operator's word."""
    TOO_FEW = auto()  # a confirmed write may be only on servers that do not answer
    BEHIND = auto()  # the primary has more, and gets some time to return
    STALE = auto()
    INCOMPARABLE = auto()
    UNWILLING = auto()  # all have replica-priority 0


def best_of(views: list[View], here: str = "") -> View:
    """The newest data wins. Among equals: one that can save, the priority, the last primary, one that is not `here`."""
    return max(views, key=lambda view: (view.position, view.keys > 0, view.can_save, view.priority > 0, -view.priority,
                                        view.name == view.mark.primary, view.name != here))


def has_diverged(view: View, views: list[View]) -> bool:
    """It was a primary without a promotion, and both it and another server have writes that the other lacks."""
    return view.offset > view.parent_offset and any(
        other.replication_id == view.parent_id and other.epoch == view.epoch and other.offset > view.parent_offset
        for other in views)


def comparable(views: Views) -> list[View]:
    """The servers with this group's data, with offsets that count the same writes. Empty: they cannot be compared."""
    own = [view for view in views.values() if view.origin is Origin.OWN]
    latest = max((view.epoch for view in own), default=0)
    diverged = [view for view in own if view.epoch == latest and has_diverged(view, own)]
    if any(view.is_whole or not view.epoch for view in diverged):
        return []  # somebody has promoted it by hand, and knows which writes matter
    # The others have started as primaries with an old snapshot.
    return [replace(view, offset=view.parent_offset) if view in diverged else view for view in own]


def surely_newest(views: Views) -> View | None:
    """The server that has all that the others have, even if some have no offset. None: nobody can tell."""
    own = comparable(views)
    origins = {view.origin for view in views.values() if view.keys}
    if not own or Origin.UNKNOWN in origins or (origins and not any(view.has_data for view in own)):
        return None
    latest = [view for view in own if view.epoch == best_of(own).epoch]
    if len(latest) == 1 or all(view.has_offset for view in latest):
        return best_of(latest)
    # The last primary had every write. After a restart, its file may lack the last ones, which a running replica has.
    last = next((view for view in latest if view.name == view.mark.primary), None)
    if not last:
        return None
    # If the marks show that its file is an old one, any other is better.
    best = best_of(latest) if any(view.mark.offset > last.position[1] for view in latest) else last
    known = [view for view in latest if view.has_offset]
    return best if best is not last or last.is_whole or all(last.position > view.position for view in known) else None


def restarted_with_its_log(views: list[View], best: View) -> View | None:
    """The last primary, if the mark in its append-only file is no older than that of the best server."""
    last = next((view for view in views if view.name == best.mark.primary and view.epoch == best.epoch), None)
    has_log = last and last.is_append_only and not last.has_offset and last.mark.offset >= best.mark.offset
    return last if has_log else None


def have_confirmed_writes(group: Group, views: Views) -> bool:
    """Without `WAIT`, no write is confirmed."""
    return not group.wait or sum(view.is_whole for view in views.values()) >= len(group.members) - group.wait


def choose_by_data(group: Group, views: Views, lags: dict[str, Lag], may_return: bool, here: str) -> View | Blocked:
    are_all_here = len(views) == len(group.members)
    if not (own := comparable(views)):
        return Blocked.INCOMPARABLE if views else Blocked.TOO_FEW
    best = best_of(own, here)
    if not group.wait and lags[best.name] is not Lag.NONE and (last := restarted_with_its_log(own, best)):
        if are_all_here:
            return last
        best = last
    if not best.epoch or not have_confirmed_writes(group, views):
        blocked = Blocked.TOO_FEW
    elif lags[best.name] is Lag.STALE:
        blocked = Blocked.STALE
    elif lags[best.name] is Lag.RECENT and may_return and not are_all_here:
        blocked = Blocked.BEHIND
    else:
        return best
    # If all servers answer, no better data exists, and waiting would gain nothing.
    return (surely_newest(views) or Blocked.INCOMPARABLE) if are_all_here else blocked


def choose(group: Group, views: Views, lags: dict[str, Lag], may_return: bool, here: str = "") -> View | Blocked:
    """`may_return`: the primary has failed only just now, or is loading its data."""
    best = choose_by_data(group, views, lags, may_return, here)
    # A replica with priority 0 is promoted only to pass its data on to one that may stay the primary.
    if isinstance(best, View) and best.name != best.mark.primary and not any(view.priority for view in views.values()):
        return Blocked.UNWILLING
    return best


def chosen_by_operator(views: Views, accept_loss: str, epoch: int) -> View | None:
    """`accept_loss` is EPOCH or EPOCH:MEMBER, and is valid only for that promotion."""
    accepted, _, member = accept_loss.partition(":")
    if accepted.strip() != str(epoch):
        return None
    return views.get(member.strip()) if member else surely_newest(views)
