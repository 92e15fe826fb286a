"""What the packages contain."""
import re

import pytest

from support.debian import field, run


def files(package):
    return set(re.findall(r" \.(/\S*[^/\s])(?: -> .*)?$", run("dpkg-deb", "--contents", package).stdout, re.M))


@pytest.mark.long
def test_lintian_has_no_error_and_no_warning(packages):
    run("lintian", "--fail-on", "error,warning", *packages.glob("*.changes"))


def test_the_agent_comes_with_manual_completions_and_licence(package):
    assert files(package) >= {
        "/usr/bin/hearsay", "/usr/share/man/man1/hearsay.1.gz", "/usr/share/bash-completion/completions/hearsay",
        "/usr/share/zsh/vendor-completions/_hearsay", "/usr/share/fish/vendor_completions.d/hearsay.fish",
        "/usr/share/doc/hearsay/copyright", "/usr/share/hearsay/agent.toml", "/usr/share/hearsay/alerts.yml"}


def test_the_library_is_named_after_its_soname_and_comes_with_all_headers(packages, request):
    (library,) = (one for one in packages.glob("*.deb") if re.match(r"libhearsay[\d.]+_", one.name))
    (development,) = packages.glob("libhearsay-dev_*.deb")
    name = field(library, "Package")
    assert any(file.endswith("/libhearsay.so." + name.removeprefix("libhearsay")) for file in files(library))
    assert f"{name} (= {field(library, 'Version')})" in field(development, "Depends")
    include = request.config.rootpath / "include"
    assert files(development) >= {f"/usr/include/{header.relative_to(include)}" for header in include.rglob("*.h")}
    names = {file.rpartition("/")[2] for file in files(development)}
    assert names >= {"libhearsay.so", "libhearsay_host.a", "hearsayConfig.cmake", "hearsay.pc"}


def test_a_program_that_debians_own_compiler_builds_can_use_the_shared_library(packages, request, tmp_path):
    for package in packages.glob("libhearsay*.deb"):
        run("dpkg-deb", "--extract", package, tmp_path)
    (library,) = tmp_path.glob("usr/lib/*/libhearsay.so")
    # This machine has the standard library of a newer GCC too, which those that install the package do not have.
    assert "libstdc++" not in run("readelf", "--dynamic", library).stdout
    if field(package, "Architecture") != run("dpkg", "--print-architecture").stdout.strip():
        return
    source = request.config.rootpath / "tests/install/with_host.cc"
    run("/usr/bin/g++", "-std=c++20", f"-I{tmp_path}/usr/include", source, library, "-o", tmp_path / "program",
        f"-Wl,-rpath,{library.parent}:/usr/lib/{library.parent.name}")
    assert "first 127.0.0.1:" in run(tmp_path / "program").stdout
