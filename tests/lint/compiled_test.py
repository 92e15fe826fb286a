"""Tests script/compiled.py on a made-up checkout, without a compiler."""
import importlib.util
from pathlib import Path

import pytest

ROOT = Path(__file__).resolve().parent.parent.parent


@pytest.fixture
def compiled(tmp_path, monkeypatch):
    """The script's module, for an empty checkout."""
    spec = importlib.util.spec_from_file_location("compiled", ROOT / "script/compiled.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    module.ROOT = tmp_path
    monkeypatch.setattr(Path, "home", lambda: tmp_path)
    (tmp_path / "src").mkdir()
    (tmp_path / ".clang-tidy").touch()
    return module


def write(compiled, name, *includes, code=""):
    path = compiled.ROOT / "src" / name
    path.write_text("".join(f"#include {include}\n" for include in includes) + code)
    for remembering in (compiled.file_of, compiled.include_lines, compiled.includes_of, compiled.hash_of):
        remembering.cache_clear()
    return compiled.Unit(path, "c++")


def test_a_unit_that_passed_is_checked_again_only_if_something_that_it_includes_has_changed(compiled):
    write(compiled, "deep.h")
    write(compiled, "other.h")
    write(compiled, "x.h", '"deep.h"')
    write(compiled, "x.cc", '"x.h"')
    library = write(compiled, "unity.cc", '"../../src/x.cc"')
    passed = compiled.Passed("tidy")
    passed.record(library, "an error")
    assert library not in passed
    passed.record(library, "")
    assert library in passed and library not in compiled.Passed("alone")
    assert library._replace(compiler="c++ -O2") not in passed
    write(compiled, "other.h", code="int changed;")
    assert library in passed
    write(compiled, "deep.h", code="int changed;")
    assert library not in passed


def test_precompiled_headers_hide_no_missing_include(compiled):
    heavy = [f"<boost/{number}.hpp>" for number in range(5)]
    sources = [write(compiled, f"heavy{number}.cc", *heavy) for number in range(9)]
    sources += [write(compiled, f"light{number}.cc", "<vector>") for number in range(9)]
    header = write(compiled, "x.h")
    sources.append(write(compiled, "x.cc", '"x.h"', *heavy))
    groups = compiled.plan(sources)
    assert sorted(unit for _, units in groups for unit in units) == sorted([*sources, header])
    assert all(shared <= compiled.includes_of(unit.file) for shared, units in groups for unit in units)
    assert set(heavy) in [shared for shared, _ in groups]


def test_a_table_that_needs_its_header_is_not_precompiled(compiled):
    write(compiled, "routes.inc", code="ROUTE(one)")
    write(compiled, "routes.h", '"routes.inc"')
    sources = [write(compiled, f"user{number}.cc", '"routes.h"') for number in range(3)]
    assert [shared for shared, _ in compiled.plan(sources)] == [{'"routes.h"'}]


def test_a_source_passes_only_if_it_and_its_own_header_compile(compiled, monkeypatch):
    header = write(compiled, "x.h")
    good, bad = write(compiled, "y.cc", "<vector>"), write(compiled, "x.cc", '"x.h"', "<vector>")
    monkeypatch.setattr(compiled, "units_of", lambda _build: [good, bad])
    monkeypatch.setattr(compiled, "plan", lambda _sources: [(frozenset(), [good, bad]), (frozenset(), [header])])
    monkeypatch.setattr(compiled, "doubtful_among", lambda _shared, units, _build: [unit for unit in units if unit == header])
    monkeypatch.setattr(compiled, "parse", lambda *_: "an error")
    assert compiled.alone(compiled.ROOT) == ["", "an error"]
    assert good in compiled.Passed("alone") and bad not in compiled.Passed("alone")
