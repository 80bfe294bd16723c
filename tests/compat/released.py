# SPDX-License-Identifier: Apache-2.0
"""What the tests of all releases share: where their files are, and how their archives are opened."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

HERE = Path(__file__).resolve().parent
FIRST, SECOND, THIRD, FOURTH = "9174211", "13b4c32", "2f632e69", "a3eeaaee"


def unpack(test: type[unittest.TestCase], archive: str) -> tuple[Path, dict]:
    """The data directory and the manifest, valid until the test class ends."""
    folder = Path(test.enterClassContext(tempfile.TemporaryDirectory()))
    subprocess.run(["tar", "--zstd", "-xf", HERE / f"data-{archive}.tar.zst", "-C", folder], check=True)
    return folder / "data", json.loads((folder / "manifest.json").read_text(encoding="utf-8"))


def part_like(found, expected):
    """`found` without the fields that `expected` lacks, because a later version may add some."""
    if isinstance(found, dict) and isinstance(expected, dict):
        return {key: part_like(found.get(key), value) for key, value in expected.items()}
    if isinstance(found, list) and isinstance(expected, list) and len(found) == len(expected):
        return list(map(part_like, found, expected, strict=True))
    return found
