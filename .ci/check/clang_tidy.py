# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy on the files of a folder that have changed since the folder last passed it."""

import json
import os
import re
import subprocess
from pathlib import Path

import suites
from record import PATH, Part, Record, changed_files, git

PRESET = "debug"
# A changed header is analysed through this many of the sources that include it.
SOURCES_PER_HEADER = 2


def base_commit(part: Part, record: Record) -> str | None:
    """The commit of the last pass. If a rebase has dropped it, the commit that added that pass to the record."""
    if part not in record.passes:
        return os.environ.get("LINT_BASE")
    commit = record.passes[part].commit
    if git("cat-file", "-e", commit) is not None:
        return commit
    added = git("log", "--format=%h", f"-S{commit}", "--", str(PATH))
    return added[-1] if added else None


def changed_sources(part: Part, base: str | None) -> set[str]:
    """Without a commit to compare with, every file of the folder counts as changed."""
    pathspecs = [f"{part.folder}/*.h", f"{part.folder}/*.cc"]
    if (group := Path(part.folder).parent).name:
        pathspecs += [f":(glob){group}/*.h", f":(glob){group}/*.cc"]
    files = changed_files(base, pathspecs) if base else None
    if files is None:
        files = git("ls-files", "--cached", "--others", "--exclude-standard", "--", *pathspecs) or []
    sources = {file for file in files if file.endswith(".cc")}
    for header in sorted(set(files) - sources):
        users = git("grep", "-lF", f'#include "{header}"', "--", "*.cc", ":!bench") or []
        users.sort(key=lambda user: (user not in sources, not user.startswith(part.folder)))
        sources.update(users[:SOURCES_PER_HEADER])
    return sources


def run(sources: set[str]) -> bool:
    if not sources:
        return True
    directory = suites.configured(PRESET)
    # Files that the build does not know, such as those of the outside project, have no compile command.
    entries = [entry for entry in json.loads((directory / "compile_commands.json").read_text(encoding="utf-8"))
               if os.path.relpath(entry["file"]) in sources]
    if not entries:
        return True
    # clang-tidy reads the precompiled and the generated headers, but needs no object file.
    needed: set[str] = set()
    for entry in entries:
        needed.update(map(os.path.normpath, re.findall(r"CMakeFiles/\S+\.pch", entry["command"])))
        needed.update("cmake_object_order_depends_target_" + name
                      for name in re.findall(r" -o \S*CMakeFiles/([^/]+)\.dir/", entry["command"]))
    if subprocess.run(suites.ninja(PRESET, *sorted(needed)), check=False).returncode != 0:
        return False
    files = sorted({entry["file"] for entry in entries})
    print(f"clang-tidy on {len(files)} files")
    command = ["xargs", "-0", f"-P{suites.JOBS}", "-n1", "clang-tidy-19", "--quiet", "-p", str(directory),
               "--warnings-as-errors=*"]
    return subprocess.run(command, input="\0".join(files), text=True, check=False).returncode == 0
