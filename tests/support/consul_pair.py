"""A hearsay agent and a real Consul agent, both called n1, which are asked the same things."""
import http.client
import json
import os
import shutil
from dataclasses import dataclass

import dns.message
import dns.query
import dns.rcode
import dns.rdatatype

from support.cluster import wait_until
from support.services import CONSUL_PORT, DNS_PORT, Program, configure

# With this header, hearsay does not give a request the permissions of the user who runs the tests.
ANONYMOUS = {"Hearsay-On-Behalf": "nobody"}


@dataclass
class Answer:
    status: int
    body: object  # JSON, or else text
    index: int = None
    ignored: str = ""


class Side:
    def __init__(self, api_ip, node_ip):
        self.api_ip, self.node_ip = api_ip, node_ip

    def ask(self, method, target, body=None, headers=None):
        connection = http.client.HTTPConnection(self.api_ip, CONSUL_PORT, timeout=30)
        try:
            connection.request(method, target, json.dumps(body) if isinstance(body, dict) else body, headers or {})
            response = connection.getresponse()
            text = response.read().decode("latin-1").replace(self.node_ip, "NODE")
        except http.client.RemoteDisconnected:  # Consul's handler has panicked
            return Answer(500, "no answer")
        finally:
            connection.close()
        if response.status == 301:
            return self.ask(method, response.getheader("Location"), body, headers)
        is_json = text and response.getheader("Content-Type", "").startswith("application/json") and "raw" not in target
        index = response.getheader("X-Consul-Index")
        return Answer(response.status, json.loads(text) if is_json else text, index and int(index), response.getheader("Hearsay-Ignored", ""))

    def resolve(self, name, kind):
        """The code, and the records of the answer and additional sections as (name, type, data), in lower case."""
        name = name.replace("REVERSE", ".".join(reversed(self.node_ip.split("."))))
        answer = dns.query.tcp(dns.message.make_query(name, kind), self.api_ip, 10, DNS_PORT)

        def records(section):
            return sorted({("" if rows.name == answer.question[0].name else str(rows.name).lower(),
                            dns.rdatatype.to_text(rows.rdtype), str(row).lower().replace(self.node_ip, "NODE"))
                           for rows in section for row in rows})

        return {"code": dns.rcode.to_text(answer.rcode()), "answer": records(answer.answer), "additional": records(answer.additional)}


def start_pair(cluster, our_settings="", their_settings="", token=""):
    """Returns (hearsay, Consul). `token` may read everything in both."""
    program = os.environ.get("CONSUL") or shutil.which("consul")
    assert program, "put Consul on the PATH or name it in $CONSUL; conda-forge has it as the package `consul`"
    agent = configure(cluster.hearsay("n1", tags={"rack": "7"}), our_settings).start()
    ip = agent.ip.rpartition(".")[0] + ".200"
    ours, theirs = Side(agent.api_ip, agent.ip), Side(ip, ip)
    settings = 'disable_update_check = true, check_update_interval = "0s", connect { enabled = false }, ports { grpc = -1 }'
    Program(cluster, "consul", program, "agent", "-dev", "-node", "n1", "-node-meta", "rack:7", "-bind", ip, "-client", ip,
            "-log-level", "warn", "-hcl", f"{settings}\n{their_settings}").launch()

    def lists_itself(side):
        answer = side.ask("GET", f"/v1/health/state/passing?node-meta=rack:7&token={token}")
        return answer.status == 200 and answer.body

    wait_until("both list themselves", lambda: lists_itself(ours) and lists_itself(theirs))
    return ours, theirs
