# SPDX-License-Identifier: Apache-2.0
"""Runs the programs that packaging relies on."""

import os
import shlex
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
SHOWN_OUTPUT_BYTES = 4000


def run(*command: str | Path, cwd: Path | None = None, env: dict[str, str] | None = None) -> str:
    """Returns the standard output. If the command fails, exits with the end of all that it printed."""
    words = [str(word) for word in command]
    try:
        done = subprocess.run(words, cwd=cwd, env=env, capture_output=True, text=True, errors="replace", check=False)
    except OSError as error:
        raise SystemExit(f"cannot run {words[0]}: {error.strerror}") from None
    if done.returncode != 0:
        output = (done.stdout + done.stderr)[-SHOWN_OUTPUT_BYTES:]
        raise SystemExit(f"{output}\nfailed with exit code {done.returncode}: {shlex.join(words)}")
    return done.stdout


def compiler() -> str:
    """The C++ compiler of the packages, which ./dev names."""
    return os.environ.get("CXX", "g++")


def debian_repositories() -> list[tuple[str, str]]:
    """The URL and the suite of each of Debian's repositories that apt is set up for, the main one first."""
    listing = run("apt-get", "indextargets", "--format", "$(REPO_URI) $(CODENAME)", "Origin: Debian")
    found = {(line.split()[0], line.split()[1]) for line in listing.splitlines()}
    if not found:
        raise SystemExit("apt knows no repository of Debian; run apt-get update")
    return sorted(found, key=lambda repository: len(repository[1]))


def source_package(package: str) -> tuple[str, str]:
    """The name and version of the source of an installed package."""
    name, version = run("dpkg-query", "--show", "--showformat=${source:Package} ${source:Version}", package).split()
    return name, version


def commit_time() -> int:
    """The time of every file in a package, so that the same commit gives the same bytes."""
    return int(os.environ.get("SOURCE_DATE_EPOCH") or run("git", "log", "-1", "--format=%ct", cwd=ROOT))


def archive(folder: Path, name: str, output: Path) -> None:
    """Packs `name` of the folder. The suffix of `output` selects the compression."""
    run("tar", "--create", "--auto-compress", "--sort=name", f"--mtime=@{commit_time()}", "--owner=0", "--group=0",
        "--numeric-owner", "--file", output, "--directory", folder, name)
