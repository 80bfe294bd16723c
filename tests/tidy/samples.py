# SPDX-License-Identifier: Apache-2.0
"""Code samples in the comments of public headers also appear in the module's header_samples.cc, which a test compiles.

A sample is a run of comment lines that are indented by two or more extra spaces and contain C++ statements. Layout and
trailing comments may differ between the header and the compiled copy.
"""

import itertools
import re
from collections.abc import Iterator

from tree import File, Problem, Tree

INDENTED_COMMENT = re.compile(r"\s*///?   +(\S.*)")
TOKEN = re.compile(r'"(?:\\.|[^"\\\n])*"|//.*|\w+|\S')


def tokens(code: str) -> list[str]:
    return [token for token in TOKEN.findall(code) if not token.startswith("//")]


def is_code(line: str) -> bool:
    found = tokens(line)
    return "co_await" in found or found[-1:] == [";"] or found[-2:] == [";", "}"]


def samples(header: File) -> Iterator[tuple[int, str]]:
    """The first line number and the text of each sample."""
    matches = enumerate(map(INDENTED_COMMENT.match, header.lines), 1)
    for _, run in itertools.groupby(matches, key=lambda item: item[1] is None):
        lines = {number: match[1] for number, match in run if match}
        if any(map(is_code, lines.values())):
            yield min(lines), "\n".join(lines.values())


def check_header_samples(tree: Tree) -> Iterator[Problem]:
    for header in tree.ending(".h"):
        if header.visibility != "public":
            continue
        path = header.path.rsplit("/", 1)[0] + "/header_samples.cc"
        compiled = " ".join(tokens(tree.files[path].text)) if path in tree.files else ""
        for number, sample in samples(header):
            if f" {' '.join(tokens(sample))} " not in f" {compiled} ":
                yield Problem(header.path, number, f"this sample is not compiled; copy it to {path}")
