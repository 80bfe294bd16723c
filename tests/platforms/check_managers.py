# SPDX-License-Identifier: Apache-2.0
"""Builds the recipes in packaging/, without optimisation, and a service with each. Conan and vcpkg get the system's
libraries in place of those of their registries."""

import json
import shutil
import tempfile
import unittest
from pathlib import Path

import roots
from programs import CONSUMER, assert_greets
from roots import ROOT, run

TOOLS = ROOT / "build/managers"


class Managers(unittest.TestCase):
    def setUp(self) -> None:
        run(ROOT / "packaging/toolchain/install.sh", TOOLS, ROOT / "tests/platforms/managers.txt")
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.clone = self.folder / "clone"
        run("git", "clone", ROOT, self.clone)

    def test_conan(self) -> None:
        recipe = self.clone / "packaging/conan"
        no_flags = {"CMAKE_CXX_FLAGS": "", "CMAKE_CXX_FLAGS_RELEASE": ""}
        run("env", f"CONAN_HOME={self.folder}/home", TOOLS / "bin/conan", "create", recipe, "--no-remote",
            "--profile:all", recipe / "debian-12.profile",
            "--conf", f"tools.cmake.cmaketoolchain:extra_variables={no_flags}")
        (skerry,) = self.folder.glob("home/p/b/*/p/bin/skerry")
        (greeter,) = recipe.glob("test_package/build/*/greeter")
        assert_greets(skerry, greeter)

    def test_rattler_build(self) -> None:
        run("env", "SKERRY_BUILD_TYPE=None", f"RATTLER_CACHE_DIR={self.folder}/cache", TOOLS / "bin/rattler-build",
            "build", "--recipe", self.clone / "packaging/conda", "--channel", "conda-forge",
            "--output-dir", self.folder / "output", "--package-format", "conda:1")
        self.assertEqual(len(list(self.folder.glob("output/linux-*/skerry-*.conda"))), 1)

    def write_empty_ports(self, folder: Path) -> None:
        for entry in json.loads((self.clone / "packaging/vcpkg/skerry/vcpkg.json").read_text())["dependencies"]:
            need = {"name": entry} if isinstance(entry, str) else entry
            if need.get("host"):
                continue
            port = folder / need["name"]
            port.mkdir(parents=True)
            features = {name: {"description": name} for name in need.get("features", [])}
            (port / "vcpkg.json").write_text(json.dumps({"name": port.name, "version": "1", "features": features}))
            (port / "portfile.cmake").write_text("set(VCPKG_POLICY_EMPTY_PACKAGE enabled)\n")

    def test_vcpkg(self) -> None:
        vcpkg, consumer = self.folder / "vcpkg", self.folder / "consumer"
        shutil.copytree(TOOLS / "share/vcpkg", vcpkg)
        self.write_empty_ports(self.folder / "ports")
        with (vcpkg / "triplets/x64-linux.cmake").open("a") as triplet:
            triplet.write("set(VCPKG_BUILD_TYPE release)\n"
                          "set(VCPKG_CMAKE_CONFIGURE_OPTIONS -DCMAKE_CXX_FLAGS_RELEASE=)\n")
        variables = ("env", "CC=clang-19", "CXX=clang++-19", f"VCPKG_ROOT={vcpkg}", "VCPKG_FORCE_SYSTEM_BINARIES=1",
                     "VCPKG_DISABLE_METRICS=1", "VCPKG_BINARY_SOURCES=clear",
                     f"PATH={Path(shutil.which('cmake')).resolve().parent}:/usr/bin:{TOOLS}/bin")
        run(*variables, "vcpkg", "install", "skerry", "--enforce-port-checks", "--no-downloads",
            f"--overlay-ports={self.clone}/packaging/vcpkg", f"--overlay-ports={self.folder}/ports")
        shutil.rmtree(self.clone)
        shutil.copytree(CONSUMER, consumer)
        run(*variables, "cmake", "-Bbuild", "-GNinja", "--toolchain", vcpkg / "scripts/buildsystems/vcpkg.cmake",
            cwd=consumer)
        for target in ("greeter_proto_contract", "all"):
            run("ninja", "-C", consumer / "build", "-j2", target)
        assert_greets(vcpkg / "installed/x64-linux/tools/skerry/skerry", consumer / "build/greeter")

    def test_the_steps_of_the_dev_container_give_a_system_that_builds(self) -> None:
        settings = json.loads((self.clone / ".devcontainer/devcontainer.json").read_text())
        with roots.with_micromamba("bookworm") as root:
            # The Dockerfile makes its own user, and micromamba stands for the feature in the settings.
            root.run("userdel", "--remove", "user")
            for line in (self.clone / ".devcontainer/Dockerfile").read_text().replace("\\\n", "").splitlines():
                step, _, rest = line.partition(" ")
                if step == "COPY":
                    *sources, folder = rest.split()
                    root.run("mkdir", "-p", folder)
                    run("cp", *sources, f"{root.path}{folder}", cwd=self.clone)
                elif step == "RUN":
                    root.run("sh", "-c", rest)
                else:
                    self.assertRegex(line, "^(#.*|FROM debian:12)$")
            root.shared[self.clone] = "/workspace"
            root.run("chown", "-R", settings["remoteUser"], "/workspace")
            root.run("su", "-", settings["remoteUser"], "-c",
                     f"cd /workspace && {settings['postCreateCommand']} && ls build/debug/skerry/base/*.a")
