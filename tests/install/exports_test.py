"""libhearsay.so exports what the public headers declare, and nothing else. clang says what they declare."""
import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from building import BUILDS, run
from support.cluster import ROOT

pytestmark = BUILDS

HEADERS = [path for path in sorted((ROOT / "include/hearsay").glob("*.h")) if path.name != "testing.h"]  # a library apart
FUNCTIONS = {"FunctionDecl", "CXXMethodDecl", "CXXConstructorDecl", "CXXDestructorDecl", "CXXConversionDecl"}


def demangled(symbols: set[str]) -> set[str]:
    return set(run("c++filt", input="\n".join(symbols)).splitlines())


def declarations(node: dict[str, Any]) -> Iterator[dict[str, Any]]:
    """Leaves out templates, which a program compiles itself."""
    yield node
    if node.get("kind") in ("NamespaceDecl", "CXXRecordDecl", "LinkageSpecDecl", "FriendDecl"):
        for inner in node.get("inner", ()):
            yield from declarations(inner)


def needs_the_library(node: dict[str, Any]) -> bool:
    if node["kind"] == "VarDecl":
        return "init" not in node
    has_body = any(inner.get("kind") == "CompoundStmt" for inner in node.get("inner", ()))
    return not (has_body or any(node.get(key) for key in ("isImplicit", "explicitlyDefaulted", "explicitlyDeleted", "pure")))


@pytest.fixture(scope="module")
def nodes() -> list[dict[str, Any]]:
    text = run("clang++-22", "-std=c++20", "-fsyntax-only", f"-I{ROOT}/include", "-Xclang", "-ast-dump=json", "-Xclang",
               "-ast-dump-filter=hearsay", "-x", "c++", "-", input="".join(f'#include "{path}"\n' for path in HEADERS))
    trees = json.loads("[" + re.sub(r"^Dumping .*\n", "", text, flags=re.M).replace("\n}\n{", "\n},{") + "]")
    return [node for tree in trees for node in declarations(tree)]


@pytest.fixture(scope="module")
def declared(nodes: list[dict[str, Any]]) -> set[str]:
    named = [node for node in nodes if node.get("kind") in FUNCTIONS | {"VarDecl"} and "mangledName" in node]
    inline = {node["mangledName"] for node in named if not needs_the_library(node)}
    return demangled({node["mangledName"] for node in named} - inline)


@pytest.fixture(scope="module")
def exported(libraries: Path) -> set[str]:
    library = next(libraries.rglob("libhearsay.so"))
    return demangled({line.split()[-1] for line in run("nm", "-D", "--defined-only", library).splitlines()})


def test_every_function_of_the_headers_is_exported(declared: set[str], exported: set[str]) -> None:
    assert {"hearsay_leave", "hearsay::Host::~Host()"} <= declared
    assert not sorted(declared - exported), "define these in core or host, or see cmake/exports.sh"


def test_nothing_else_is_exported(nodes: list[dict[str, Any]], declared: set[str], exported: set[str]) -> None:
    types = {node.get("name") for node in nodes if node.get("completeDefinition") or node.get("kind") == "EnumDecl"}

    def is_public_type(symbol: str) -> bool:
        return symbol.startswith("typeinfo ") and set(symbol.split("::")[1:]) <= types

    others = sorted(symbol for symbol in exported - declared if not is_public_type(symbol))
    assert not others, "move these into the namespace of their folder, or declare them in a public header"
