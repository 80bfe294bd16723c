# SPDX-License-Identifier: Apache-2.0
"""What the tests of all releases share: where their files are, and how their archives are opened."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

import running

HERE = Path(__file__).resolve().parent
FIRST, SECOND, THIRD, FOURTH = "9174211", "13b4c32", "2f632e69", "a3eeaaee"


def unpack(test: type[unittest.TestCase], archive: str, part: str = "") -> tuple[Path, dict]:
    """The data directory and the manifest, valid until the test class ends. `part` is a folder of the archive."""
    folder = Path(test.enterClassContext(tempfile.TemporaryDirectory()))
    subprocess.run(["tar", "--zstd", "-xf", HERE / f"data-{archive}.tar.zst", "-C", folder], check=True)
    return folder / part / "data", json.loads((folder / part / "manifest.json").read_text(encoding="utf-8"))


def restore(data: Path) -> Path:
    """Restores the backup that lies beside the data directory, and returns the new directory."""
    restored = data.with_name("restored")
    subprocess.run([running.EndToEnd.binaries / "skerry", "restore", data.with_name("backups"), "--data", restored],
                   env=running.clean_environment(), check=True, timeout=running.LIMIT_SECONDS)
    return restored


def start(test: type[running.EndToEnd], project: Path, data: Path) -> running.Running:
    """`skerry run`, which asks for credentials and compares the stores with those that it has recorded."""
    return running.Running(project, test.binaries, ["--output", "text"], data=data, command="run").__enter__()


def ctl(system: running.Running, *words: str) -> str:
    done = subprocess.run([system.binaries / "skerry", "ctl", *words, "--data", system.data], env=system.environment,
                          capture_output=True, encoding="utf-8", timeout=running.LIMIT_SECONDS)
    assert done.returncode == 0, f"{words}\n{done.stdout}{done.stderr}"
    return done.stdout


def part_like(found, expected):
    """`found` without the fields that `expected` lacks, because a later version may add some."""
    if isinstance(found, dict) and isinstance(expected, dict):
        return {key: part_like(found.get(key), value) for key, value in expected.items()}
    if isinstance(found, list) and isinstance(expected, list) and len(found) == len(expected):
        return list(map(part_like, found, expected, strict=True))
    return found
