#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Installs the CloudEvents SDKs for JavaScript and Python, as pinned in sdk/, into build/peers/cloudevents."""

import shutil
import subprocess
import sys
from pathlib import Path

SOURCE = Path(__file__).resolve().parent / "sdk"
FETCHED = SOURCE.parents[3] / "build" / "peers" / "cloudevents"
PINS = [".npmrc", "package.json", "package-lock.json", "requirements.txt"]


def pins() -> str:
    return "".join((SOURCE / name).read_text(encoding="utf-8") for name in PINS)


def is_fetched() -> bool:
    stamp = FETCHED / "pins.txt"
    return stamp.is_file() and stamp.read_text(encoding="utf-8") == pins()


def fetch() -> None:
    shutil.rmtree(FETCHED, ignore_errors=True)
    FETCHED.mkdir(parents=True)
    for name in PINS:
        shutil.copy(SOURCE / name, FETCHED)
    subprocess.run(["npm", "ci", "--silent", "--ignore-scripts"], cwd=FETCHED, check=True)
    subprocess.run([sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check",
                    "--root-user-action=ignore", "--target", "python", "-r", "requirements.txt"],
                   cwd=FETCHED, check=True)
    (FETCHED / "pins.txt").write_text(pins(), encoding="utf-8")


if __name__ == "__main__" and not is_fetched():
    fetch()
