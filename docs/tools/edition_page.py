# SPDX-License-Identifier: Apache-2.0
"""The page about editions, with the list of their changes from the table in the source."""

import json
import re
from collections.abc import Iterator
from typing import NamedTuple

from tree import Tree

TABLE = "skerry/base/internal/edition_table.cc"
LITERAL = r'"(?:[^"\\]|\\.)*"'
ENTRY = re.compile(rf"\{{k(\d+),\s*k(\w+),((?:\s*{LITERAL},?)+)\}}")
QUESTION = re.compile(r'(?:edition::has|edition::default_of|use_edition_default)\(\s*"([^"]+)"')
PARTS = {"Build": "Compiling", "Service": "Services", "Gateway": "The gateway", "Telemetry": "Telemetry",
         "Platform": "Running and deploying"}
HEAD = """\
# Editions

An edition turns on Skerry's best defaults, all at once. Without one, a system behaves as it did with release 0.2.
Projects from `skerry new` use edition 2027.

| where | what to write | applies to |
|---|---|---|
| `skerry.yaml` | `edition: 2027` | the platform, the services that it starts, and the pods of `skerry deploy` |
| CMake | `EDITION 2027` in `skerry_add_service` | the service and its tests, wherever they run; compile errors too |
| the environment | `SKERRY_EDITION=2027` | `skerry` and any service, if neither of the above is given |

An explicit setting wins over the edition. Services of different editions work together. A service whose
instances share work, such as sagas or an outbox, has an edition's guarantees once the last of them has the edition.

## Moving a project to an edition

1. Run `skerry check`. It lists what the edition would change for your project; `edition: none` hides that list.
2. Add `EDITION 2027` to each service in `CMakeLists.txt`, and run its tests.
3. Add `edition: 2027` to `skerry.yaml`, and restart `skerry`. A running system refuses a file with another edition.

To hold one service back, build it without `EDITION` and give it `env: {SKERRY_EDITION: none}`.
A simulation runs all services in one process, and so in one edition: that of its project file, if it names one.

Two protections delete data, so no edition includes them:
[`telemetry.evict_when_full`](../operate/observability/storage.md) and [`Barrier::keep_pruned`](../build/sagas.md).
"""


class Change(NamedTuple):
    edition: str
    part: str
    name: str
    effect: str
    value: str = ""


def changes_in(source: str) -> Iterator[Change]:
    for edition, part, fields in ENTRY.findall(source):
        texts = re.findall(rf"(?:{LITERAL}\s*)+", fields)
        yield Change(edition, part, *("".join(map(json.loads, re.findall(LITERAL, text))) for text in texts))


def check_names(changes: list[Change], tree: Tree) -> None:
    """The compiler cannot see a misspelt name, nor an entry that nothing asks for. CMake makes the build's changes."""
    asked = {name for file in tree.cpp if not file.path.endswith("_test.cc") for name in QUESTION.findall(file.text)}
    names = [change.name for change in changes]
    problems = [f"{TABLE} lacks {name}" for name in sorted(asked - set(names))]
    problems += [f"{TABLE} has {name} twice" for name in sorted(set(names)) if names.count(name) > 1]
    problems += [f"no code asks for {one.name}" for one in changes if one.name not in asked and one.part != "Build"]
    if problems:
        raise SystemExit("\n".join(problems))


def page(tree: Tree) -> str:
    changes = list(changes_in(tree.files[TABLE].text))
    check_names(changes, tree)
    sections = [HEAD]
    for edition in sorted({change.edition for change in changes}):
        sections.append(f"## What edition {edition} changes\n")
        for part, title in PARTS.items():
            lines = [f"- {f'`{one.name}: {one.value}`. ' if one.value else ''}{one.effect}\n"
                     for one in changes if (one.edition, one.part) == (edition, part)]
            if lines:
                sections.append(f"### {title}\n\n{''.join(lines)}")
    return "\n".join(sections)
