# SPDX-License-Identifier: Apache-2.0
"""Adds to the archive what builds a service without Debian's packages: the other libraries, protoc, and the program
that installs a compiler."""

import re
import shutil
from pathlib import Path

from commands import ROOT, run

# The archives of these need shared libraries, or no service links them, or the package has a newer one.
LEFT_OUT = {"librdkafka.a", "librdkafka++.a", "libprotobuf-lite.a", "libsqlite3.a"}
# The packages that find_package() finds only by their package files.
VERSION_FILE = re.compile(r"(boost|cli11|fmt|gtest|simdjson|yaml-cpp)-?config-?version\.cmake")


def copy(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    shutil.copy(source, target)


def add_pkg_config(prefix: Path) -> None:
    """The package's files for pkg-config, with the kit's libraries in place of the system's."""
    (prefix / "kit/pkgconfig").mkdir()
    for path in prefix.glob("lib/pkgconfig/*.pc"):
        text = path.read_text(encoding="utf-8").replace("libdir=${pcfiledir}/..", "libdir=${pcfiledir}/../../lib")
        text = re.sub(r"(?m)^Cflags:.*", r"\g<0> -isystem${prefix}/kit/include", text)
        text = re.sub(r"(?m)^Libs:.*", r"\g<0> -L${prefix}/kit/lib -lskerry_old_glibc -lpthread -ldl -lrt", text)
        (prefix / "kit/pkgconfig" / path.name).write_text(text, encoding="utf-8")


def stage_kit(prefix: Path, build: Path, packages: list[str]) -> None:
    kit = prefix / "kit"
    triplet = run("dpkg-architecture", "--query", "DEB_HOST_MULTIARCH").strip()
    for package in [*(name for name in packages if name.endswith("-dev")), "libboost-container1.81-dev"]:
        copy(Path("/usr/share/doc", package, "copyright"), kit / "licenses" / f"{package}.txt")
        for path in filter(Path.is_file, map(Path, run("dpkg-query", "--listfiles", package).splitlines())):
            if path.is_relative_to("/usr/include"):
                copy(path, kit.joinpath(*(part for part in path.parts[2:] if part != triplet)))
            elif path.suffix == ".a" and path.name not in LEFT_OUT:
                copy(path, kit / "lib" / path.name)
            elif match := VERSION_FILE.fullmatch(path.name.lower()):
                copy(path, kit / f"packages/{match[1]}-config-version.cmake")
                (kit / f"packages/{match[1]}-config.cmake").write_text("# See ../dependencies.cmake.\n", "utf-8")
    shutil.copy(ROOT / "packaging/kit/gtest-config.cmake", kit / "packages")
    shutil.copy(build / "libskerry_old_glibc.a", kit / "lib")
    add_pkg_config(prefix)
    (kit / "bin").mkdir()
    run("objcopy", "--strip-all", build / "bin/kit-protoc", kit / "bin/protoc")
    for name in ("kit/compilers.sh", "kit/dependencies.cmake", "kit/toolchain.txt", "toolchain/install.sh"):
        shutil.copy(ROOT / "packaging" / name, kit)
    shutil.copy(ROOT / "packaging/kit/setup.sh", prefix / "bin/skerry-toolchain")
