#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Builds Jaeger from its Go module into build/peers/jaeger. conda-forge's Jaeger is older than OTLP support.

    jaeger.py fetch
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
VERSION = "v1.75.0"
CHECKSUM = "h1:OWj6uKRJ8QaH+AVypRwqINGi3Q/WOchbEfp53FJK0Xk="
PROGRAM = HERE.parents[2] / "build" / "peers" / "jaeger" / f"jaeger-{VERSION}"
SKIPPED = 77
# The query server needs one type of this package, which imports the clients of all databases: two thirds of the build.
STORAGE_FACTORY = """package factory

import "github.com/jaegertracing/jaeger/internal/storage/v1/api/spanstore"

type ArchiveStorage struct {
    Reader spanstore.Reader
    Writer spanstore.Writer
}
"""


def program() -> str:
    """Ends the test as skipped if Jaeger has not been built."""
    if not PROGRAM.is_file():
        print("skipped: Jaeger is missing; ./dev conformance builds it")
        sys.exit(SKIPPED)
    return str(PROGRAM)


def fetch() -> None:
    if PROGRAM.is_file():
        return
    if shutil.which("go") is None:
        sys.exit("cannot build Jaeger: install Go 1.27 or newer")
    with tempfile.TemporaryDirectory(prefix="jaeger-") as folder:
        download = subprocess.run(["go", "mod", "download", "-json", f"github.com/jaegertracing/jaeger@{VERSION}"],
                                  cwd=folder, stdout=subprocess.PIPE, check=False)
        module = json.loads(download.stdout or "{}")
        if module.get("Sum") != CHECKSUM:
            sys.exit(f"cannot fetch Jaeger {VERSION}: {module.get('Error', 'the checksum differs')}")
        source = Path(folder) / "source"
        shutil.copytree(module["Dir"], source, copy_function=shutil.copyfile)
        for directory, _, _ in os.walk(source):
            os.chmod(directory, 0o755)
        factory = source / "internal" / "storage" / "v1" / "factory"
        shutil.rmtree(factory)
        factory.mkdir()
        (factory / "factory.go").write_text(STORAGE_FACTORY, encoding="utf-8")
        (source / "cmd" / "conformance").mkdir()
        shutil.copyfile(HERE / "main.go", source / "cmd" / "conformance" / "main.go")
        built = subprocess.run(["go", "build", "-trimpath", "-gcflags=all=-dwarf=false", "-ldflags=-s -w", "-o",
                                str(PROGRAM), "./cmd/conformance"],
                               cwd=source, env=dict(os.environ, CGO_ENABLED="0"), check=False)
        if built.returncode != 0:
            sys.exit(f"cannot build Jaeger {VERSION}; it needs Go 1.27 or newer")


if __name__ == "__main__":
    if sys.argv[1:] != ["fetch"]:
        sys.exit(__doc__)
    fetch()
