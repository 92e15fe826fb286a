"""Random requests and DNS questions, with every parameter and field that Consul 1.7 documents. Names come from small
sets, so that requests meet what earlier ones have made."""
from urllib.parse import quote, urlencode

SERVICES = ["web", "db", "api-2", "pay.v1"]
NOMAD_ID = "_nomad-task-5692355c-84fe-a99b-c070-fe09f696e2fd-group-payment-reconciliation-workers-payment-reconciliation-api-http"
IDS = [*SERVICES, "web-1", "web 2", "db/1", NOMAD_ID + "-and-more"]
CHECKS = ["c1", "c2", "mem", "service:web", "service:db", "service:web:1", "service:web-1", "service:web-1:2"]
TAGS = ["v1", "v2", "EU", "v1.2", "traefik.http.routers.a.rule=Host(`a b`)"]
KEYS = ["a", "a/", "a/b", "a/b/c", "a/c", "ab", "b/x y", "b/größe", "b/%41"]
KEYS_WITH_FLAGS = ["a/c", "ab", "b/x y"]
ADDRESSES = ["", "192.0.2.1", "192.0.2.2", "2001:db8::1", "db.example.org", "db.service.consul", "n1.node.consul"]
STATES = ["passing", "warning", "critical"]

# Conditions for ?filter. S and C stand for the prefixes of the fields of a service and of a check.
SERVICE_FILTERS = ['{S}Port == 8001', '{S}Port != 8001', '"v1" in {S}Tags', '"v1" not in {S}Tags', '{S}Tags is empty',
                   '{S}Meta.env == prod', '{S}Meta.env != "prod"', '"env" in {S}Meta', '{S}Meta is not empty', '{S}Kind == ""',
                   '{S}ID matches "^web"', '{S}ID not matches "1$"', '{S}Weights.Passing == 3', '{S}Address == "192.0.2.1"',
                   '{S}EnableTagOverride == true', '{S}Connect.Native == false', '{S}Proxy.DestinationServiceName != x',
                   '{S}TaggedAddresses.wan.Port == 443', '"lan_ipv4" in {S}TaggedAddresses', '{S}Tags contains "EU"',
                   '{S}Nothing == 1']
CHECK_FILTERS = ['{C}Status == passing', '{C}Status != critical', '{C}CheckID != serfHealth', '{C}ServiceName == web',
                 '{C}Name matches "check"', '{C}Notes == "a note"', '{C}Node == n1']
NODE_FILTERS = ['{N}Node == n1', '{N}Node != n1', '{N}Datacenter == dc1', '"lan" in {N}TaggedAddresses', '{M}.rack == "7"']
FILTERS = {
    "service": [one.format(S="") for one in SERVICE_FILTERS],
    "check": [one.format(C="") for one in CHECK_FILTERS],
    "node": [one.format(N="", M="Meta") for one in NODE_FILTERS],
    "catalog": [one.format(S="Service", N="", M="NodeMeta") for one in SERVICE_FILTERS + NODE_FILTERS],
    "health": [one.format(S="Service.", C="Checks.", N="Node.", M="Node.Meta")
               for one in SERVICE_FILTERS + CHECK_FILTERS + NODE_FILTERS],
}


