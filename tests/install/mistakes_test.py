"""Compiler errors for common mistakes in programs that use the library: one sentence, and the line of the mistake."""
import subprocess

import pytest

from support.cluster import ROOT

PROGRAM = """#include <hearsay/host.h>
#include <hearsay/kv.h>
void use(hearsay::Host& host) {{
  using namespace hearsay;
  host.ask({call});
}}
"""


def compiled(compiler, call):
    return subprocess.run([compiler, "-std=c++20", "-fsyntax-only", f"-I{ROOT}/include", "-x", "c++", "-"],
                          input=PROGRAM.format(call=call), capture_output=True, text=True)


@pytest.mark.parametrize("compiler", ["g++", "clang++-22"])
@pytest.mark.parametrize("call, sentence", [
    ('WatchKv{"app/"}, [](const KvUpdates&) {}', "a function for the parts comes third"),
    ('WatchKv{"app/"}, [](const KvUpdates&) {}, {}', "a function for the parts comes third"),
    ('WatchKv{"app/"}, {}, [](Result<WatchKv::Answer>) {}', "a function for its end comes second"),
    ('ReadKv{"app/limit"}, [](int) {}', "with a Result of the command's Answer"),
])
def test_a_function_in_the_wrong_place_is_told_in_a_sentence(compiler, call, sentence):
    done = compiled(compiler, call)
    assert done.returncode != 0
    assert done.stderr.count("error: ") == 1 and sentence in done.stderr, done.stderr
    assert "<stdin>:5" in done.stderr and len(done.stderr.splitlines()) <= 15, done.stderr


@pytest.mark.parametrize("compiler", ["g++", "clang++-22"])
def test_a_single_change_needs_no_braces_of_its_own(compiler):
    done = compiled(compiler, 'WriteKv{{"app/limit", "250"}}')
    assert done.returncode == 0, done.stderr
