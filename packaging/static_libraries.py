#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Builds the static libraries that Debian does not ship, or ships with faults, from Debian's source packages.

    static_libraries.py FOLDER

FOLDER gets the archives and, for each library, NAME.json with its source and NAME.copyright with its licence. It also
gets the files of runtime/. The variables CC and CXX name the compilers. A library that is already there, in the right
version and from the same compiler, is left alone.
"""

import dataclasses
import json
import os
import shutil
import sys
import tempfile
from pathlib import Path

from commands import ROOT, compiler, debian_repositories, run, source_package

COMPILER_FLAGS = "-O2 -fPIC -DNDEBUG -ffunction-sections -fdata-sections"
ENVIRONMENT = {**os.environ, "CFLAGS": COMPILER_FLAGS, "CXXFLAGS": COMPILER_FLAGS,
               "JOBS": f"-j{len(os.sched_getaffinity(0))}"}


@dataclasses.dataclass(frozen=True)
class Library:
    name: str
    # Skerry is compiled with the headers of this package, so the source must fit its installed version.
    package: str
    # Shell commands that build the archives in the source directory.
    commands: tuple[str, ...]
    archives: tuple[str, ...]
    # Where Skerry needs more than the package's headers declare, these go to FOLDER/include in their place.
    headers: tuple[str, ...] = ()


def with_cmake(target: str, *options: str) -> tuple[str, ...]:
    settings = " ".join(f"-D{option}" for option in ("CMAKE_BUILD_TYPE=None", "BUILD_SHARED_LIBS=OFF", *options))
    return f"cmake -B out -G Ninja {settings}", f"ninja -C out $JOBS {target}"


LIBPQ_ARCHIVES = ("src/port/libpgport_shlib.a", "src/common/libpgcommon_shlib.a", "src/interfaces/libpq/libpq.a")
# Debian 12's options, so that a statement means the same in a static program.
SQLITE_FLAGS = " ".join(f"-DSQLITE_{option}" for option in (
    "ENABLE_COLUMN_METADATA", "ENABLE_FTS3_PARENTHESIS", "ENABLE_STMTVTAB", "ENABLE_UNLOCK_NOTIFY",
    "LIKE_DOESNT_MATCH_BLOBS", "MAX_SCHEMA_RETRY=25", "MAX_VARIABLE_NUMBER=250000", "SECURE_DELETE", "SOUNDEX",
    "USE_URI"))
LIBRARIES = (
    Library("fmt", "libfmt-dev", with_cmake("fmt", "FMT_TEST=OFF", "FMT_DOC=OFF"), ("out/libfmt.a",)),
    Library("simdjson", "libsimdjson-dev", with_cmake("simdjson"), ("out/libsimdjson.a",)),
    Library("prometheus-cpp", "prometheus-cpp-dev",
            with_cmake("core", "ENABLE_PULL=OFF", "ENABLE_PUSH=OFF", "ENABLE_TESTING=OFF"),
            ("out/lib/libprometheus-cpp-core.a",)),
    # Debian's own archives of these two need Kerberos and LDAP, which exist only as shared libraries.
    Library("libpq", "libpq-dev",
            ("./configure --with-ssl=openssl --without-readline --without-zlib --without-icu"
             " --sysconfdir=/etc/postgresql-common", "make -C src/backend generated-headers",
             *(f"make $JOBS -C {Path(archive).parent} {Path(archive).name}" for archive in LIBPQ_ARCHIVES)),
            LIBPQ_ARCHIVES, ("src/include/postgres_ext.h", "src/interfaces/libpq/libpq-fe.h")),
    Library("librdkafka", "librdkafka-dev",
            ("./configure --no-download --enable-ssl --enable-zlib --enable-zstd --enable-lz4-ext --disable-gssapi"
             " --disable-curl --disable-debug-symbols", "make $JOBS -C src librdkafka.a"), ("src/librdkafka.a",)),
    Library("sqlite3", "libsqlite3-dev",
            (f'CC_FOR_BUILD=$CC CFLAGS="$CFLAGS {SQLITE_FLAGS}" ./configure --disable-tcl --disable-shared --fts3'
             " --fts4 --fts5 --rtree --session --dbstat --update-limit", "make $JOBS libsqlite3.a"), ("libsqlite3.a",)),
)


@dataclasses.dataclass(frozen=True)
class Pin:
    """A source from a later Debian, with the same ABI as the installed version."""

    source: str
    version: str
    path: str
    sha256: str
    licence: str

    def download(self, mirror: str, target: Path) -> None:
        url = f"{os.environ.get('SKERRY_SOURCE_MIRROR', mirror).rstrip('/')}/{self.path}"
        try:
            run("/usr/lib/apt/apt-helper", "download-file", url, target, f"SHA256:{self.sha256}")
        except SystemExit as failure:
            raise SystemExit(f"{failure}\nSet SKERRY_SOURCE_MIRROR to the URL of a mirror that has {self.path}. "
                             "Debian's snapshot archive keeps the files that its mirrors drop.") from None


PINS = {
    # Debian 12's 15 takes sslrootcert=system for the name of a file, and lacks other parameters of today's URLs.
    "libpq": Pin("postgresql-18", "18.6", "pool/main/p/postgresql-18/postgresql-18_18.6.orig.tar.bz2",
                 "555610c24d53e4316da5b7d3fc25c279d96856d5e0e23ee308c328c5fa881d9f", "COPYRIGHT"),
    # Debian 12's 2.0.2 has faults (docs/operate/kafka.md).
    "librdkafka": Pin("librdkafka", "2.14.2", "pool/main/libr/librdkafka/librdkafka_2.14.2.orig.tar.gz",
                      "4d53568c13717b167d12c7b2a0fe12aeb5d6bfe02de53df5b68f86d870a81b33", "LICENSES.txt"),
    # Debian 12's 3.40.1 can lose commits (skerry/sql/internal/wal_reset_guard.h).
    "sqlite3": Pin("sqlite3", "3.53.4", "pool/main/s/sqlite3/sqlite3_3.53.4.orig.tar.xz",
                   "05366adc8ee80c6b1faa71285b49d133c2121238ca58934b077fdeb95934abd4", "LICENSE.md"),
}


def fitting_versions(installed: str, offered: list[str]) -> list[str]:
    """The versions of a source that fit the installed headers, best first. `offered` has the newest first."""
    upstream = installed.rsplit("-", 1)[0]
    return list(dict.fromkeys([installed, *(each for each in offered if each.rsplit("-", 1)[0] == upstream)]))


class Sources:
    """Downloads with an apt state of its own, so that the machine needs no deb-src lines. apt checks the signatures."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.repositories = debian_repositories()
        (folder / "lists").mkdir()
        keyring = "[signed-by=/usr/share/keyrings/debian-archive-keyring.gpg]"
        lines = "".join(f"deb-src {keyring} {url} {suite} main\n" for url, suite in self.repositories)
        (folder / "sources.list").write_text(lines, encoding="utf-8")
        self.options = [f"-oDir::Etc::SourceList={folder}/sources.list", "-oDir::Etc::SourceParts=-",
                        f"-oDir::State::Lists={folder}/lists", f"-oDir::Cache={folder}"]
        run("apt-get", *self.options, "update")

    def download(self, name: str, installed: str, folder: Path) -> str:
        """Returns the version that it got: a mirror may list a source that it does not have, or no longer list it."""
        listing = run("apt-cache", *self.options, "madison", name)
        offered = [line.split("|")[1].strip() for line in listing.splitlines() if line.endswith("Sources")]
        failures = []
        for version in fitting_versions(installed, offered):
            try:
                run("apt-get", *self.options, "source", "--only-source", f"{name}={version}", cwd=folder)
            except SystemExit as failure:
                failures.append(str(failure))
                continue
            if version != installed:
                print(f"warning: the mirror has no source for the installed {name} {installed}, so the programs get "
                      f"{version}; delete the folder of the archives to try again", flush=True)
            return version
        raise SystemExit("\n".join(failures) + f"\nThe mirror has no source that fits the installed {name} "
                         f"{installed}. Run apt-get update and upgrade, or use another mirror.")

    def unpack(self, name: str, version: str, pin: Pin | None) -> tuple[Path, str]:
        """The source directory, and its version."""
        folder = self.folder / name
        folder.mkdir()
        if pin:
            pin.download(self.repositories[0][0], folder / "source.tar")
            run("tar", "xf", "source.tar", cwd=folder)
        else:
            version = self.download(name, version, folder)
        return next(path for path in folder.iterdir() if path.is_dir()), version


