"""`script/soak all`: real agents use all features at once under faults. Each round has faults and work, healing, and checks.

The seed decides the random choices. It cannot repeat a run exactly, because real processes have their own timing.
"""
import os
import random
import time
from concurrent.futures import ThreadPoolExecutor
from statistics import median

from support.loss import memory_kib
from support.namespaces import NetworkCluster
from support.soak_faults import Faults
from support.soak_fleet import Fleet, Member
from support.soak_promises import Promises
from support.soak_work import Work

ROUND_SECONDS = 25
# What caches, bounded histories and open connections may add from one third of a process's life to the next.
SLACK = {"KiB of memory": 2048, "descriptors": 4}


def grows_steadily(samples: list[int], slack: int) -> bool:
    """Whether each third of the samples is above the one before it. The first three samples are the warm-up."""
    samples = samples[3:]
    third = len(samples) // 3
    if third < 3:
        return False
    first, second, last = median(samples[:third]), median(samples[third:-third]), median(samples[-third:])
    return second > first + slack and last > second + slack


class Soak:
    def __init__(self, cluster: NetworkCluster, seed: int, nodes: int, zones: bool = False, family: str = "swim") -> None:
        self.seed = seed
        self.fleet = Fleet(cluster, nodes, zones, family)
        self.journal = self.fleet.journal
        self.promises = Promises(self.fleet)
        self.usage: dict[Member, tuple[int, dict[str, list[int]]]] = {}  # the latest process, and its samples

    def run(self, seconds: float) -> list[str]:
        """Begins rounds until the time is over, and returns the findings."""
        began = time.monotonic()
        try:
            self.fleet.start(*self.fleet.members)
            self.promises.check_start()
            until, number = time.monotonic() + seconds, 0
            while time.monotonic() < until:
                number += 1
                self.round(number, min(ROUND_SECONDS, seconds))
                self.measure()
                counts = self.journal.counts
                print(f"round {number}, {(time.monotonic() - began) / 60:.1f} min: {counts['start']} starts, {counts['event']} events, "
                      f"{counts['kv write']} kv writes, {counts['key command']} key commands, epoch {self.promises.epoch}, "
                      f"{len(self.journal.findings)} findings", flush=True)
        except AssertionError as fault:
            self.journal.find(f"the run cannot continue: {fault}")
        finally:
            self.fleet.sockets.cleanup()
        return self.journal.findings

    def round(self, number: int, seconds: float) -> None:
        self.journal.note("round", str(number))
        chance = random.Random(f"{self.seed} {number}")
        # Of 24 rounds, 16 in a row have no power cut, so that some processes live long enough to show a leak.
        faults = Faults(self.fleet, chance, power_cut=number % 24 < 8 and chance.random() < 0.4)
        work = Work(self.fleet, number)
        jobs = [work.client] * 4 + [work.operator] * 2
        with ThreadPoolExecutor(len(jobs)) as pool:
            running = [pool.submit(job, random.Random(f"{self.seed} {number} {i}")) for i, job in enumerate(jobs)]
            try:
                faults.run(seconds)
                work.is_over.set()
                faults.heal()
            except BaseException:
                work.is_over.set()
                for member in self.fleet.running():
                    member.agent.kill()  # ends the requests that still wait
                raise
        for job in running:
            job.result()
        self.promises.check_round(work)

    def measure(self) -> None:
        for member in self.fleet.running():
            pid = member.agent.process.pid
            if member not in self.usage or self.usage[member][0] != pid:
                self.usage[member] = pid, {what: [] for what in SLACK}
            now = {"KiB of memory": memory_kib(member.agent), "descriptors": len(os.listdir(f"/proc/{pid}/fd"))}
            self.journal.note("usage", f"{member}: {now}")
            for what, samples in self.usage[member][1].items():
                samples.append(now[what])
                if grows_steadily(samples, SLACK[what]):
                    self.promises.report_once(f"{member} (process {pid}) uses steadily more {what}; see \"usage\" in the journal")

    def print_table(self) -> None:
        print(", ".join(f"{kind}: {count}" for kind, count in sorted(self.journal.counts.items())))
        print(f"{'agent':<6} {'starts':>6} {'rounds up':>9} {'MiB first':>9} {'last':>6} {'descriptors first':>17} {'last':>5}")
        for member, (_, samples) in self.usage.items():
            memory, descriptors = samples.values()
            print(f"{member.name:<6} {len(member.pids):>6} {len(memory):>9} {memory[0] / 1024:>9.1f} {memory[-1] / 1024:>6.1f} "
                  f"{descriptors[0]:>17} {descriptors[-1]:>5}")
