# SPDX-License-Identifier: Apache-2.0
"""What the tests of all releases share: where their files are, and how their programs are built."""

import os
import shutil
import subprocess
from pathlib import Path

HERE = Path(__file__).resolve().parent
FIRST, SECOND, THIRD = HERE / "9174211", HERE / "13b4c32", HERE / "2f632e69"
JOBS = f"-j{len(os.sched_getaffinity(0))}"


def run(*command: str | Path) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}\n{done.stdout}")
    return done.stdout


class Programs:
    """The programs of a release on today's installed package. `folder` stays, so that later runs are incremental."""

    def __init__(self, release: Path, folder: Path) -> None:
        self.release, self.prefix, self.build = release, folder / "prefix", folder / "programs"

    def configure(self, skerry_build: Path, compiler: str, *options: str) -> None:
        shutil.rmtree(self.prefix, ignore_errors=True)
        run("cmake", "--install", skerry_build, "--prefix", self.prefix)
        run("cmake", "-S", HERE / "support", "-B", self.build, "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={self.prefix}",
            f"-DCMAKE_CXX_COMPILER={compiler}", f"-DRELEASE={self.release.name}", *options)

    def compile(self, *targets: str) -> None:
        run("nice", "-n", "5", "ninja", "-C", self.build, JOBS, "-k0", *targets)

    def run_tests(self) -> str:
        return run("ctest", "--test-dir", self.build, JOBS, "--output-on-failure", "--no-tests=error")

    def project(self, text: str) -> Path:
        """Writes a project file beside the programs, where `skerry dev` looks for them."""
        path = self.build / "bin/skerry.yaml"
        path.write_text(text, encoding="utf-8")
        return path
