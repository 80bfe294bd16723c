# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy on the files of a folder that have changed since the folder last passed it."""

import hashlib
import json
import os
import re
import shlex
import subprocess
import tempfile
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import suites
from record import PATH, Part, Record, changed_files, git

PROGRAM = "clang-tidy-22"
# This preset has a compile command for each file. Generated headers come from the release build, because
# generating them builds many libraries, and the tests need those in that build anyway.
PRESET = "clang"
GENERATED_PRESET = "release"
# A changed header is analysed through this many of the sources that include it.
SOURCES_PER_HEADER = 2
# The sizes of the unity groups (cmake/build_time.cmake), so these files are known to compile as one.
LIBRARY_GROUP_SIZE = 24
TEST_GROUP_SIZE = 8
# A line of documentation. It is outside a function's body, whose length is checked, and switches no check off.
DOCUMENTATION = re.compile(r"^(?: *///|//)(?!.*NOLINT).*\n", re.MULTILINE)

# An entry of compile_commands.json.
Entry = dict[str, str]


def base_commit(part: Part, record: Record) -> str | None:
    """The commit of the last pass. If a rebase has dropped it, the commit that added that pass to the record."""
    if part not in record.passes:
        return os.environ.get("LINT_BASE")
    commit = record.passes[part].commit
    if git("cat-file", "-e", commit) is not None:
        return commit
    added = git("log", "--format=%h", f"-S{commit}", "--", str(PATH))
    return added[-1] if added else None


def code_of(text: str) -> str:
    return DOCUMENTATION.sub("", text).strip()


def has_other_code(file: str, base: str) -> bool:
    old = git("show", f"{base}:{file}")
    if old is None or not Path(file).is_file():
        return True
    return code_of("\n".join(old) + "\n") != code_of(Path(file).read_text(encoding="utf-8"))


def changed_sources(part: Part, base: str | None) -> set[str]:
    """Without a commit to compare with, every file of the folder counts as changed."""
    pathspecs = [f"{part.folder}/*.h", f"{part.folder}/*.cc"]
    if (group := Path(part.folder).parent).name:
        pathspecs += [f":(glob){group}/*.h", f":(glob){group}/*.cc"]
    files = changed_files(base, pathspecs) if base else None
    if base and files is not None:
        files = [file for file in files if has_other_code(file, base)]
    else:
        files = git("ls-files", "--cached", "--others", "--exclude-standard", "--", *pathspecs) or []
    sources = {file for file in files if file.endswith(".cc")}
    for header in sorted(set(files) - sources):
        users = git("grep", "-lF", f'#include "{header}"', "--", "*.cc", ":!bench", ":!tests/compat",
                    ":!*_misuse.cc", ":!*/header_samples.cc") or []
        users.sort(key=lambda user: (user not in sources, not user.startswith(part.folder)))
        sources.update(users[:SOURCES_PER_HEADER])
    return sources


def fingerprint(source: str, command: str) -> str:
    """A hash of what the result depends on: the settings, the source, and the repository's headers that it includes."""
    digest = hashlib.sha256(f"{PROGRAM} {command}".encode())
    files = [".clang-tidy", source, *(git("ls-files", "*.proto") or [])]
    for file in files:  # grows while it is read
        text = Path(file).read_text(encoding="utf-8") if Path(file).is_file() else ""
        digest.update(text.encode())
        files += [name for name in re.findall(r'^#include "(.+?)"', text, re.MULTILINE) if name not in files]
    return digest.hexdigest()


def target_of(entry: Entry) -> str:
    return str(re.findall(r" -o \S*CMakeFiles/([^/]+)\.dir/", entry["command"])[0])


def unity_groups(database: list[Entry]) -> list[list[Entry]]:
    targets = defaultdict(list)
    for entry in database:
        if not os.path.relpath(entry["file"]).startswith("build/"):
            targets[target_of(entry)].append(entry)
    groups = []
    for target, entries in targets.items():
        size = TEST_GROUP_SIZE if target.endswith("_test") else LIBRARY_GROUP_SIZE
        groups += [entries[at:at + size] for at in range(0, len(entries), size)]
    return groups


def passes(sources: list[str], command: str) -> bool:
    """Parses the shared headers once. The sources are concatenated because some checks skip included files."""
    # The precompiled headers of this preset are never built.
    flags = shlex.split(re.sub(r" -Xclang -include-pch -Xclang \S+| -o .*", "", command))[1:]
    flags = [flag.replace(f"/build/{PRESET}", f"/build/{GENERATED_PRESET}") for flag in flags]
    # An #undef resets readability-duplicate-include.
    lines = [(f"{os.path.relpath(source)}:{number}", line) for source in sources
             for number, line in enumerate([*Path(source).read_bytes().splitlines(), b"#undef NEXT_FILE"], 1)]
    with tempfile.NamedTemporaryFile(suffix=".cc") as joined:
        joined.writelines(line + b"\n" for _, line in lines)
        joined.flush()
        options = ["--quiet", "--config-file=.clang-tidy", "--warnings-as-errors=*"]
        done = subprocess.run([PROGRAM, *options, joined.name, "--", *flags], stdout=subprocess.PIPE, text=True,
                              check=False)
    print(re.sub(rf"{re.escape(joined.name)}:(\d+)", lambda match: lines[int(match[1]) - 1][0], done.stdout), end="")
    return done.returncode == 0


def analyse(group: list[Entry]) -> bool:
    """Skips files that have passed in exactly this state, so that fixing one finding does not repeat all the work."""
    folder = suites.configured(PRESET) / "clang-tidy"
    due = {stamp: entry["file"] for entry in group
           if not (stamp := folder / fingerprint(entry["file"], entry["command"])).exists()}
    if due and not passes(list(due.values()), group[0]["command"]):
        return False
    folder.mkdir(exist_ok=True)
    for stamp in due:
        stamp.touch()
    return True


def run(sources: set[str]) -> bool:
    if not sources:
        return True
    database = json.loads((suites.configured(PRESET) / "compile_commands.json").read_text(encoding="utf-8"))
    # Files that the build does not know, such as those of the outside project, have no compile command.
    groups = [[entry for entry in group if os.path.relpath(entry["file"]) in sources]
              for group in unity_groups(database)]
    # These targets generate headers without compiling the sources.
    targets = {"cmake_object_order_depends_target_" + target_of(group[0]) for group in groups if group}
    if targets and subprocess.run(suites.ninja(GENERATED_PRESET, *sorted(targets)), check=False).returncode != 0:
        return False
    print(f"clang-tidy on {sum(map(len, groups))} files")
    with ThreadPoolExecutor(suites.JOBS) as pool:
        return all(list(pool.map(analyse, groups)))
