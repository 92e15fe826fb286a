"""Keeps a group in order while it has a primary: the replicas, the mark, the record and the status."""
import secrets
import time
from dataclasses import replace

from hearsay_failover.coordinator.announcer import Announcer
from hearsay_failover.decisions.facts import Mark, Origin, Position, View, Views
from hearsay_failover.decisions.liveness import Symptom
from hearsay_failover.decisions.replicas import (
    StrandedWriters, has_misled_clients, is_offset_due, next_mark, next_positions, next_to_follow)
from hearsay_failover.decisions.status import describe_primary
from hearsay_failover.group_view import GroupView
from hearsay_failover.messages import log
from hearsay_failover.servers.errors import symptom_of
from hearsay_failover.setup.server_check import wrong_settings

HANDSHAKE_SECONDS = 2  # by then, the primary lists a replica that was told to follow


class Upkeep:
    def __init__(self, view: GroupView, announcer: Announcer):
        self.view, self.group, self.servers, self.announcer = view, view.group, view.servers, announcer
        self.absent: dict[str, Position] = {}
        self.marked: View | None = None  # the primary, just after its mark was last updated
        self.ordered: dict[str, float] = {}  # when each server was told to follow
        self.stranded: dict[str, StrandedWriters] = {}
        self.checked: dict[str, str] = {}  # the run of each server whose settings were checked

    def with_group(self, mark: Mark) -> Mark:
        """Also brings a mark of format 1, or of a renamed group, up to date."""
        if mark.group_id and mark.group == self.group.name:
            return mark
        return replace(mark, group=self.group.name, group_id=self.view.progress.record.group_id or secrets.token_hex(8))

    def tend(self, primary: View, views: Views) -> None:
        self.let_follow(primary, views)
        self.close_stranded_writers(primary, views)
        self.log_wrong_settings(views)
        progress, self.absent = self.view.progress, next_positions(self.group, primary, views, self.absent)
        self.announcer.store_record([*self.absent.values(), *(view.position for view in views.values())])
        if not self.update_mark(primary, views):
            status = f"{primary.name} is the primary, and takes no mark"
        else:
            stale = [name for name, view in views.items() if view.is_whole and view.position < progress.record.floor]
            status = describe_primary(self.group, primary, views, stale)
        self.announcer.tell(status + self.servers.describe_outages())

    def update_mark(self, primary: View, views: Views) -> bool:
        second_ago = self.view.progress.position_at(primary.seen - 1)
        is_due = is_offset_due(self.group, primary, views, self.marked)
        mark = self.with_group(next_mark(primary, views, list(self.absent.values()), second_ago, is_due))
        if mark == primary.mark:
            return True
        self.marked = self.servers.ask(primary.name, lambda server: server.write_mark(mark))
        return self.marked is not None

    def let_follow(self, primary: View, views: Views) -> None:
        if not (strays := next_to_follow(self.group, primary, views, self.count_copying(primary, views))):
            return
        for view in strays:
            self.ordered[view.name] = time.monotonic()
            if view.origin is not Origin.OWN:
                log(f"{view} is overwritten by a copy of {primary.name}")
        self.servers.ask_all([view.name for view in strays], lambda server: server.follow(
            primary.address, closes_clients=has_misled_clients(views[server.name], primary)))

    def count_copying(self, primary: View, views: Views) -> int:
        self.ordered = {name: when for name, when in self.ordered.items()
                        if primary.seen < when + HANDSHAKE_SECONDS and name in views and not views[name].is_linked}
        loading = sum(symptom_of(outage.error) is Symptom.LOADING for outage in self.servers.outages.values())
        return max(primary.copying_replicas, len(self.ordered)) + loading

    def close_stranded_writers(self, primary: View, views: Views) -> None:
        """Clients can keep an old address for any time, in a cache of their own or of DNS."""
        self.stranded.pop(primary.name, None)
        for name in views.keys() & primary.mark.former:
            if self.stranded.setdefault(name, StrandedWriters(views[name].refused_writes)).should_close(views[name]):
                log(f"clients still try to write to {name}, which is no longer the primary, so its clients are closed")
                self.servers.ask(name, lambda server: server.close_clients(subscribers_too=False))

    def log_wrong_settings(self, views: Views) -> None:
        for name, view in views.items():
            if self.checked.get(name) != view.run:
                self.checked[name] = view.run
                for error in self.servers.ask(name, lambda server: wrong_settings(server, self.group.wait)) or []:
                    log(f"{name}: {error}")
