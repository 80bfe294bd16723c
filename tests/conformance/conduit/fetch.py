# SPDX-License-Identifier: Apache-2.0
"""Installs newman and the TypeScript tools from their lock file into build/."""

import pathlib
import shutil
import subprocess

SOURCE = pathlib.Path(__file__).resolve().parent / "node"
FETCHED = SOURCE.parents[3] / "build" / "peers" / "conduit-node"

if __name__ == "__main__":
    shutil.copytree(SOURCE, FETCHED, dirs_exist_ok=True)
    subprocess.run(["npm", "ci", "--ignore-scripts"], cwd=FETCHED, check=True)
