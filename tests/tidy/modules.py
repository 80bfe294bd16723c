# SPDX-License-Identifier: Apache-2.0
"""The layout of a module: who may include which header, and where the members of a class are defined."""

import re
from collections.abc import Iterator

from layers import folder_of, includes
from tree import File, Problem, Tree

CLAIMS_TO_BE_INTERNAL = re.compile(r"//.*\b[Ii]nternal to\b")
NAMESPACE = re.compile(r"namespace ([\w:]+) \{")
# clang-format starts an out-of-line definition in the first column.
MEMBER_DEFINITION = re.compile(r"(?:\S[^(=]*?[ *&])??((?:[A-Z]\w*::)+)(?:~?\w+|operator[^(]+)\(")


def reason_against(file: File, target: File) -> str | None:
    """Why `file` must not include `target`, or None."""
    if target.visibility in (None, "public"):
        return None
    if target.visibility == "testing":
        return None if file.is_test else "only tests include test support"
    if file.path.startswith("examples/"):
        return "an example includes public headers only"
    if target.visibility == "internal" or file.path.startswith(("tests/", "bench/")):
        return None
    # It takes the place of that module's servers.
    if file.path.startswith("platform/simulator_engine/servers/") and target.path.startswith("skerry/sql/"):
        return None
    if folder_of(file.path) != folder_of(target.path):
        return "this header is private to its module; move what other modules need to internal/"
    if file.path.endswith(".h") and file.visibility in ("public", "internal"):
        return "a public or internal header cannot include a private one; use a forward declaration"
    return None


def check_visibility(tree: Tree) -> Iterator[Problem]:
    for file in tree.cpp:
        for number, target, _ in includes(file):
            if target in tree.files and (reason := reason_against(file, tree.files[target])):
                yield Problem(file.path, number, f'#include "{target}": {reason}')


def check_public_headers(tree: Tree) -> Iterator[Problem]:
    """The folder decides whether a header is public, not a comment or a file name."""
    for file in tree.ending(".h"):
        if file.visibility != "public":
            continue
        if CLAIMS_TO_BE_INTERNAL.search(file.text.partition("#pragma once")[0]):
            yield Problem(file.path, 1, "a header in this folder is public; move it to a subfolder")
        if not file.is_test and re.search(r"[/_](test|fixture|fake|suite)[_.]", file.path):
            yield Problem(file.path, 1, "test support belongs in the module's testing/ folder")


def check_whole_classes(tree: Tree) -> Iterator[Problem]:
    """The member functions of a class are defined in one source file."""
    homes: dict[tuple[str, str], str] = {}
    for file in tree.ending(".cc"):
        if file.is_test:
            continue
        namespace = ""
        first_lines: dict[tuple[str, str], int] = {}
        for number, line in enumerate(file.code_lines, 1):
            if opened := NAMESPACE.match(line):
                namespace = namespace or opened[1].removesuffix("::internal")
            elif member := MEMBER_DEFINITION.match(line):
                first_lines.setdefault((namespace, member[1].removesuffix("::")), number)
        for key, number in first_lines.items():
            if (home := homes.setdefault(key, file.path)) != file.path:
                yield Problem(file.path, number, f"{key[1]} also has members in {home}; keep a class in one source")