def add_runtime(folder: Path) -> None:
    """The files keep the times of their sources, so that no program is linked again."""
    source = ROOT / "packaging/runtime"
    shutil.copy2(source / "exports.txt", folder)
    run(compiler(), *COMPILER_FLAGS.split(), "-c", source / "unwinders.cc", "-o", folder / "unwinders.o")
    shutil.copystat(source / "unwinders.cc", folder / "unwinders.o")


def main(folder: Path) -> None:
    (folder / "include").mkdir(parents=True, exist_ok=True)
    add_runtime(folder)
    built_by = run(compiler(), "--version").splitlines()[0]
    with tempfile.TemporaryDirectory(prefix="skerry-static-") as temporary:
        sources = None
        for library in LIBRARIES:
            pin = PINS.get(library.name)
            name, version = (pin.source, pin.version) if pin else source_package(library.package)
            record = folder / f"{library.name}.json"
            wanted = {"source": name, "wanted": version, "compiler": built_by, "commands": list(library.commands),
                      "archives": [Path(archive).name for archive in library.archives]}
            if record.exists() and wanted.items() <= json.loads(record.read_text(encoding="utf-8")).items():
                continue
            print(f"building {name} {version} as a static library", flush=True)
            sources = sources or Sources(Path(temporary))
            source, version = sources.unpack(name, version, pin)
            for command in library.commands:
                run("sh", "-c", command, cwd=source, env=ENVIRONMENT)
            for archive in library.archives:
                shutil.copy(source / archive, folder)
            for header in library.headers:
                shutil.copy(source / header, folder / "include")
            licence = source / (pin.licence if pin else "debian/copyright")
            shutil.copy(licence, folder / f"{library.name}.copyright")
            record.write_text(json.dumps(wanted | {"version": version}), encoding="utf-8")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(Path(sys.argv[1]).absolute())
