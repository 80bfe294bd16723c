# SPDX-License-Identifier: Apache-2.0
"""The index of the project file's keys, from the structs that the file is read into.

A key that its guide does not mention is an error, so the index never leads to a page without an explanation.
"""

import re
from collections.abc import Iterator
from typing import NamedTuple

from tree import Tree

HEAD = """# Index of keys

Use this page to check the spelling of a key of `skerry.yaml`, and to find the page that explains it. `[]` stands for an
item of a list, and `NAME` for a name that you choose. The keys below `gateway` have
[a reference of their own](../operate/gateway/reference.md).
"""
SOURCES = ("platform/project/", "platform/collector/")
DESCRIBED = re.compile(r"BOOST_DESCRIBE_STRUCT\((\w+), \(\),\s*\(([^)]*)\)\)")


class Section(NamedTuple):
    # A described struct, or an array of the keys' names.
    source: str
    guide: str
    # The keys that the reader takes out before it fills the struct.
    more_keys: tuple[str, ...] = ()


PROJECT_FILE = "reference/project-file.md"
SECTIONS = {
    "": Section("ProjectFile", PROJECT_FILE, ("policies", "service_defaults", "telemetry", "triggers")),
    "platform": Section("PlatformEntry", PROJECT_FILE, ("mtls",)),
    "platform.mtls": Section("MtlsTexts", "operate/mtls.md"),
    "policies[]": Section("Policy", "operate/mtls.md"),
    "service_defaults": Section("kSupervisionKeys", PROJECT_FILE),
    "services[]": Section("ServiceEntry", PROJECT_FILE, ("slo",)),
    "services[].scale": Section("ScaleEntry", "build/serverless.md"),
    "services[].sidecar": Section("kSidecarKeys", "build/sidecar.md"),
    "services[].slo": Section("Slo", "operate/observability/alerts.md"),
    "telemetry": Section("TelemetrySettings", PROJECT_FILE),
    "telemetry.alerts": Section("AlertSettings", "operate/observability/alerts.md"),
    "telemetry.analysis": Section("AnalysisSettings", "operate/observability/analysis.md"),
    "telemetry.logs": Section("LogsSettings", "operate/observability/logs.md"),
    "telemetry.metrics": Section("MetricsSettings", "operate/observability/metrics.md"),
    "telemetry.queries": Section("QuerySettings", "operate/observability/queries.md"),
    "telemetry.traces": Section("TraceSettings", "operate/observability/traces.md"),
    "triggers[]": Section("TriggerTexts", "build/serverless.md"),
}


class Structs:
    def __init__(self, code: str) -> None:
        self.code = code
        self.members = {name: re.findall(r"\w+", members) for name, members in DESCRIBED.findall(code)}

    def keys(self, source: str) -> list[str]:
        if source in self.members:
            return [member.removesuffix("_") for member in self.members[source]]
        array = re.search(rf"\b{source}\b[ =]*\{{([^}}]*)\}}", self.code)
        if not array:
            raise SystemExit(f"key_page.py: {source} is neither a described struct nor an array of keys")
        return re.findall(r'"(\w+)"', array[1])

    def children(self, struct: str) -> Iterator[tuple[str, str]]:
        """The path and the struct of each member that is a mapping, or a list or map of mappings."""
        body = re.search(rf"\nstruct {struct} \{{(.*?)\n\}};", self.code, re.DOTALL)
        for member in self.members.get(struct, []):
            declared = re.search(rf"(?m)^  ([\w:<>, ]*?)(\w+)>* {member}\b", body[1] if body else "")
            if declared and declared[2] in self.members and declared[2] != struct:
                suffix = "[]" if "vector" in declared[1] else ".NAME" if "map" in declared[1] else ""
                yield member.removesuffix("_") + suffix, declared[2]


def mappings(structs: Structs, path: str, source: str, listed: set[str]) -> Iterator[tuple[str, list[str]]]:
    """What is below a struct that occurs several times is listed only the first time."""
    yield path, structs.keys(source)
    if source in listed:
        return
    listed.add(source)
    for name, child in structs.children(source):
        if (below := f"{path}.{name}".lstrip(".")) not in SECTIONS:
            yield from mappings(structs, below, child, listed)


def page(tree: Tree) -> str:
    structs = Structs("\n".join(file.text for file in tree.cpp if file.path.startswith(SOURCES) and not file.is_test))
    lines, unexplained = [HEAD], []
    for root, section in SECTIONS.items():
        guide = tree.files[f"docs/{section.guide}"]
        title = f"`{root}`" if root else "The top level"
        lines += [f"## {title}\n", f"See [{guide.lines[0].removeprefix('# ')}](../{section.guide}).\n"]
        lines += ["| in | keys |", "|---|---|"]
        for path, keys in mappings(structs, root, section.source, set()):
            keys = sorted([*keys, *(section.more_keys if path == root else ())])
            lines.append(f"| {f'`{path}`' if path else 'the file'} | {', '.join(f'`{key}`' for key in keys)} |")
            # A sidecar's keys are explained as flags, with hyphens.
            unexplained += [f"{guide.path} does not explain {path}.{key}" for key in keys
                            if not re.search(rf"\b{key.replace('_', '[_-]')}\b", guide.text)]
        lines.append("")
    if unexplained:
        raise SystemExit("\n".join(unexplained))
    return "\n".join(lines)
