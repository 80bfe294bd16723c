# SPDX-License-Identifier: Apache-2.0
"""The layers of ARCHITECTURE.md, read from the #include lines."""

import functools
import re
from collections import deque
from collections.abc import Collection, Iterator

from tree import Problem, Tree

STACK = ["base", "disk", "async", "telemetry", "resilience", "net", "http", "grpc"]
CLIENTS = ["otlp", "etcd", "nacos", "kafka", "amqp", "sql", "redis", "auth", "profile"]
MIDDLE = ["discovery", "config", "events", "cache", "idempotency"]


def allowed_below():
    """What each folder of skerry/ may include, besides itself."""
    allowed = {name: set(STACK[:index]) for index, name in enumerate(STACK)}
    for name in CLIENTS:
        allowed[name] = set(STACK)
    for name in MIDDLE:
        allowed[name] = set(STACK) | set(CLIENTS)
    allowed["auth"] = set(STACK) | {"etcd"}
    allowed["saga"] = set(STACK) | set(CLIENTS) | {"events"}
    allowed["queue"] = set(STACK) | set(CLIENTS) | {"events"}
    allowed["schedule"] = set(STACK) | {"sql"}
    allowed["gateway"] = set(STACK) | {"auth"}
    allowed["compute"] = {"base", "async", "telemetry", "resilience"}
    allowed["process"] = set(STACK) | set(CLIENTS)
    allowed["service"] = set(STACK) | set(CLIENTS) | set(MIDDLE) | {"saga", "queue", "schedule", "process", "compute"}
    allowed["durable"] = {"base", "disk", "async", "telemetry", "resilience", "sql"}
    for name in ("events", "idempotency", "saga", "queue", "schedule", "service"):
        allowed[name].add("durable")
    allowed["testing"] = allowed["service"] | {"service"}
    allowed["simulator"] = allowed["testing"] | {"testing"}
    allowed["sim"] = {"base", "disk", "async", "net"}
    return allowed


ALLOWED = allowed_below()
SERVERS = {"etcd", "kafka", "gateway", "collector", "dashboard"}
# The modules of platform/ that each one may include, besides itself. No server includes another.
PLATFORM: dict[str, set[str]] = {
    "settings": set(),
    "watch": set(),
    "child": set(),
    **{server: {"settings"} for server in SERVERS},
    "gateway": {"settings", "child"},
    "collector": {"settings", "watch"},
    "dashboard": {"settings", "watch"},
    "scaling": set(),
    "terminal": set(),
    "mcp": set(),
    "hosting": {"gateway"},
    "project": {"settings", "collector", "gateway", "kafka", "scaling", "hosting"},
    "identity": {"dashboard", "project"},
    "operations": {"dashboard", "gateway", "kafka", "project"},
    "supervisor": {"child", "collector", "dashboard", "gateway", "scaling", "terminal", "hosting", "project",
                   "identity", "settings"},
    "sidecar": {"child", "gateway", "project", "supervisor"},
    "check": {"settings", "collector", "gateway", "hosting", "project", "supervisor"},
    "image": {"child", "hosting", "project", "supervisor"},
    "deploy": {"settings", "gateway", "hosting", "project", "supervisor", "sidecar", "check"},
    "backup": {"child", "etcd", "kafka", "dashboard", "terminal", "supervisor", "project", "settings"},
    "release": {"child", "collector", "dashboard", "terminal", "hosting", "settings", "project", "supervisor",
                "backup", "image"},
    "data_move": {"child", "etcd", "kafka", "supervisor", "backup", "release"},
    "hosts": {"collector", "dashboard", "terminal", "supervisor"},
    "simulator_engine": {"child", "etcd", "gateway", "kafka", "hosting", "project"},
    "dev": SERVERS | {"child", "terminal", "hosting", "project", "identity", "operations", "supervisor", "backup",
                      "check", "release", "hosts"},
    "database": {"child", "project", "supervisor", "backup", "dev"},
    "control": {"dashboard", "hosting", "supervisor", "backup", "release", "hosts", "dev"},
    "standalone": SERVERS | {"hosting", "project", "operations"},
    "scaffold": {"project"},
}
# The parts of the program that are a Service.
SERVICES = ("platform/sidecar/", "cmd/skerry/sidecar/", "cmd/skerry/triggers/", "cmd/skerry/service_command.h")

# A library of which the rest of the code sees nothing: who may include its headers.
CONFINED = {
    "boost/asio": ("skerry/async/", "skerry/net/", "skerry/sim/"),
    "nghttp2/": ("skerry/http/",),
    "librdkafka/": ("skerry/kafka/",),
    "sqlite3.h": ("skerry/sql/", "platform/backup/sqlite_snapshot.cc", "platform/data_move/database/sqlite_file.cc",
                  "platform/simulator_engine/"),
    "libpq-fe.h": ("skerry/sql/",),
}

INCLUDE = re.compile(r'^\s*#\s*include\s*([<"])([^>"]+)[>"]')
GENERATED = (".pb.h", ".skerry.h")


@functools.cache
def includes(file):
    """(line number, path, whether it is quoted) of every #include. Comments are looked at too: they are rare enough."""
    return [(number, match[2], match[1] == '"') for number, line in enumerate(file.lines, 1)
            if (match := INCLUDE.match(line))]


def folder_of(path):
    """("skerry", "http") for skerry/http/server.h; None outside the layered folders."""
    parts = path.split("/")
    if len(parts) >= 3 and parts[0] in ("skerry", "platform", "cmd"):
        return parts[0], parts[1]
    return None


