# SPDX-License-Identifier: Apache-2.0
"""The tracked record of which folder passed which suite at which commit, and what has changed since."""

import subprocess
from pathlib import Path
from typing import NamedTuple

PATH = Path(".ci/passed.tsv")
HEADER = "# Written by ./dev check. Columns: suite, folder, commit that passed, seconds that its tests took.\n"
# Everything that can change the result of a build or of a test, as git pathspecs.
CODE = [".", f":!{PATH}", ":!*.md"]
BUILD_RULES = ["cmake", "CMakeLists.txt", "CMakePresets.json"]
# What a folder tests besides its own files.
OTHER_INPUTS = {"tests/compat": ["cmake", "skerry/*.h"], "tests/dev": ["dev", ".ci", "cmake", "packaging"],
                "tests/install": ["cmake"],
                "tests/conformance/compat": ["cmake", "skerry/*.h", "tests/compat", "tests/install"],
                "tests/page": ["web"], "tests/tidy": ["."]}
# The harness of the Python tests, and the folders that start their processes with it.
HARNESS = "tests/support/processes.py"
HARNESS_USERS = ("tests/compat", "tests/conformance/", "tests/dev", "tests/e2e", "tests/install")


class Part(NamedTuple):
    """The unit of work: one suite in one folder."""

    suite: str
    folder: str

    def __str__(self) -> str:
        return f"{self.suite} {self.folder}"


class Pass(NamedTuple):
    commit: str
    seconds: int


def git(*arguments: str) -> list[str] | None:
    """The lines that git prints, or None if it fails."""
    done = subprocess.run(["git", *arguments], capture_output=True, text=True, check=False)
    return done.stdout.splitlines() if done.returncode == 0 else None


def changed_files(commit: str, pathspecs: list[str]) -> list[str] | None:
    """Files of the work tree that differ from the commit, untracked ones included. None if the commit is unknown."""
    tracked = git("diff", "--name-only", commit, "--", *pathspecs)
    if tracked is None:
        return None
    return tracked + (git("ls-files", "--others", "--exclude-standard", "--", *pathspecs) or [])


def clean_commit() -> str | None:
    """The current commit, or None if there are uncommitted changes to the code."""
    head = git("rev-parse", "--short=12", "HEAD")
    return head[0] if head and changed_files("HEAD", CODE) == [] else None


class Record:
    def __init__(self) -> None:
        self.passes: dict[Part, Pass] = {}
        lines = PATH.read_text(encoding="utf-8-sig").splitlines() if PATH.exists() else []
        for number, line in enumerate(lines, 1):
            fields = line.split()
            if not fields or line.startswith("#"):
                continue
            if len(fields) != 4 or not fields[2].isalnum() or not fields[3].isdecimal():
                raise SystemExit(f"{PATH}:{number}: expected suite, folder, commit and seconds; delete this line")
            self.passes[Part(fields[0], fields[1])] = Pass(fields[2], int(fields[3]))

    def folder_changed(self, part: Part) -> bool:
        """Whether the part has never passed, or its own folder has changed since."""
        harness = [HARNESS] if part.folder.startswith(HARNESS_USERS) else []
        return self._changed(part, [part.folder, *OTHER_INPUTS.get(part.folder, []), *harness, f":!{PATH}"])

    def dependency_changed(self, part: Part, folders: list[str]) -> bool:
        """Whether the part has never passed, or the build's rules or the code of these folders have changed since."""
        return self._changed(part, [*folders, *BUILD_RULES, ":!*_test.cc", ":!*.md"])

    def code_changed(self, part: Part) -> bool:
        """Whether the part has never passed, or its folder or any code has changed since."""
        return self._changed(part, CODE) or self.folder_changed(part)

    def update(self, part: Part, result: Pass | None) -> None:
        """Records a pass, or withdraws the earlier one. The file is replaced atomically."""
        self.passes = Record().passes  # another suite may be running in a second terminal
        if result:
            self.passes[part] = result
        else:
            self.passes.pop(part, None)
        rows = ("\t".join(map(str, (*key, *value))) + "\n" for key, value in sorted(self.passes.items()))
        temporary = PATH.with_suffix(".tmp")
        temporary.write_text(HEADER + "".join(rows), encoding="utf-8")
        temporary.replace(PATH)

    def _changed(self, part: Part, pathspecs: list[str]) -> bool:
        return part not in self.passes or changed_files(self.passes[part].commit, pathspecs) != []
