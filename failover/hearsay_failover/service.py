"""The running service: one thread for each group, and a process for Sentinel's clients."""
import time
from threading import Thread

from hearsay_failover.agent.client import Agent
from hearsay_failover.agent.leaders import Leaders
from hearsay_failover.coordinator.rounds import Coordinator
from hearsay_failover.group_view import GroupView
from hearsay_failover.messages import LoggedOnce, log, name_thread
from hearsay_failover.naming import Naming
from hearsay_failover.processes import exit_if_a_thread_fails, notify_systemd
from hearsay_failover.sentinel.port import start_sentinel_port
from hearsay_failover.settings import Settings
from hearsay_failover.setup.check import check_election
from hearsay_failover.supporter import Supporter
from hearsay_failover.watchdog import Watchdog


class GroupService:
    def __init__(self, view: GroupView, watchdog: Watchdog):
        self.view, self.watchdog = view, watchdog
        self.supporter, self.naming = Supporter(view), Naming(view)
        self.coordinator: Coordinator | None = None
        self.errors = LoggedOnce()

    def run(self, prefix: str) -> None:
        name_thread(prefix)
        self.view.start()
        with self.errors:
            check_election(self.view.group, self.view.agent)
        while True:
            self.watchdog.feed()
            coordinator = self.follow_election()
            self.view.poll()
            self.act(coordinator)
            (coordinator or self.view.servers).sleep(self.view.next_poll())

    def follow_election(self) -> Coordinator | None:
        """While the agent does not answer, the coordinator rests, and remembers the epochs that it has given out."""
        term = None
        with self.errors:
            term = self.view.agent.own_term(self.view.leaders.get(self.view.group.election))
            if self.coordinator and self.coordinator.term != term:
                log(f"term {self.coordinator.term} is over")
                self.coordinator = None
            if term and not self.coordinator:
                log(f"this program coordinates in term {term}")
                self.coordinator = Coordinator(self.view, term)
        self.view.servers.set_term(term)
        return self.coordinator if term else None

    def act(self, coordinator: Coordinator | None) -> None:
        self.supporter.detach_deposed()
        self.supporter.close_late_clients()
        if self.view.leaders.error:
            return  # each further request might wait for a timeout
        duty = coordinator.round if coordinator else self.supporter.answer_doubt
        for job in (duty, self.naming.name_primary, self.supporter.offer_relief, self.supporter.introduce_itself):
            with self.errors:
                job()


def serve(settings: Settings) -> None:
    exit_if_a_thread_fails()
    if settings.sentinel:
        start_sentinel_port(settings, settings.sentinel)
    watchdogs = [Watchdog(group.watchdog_port) for group in settings.groups]
    log(f"watching {', '.join(group.name for group in settings.groups)}")
    leaders = Leaders(Agent(settings.agent))
    views = [GroupView(group, leaders) for group in settings.groups]
    leaders.start()
    for view, watchdog in zip(views, watchdogs):
        Thread(target=GroupService(view, watchdog).run, args=(settings.prefix_of(view.group),), daemon=True).start()
    while True:
        if not any(watchdog.is_hungry for watchdog in watchdogs):
            notify_systemd("READY=1\nWATCHDOG=1")
        time.sleep(1)
