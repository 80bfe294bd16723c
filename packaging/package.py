#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Makes the packages of a release.

    package.py BUILD_DIRECTORY OUTPUT_DIRECTORY

The build is one of the preset `lto`.
"""

import datetime
import hashlib
import os
import re
import shutil
import sys
import tempfile
from pathlib import Path

import components
from commands import ROOT, archive, commit_time, run
from image import write_image
from service_kit import stage_kit

MAINTAINER = os.environ.get("DEBEMAIL", "Skerry maintainers <maintainers@skerry.invalid>")
ARCHITECTURE = run("dpkg", "--print-architecture").strip()
OLDEST_GLIBC = 28
SUMMARY = "microservices platform in one program"
DESCRIPTION = " API gateway, registry and configuration centre, event broker,\n telemetry store and dashboard."
# Of the packages that building Skerry needs, a service does not need these.
NOT_FOR_SERVICES = {"ca-certificates", "ccache", "clang-22", "cmake", "curl", "git",
                    "libjemalloc-dev", "libpq-dev", "libprotoc-dev", "libtomlplusplus-dev"}


def service_packages() -> list[str]:
    """The packages with the headers and tools, as this Debian release names them. It lacks GCC 16 and CMake 4.4."""
    return sorted(set(run(ROOT / "dev", "packages", "build").split()) - NOT_FOR_SERVICES)


def set_modes(root: Path) -> None:
    """Files that were copied from the clone have the modes that its owner's umask gave them."""
    run("chmod", "--recursive", "u=rwX,go=rX,a-s", root)


