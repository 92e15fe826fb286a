"""A public validator checks agent.toml against the program's JSON Schema, and agrees with `hearsay agent --check`."""
import json
import re
import subprocess
import tomllib

import jsonschema
import pytest

from support.cluster import HEARSAY, ROOT


def run(*words):
    return subprocess.run([HEARSAY, *words], capture_output=True, text=True)


@pytest.fixture(scope="module")
def validator():
    schema = json.loads(run("help", "--reference", "schema").stdout)
    jsonschema.Draft7Validator.check_schema(schema)
    return jsonschema.Draft7Validator(schema)


def test_the_defaults_and_the_examples_of_the_manual_are_valid(validator):
    pages = [ROOT / f"docs/{page}.md" for page in ("configuration", "services", "leader", "events", "kv", "zones")]
    examples = [block for page in pages for block in re.findall(r"^```toml\n(.*?)^```", page.read_text(), re.M | re.S)]
    assert len(examples) > 10
    for text in (*examples, run("agent", "--print-config").stdout, (ROOT / "packaging/agent.toml").read_text()):
        validator.validate(tomllib.loads(text))


@pytest.mark.parametrize("text", ["nmae = 'a'", "profile = 'moon'", "swim.probe_interval = '5'", "swim.gossip_fanout = 65",
                                  "kv.bytes_max = 'much'", "tags.a = 1", "admit = [{ action = 'deny' }]",
                                  "service = [{ name = 'a', check = { tcp = 'a:1', intervall = '5s' } }]"])
def test_a_mistake_is_found_by_both(validator, text, tmp_path):
    (tmp_path / "a.toml").write_text(text)
    assert not validator.is_valid(tomllib.loads(text))
    assert run("agent", "--config", tmp_path / "a.toml", "--check").returncode == 1
