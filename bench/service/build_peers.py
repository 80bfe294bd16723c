# SPDX-License-Identifier: Apache-2.0
"""Builds a peer of bench_service from its registry: build_peers.py go|rust PROGRAM WORK_FOLDER PROTOC"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "async"))
import newest_go  # noqa: E402


def build_go(program: Path, work: Path, protoc: str) -> None:
    """Builds a copy of the module, because the generated code has to be inside it."""
    go, _ = newest_go.newest_go()
    shutil.copytree(HERE / "go", work, dirs_exist_ok=True)
    environment = dict(os.environ, CGO_ENABLED="0", GOTOOLCHAIN="local", GOBIN=str(work / "bin"))
    subprocess.run([go, "install", "tool"], cwd=work, env=environment, check=True)
    options = [f"--proto_path={HERE}"]
    for plugin in ("go", "go-grpc"):
        options += [f"--plugin={work}/bin/protoc-gen-{plugin}", f"--{plugin}_out=module=skerry.bench/service:{work}"]
    subprocess.run([protoc, *options, "catalogue.proto"], check=True)
    subprocess.run([go, "build", "-o", program, "."], cwd=work, env=environment, check=True)


def build_rust(program: Path, work: Path, protoc: str) -> None:
    subprocess.run(["cargo", "build", "--quiet", "--release", "--locked", "--target-dir", work], cwd=HERE / "rust",
                   env=dict(os.environ, PROTOC=protoc), check=True)
    shutil.copy(work / "release" / "service_bench_rust", program)


if __name__ == "__main__":
    language, output, folder, compiler = sys.argv[1:]
    {"go": build_go, "rust": build_rust}[language](Path(output).resolve(), Path(folder).resolve(), compiler)