def write_deb(root: Path, name: str, version: str, fields: dict[str, str], output: Path) -> None:
    files = sorted(path for path in root.rglob("*") if path.is_file())
    sums = "".join(f"{hashlib.md5(path.read_bytes()).hexdigest()}  {path.relative_to(root)}\n" for path in files)
    control = {"Package": name, "Version": version, "Architecture": ARCHITECTURE, "Maintainer": MAINTAINER,
               "Installed-Size": str(sum(path.stat().st_size for path in files) // 1024), "Priority": "optional",
               **fields}
    (root / "DEBIAN").mkdir()
    (root / "DEBIAN/md5sums").write_text(sums, encoding="utf-8")
    (root / "DEBIAN/control").write_text("".join(f"{key}: {value}\n" for key, value in control.items()), "utf-8")
    # Before Debian 12, dpkg cannot read zstd.
    run("dpkg-deb", "--root-owner-group", "-Zgzip", "--build", root, output / f"{name}_{version}_{ARCHITECTURE}.deb",
        env={**os.environ, "SOURCE_DATE_EPOCH": str(commit_time())})


def write_rpm(root: Path, version: str, output: Path) -> None:
    """rpmbuild derives the dependency on glibc from the program's symbols."""
    spec = root.with_name("skerry.spec")
    spec.write_text(f"Name: skerry\nVersion: {version}\nRelease: 1\nLicense: Apache-2.0\nSummary: {SUMMARY}\n"
                    f"Packager: {MAINTAINER}\nRecommends: ca-certificates\n%description\n{DESCRIPTION}\n"
                    f"%install\ncp -a '{root}/usr' '%{{buildroot}}'\n"
                    "%files\n/usr/bin/skerry\n/usr/share/doc/skerry\n", encoding="utf-8")
    macros = (f"_topdir {root}-rpm", f"_dbpath {root}-rpm/db", f"_rpmdir {output}", "_buildhost localhost",
              "_rpmfilename %{NAME}-%{VERSION}-%{RELEASE}.%{ARCH}.rpm", "__os_install_post %{nil}",
              "_build_id_links none", "use_source_date_epoch_as_buildtime 1", "clamp_mtime_to_source_date_epoch 1")
    run("rpmbuild", "-bb", *(f"--define={macro}" for macro in macros), spec,
        env={**os.environ, "SOURCE_DATE_EPOCH": str(commit_time())})


def needed_glibc(program: Path) -> int:
    """The minor version."""
    listing = run("readelf", "--version-info", "--wide", program)
    return max(OLDEST_GLIBC, *map(int, re.findall(r"GLIBC_2\.(\d+)", listing)))


def stage_program(prefix: Path, build: Path, documents: dict[str, str]) -> None:
    (prefix / "bin").mkdir(parents=True)
    # The symbols stay, for crash reports.
    run("objcopy", "--strip-debug", build / "bin/skerry", prefix / "bin/skerry")
    (prefix / "share/doc/skerry").mkdir(parents=True)
    for name, text in documents.items():
        (prefix / "share/doc/skerry" / name).write_text(text, encoding="utf-8")


def stage_libraries(prefix: Path, build: Path) -> None:
    run("cmake", "--install", build, "--prefix", prefix)
    (prefix / "bin/skerry").unlink()
    for program in (prefix / "bin").iterdir():
        run("objcopy", "--strip-debug", program)
    # With GCC's intermediate code, every link of a service would compile the libraries again.
    for library in prefix.glob("lib*/libskerry_*.a"):
        run("objcopy", "--remove-section=.gnu.lto_*", "--remove-section=.gnu.debuglto_*", library)
    (prefix / "share/doc/libskerry-dev").mkdir(parents=True)
    shutil.copy(ROOT / "LICENSE", prefix / "share/doc/libskerry-dev/copyright")
    (prefix / "share/doc/libskerry-dev/packages.txt").write_text("\n".join(service_packages()) + "\n", encoding="utf-8")


def main(build: Path, output: Path) -> None:
    os.umask(0o022)
    version = re.findall(r"\d+\.\d+\.\d+", run(build / "bin/skerry", "--version"))[0]
    created = datetime.datetime.fromtimestamp(commit_time(), datetime.UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    parts = components.components(build)
    sbom = components.sbom(parts, version, run("git", "rev-parse", "HEAD", cwd=ROOT).strip(), created)
    documents = {"copyright": (ROOT / "LICENSE").read_text(encoding="utf-8"), "skerry.spdx.json": sbom,
                 components.LICENCE_FILE: components.licence_text(parts)}
    shutil.rmtree(output, ignore_errors=True)
    output.mkdir(parents=True)
    with tempfile.TemporaryDirectory(prefix="skerry-package-") as temporary:
        stage = Path(temporary)
        stage_program(stage / "program/usr", build, documents)
        stage_libraries(stage / "libraries/usr", build)
        name = f"skerry-{version}-linux-{ARCHITECTURE}"
        for part in ("program", "libraries"):
            shutil.copytree(stage / part / "usr", stage / name, dirs_exist_ok=True)
        if needed_glibc(build / "bin/kit-protoc") == OLDEST_GLIBC:
            stage_kit(stage / name, build, service_packages())
        for root in stage.iterdir():
            set_modes(root)
        write_rpm(stage / "program", version, output)
        archive(stage, name, output / f"{name}.tar.gz")
        shutil.copytree(stage / "program", stage / "image")
        write_image(stage / "image", "usr/bin/skerry", version, ARCHITECTURE, output / f"{name}.oci.tar")
        write_deb(stage / "program", "skerry", version, {
            "Section": "net", "Depends": f"libc6 (>= 2.{needed_glibc(build / 'bin/skerry')})",
            "Recommends": "ca-certificates", "Description": f"{SUMMARY}\n{DESCRIPTION}"}, output)
        write_deb(stage / "libraries", "libskerry-dev", version, {
            "Section": "libdevel", "Depends": ", ".join([f"skerry (= {version})", *service_packages()]),
            "Description": "C++ library for microservices\n Headers and static libraries, for GCC 16 and CMake 4.4."},
                  output)
    (output / f"skerry-{version}.spdx.json").write_text(sbom, encoding="utf-8")
    sums = run("sha256sum", *sorted(path.name for path in output.iterdir()), cwd=output)
    (output / "SHA256SUMS").write_text(sums, encoding="utf-8")
    for path in sorted(output.iterdir()):
        print(f"{path.stat().st_size / 1e6:7.1f} MB  {os.path.relpath(path)}")


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(*(Path(argument).absolute() for argument in sys.argv[1:]))