class Requests:
    """Each request is (method, target, body)."""

    def __init__(self, random):
        self.random = random

    def pick(self, *choices):
        return self.random.choice(choices)

    def some(self, chance, **fields):
        return {name: value for name, value in fields.items() if self.random.random() < chance}

    def rarely(self, usual, *odd):
        return self.pick(*odd) if self.random.random() < 0.04 else usual

    def target(self, path, name="", /, **parameters):
        query = urlencode({key.replace("_", "-").replace("max-", "max_"): value for key, value in parameters.items()}, doseq=True)
        # Clients join a base that ends with a slash, send empty and unknown parameters, and encode more or less.
        base = self.rarely("/v1/", "//v1/")
        query = self.rarely(query, f"&{query}&", f"{query}&_=1700000000", f"dc=&{query}".replace("&dc=", "&x="), query.replace("=&", "&"))
        return f"{base}{path}{quote(name, safe=self.rarely('/', '', '/:'))}" + (f"?{query}" if query else self.rarely("", "?"))

    # ---- changes ----

    def check(self, may_run=True):
        if not may_run or self.random.random() < 0.75:
            kind = {"TTL": "1h", **self.some(0.6, Status=self.pick(*STATES))}
        else:  # nobody listens there, and its id is its own, so it is critical whether it has run or not
            http = {"HTTP": "http://127.0.0.1:1/", **self.some(0.3, Method="POST", Header={"A": ["b"]}, Body="x", TLSSkipVerify=True)}
            kind = {**self.pick({"TCP": "127.0.0.1:1"}, {"GRPC": "127.0.0.1:1"}, http), "Interval": "1h",
                    "CheckID": f"runs-{self.random.randrange(10**6)}",
                    **self.some(0.2, Timeout="1s", SuccessBeforePassing=2, FailuresBeforeCritical=2)}
        check = {**kind, **self.some(0.25, Notes="a note", Name="named", DeregisterCriticalServiceAfter="1h")}
        return self.rarely(check, {**check, "Nothing": 1}, {"TTL": "soon"}, {"TTL": "1h", "Status": "fine"}, {"Notes": "only"})

    def service(self):
        service = {"Name": self.rarely(self.pick(*SERVICES), ""), **self.some(
            0.5, ID=self.pick(*IDS), Port=self.pick(8001, 8002), Address=self.rarely(self.pick(*ADDRESSES), "10.0.0.256"),
            Tags=self.rarely(self.random.sample(TAGS, self.pick(0, 1, 3)), [f"t{i}" for i in range(100)]),
            Meta=self.pick({"env": "prod"}, {"env": "test", "x": ""}, {}))}
        if "ID" in service and service["Name"] in SERVICES:  # an id keeps its name, or Consul's checks would keep the old one
            service["Name"] = SERVICES[IDS.index(service["ID"]) % len(SERVICES)]
        service.update(self.some(0.2, Weights=self.rarely({"Passing": 3, "Warning": 1}, {"Passing": 0}), EnableTagOverride=True, Kind="",
                                 TaggedAddresses={"wan": {"Address": "198.51.100.7", "Port": 443}}))
        service.update(self.pick({}, {"Check": self.check()}, {"Checks": [self.check(), self.check()]}, {"Check": None, "Checks": None}))
        return self.rarely(service, {**service, "Nothing": 1}, {key.lower(): value for key, value in service.items()}, "{")

    def change(self):
        key, ident, check = self.pick(*KEYS), self.pick(*IDS), self.pick(*CHECKS)
        maintenance = {"enable": self.rarely(self.pick("true", "false", "false"), "", "perhaps"), **self.some(0.7, reason="new disk")}
        register = ("PUT", self.target("agent/service/register", **self.some(0.3, replace_existing_checks="true")), self.service())
        put = ("PUT", self.target("kv/", self.rarely(key, "")), self.pick(b"", b"1", b"2", b"\xff\x00"))
        if key in KEYS_WITH_FLAGS:  # each write of such a key moves its index, so each has another value
            flags = self.some(0.7, flags=self.rarely(self.pick(0, 42, 2**64 - 1), "x"))
            put = ("PUT", self.target("kv/", key, **flags), str(self.random.random()))
        return self.pick(
            register, register, register, register, put, put, put,
            ("PUT", self.target("agent/service/deregister/", ident), None),
            ("PUT", self.target("agent/service/maintenance/", ident, **maintenance), None),
            ("PUT", self.target("agent/maintenance", **maintenance), None),
            ("PUT", self.target("agent/check/register"),
             {**self.check(may_run=False), "Name": self.pick(*CHECKS[:3]), **self.some(0.5, ServiceID=ident, ID=self.pick(*CHECKS[:3]))}),
            ("PUT", self.target("agent/check/deregister/", check), None),
            ("PUT", self.target(f"agent/check/{self.pick('pass', 'warn', 'fail')}/", check, **self.some(0.5, note="said")), None),
            ("PUT", self.target("agent/check/update/", check), {"Status": self.rarely(self.pick(*STATES), "fine"), "Output": "told"}),
            ("DELETE", self.target("kv/", key, **self.some(0.3, recurse="")), None),
            ("PUT", self.target("event/fire/", self.pick("deploy", "restart")), self.pick(None, b"v7")))

    def refused(self):
        """What hearsay does not offer. Consul would do it, so only hearsay is asked."""
        return self.pick(
            ("PUT", "/v1/session/create", None), ("PUT", "/v1/kv/a?cas=0", b"1"), ("PUT", "/v1/kv/a?acquire=x", b"1"),
            ("DELETE", "/v1/kv/a?cas=1", None), ("PUT", "/v1/txn", "[]"), ("PUT", "/v1/catalog/register", {}),
            ("PUT", "/v1/event/fire/deploy?node=n1", None), ("GET", "/v1/query", None), ("GET", "/v1/agent/metrics", None),
            ("GET", "/v1/health/connect/web", None), ("GET", "/v1/agent/host", None), ("GET", "/v1/acl/tokens", None))

    # ---- reads ----

    def filter(self, kind):
        one, other = self.pick(*FILTERS[kind]), self.pick(*FILTERS[kind])
        return self.rarely(self.pick(one, one, f"{one} and {other}", f"{one} or {other}", f"not ({one})"), "(", "a >= 1")

    def read(self):
        service, ident, node = self.pick(*SERVICES, "WEB", "none"), self.pick(*IDS), self.pick("n1", "n1", "N1", "none")
        key = self.pick(*KEYS, "", "b/", "none")
        places = self.some(0.15, near=self.pick("_agent", "n1"), node_meta=self.pick("rack:7", "rack:8"))
        tags = self.some(0.3, tag=self.random.sample(["v1", "V2", "eu", ""], self.pick(1, 1, 2)))
        text = self.some(0.3, format="text")
        path, name, kind, parameters = self.pick(
            ("health/service/", service, "health", {**places, **tags, **self.some(0.4, passing=self.pick("", "1", "false", "x"))}),
            ("health/service/", service, "health", {}),
            ("health/checks/", service, "check", places), ("health/node/", node, "check", {}),
            ("health/state/", self.pick("any", "any", *STATES, "unknown", "fine"), "check", places),
            ("catalog/service/", service, "catalog", {**places, **tags}),
            ("catalog/services", "", None, self.some(0.2, node_meta=self.pick("rack:7", "rack:8"))),
            ("catalog/nodes", "", "node", places), ("catalog/node/", node, "service", {}),
            ("catalog/node-services/", node, "service", {}), ("catalog/datacenters", "", None, {}),
            ("agent/services", "", "service", {}), ("agent/checks", "", "check", {}), ("agent/service/", ident, None, {}),
            ("agent/health/service/id/", ident, None, text), ("agent/health/service/name/", self.pick(*SERVICES), None, text),
            (self.pick("agent/self", "agent/members", "status/leader", "status/peers", "session/list", "nothing"), "", None, {}),
            ("kv/", key, None, self.some(0.2, raw="")), ("kv/", key, None, {"recurse": ""}),
            ("kv/", key, None, {"keys": "", **self.some(0.5, separator=self.pick("/", "b"))}),
            ("event/list", "", None, self.some(0.5, name="deploy")))
        if kind:
            parameters.update(self.some(0.35, filter=self.filter(kind)))
        parameters.update(self.some(0.05, pretty="", stale="", consistent="", dc="dc1", token="", max_stale="5s"))
        parameters.update(self.rarely({}, {"dc": "none"}, {"ns": "team"}, {"nothing": "1"}, {"index": "x"}, {"wait": "x"}))
        return self.rarely("GET", "POST"), self.target(path, name, **parameters), None

    def question(self):
        service, datacenter = self.pick(*SERVICES, "WEB", "none"), self.pick("", "", ".dc1", ".DC1", ".none")
        name = self.pick(f"{service}.service", f"{service}.service", f"{self.pick('v1', 'eu', 'v1.2')}.{service}.service",
                         f"_{service}._tcp.service", f"_{service}._v1.service", "n1.node", "none.node", "c0000201.addr", "service")
        if self.random.random() < 0.1:
            return self.pick("REVERSE", "1.2.0.192", "9.2.0.192") + ".in-addr.arpa", "PTR"
        return f"{name}{datacenter}.consul", self.pick("A", "A", "SRV", "SRV", "AAAA", "TXT", "MX")
