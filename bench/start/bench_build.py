#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How long a newcomer waits for the compiler, with an empty ccache, and how large the programs are. The peer is each
figure's target. `new`, `edit` and `sizes` use what `./dev package` made.

    bench_build [clone] [new] [edit] [sizes]
"""

import json
import os
import secrets
import shlex
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

from dev_session import Session
from processes import is_alive, wait_until
from targets import Figure, figure, write_figures

BUILD_LIMIT_SECONDS = 3600
COMPILATIONS = 3
MEGABYTE = 1e6
ARTICLES_BUILD = """
skerry_proto_library(users_api ROOT examples/conduit PROTOS examples/conduit/users.proto GRPC)
skerry_add_service(articles DIRECTORY examples/conduit MAIN articles/main.cc SOURCES articles/articles.cc api.cc
  DEPS users_api skerry::auth)
file(GLOB migrations examples/conduit/articles/migrations/*.sql)
skerry_add_migrations(articles_lib NAME articles_migrations FILES ${migrations})
"""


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
    """The service's source, without the precompiled header."""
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


def processor_seconds_of_edit(session: Session, source: Path, number: int) -> float:
    """From saving until the new program has replaced the old one, for `skerry dev` and all that it starts."""
    def spent() -> float:
        # User and system time, of each process and of its children that have ended.
        ticks = sum(int(field) for fields in session.processes().values() for field in fields[11:15])
        return ticks / os.sysconf("SC_CLK_TCK")

    old, before = set(session.processes()), spent()
    source.write_text(source.read_text() + f"int edit_{number} = 0;\n")
    wait_until("the old program's end", lambda: not all(map(is_alive, old)), BUILD_LIMIT_SECONDS)
    return spent() - before


def edit(folder: Path) -> list[Figure]:
    """The articles service of examples/conduit, in a project from `skerry new`."""
    prefix = unpack_package(folder)
    os.environ.update(CMAKE_PREFIX_PATH=str(prefix), CONDUIT_SECRET=secrets.token_hex(32))
    subprocess.run([prefix / "bin/skerry", "new", "articles"], cwd=folder, check=True, stdout=subprocess.DEVNULL)
    project = folder / "articles"
    shutil.copytree("examples/conduit", project / "examples/conduit")
    build = project / "CMakeLists.txt"
    build.write_text(build.read_text().partition("skerry_add_service(")[0] + ARTICLES_BUILD)
    source = project / "examples/conduit/articles/articles.cc"
    with Session(project / "skerry.yaml", folder / "data", [prefix / "bin/skerry", "dev", "--watch"]) as session:
        session.seconds_to_ready(BUILD_LIMIT_SECONDS)
        seconds = [processor_seconds_of_edit(session, source, number) for number in range(COMPILATIONS)]
    return [figure("an edit to the new program, processor time", "s", seconds, 8)]


def sizes(folder: Path) -> list[Figure]:
    figures = []
    for name, target in (("skerry", 50), ("hello", 25)):
        subprocess.run(["strip", "-o", folder / name, f"build/lto/bin/{name}"], check=True)
        figures.append(figure(f"size of {name}, stripped", "MB", [(folder / name).stat().st_size / MEGABYTE], target))
    return figures


def main() -> None:
    parts: dict[str, Callable[[Path], list[Figure]]] = {"clone": clone, "new": new, "edit": edit, "sizes": sizes}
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
