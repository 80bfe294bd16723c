# SPDX-License-Identifier: Apache-2.0
"""Installations of Debian made with debootstrap, in build/roots. They need root, and share the machine's network."""

import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "packaging"))
from commands import ROOT, debian_repositories, run  # noqa: E402

SUITES = ("bookworm", "trixie")
ENVIRONMENT = ("PATH=/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root", "DEBIAN_FRONTEND=noninteractive",
               "LC_ALL=C.UTF-8")


class Root:
    def __init__(self, path: Path) -> None:
        self.path = path
        # Folders of the machine, and where they appear.
        self.shared: dict[Path, str] = {Path("/dev"): "/dev"}

    def command(self, *words: str | Path, user: str = "0:0") -> list[str]:
        """The mounts and the processes end with the command."""
        mounts = "".join(f"mkdir -p '.{inside}' && mount --rbind '{outside}' '.{inside}' && "
                         for outside, inside in self.shared.items())
        script = f"cd '{self.path}' && {mounts}mkdir -p proc && mount -t proc proc proc && exec \"$@\""
        return ["unshare", "--mount", "--pid", "--kill-child", "sh", "-c", script, "sh", "env", "-i", *ENVIRONMENT,
                "chroot", f"--userspec={user}", ".", *map(str, words)]

    def run(self, *words: str | Path, user: str = "0:0") -> str:
        done = subprocess.run(self.command(*words, user=user), capture_output=True, text=True, errors="replace")
        if done.returncode != 0:
            raise AssertionError(f"{words}\n{(done.stdout + done.stderr)[-6000:]}")
        return done.stdout

    def install(self, *packages: str) -> None:
        self.run("apt-get", "update")
        self.run("apt-get", "install", "--yes", "--no-install-recommends", *packages)

    def share_tool(self, *packages: str) -> Path:
        folder = tool(*packages)
        self.shared[folder] = str(folder)
        return folder

    def add_cmake(self) -> None:
        """Debian's CMake is too old for Skerry."""
        folder = self.share_tool("cmake=4.4")
        self.run("ln", "-sf", folder / "bin/cmake", folder / "bin/ctest", "/usr/local/bin")

    def add_python(self) -> None:
        """Debian's Python is too old for Skerry's tests."""
        self.run("ln", "-sf", self.share_tool("python=3.14") / "bin/python3", "/usr/local/bin")

    def add_gcc(self) -> None:
        """Makes g++ version 16, which Debian lacks, for use with Debian's libraries."""
        folder = self.share_tool("gxx_impl_linux-64=16")
        libraries = "/usr/lib/x86_64-linux-gnu"
        program = self.path / "usr/local/bin/g++"
        program.write_text(f"#!/bin/sh\nexec {folder}/bin/x86_64-conda-linux-gnu-g++ --sysroot=/ -B{libraries} "
                           f'-idirafter /usr/include/x86_64-linux-gnu -Wl,-rpath-link,{libraries} "$@"\n')
        program.chmod(0o755)


def tool(*packages: str) -> Path:
    """The folder of packages of conda-forge, which the machine keeps between runs."""
    folder = ROOT / "build/tools" / packages[0].partition("=")[0]
    with tempfile.NamedTemporaryFile("w", buffering=1) as wanted:
        print(*packages, sep="\n", file=wanted)
        run(ROOT / "packaging/toolchain/install.sh", folder, wanted.name)
    return folder


def cached(name: str, suite: str) -> Root:
    """A root that is kept between runs. It starts as a minimal installation."""
    path = ROOT / "build/roots" / name
    if not path.exists():
        unfinished = path.with_suffix(".new")
        shutil.rmtree(unfinished, ignore_errors=True)
        if name == suite:
            unfinished.mkdir(parents=True)
            run("debootstrap", "--variant=minbase", suite, unfinished, debian_repositories()[0][0])
        else:
            run("cp", "--archive", cached(suite, suite).path, unfinished)
        unfinished.rename(path)
    # So that apt reaches the same servers as on the machine.
    for file in ("etc/hosts", "etc/resolv.conf"):
        shutil.copy(f"/{file}", path / file)
    # Debian 12 has clang 22 only there.
    security = next(url for url, codename in debian_repositories() if codename.endswith("-security"))
    (path / "etc/apt/sources.list.d/security.list").write_text(f"deb {security} {suite}-security main\n")
    return Root(path.resolve())


@contextlib.contextmanager
def bare(suite: str) -> Iterator[Root]:
    """A minimal installation, which is discarded afterwards."""
    if os.getuid() != 0:
        raise SystemExit("the platform checks need root, for debootstrap and chroot")
    template = cached(suite, suite).path
    with tempfile.TemporaryDirectory(dir=template.parent) as folder:
        run("cp", "--archive", template, f"{folder}/root")
        yield Root(Path(folder, "root"))


@contextlib.contextmanager
def with_micromamba(suite: str) -> Iterator[Root]:
    """A bare installation with micromamba, the machine's CA certificates, and the home of the user 1000."""
    micromamba = shutil.which("micromamba")
    assert micromamba, "this check needs micromamba on PATH"
    with bare(suite) as root:
        shutil.copy(micromamba, root.path / "usr/bin")
        run("cp", "--parents", "/etc/ssl/certs/ca-certificates.crt", root.path)
        root.run("useradd", "--create-home", "--uid", "1000", "user")
        yield root


@contextlib.contextmanager
def old_glibc() -> Iterator[Root]:
    """Nothing but the libraries of glibc 2.28, which `./dev build --lto` has fetched."""
    with tempfile.TemporaryDirectory() as folder:
        run("cp", "--archive", ROOT / "build/glibc/x86_64-conda-linux-gnu/sysroot/lib64", folder)
        run("mkdir", "tmp", "opt", cwd=Path(folder))
        yield Root(Path(folder))
