"""The same random requests and DNS questions go to hearsay and to the real Consul, and the answers are compared.

    CONSUL=/path/to/consul script/test consul

HEARSAY_SEEDS=20 tries more seeds, and HEARSAY_FIRST_SEED other ones.
"""
import os
import random
from concurrent.futures import ThreadPoolExecutor

import pytest
from differences import Differences, indexes_in
from requests_at_random import Requests

from support.consul_pair import start_pair

FIRST_SEED = int(os.environ.get("HEARSAY_FIRST_SEED", 1))
SEEDS = range(FIRST_SEED, FIRST_SEED + int(os.environ.get("HEARSAY_SEEDS", 8)))
STEPS = 150


class Comparison:
    def __init__(self, ours, theirs):
        self.ours, self.theirs, self.differences = ours, theirs, Differences()
        self.found, self.changes = [], []
        self.last = {}  # by target: both answers
        self.changes_at = {}  # by target: how many changes came before those answers
        self.compared = 0

    def note(self, what, why):
        self.found.append(f"{what}\n    {why}"[:1500])

    def ask(self, request):
        """Returns both answers, tidy, if they agree."""
        method, target, _ = request
        ours = self.ours.ask(*request)
        if self.differences.is_refused_only_here(request, ours):
            return None
        theirs = self.theirs.ask(*self.differences.for_consul(request, ours))
        if ours.status != theirs.status:
            if not self.differences.explains_status(request, ours, theirs):
                self.note(request, f"hearsay {ours.status} {ours.body!r}, Consul {theirs.status} {theirs.body!r}")
            return None
        is_error = ours.status >= 400 and ours.status not in (429, 503) and not (isinstance(ours.body, (dict, list)))
        if is_error or "/status/" in target and self.differences.allow("Servers"):
            ours.body = theirs.body = None  # the words of errors are each product's own
        for answer in (ours, theirs):
            answer.body = self.differences.tidy(answer.body, target)
        self.compared += 1
        if why := self.differences.mismatch(ours.body, theirs.body):
            return self.note(request, why)
        return ours, theirs

    def read(self, request):
        answers = self.ask(request)
        if not answers or request[0] != "GET" or answers[0].status not in (200, 404) or answers[1].index is None:
            return
        if answers[0].index is None:
            return self.note(request, "hearsay sends no index")
        if "/event/" not in request[1] and (before := self.last.get(request[1])):
            self.compare_indexes(request, before, answers)
        self.last[request[1]] = answers
        self.changes_at[request[1]] = len(self.changes)

    def compare_indexes(self, request, before, after):
        """Ours rises when the answer has changed, stays when Consul's stays, and never falls."""
        has_changed = self.differences.mismatch(before[0].body, after[0].body) or before[0].status != after[0].status
        ours, theirs = ((old.index, new.index) for old, new in zip(before, after))
        if ours[1] < ours[0] or (has_changed and ours[1] == ours[0]):
            self.note(request, f"the index goes from {ours[0]} to {ours[1]}; the answer has changed: {bool(has_changed)}")
        # Our checks follow the tags of their service, and Consul's do not.
        has_checks = self.differences.allow("Checks in answers", "/health/" in request[1])
        is_missed = self.differences.is_change_missed_by_consul(request[1], self.changes[self.changes_at[request[1]]:])
        if ours[1] > ours[0] and theirs[0] == theirs[1] and not has_changed and not has_checks and not is_missed:
            self.note(request, "the index rises, and Consul's does not")
        old_ours, old_theirs, new_ours, new_theirs = (indexes_in(answer.body) for answer in (*before, *after))
        for place in old_ours.keys() & new_ours.keys() & old_theirs.keys() & new_theirs.keys():
            for number, name in enumerate(("CreateIndex", "ModifyIndex")):
                step = new_ours[place][number] - old_ours[place][number]
                their_step = new_theirs[place][number] - old_theirs[place][number]
                may_stay = "/kv/" not in request[1] and self.differences.allow("Indexes")
                if step < 0 or (step and not their_step and not (has_checks and name == "ModifyIndex" and "Node" not in place and not place.endswith(".Service"))) or (their_step and not step and not may_stay):
                    self.note(request, f"{name} of {place} moves by {step}, in Consul by {their_step}")
        if any(modified > after[0].index for _, modified in new_ours.values()):
            self.note(request, "a ModifyIndex is above the index of the answer")

    def change(self, request):
        self.changes.append(request)
        self.ask(request)

    def wait_during(self, target, change):
        """A blocking read ends with the new answer if the change concerns it, and with the old index if not."""
        self.read(("GET", target, None))
        before = self.last[target][0]

        def wait(side, index, time):
            return side.ask("GET", f"{target}{'&' if '?' in target else '?'}index={index}&wait={time}")

        pool = ThreadPoolExecutor()
        long = pool.submit(wait, self.ours, before.index, "5s")
        pool.shutdown(wait=False)
        # Consul is not asked: its background sync rewrites unchanged services, which moves its index at any time.
        if (index := wait(self.ours, before.index, "20ms").index) != before.index:
            self.note(target, f"hearsay's index goes from {before.index} to {index} in a blocking read, and nothing has changed")
        self.change(change)
        self.read(("GET", target, None))
        after = self.last[target][0]
        if after.index != before.index and (long.result(10).index == before.index):
            self.note(target, f"a blocking read has missed {change}")

    def resolve(self, question):
        ours, theirs = (self.differences.tidy_dns(side.resolve(*question), side is self.ours) for side in (self.ours, self.theirs))
        self.compared += 1
        if ours != theirs and not self.differences.explains_dns(question, ours, theirs):
            self.note(question, f"hearsay {ours}\n    Consul  {theirs}")


@pytest.mark.parametrize("seed", SEEDS)
def test_hearsay_answers_as_consul_does_or_the_manual_says_why_not(cluster, seed):
    chance = random.Random(seed)
    requests, both = Requests(chance), Comparison(*start_pair(cluster))
    for _ in range(STEPS):
        known = [target for target in both.last if "/event/" not in target and "/session/" not in target]
        if known and chance.random() < 0.3:
            both.wait_during(chance.choice(known), requests.change())
        else:
            both.change(requests.change())
        # After a change that went differently, all answers would differ.
        before = len(both.found)
        for target in ("/v1/agent/services", "/v1/agent/checks", "/v1/kv/?recurse"):
            both.read(("GET", target, None))
        if len(both.found) > before:
            both.note("the last changes", both.changes[-2:])
            break
        for target in chance.sample(known, min(3, len(known))):
            both.read(("GET", target, None))
        for _ in range(4):
            both.read(requests.read())
            both.resolve(requests.question())
        refused = requests.refused()
        assert both.ours.ask(*refused).status == 501 and both.differences.allow("Parts that are refused"), refused
    if both.found:
        pytest.fail("\n".join(dict.fromkeys(both.found)), pytrace=False)
    assert both.compared > 10 * STEPS
