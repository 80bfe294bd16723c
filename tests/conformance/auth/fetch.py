# SPDX-License-Identifier: Apache-2.0
"""Installs oidc-provider from its lock file into build/."""

import pathlib
import shutil
import subprocess

SOURCE = pathlib.Path(__file__).resolve().parent / "provider"
FETCHED = SOURCE.parents[3] / "build" / "auth-provider"

if __name__ == "__main__":
    shutil.copytree(SOURCE, FETCHED, dirs_exist_ok=True)
    subprocess.run(["npm", "ci", "--ignore-scripts"], cwd=FETCHED, check=True)
