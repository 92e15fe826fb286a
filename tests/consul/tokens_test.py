"""Consul with ACLs that deny by default, beside hearsay with a read and a write token. Each request is sent with every
combination of tokens in the three places where clients put one."""
import itertools

from differences import Differences

from support.consul_pair import ANONYMOUS, start_pair

READ, WRITE, WRONG = (f"{digit * 8}-1111-4111-8111-111111111111" for digit in "abc")
RULES = " ".join(f'{kind}_prefix "" {{ policy = "read" }}' for kind in ("agent", "node", "service", "key", "event"))
REQUESTS = [("GET", path, None) for path in (
    "status/leader", "status/peers", "catalog/services", "catalog/nodes", "health/service/web", "agent/self", "agent/services", "kv/a")]
REQUESTS += [("PUT", "kv/a", "1"), ("PUT", "agent/service/register", {"Name": "web"}), ("PUT", "event/fire/deploy", None)]


def start_with_tokens(cluster):
    settings = ""
    for name, token in (("read", READ), ("write", WRITE)):
        (cluster.directory / name).write_text(token)
        settings += f'http_{name}_token_file = "{cluster.directory / name}"\n'
    acl = f'acl {{ enabled = true, default_policy = "deny", tokens {{ master = "{WRITE}", agent = "{WRITE}" }} }}'
    ours, theirs = start_pair(cluster, settings, f'primary_datacenter = "dc1", {acl}', WRITE)
    for path, body in (("policy", {"Name": "read", "Rules": RULES}), ("token", {"SecretID": READ, "Policies": [{"Name": "read"}]})):
        assert theirs.ask("PUT", f"/v1/acl/{path}?token={WRITE}", body).status == 200
    for side, (method, path, body) in itertools.product((ours, theirs), reversed(REQUESTS)):
        assert side.ask(method, f"/v1/{path}?token={WRITE}", body).status == 200
    return ours, theirs


def outcome_of(answer):
    return "empty" if answer.body in ([], {}) else answer.status


def test_a_token_opens_what_it_opens_in_consul(cluster):
    sides, differences, found = start_with_tokens(cluster), Differences(), []
    tokens = [None, "", WRONG, READ, WRITE]
    authorizations = [None, "Basic YTpi", *(f"Bearer {token}" for token in (WRONG, READ, WRITE))]
    for (method, path, body), query, field, authorization in itertools.product(REQUESTS, tokens, tokens, authorizations):
        headers = {name: value for name, value in {**ANONYMOUS, "X-Consul-Token": field, "Authorization": authorization}.items()
                   if value is not None}
        target = f"/v1/{path}" + ("" if query is None else f"?token={query}")
        ours, theirs = (outcome_of(side.ask(method, target, body, headers)) for side in sides)
        if ours == theirs or differences.allow("Without a token", (ours, theirs) == (403, "empty")):
            continue
        if differences.allow("Status of errors", (ours, theirs) == (403, 500) and path.startswith("event/fire")):
            continue
        by_headers_alone = outcome_of(sides[1].ask(method, f"/v1/{path}", body, headers))
        if not differences.allow("Several tokens", query and ours == by_headers_alone == 200):
            found.append(f"{method} {target} {headers}: hearsay {ours}, Consul {theirs}")
    assert not found, "\n".join(found[:20])
