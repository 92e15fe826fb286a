"""Tests the rules of script/lint on made-up files, because the real files obey them."""
import importlib.machinery
import importlib.util
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parent.parent.parent
_loader = importlib.machinery.SourceFileLoader("lint", str(ROOT / "script/lint"))
lint = importlib.util.module_from_spec(importlib.util.spec_from_loader("lint", _loader))
_loader.exec_module(lint)


@pytest.fixture
def tree(tmp_path, monkeypatch):
    """An empty source tree with the real table of layers. Returns a function that adds a file and lints it."""
    monkeypatch.setattr(lint, "ROOT", tmp_path)
    (tmp_path / "script").mkdir()
    (tmp_path / "script/layers.txt").write_text((ROOT / "script/layers.txt").read_text())
    (tmp_path / "docs").symlink_to(ROOT / "docs")

    def errors(check, name, content):
        path = tmp_path / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(content)
        return list(check([name]))

    return errors


@pytest.mark.parametrize("name, header", [
    ("src/wire/x.h", "membership/swim/probe.h"),  # a higher layer
    ("src/membership/swim/x.cc", "membership/serf/intents.h"),  # another folder of the same layer
    ("src/runtime/net/x.cc", "membership/table/history.h"),  # internals of the core from a driver
    ("src/runtime/net/x.cc", "wire/messages.h"),
    ("include/hearsay/x.h", "base/rng.h"),
    ("src/base/x.cc", "hearsay/member.h"),  # a header of a higher layer
    ("src/base/x.h", "boost/../gossip.h"),  # an unknown folder
    ("examples/x.cc", "runtime/net/udp.h"),
    ("src/membership/swim/probe.cc", "membership/swim/refute.h"),  # a component that calls another one
    ("src/experiments/plan/x.cc", "cli/options.h"),
    ("src/services/kv/x.h", "services/queries/y.h"),
])
def test_an_edge_that_is_not_allowed_is_found(tree, name, header):
    assert tree(lint.check_edges, name, f'#include "{header}"\n')


@pytest.mark.parametrize("name, header", [
    ("src/membership/swim/x.h", "membership/table/member_table.h"),
    ("src/membership/swim/probe.cc", "membership/swim/probe.h"),
    ("src/membership/swim/probe.cc", "membership/swim/local_health.h"),
    ("src/membership/swim/probe_test.cc", "membership/swim/suspicion.h"),
    ("src/runtime/net/x.cc", "wire/describe.h"),
    ("src/runtime/net/x.cc", "hearsay/node.h"),
    ("src/base/x.cc", "hearsay/bytes.h"),
    ("src/wire/x_test.cc", "support/vectors.h"),
    ("examples/x.cc", "hearsay/host.h"),
])
def test_an_allowed_edge_is_not_found(tree, name, header):
    assert not tree(lint.check_edges, name, f'#include "{header}"\n')


@pytest.mark.parametrize("line", [
    "auto now = std::chrono::steady_clock::now();", "const char* home = getenv(\"HOME\");", "std::thread t;",
    "std::unordered_map<int, int> m;", "std::map<const Room*, int> m;", "#include <iostream>",
    "const double x = std::log(2.0);", "co_await f();",
])
def test_an_impure_line_is_found_in_the_core_only(tree, line):
    assert tree(lint.check_core_words, "src/membership/swim/x.cc", line + "\n")
    assert not tree(lint.check_core_words, "src/agent/x.cc", line + "\n")
    assert not tree(lint.check_core_words, "src/membership/swim/x_test.cc", line + "\n")
    assert not tree(lint.check_core_words, "src/membership/swim/x.cc", "// " + line + "\n")


def test_an_order_that_comes_from_a_hash_table_is_found(tree):
    table = "struct X {\n  void f() {\n    for (auto& [key, value] : %s) {}\n  }\n  boost::unordered_flat_map<int, int> all_;\n"
    assert tree(lint.check_draws, "src/membership/swim/x.h", table % "all_")
    assert not tree(lint.check_draws, "src/membership/swim/x.h", table % "sorted_")


@pytest.mark.parametrize("code, is_unordered", [
    ("add(rng.next(), 1 + rng.bounded(3));", True),
    ('base::Rng age(1);\nadd(age.fork("plan"),\n    any_of(age, 1, 2));', True),
    ("plan_at(rng.within(time), [how = rng.next()] { end(how); });", True),
    ("plan_at(rng.within(time), [this] { end(rng.next()); });", False),
    ('add(rng.fork("one"), rng.fork("two"));', False),
    ("add(Pair{rng.next(), rng.next()}, 1);", False),
    ("add(rng.chance(0.5) ? rng.next() : 0, 1);", False),
])
def test_draws_whose_order_the_compiler_chooses_are_found(tree, code, is_unordered):
    assert bool(tree(lint.check_draws, "src/sim/x.cc", code)) == is_unordered


def test_a_random_stream_of_two_components_is_found(tree):
    tree(lint.check_draws, "src/membership/engine/router.cc", 'states_(base::Rng(seed).fork("state"))\n')
    assert tree(lint.check_draws, "src/membership/engine/swim_protocol.cc", 'probe_(base::Rng(seed).fork("state"))\n')
    assert not tree(lint.check_draws, "src/membership/engine/swim_protocol.cc", 'probe_(base::Rng(seed).fork("probe"))\n')


