"""Reads from the logs what agents have reported about each other since a given moment."""
import re

from support.cluster import HearsayAgent, SerfAgent


def counters(agent):
    return agent.info()["counters"]


class Marks:
    """What agents have logged since this object was made."""

    # Every member's report is one line, so a death that ten agents report counts ten times.
    PATTERNS = {
        HearsayAgent: {"deaths": r" failed \S+ .* by ", "suspicions": r" suspected \S+ .* by own_probe",
                       "excuses": r" excused \S+ .* by "},
        SerfAgent: {"deaths": r"EventMemberFailed: ", "suspicions": r"memberlist: Suspect \S+ has failed",
                    "refutations": r"memberlist: Refuting a "},
    }

    def __init__(self, agents):
        self.agents = list(agents)
        self.starts = [len(agent.log_text()) for agent in self.agents]

    def lines(self, what):
        return [f"{agent.name}: {line}" for agent, start in zip(self.agents, self.starts)
                for line in agent.log_text()[start:].splitlines() if re.search(self.PATTERNS[type(agent)][what], line)]

    def deaths(self):
        return self.lines("deaths")

    def suspicions(self):
        """Suspicions of an agent's own probes, without those learned by gossip."""
        return self.lines("suspicions")

    def refutations(self):
        """How often agents refuted a report about themselves."""
        if isinstance(self.agents[0], SerfAgent):
            return len(self.lines("refutations"))
        return sum(counters(agent)["refutations"] for agent in self.agents)
