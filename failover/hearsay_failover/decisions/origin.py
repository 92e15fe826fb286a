"""Decides whose data each server has. A server can start with any file, so its mark alone proves nothing."""
from collections.abc import Callable
from dataclasses import replace

from hearsay_failover.decisions.facts import Address, Origin, Record, View, Views
from hearsay_failover.settings import Group, election_name


def are_related(first: View, second: View) -> bool:
    if first.mark.group_id and second.mark.group_id:
        return first.mark.group_id == second.mark.group_id
    # The IDs of processes and of replication are random, so unrelated data never shares one.
    return bool(random_ids(first) & random_ids(second))


def random_ids(view: View) -> set[str]:
    return view.replication_ids | set(view.mark.runs.values())


def names_other_group(group: Group, view: View) -> bool:
    return view.mark.group not in ("", group.name)


def is_taken(group: Group, view: View, has_leader: Callable[[str], object]) -> bool:
    """Another group has marked this very process, and still has a coordinator. A renamed group has none."""
    is_marked_by_other = names_other_group(group, view) and view.run in view.mark.runs.values()
    return is_marked_by_other and bool(has_leader(election_name(view.mark.group)))


def find_trusted(group: Group, views: list[View], record: Record) -> list[View]:
    """The servers that have this group's data, by the best evidence that there is."""
    whole = [view for view in views if view.is_whole and not names_other_group(group, view)]
    if any(view.mark.group_id for view in whole):
        return whole
    recorded = [view for view in views if record.group_id and view.mark.group_id == record.group_id]
    if whole or recorded:
        return whole + recorded
    if record.group_id and len(views) < len(group.members):
        return []  # the recorded data may be on one of the others

    # The group is new, renamed, or restored from a backup. It takes the data that is there, if that is of one kind.
    found = [view for view in views if view.has_data and not names_other_group(group, view)]
    if not found and not record.group_id:
        found = [view for view in views if view.has_data]
    return found if any(all(are_related(view, other) for other in found) for view in found) else []


def origin_of(group: Group, view: View, trusted: list[View], healthy: View | None) -> Origin:
    if not view.has_data:
        return Origin.OWN
    if any(view is other or are_related(view, other) for other in trusted):
        # A copy of the whole cluster has the same IDs, and counts epochs that this one has never given out.
        is_of_a_clone = healthy and not view.is_whole and view.mark.epoch > healthy.mark.epoch
        return Origin.UNKNOWN if is_of_a_clone else Origin.OWN
    has_other_id = view.mark.group_id and any(other.mark.group_id for other in trusted)
    return Origin.FOREIGN if has_other_id or names_other_group(group, view) else Origin.UNKNOWN


def counts_other_writes(view: View, trusted: list[View]) -> bool:
    """Its snapshot has this group's mark, but was saved after the server had run as a primary somewhere else."""
    peers = [other for other in trusted if other.mark.epoch == view.mark.epoch > 0 and other.offset]
    # The best witnesses of the epoch's replication ID are running servers, and then the file of its primary.
    witnesses = ([other for other in peers if other.is_whole]
                 or [other for other in peers if other.name == other.mark.primary] or peers)
    return not view.is_whole and any(not view.replication_ids & other.replication_ids for other in witnesses)


def with_origins(group: Group, views: Views, record: Record, named: Address | None) -> Views:
    """`named` is the primary that the cluster names. Leaves out servers that another group is using."""
    trusted = find_trusted(group, list(views.values()), record)
    healthy = next((view for view in trusted
                    if view.works_as_primary and view.address == named and view.mark.epoch >= record.epoch), None)
    result = {}
    for name, view in views.items():
        origin = origin_of(group, view, trusted, healthy)
        if origin is Origin.OWN:
            result[name] = replace(view, offset=0) if counts_other_writes(view, trusted) else view
        elif view.run not in view.mark.runs.values():
            result[name] = replace(view, origin=origin)
    return result
