#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How long a newcomer waits for the compiler, with an empty ccache, and how large the programs are. The peer is each
figure's target. `new` and `sizes` use what `./dev package` made.

    bench_build [clone] [new] [sizes]
"""

import json
import os
import shlex
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

from dev_session import Session
from targets import Figure, figure, write_figures

BUILD_LIMIT_SECONDS = 3600
COMPILATIONS = 3
MEGABYTE = 1e6


def unpack_package(folder: Path) -> Path:
    (package,) = Path("build/package").glob("*.tar.gz")
    with tarfile.open(package) as archive:
        archive.extractall(folder / "package")
    (prefix,) = (folder / "package").iterdir()
    return prefix


def clone(folder: Path) -> list[Figure]:
    begun = time.monotonic()
    subprocess.run(["git", "clone", "--quiet", ".", folder / "clone"], check=True)
    with Session(None, folder / "data", [folder / "clone/dev", "run", "--quick"]) as session:
        session.seconds_to_ready(BUILD_LIMIT_SECONDS)
        return [figure("clean clone to ready", "min", [(time.monotonic() - begun) / 60], 8)]


def seconds_to_compile(project: Path) -> float:
    """The service's source, by the command of the project's own build."""
    (listing,) = project.rglob("compile_commands.json")
    (entry,) = (entry for entry in json.loads(listing.read_text()) if entry["file"].endswith("/src/service.cc"))
    begun = time.monotonic()
    subprocess.run(shlex.split(entry["command"]), cwd=entry["directory"], check=True)
    return time.monotonic() - begun


def new(folder: Path) -> list[Figure]:
    prefix = unpack_package(folder)
    os.environ["CMAKE_PREFIX_PATH"] = str(prefix)
    begun = time.monotonic()
    subprocess.run([prefix / "bin/skerry", "new", "first"], cwd=folder, check=True, stdout=subprocess.DEVNULL)
    with Session(folder / "first/skerry.yaml", folder / "data", [prefix / "bin/skerry", "dev", "--watch"]) as session:
        session.seconds_to_ready(BUILD_LIMIT_SECONDS)
        with urllib.request.urlopen(session.endpoints()["gateway"] + "/hello/world") as answer:
            assert b"world" in answer.read()
        seconds = time.monotonic() - begun
    return [figure("skerry new to the first answer", "s", [seconds], 60),
            figure("one service source, compiled", "s",
                   [seconds_to_compile(folder / "first") for _ in range(COMPILATIONS)], 4)]


def sizes(folder: Path) -> list[Figure]:
    figures = []
    for name, target in (("skerry", 50), ("hello", 25)):
        subprocess.run(["strip", "-o", folder / name, f"build/lto/bin/{name}"], check=True)
        figures.append(figure(f"size of {name}, stripped", "MB", [(folder / name).stat().st_size / MEGABYTE], target))
    return figures


def main() -> None:
    parts: dict[str, Callable[[Path], list[Figure]]] = {"clone": clone, "new": new, "sizes": sizes}
    if not set(sys.argv[1:]) <= set(parts):
        sys.exit(__doc__)
    figures = []
    for name in sys.argv[1:] or parts:
        with tempfile.TemporaryDirectory() as folder:
            os.environ["CCACHE_DIR"] = f"{folder}/ccache"
            figures += parts[name](Path(folder))
    write_figures("build", figures)


if __name__ == "__main__":
    main()
