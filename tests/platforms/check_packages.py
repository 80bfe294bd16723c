# SPDX-License-Identifier: Apache-2.0
"""Installs, upgrades and removes what `./dev package` has made, in bare installations."""

import json
import re
import shutil
import tempfile
import unittest
from pathlib import Path

import programs
import roots
from programs import CONSUMER, assert_greets, assert_new_project_works, beyond_glibc, empty_project, platform, request
from roots import ROOT, Root, run

PACKAGES = ROOT / "build/package"
KEY = {"key": "a2V5"}


def package(pattern: str) -> Path:
    (found,) = PACKAGES.glob(pattern)
    return found


def files_of(root: Root) -> set[Path]:
    return set((root.path / "usr").rglob("*"))


def install_development_package(root: Root) -> None:
    run("cp", *PACKAGES.glob("*.deb"), root.path / "tmp")
    root.install(*(f"/tmp/{deb.name}" for deb in PACKAGES.glob("*.deb")))
    root.add_cmake()
    root.add_gcc()


class Packages(unittest.TestCase):
    def test_the_checksums_cover_every_file(self) -> None:
        checked = {line.split(":")[0] for line in run("sha256sum", "--check", "SHA256SUMS", cwd=PACKAGES).splitlines()}
        self.assertEqual(checked | {"SHA256SUMS"}, {path.name for path in PACKAGES.iterdir()})

    def test_the_sbom_gives_each_component_a_version_and_a_licence(self) -> None:
        components = {entry["name"]: entry for entry in json.loads(package("*.spdx.json").read_text())["packages"]}
        self.assertEqual(components["librdkafka"]["versionInfo"], "2.14.2")
        self.assertEqual(components["postgresql-18"]["versionInfo"], "18.6")
        self.assertEqual([name for name, entry in components.items() if entry["licenseDeclared"] == "NOASSERTION"], [])

    def test_the_program_installs_upgrades_with_its_data_and_leaves_nothing_behind(self) -> None:
        for suite in roots.SUITES:
            with self.subTest(suite), roots.bare(suite) as root:
                before = files_of(root)
                shutil.copy(package("skerry_*.deb"), root.path / "tmp/new.deb")
                # An older version, with a file that the new one no longer has.
                root.run("sh", "-ec", "cd /tmp; dpkg-deb -R new.deb old; touch old/usr/share/doc/skerry/obsolete;"
                         "sed -i 's/^Version: .*/&~older/' old/DEBIAN/control; dpkg-deb -Znone -b old old.deb")
                root.run("dpkg", "--install", "/tmp/old.deb")
                with platform(root, "skerry", empty_project(root)) as endpoints:
                    self.assertEqual(request(endpoints["etcd"], "POST", "/v3/kv/put", KEY).status, 200)
                    root.run("dpkg", "--install", "/tmp/new.deb")
                self.assertFalse((root.path / "usr/share/doc/skerry/obsolete").exists())
                with platform(root, "skerry", empty_project(root)) as endpoints:
                    self.assertEqual(request(endpoints["etcd"], "POST", "/v3/kv/range", KEY).json["count"], "1")
                root.run("dpkg", "--remove", "skerry")
                self.assertEqual(files_of(root), before)

    def test_the_tar_file_needs_no_root(self) -> None:
        with roots.bare("trixie") as root:
            shutil.copy(package("*.tar.gz"), root.path / "tmp/skerry.tar.gz")
            root.run("sh", "-ec", "mkdir /tmp/own; tar xf /tmp/skerry.tar.gz -C /tmp/own --strip-components=1",
                     user="1000:1000")
            self.assertIn("libfmt-dev", root.run("cat", "/tmp/own/share/doc/libskerry-dev/packages.txt").split())
            with platform(root, "/tmp/own/bin/skerry", empty_project(root), user="1000:1000") as endpoints:
                self.assertIn(b"/assets/", request(endpoints["dashboard"], "GET", "/").body)

    def test_the_rpm_needs_only_an_old_glibc_and_leaves_nothing_behind(self) -> None:
        with roots.bare("bookworm") as root:
            rpm = ("rpm", "--root", root.path)
            needs = run(*rpm, "--query", "--requires", "--package", package("*.rpm"))
            self.assertEqual(max(map(int, re.findall(r"GLIBC_2\.(\d+)", needs))), 28)
            before = files_of(root)
            # rpm does not know that Debian has a glibc.
            run(*rpm, "--install", "--nodeps", package("*.rpm"))
            self.assertIn("skerry", root.run("skerry", "--help"))
            run(*rpm, "--erase", "skerry")
            self.assertEqual(files_of(root), before)

    def test_other_tools_read_the_image_and_its_program_runs(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            run("skopeo", "--insecure-policy", "copy", f"oci-archive:{package('*.oci.tar')}", f"oci:{folder}/image:x")
            run("umoci", "unpack", "--image", f"{folder}/image:x", f"{folder}/bundle")
            process = json.loads(Path(folder, "bundle/config.json").read_text())["process"]
            self.assertNotEqual(process["user"]["uid"], 0)
            root = Root(Path(folder, "bundle/rootfs"))
            user = f"{process['user']['uid']}:{process['user']['gid']}"
            with platform(root, process["args"][0], empty_project(root), user=user) as endpoints:
                self.assertIn(b"/assets/", request(endpoints["dashboard"], "GET", "/").body)

    def test_the_development_package_builds_a_single_file_service(self) -> None:
        with roots.bare("bookworm") as root:
            install_development_package(root)
            run("cp", "-r", CONSUMER, root.path / "tmp")
            root.run("sh", "-ec", "cd /tmp/consumer; CXX=g++ cmake -B build -G Ninja;"
                     "ninja -C build greeter_proto_contract; ninja -C build")
            self.assertIn("--listen", root.run("/tmp/consumer/build/greeter", "--help"))
            assert_greets(root.path / "usr/bin/skerry", root.path / "tmp/consumer/build/greeter")
            for program in ("greeter", "consumer"):
                self.assertEqual(beyond_glibc(root.path / "tmp/consumer/build" / program, (2, 36)), [])
            root.install("clang-22")
            assert_new_project_works(root, "export CXX=g++; cd /tmp;")
            root.run("dpkg", "--remove", "libskerry-dev", "skerry")
            self.assertEqual([path for path in files_of(root) if "skerry" in path.name], [])

    def test_a_service_of_the_development_package_catches_xapians_exception(self) -> None:
        with roots.bare("bookworm") as root:
            install_development_package(root)
            root.install("clang-22", "libxapian-dev", "make", "meson")
            with self.assertRaisesRegex(AssertionError, r"uses\s+libstdc\+\+\s+12"):
                programs.assert_catches_xapians_exception(root, "export CXX=clang++-22;", programs.WITH_CMAKE)
            for build in (programs.WITH_CMAKE, programs.WITH_MAKE, programs.WITH_MESON):
                programs.assert_catches_xapians_exception(root, "export CXX=g++;", build)
            clang = "export CMAKE_TOOLCHAIN_FILE=/usr/lib/cmake/skerry/clang.cmake;"
            programs.assert_catches_xapians_exception(root, clang, programs.WITH_CMAKE)
