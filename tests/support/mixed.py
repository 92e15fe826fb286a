"""Two Serf agents and two hearsay agents in one cluster, and the lines that Serf may log about it."""
import re

from support.cluster import SerfAgent

# Warnings and errors that Serf may log, and why they are not our fault.
ALLOWED = [
    # These lines are about Serf's own command line. It closes its connection while its agent still writes.
    r"\[(WARN|ERR)\] agent\.ipc: ",
    # A handler such as `echo` ends without reading its standard input, while Serf still writes to it.
    r"\[ERR\] Error writing payload: write \|1: (file already closed|broken pipe)",
]
# Allowed only if a test stopped an agent on purpose.
ALLOWED_WHEN_SOMEBODY_ENDED = [
    # A restarted member learns that it was declared dead, and refutes correctly.
    r"\[WARN\] memberlist: Refuting a (suspect|dead) message",
    # Serf contacted a process that has ended.
    r"\[(WARN|ERR)\] memberlist: (Failed to send|Failed fallback|Push/Pull with)"
    r".*(connection refused|connection reset|broken pipe|EOF|i/o timeout)",
    # The agent notices its own shutdown before it exits, if that takes long enough.
    r"\[WARN\] agent: Serf shutdown detected, quitting",
    # A process that is ending may still accept a connection after it has stopped answering datagrams.
    r"\[WARN\] memberlist: Was able to .* but (other|UDP) probes failed",
]


def unexpected_lines(serf, somebody_ended):
    allowed = ALLOWED + (ALLOWED_WHEN_SOMEBODY_ENDED if somebody_ended else [])
    return [line for line in serf.log_text().splitlines()
            if re.search(r"\[(WARN|ERR|ERROR)\]", line) and not any(re.search(rule, line) for rule in allowed)]


class Mixed:
    """s1 and s2 are Serf agents, h1 and h2 hearsay agents. `ended`: a test stopped an agent on purpose."""

    def __init__(self, cluster, key, *serf_flags, hearsay_flags=()):
        self.cluster = cluster
        # Not the local profile: it sends each rumor only twice, so a member may have to wait for a push/pull.
        lan = {"encrypt": key, "profile": "lan"}
        self.s1 = cluster.serf("s1", *serf_flags, tags={"role": "db", "made-by": "serf"}, **lan).start()
        self.s2 = cluster.serf("s2", *serf_flags, tags={"role": "web"}, **lan).start()
        self.h1 = cluster.hearsay("h1", *hearsay_flags, tags={"role": "db", "zone": "eu west"}, **lan).start()
        self.h2 = cluster.hearsay("h2", *hearsay_flags, tags={"role": "web"}, **lan).start()
        self.ended = False

    def join_all(self):
        """Joins across kinds: h1 to s1, s2 to h1, h2 to s2."""
        self.h1.join(self.s1)
        self.s2.join(self.h1)
        self.h2.join(self.s2)
        self.agree()

    def agree(self, **changed):
        self.cluster.agree({"s1": "alive", "s2": "alive", "h1": "alive", "h2": "alive", **changed})

    def complaints(self):
        """Unexpected lines in Serf's logs: agent's name -> lines."""
        found = {a.name: unexpected_lines(a, self.ended) for a in self.cluster.agents if isinstance(a, SerfAgent)}
        return {name: lines for name, lines in found.items() if lines}
