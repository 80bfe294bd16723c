#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Servers that Debian 12 does not package, from conda-forge in pinned versions, each in build/peers/NAME.

    peers.py fetch [NAME...]      fetches the named peers, or all of them

A test calls program("consul"), which ends the test as skipped if the peer has not been fetched.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

FOLDER = Path(__file__).resolve().parents[2] / "build" / "peers"
SKIPPED = 77
# The name of a program, and the package that has it.
PACKAGES = {
    "caddy": "caddy=2.11.2",
    "consul": "consul=1.7.3",
    "coredns": "coredns=1.8.4",
    "helm": "kubernetes-helm=4.2.0",
    "kube-apiserver": "kubernetes-server=1.34.3",
    "kubectl": "kubernetes-client=1.34.3",
    "opensearch": "opensearch=2.19.1",
    "traefik": "traefik=3.7.1",
}


def find(name: str) -> Path | None:
    stamp = FOLDER / name / "package.txt"
    fetched = stamp.is_file() and stamp.read_text(encoding="utf-8") == PACKAGES[name]
    return FOLDER / name / "bin" / name if fetched else None


def program(name: str) -> str:
    path = find(name)
    if path is None:
        print(f"skipped: {name} is missing; ./dev conformance fetches it")
        sys.exit(SKIPPED)
    return str(path)


def fetch(name: str) -> None:
    if name not in PACKAGES:
        sys.exit(f"unknown peer {name}; choose from: {', '.join(PACKAGES)}")
    if find(name):
        return
    installer = shutil.which("micromamba") or shutil.which("mamba") or shutil.which("conda")
    if installer is None:
        sys.exit(f"cannot fetch {name}: install micromamba or conda, which get it from conda-forge")
    prefix = Path(os.path.realpath(FOLDER / name))
    shutil.rmtree(prefix, ignore_errors=True)
    command = [installer, "create", "--yes", "--quiet", "--override-channels", "--channel", "conda-forge",
               "--prefix", str(prefix), PACKAGES[name]]
    if subprocess.run(command, check=False).returncode != 0:
        sys.exit(f"cannot fetch {PACKAGES[name]} from conda-forge")
    (prefix / "package.txt").write_text(PACKAGES[name], encoding="utf-8")


if __name__ == "__main__":
    if sys.argv[1:2] != ["fetch"]:
        sys.exit(__doc__)
    for peer in sys.argv[2:] or PACKAGES:
        fetch(peer)