def reason_against(file, target):
    """Why `file` must not include `target` (a path from the root), or None."""
    source, there = folder_of(file.path), folder_of(target)
    if file.path.startswith("examples/"):
        return "an example uses the library alone" if target.startswith(("platform/", "cmd/", "tests/")) else None
    if source is None:
        return None
    if target.startswith(("tests/", "examples/", "bench/")):
        return None if file.is_test else f"{source[0]}/ includes nothing from {target.split('/')[0]}/"
    if there is None or there == source:
        return None
    if there == ("skerry", "service") and file.path.startswith(SERVICES):
        return None
    if source == ("platform", "simulator_engine") and there[0] == "skerry":
        return None
    if there in (("skerry", "sim"), ("skerry", "testing")) and file.is_test:
        return None
    return reason_between(source, there)


def reason_between(source, there):
    names = "/".join(source), "/".join(there)
    if there[0] == "cmd":
        return f"nothing includes from {names[1]}"
    if there == ("skerry", "service") and source[0] != "skerry" and source[1] not in SERVERS:
        return "skerry/service is for services; use skerry/process"
    if source[0] == "cmd":
        return None
    if source[0] == "skerry":
        if source[1] not in ALLOWED:
            return f"skerry/{source[1]} has no layer in tests/tidy/layers.py"
        if there[0] == "skerry" and there[1] in ALLOWED[source[1]]:
            return None
        return f"{names[0]} is not above {names[1]}"
    if source[1] not in PLATFORM:
        return f"{names[0]} has no layer in tests/tidy/layers.py"
    if there[0] == "platform":
        return None if there[1] in PLATFORM[source[1]] else f"{names[0]} does not know {names[1]}"
    if there[1] in ("sim", "testing"):
        return f"only tests use {names[1]}"
    return None


def check_layers(tree):
    """A folder includes only folders below it, by paths from the repository's root."""
    for file in tree.cpp:
        for number, target, quoted in includes(file):
            if not quoted:
                continue
            reason = reason_against(file, target)
            if reason:
                yield Problem(file.path, number, f'#include "{target}": {reason}')
            beside = file.path.rsplit("/", 1)[0] + "/" + target
            if target not in tree.paths and beside in tree.paths:
                yield Problem(file.path, number, f'#include "{target}": write the path from the root, "{beside}"')
            elif target not in tree.paths and target.startswith(("skerry/", "platform/")):
                if not target.endswith(GENERATED):
                    yield Problem(file.path, number, f'#include "{target}": there is no such file')


def sibling_folders(path: str, target: str) -> tuple[str, str] | None:
    """The two folders inside one module at which the paths part. None if either file lies directly in a folder above
    the other, or in internal/: such files both declare what the subfolders share and assemble them."""
    if folder_of(path) is None or folder_of(path) != folder_of(target):
        return None
    here, there = path.split("/")[:-1], target.split("/")[:-1]
    for depth, names in enumerate(zip(here, there, strict=False), 1):
        if names[0] != names[1]:
            return None if "internal" in names else ("/".join(here[:depth]), "/".join(there[:depth]))
    return None


def shortest_way(edges: Collection[tuple[str, str]], start: str, goal: str) -> list[str] | None:
    ways = {start: [start]}
    waiting = deque([start])
    while waiting:
        folder = waiting.popleft()
        for source, target in edges:
            if source == folder and target not in ways:
                ways[target] = [*ways[folder], target]
                waiting.append(target)
    return ways.get(goal)


def check_folder_cycles(tree: Tree) -> Iterator[Problem]:
    """Folders that lie side by side in a module, each with all that is below it, do not include each other, directly or
    through others. Tests may include any folder."""
    first_includes: dict[tuple[str, str], tuple[str, int, str]] = {}
    for file in tree.cpp:
        for number, target, _ in includes(file):
            if not file.is_test and (edge := sibling_folders(file.path, target)):
                first_includes.setdefault(edge, (file.path, number, target))
    for (here, there), (path, number, target) in first_includes.items():
        if way_back := shortest_way(first_includes, there, here):
            cycle = " > ".join(folder.rpartition("/")[2] for folder in [here, *way_back])
            yield Problem(path, number, f'#include "{target}": these folders form a cycle: {cycle}')


def check_confined_libraries(tree):
    """Asio, nghttp2 and their like are included by the folder that wraps them, and reach no service's source file."""
    for file in tree.cpp:
        for number, target, _ in includes(file):
            for library, homes in CONFINED.items():
                if target.startswith(library) and not file.path.startswith(homes) and not file.is_test:
                    if not file.allows(number, "confined"):
                        yield Problem(file.path, number, f"<{target}> is for {', '.join(homes)} alone")
    yield from check_reach(tree)


def check_reach(tree):
    starts = [file for file in tree.cpp if file.path.startswith("examples/") and not file.is_test]
    starts += [tree.files[path] for path in ("skerry/service/service.h",) if path in tree.files]
    for start in starts:
        seen = {start.path: start.path}
        waiting = [start.path]
        while waiting:
            path = waiting.pop()
            for _, target, _ in includes(tree.files[path]):
                if target.startswith(tuple(CONFINED)):
                    yield Problem(start.path, 1, f"reaches <{target}> by {seen[path]}")
                elif target in tree.files and target not in seen:
                    seen[target] = f"{seen[path]} > {target}"
                    waiting.append(target)


def check_headers_are_used(tree):
    """A header that no file includes is dead, or has no test."""
    included = {target for file in tree.cpp for _, target, _ in includes(file)}
    # The build includes its own headers, by naming them as precompiled ones or with -include.
    by_build = re.compile(r"(?:<(?=cmake/)|-include )([\w/]+\.h)")
    included |= {path for file in tree.ending(".cmake") for path in by_build.findall(file.text)}
    for file in tree.ending(".h"):
        if file.path not in included and not file.path.startswith(("tests/install/", "tests/awaits/")):
            yield Problem(file.path, 1, "no file includes this header")
