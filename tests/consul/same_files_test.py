"""Both agents read the same unusual service file, and must make the same of it."""
import pytest

from support.cluster import wait_until
from support.consul_pair import start_pair

FILES = {
    "repeated keys": 'service { name = "a" port = 1 port = 2 tags = ["x"] tags = ["y"] }',
    "repeated lists": 'services = [{ name = "a" port = 0443 }] services = [{ name = "b" port = 0x50 }]',
    "blocks": 'service { name = "a" meta = [{ k = "v" }] tagged_addresses wan { address = "192.0.2.1" port = 1 } }',
    "names": 'services = [{ name = "a.b c/ü" check { ttl = "1h" } }, { name = "a-b" }, { name = "a.b" }]',
    "alias": 'service { name = "a" check { alias_node = "n1" } }',
    "repeated id": 'service { name = "a" checks = [{ id = "c" name = "x" ttl = "1h" }, { id = "c" name = "y" ttl = "1h" }, { ttl = "87600h" }] }',
    "check and checks": 'service { name = "a" check { ttl = "1h" } checks = [{ ttl = "2h" status = "passing" }] }',
    "service and services": 'service { name = "a" port = 1 } services = [{ name = "a" port = 2 }]',
    "two kinds": 'service { name = "a" check { args = ["true"] tcp = "127.0.0.1:1" interval = "1s" status = "warning" } }',
}


def outcome(side):
    services, checks = (side.ask("GET", f"/v1/agent/{what}").body for what in ("services", "checks"))
    return ({key: [row.get(field) for field in ("Service", "Port", "Tags", "Meta", "TaggedAddresses")] for key, row in services.items()},
            {key: [row[field] for field in ("Name", "ServiceName", "Type", "Status")] for key, row in checks.items()})


@pytest.mark.parametrize("name", FILES)
def test_a_file_means_the_same_to_both(cluster, name):
    file = cluster.directory / "services.hcl"
    file.write_text(FILES[name], encoding="utf-8")
    sides = start_pair(cluster, f'service_files = "{file}"', f"enable_local_script_checks = true\n{FILES[name]}")

    def agree():
        ours, theirs = map(outcome, sides)
        if ours != theirs:
            raise ValueError(ours, theirs)
        return ours[0]

    wait_until("both show the same", agree)
