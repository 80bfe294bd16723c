# SPDX-License-Identifier: Apache-2.0
"""Installs Express, as pinned in frameworks/, into build/peers/express."""

import pathlib
import shutil
import subprocess

SOURCE = pathlib.Path(__file__).resolve().parent / "frameworks"
FETCHED = SOURCE.parents[3] / "build" / "peers" / "express"
LOCK = SOURCE / "package-lock.json"
STAMP = FETCHED / "installed.json"


def is_fetched() -> bool:
    return STAMP.is_file() and STAMP.read_bytes() == LOCK.read_bytes()


if __name__ == "__main__" and not is_fetched():
    FETCHED.mkdir(parents=True, exist_ok=True)
    for name in (".npmrc", "package.json", LOCK.name):
        shutil.copy(SOURCE / name, FETCHED)
    subprocess.run(["npm", "ci", "--silent", "--ignore-scripts"], cwd=FETCHED, check=True)
    shutil.copy(LOCK, STAMP)
