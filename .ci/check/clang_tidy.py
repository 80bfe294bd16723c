# SPDX-License-Identifier: Apache-2.0
"""Runs clang-tidy on the files of a folder that have changed since the folder last passed it."""

import hashlib
import json
import os
import re
import shlex
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import suites
from record import PATH, Part, Record, changed_files, git

# Newer than the compiler, because this version does not spend time on system headers.
PROGRAM = "clang-tidy-22"
# The debug preset has a compile command for each file. Generated headers come from the release build, because
# generating them builds many libraries, and the tests need those in that build anyway.
PRESET = "debug"
GENERATED_PRESET = "release"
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


def fingerprint(source: str, command: str) -> str:
    """A hash of what the result depends on: the settings, the source, and the repository's headers that it includes."""
    digest = hashlib.sha256(f"{PROGRAM} {command}".encode())
    files = [".clang-tidy", source, *(git("ls-files", "*.proto") or [])]
    for file in files:  # grows while it is read
        text = Path(file).read_text(encoding="utf-8") if Path(file).is_file() else ""
        digest.update(text.encode())
        files += [name for name in re.findall(r'^#include "(.+?)"', text, re.MULTILINE) if name not in files]
    return digest.hexdigest()


def analyse(entry: dict[str, str]) -> bool:
    """Skips a file that has passed in exactly this state, so that fixing one finding does not repeat all the work."""
    stamp = suites.configured(PRESET) / "clang-tidy" / fingerprint(entry["file"], entry["command"])
    if stamp.exists():
        return True
    # Only the compiler's own version can read its precompiled header.
    flags = shlex.split(re.sub(r" -Xclang -include-pch -Xclang \S+| -o .*", "", entry["command"]))[1:]
    flags = [flag.replace(f"/build/{PRESET}", f"/build/{GENERATED_PRESET}") for flag in flags]
    command = [PROGRAM, "--quiet", "--warnings-as-errors=*", entry["file"], "--", *flags]
    if subprocess.run(command, check=False).returncode != 0:
        return False
    stamp.parent.mkdir(exist_ok=True)
    stamp.touch()
    return True


def run(sources: set[str]) -> bool:
    if not sources:
        return True
    database = json.loads((suites.configured(PRESET) / "compile_commands.json").read_text(encoding="utf-8"))
    # Files that the build does not know, such as those of the outside project, have no compile command.
    entries = [entry for entry in database if os.path.relpath(entry["file"]) in sources]
    # These targets generate headers without compiling the sources.
    targets = {"cmake_object_order_depends_target_" + name for entry in entries
               for name in re.findall(r" -o \S*CMakeFiles/([^/]+)\.dir/", entry["command"])}
    if targets and subprocess.run(suites.ninja(GENERATED_PRESET, *sorted(targets)), check=False).returncode != 0:
        return False
    print(f"clang-tidy on {len(entries)} files")
    with ThreadPoolExecutor(suites.JOBS) as pool:
        return all(list(pool.map(analyse, entries)))