def test_a_dead_link_is_found(tree):
    assert tree(lint.check_links, "README.md", "[there](nowhere.md)\n")
    assert tree(lint.check_links, "README.md", "# One\n[there](#two)\n")
    assert tree(lint.check_links, "ARCHITECTURE.md", "`swim/nobody`\n")
    assert not tree(lint.check_links, "ARCHITECTURE.md", "`docs/glossary.md`\n")
    assert not tree(lint.check_links, "README.md", "# One two\n[there](#one-two) [out](https://example.org)\n")


def test_a_test_whose_name_is_no_rule_is_found(tree):
    assert tree(lint.check_test_names, "src/base/x_test.cc", "TEST(Rng, Works) {}\n")
    assert not tree(lint.check_test_names, "src/base/x_test.cc", "TEST(Rng, the_same_seed_draws_the_same) {}\n")


def test_a_knob_without_a_key_is_found(tree):
    def errors(config):
        return tree(lint.check_knobs, "include/hearsay/config.h", config)

    for name in ("include/hearsay/heartbeat.h", "include/hearsay/admission.h", "src/settings/node_settings.cc",
                 "src/runtime/host/member_settings.cc"):
        tree(lambda _: [], name, (ROOT / name).read_text())
    config = (ROOT / "include/hearsay/config.h").read_text()
    assert not errors(config)
    assert errors(config.replace("struct SwimConfig {\n", "struct SwimConfig {\n  std::uint8_t courage = 3;  // 1 .. 4\n"))
    assert errors(config.replace("struct Config {\n", "struct Config {\n  std::map<int, int> courage{};\n"))


def test_unfinished_work_is_found(tree):
    assert tree(lint.check_words, "src/base/x.cc", "// TO" "DO: more\n")


def test_a_using_declaration_that_nothing_uses_is_found(tree):
    assert tree(lint.check_using, "src/base/x.cc", "using std::vector;\n// a vector\n")
    assert not tree(lint.check_using, "src/base/x.cc", "using std::vector;\nvector<int> all;\n")
    assert not tree(lint.check_using, "src/base/x.h", "using std::vector;\n")  # a header would force it on others


def test_the_table_knows_every_folder_of_the_sources():
    layers = lint.Layers((ROOT / "script/layers.txt").read_text())
    sources = [str(path.relative_to(ROOT / "src")) for path in (ROOT / "src").rglob("*.h")]
    assert sources and all(layers.folder_of(path) in layers.layer for path in sources)


def test_components_use_what_the_table_says_they_use():
    for component, others in lint.Layers((ROOT / "script/layers.txt").read_text()).uses.items():
        sources = "".join(path.read_text() for path in (ROOT / "src").glob(component + ".*"))
        sources += "".join(path.read_text() for path in (ROOT / "src" / component).glob("*"))
        assert not [other for other in others if f'#include "{other}' not in sources], component


@pytest.mark.parametrize("space, errors", [("hearsay::agent", 1), ("hearsay::agent::consul", 1), ("hearsay::cli", 0)])
def test_a_private_constant_must_not_hide_that_of_a_header(tree, space, errors):
    tree(lint.check_constants, "src/agent/x.h", "namespace hearsay::agent {\ninline constexpr int kPort = 1;\n}\n")
    tree(lint.check_constants, "src/agent/y.cc", f"namespace {space} {{\nnamespace {{\nconstexpr int kPort = 2;\n}}}}\n")
    assert len(list(lint.check_constants(["src/agent/x.h", "src/agent/y.cc"]))) == errors


@pytest.mark.parametrize("name, code, is_allowed", [
    ("src/wire/x.cc", "int fault;", False),
    ("src/wire/x.cc", "int kTroubleMax = 1'000, b = 2'000;", False),
    ("src/wire/x.cc", "bool fault_of_packet();", False),
    ("include/hearsay/x.h", "struct DiskFault;", False),
    ("src/sim/x.cc", "void complain();", False),
    ("src/sim/x.cc", "for (auto& one : all) {}", False),
    ("src/sim/x.cc", "Fault next_fault;", True),
    ("src/wire/x.cc", "int kDefault, by_default, one_way;  // one fault", True),
    ("src/wire/x.cc", 'print("fault", R"(a "\ntrouble)");', True),
    ("src/wire/x.cc", "Link::Fault kind = link.fault; fault_of_kv_key(key);", True),
    ("failover/x.py", "def complain(): pass", False),
    ("failover/x.py", "try: pass\nexcept OSError as fault: pass", False),
    ("failover/x.py", "self.last_obstacle = None", False),
    ("bindings/x.py", "def convert(one): pass", False),
    ("bindings/x.py", "print(f'{[1 for one in items]}')", False),
    ("failover/x.py", "default = status['troubles']  # one fault", True),
    ("tests/x.py", "fault = 'kill'", True),
])
def test_names_use_the_words_of_the_project(tree, name, code, is_allowed):
    assert bool(tree(lint.check_names, name, code)) != is_allowed
