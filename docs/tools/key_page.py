# SPDX-License-Identifier: Apache-2.0
"""The reference of the project file's keys, from the output of `skerry schema`.

A key's description is its documentation, so a key without one is an error.
"""

import json
from collections import deque
from collections.abc import Iterator
from typing import Any

from tree import Tree

Schema = dict[str, Any]
HEAD = """# Index of keys

Look up the type, the default and the meaning of a key of `skerry.yaml`. `[]` stands for an item of a list, and `NAME`
for a name that you choose. [The project file](project-file.md) says how to write durations and sizes. The keys below
`gateway` have [a reference of their own](gateway-keys.md).
"""
PROJECT_FILE = "reference/project-file.md"
# The guide of each mapping, and of those below it.
GUIDES = {
    "": PROJECT_FILE,
    "backup": "operate/backups.md",
    "kubernetes": "operate/kubernetes.md",
    "platform.broker": "operate/kafka.md",
    "platform.mtls": "operate/security.md",
    "policies[]": "operate/security.md",
    "services[].check": "operate/dev.md",
    "services[].scale": "build/serverless.md",
    "services[].sidecar": "build/sidecar.md",
    "services[].slo": "operate/alerts.md",
    "telemetry": "operate/observability.md",
    "telemetry.alerts": "operate/alerts.md",
    "telemetry.profiles": "operate/diagnostics.md",
    "triggers[]": "build/serverless.md",
}


def definitions_in(value: Schema, path: str) -> Iterator[tuple[str, str]]:
    """The path and the name of each definition that a key's value may have."""
    for form in value["anyOf"]:
        if "$ref" in form:
            yield path, form["$ref"].rpartition("/")[2]
        for keyword, suffix in (("items", "[]"), ("additionalProperties", ".NAME")):
            if keyword in form:
                yield from definitions_in(form[keyword], path + suffix)


def default_of(key: str, mapping: Schema) -> str:
    if key in mapping.get("required", ()):
        return "required"
    value = mapping["properties"][key].get("default")
    return "" if value is None else f"`{value if isinstance(value, str) else json.dumps(value)}`"


def page(schema: Schema, tree: Tree) -> str:
    """A mapping that occurs in several places is listed where it is nearest to the top."""
    sections: dict[str, str] = {}
    places: dict[str, str] = {}
    unexplained = []
    waiting = deque([("", schema, GUIDES[""])])
    while waiting:
        path, mapping, link = waiting.popleft()
        guide = tree.files[f"docs/{link}"]
        lines = [f"## {f'`{path}`' if path else 'The top level'}\n",
                 f"See [{guide.lines[0].removeprefix('# ')}](../{link}).\n",
                 "| key | type | default | meaning |", "|---|---|---|---|"]
        for key, value in mapping["properties"].items():
            meaning = value["description"]
            for below, name in definitions_in(value, f"{path}.{key}".lstrip(".")):
                if name == "gateway" or not schema["definitions"][name].get("properties"):
                    continue
                if places.setdefault(name, below) == below:
                    waiting.append((below, schema["definitions"][name], GUIDES.get(below, link)))
                else:
                    meaning += f" The keys are those of `{places[name]}`."
                break
            lines.append(f"| `{key}` | {value['title']} | {default_of(key, mapping)} | {meaning} |")
            if not value["description"]:
                unexplained.append(f"{path}.{key} has no description")
        sections[path] = "\n".join(lines) + "\n"
    if unexplained:
        raise SystemExit("\n".join(unexplained))
    return "\n".join([HEAD, *(sections[path] for path in sorted(sections))])
