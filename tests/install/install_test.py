# SPDX-License-Identifier: Apache-2.0
"""Installs the build into an empty folder, and builds and runs a project outside of the tree against it."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

import cheap_builds

BUILD, COMPILER = sys.argv[1:3]
CONSUMER = Path(__file__).resolve().parent / "consumer"
ROOT = CONSUMER.parents[2]
MESSAGES, SERVICES = [".pb.h"], [".pb.h", ".skerry.h"]
# The import root, the .proto files, and the headers that are generated from each.
GENERATED_HEADERS = [
    (ROOT, "proto/etcd/*.proto", SERVICES),
    (ROOT, "skerry/events/*.proto", MESSAGES),
    (ROOT / "proto", "google/api/*.proto", MESSAGES),
    (ROOT / "proto", "grpc/*/v1*/*.proto", SERVICES),
    (ROOT / "proto", "grpc/service_config/*.proto", MESSAGES),
    (ROOT / "proto", "opentelemetry/**/*.proto", SERVICES),
]
long_form = unittest.skipUnless("SKERRY_LONG_TESTS" in os.environ, "run ./dev conformance long")


def run(*command):
    result = subprocess.run([str(part) for part in command], capture_output=True, text=True, timeout=300)
    if result.returncode != 0:
        raise AssertionError(f"{' '.join(result.args)}\n{result.stdout}{result.stderr}")
    return result.stdout


class InstallTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.prefix = cls.folder / "prefix"
        cls.enterClassContext(mock.patch.dict(os.environ, cheap_builds.environment(cls.folder)))
        run("cmake", "--install", BUILD, "--prefix", cls.prefix)

    def configure(self, name: str) -> tuple[Path, Path]:
        """Returns the build folder and the source folder of a copy of the project."""
        build, source = self.folder / f"{name}-build", self.folder / name
        shutil.copytree(CONSUMER, source)
        shutil.copy(ROOT / "examples/gateway/main.cc", source / "own_gateway.cc")
        run("cmake", "-S", source, "-B", build, "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={self.prefix}",
            f"-DCMAKE_CXX_COMPILER={COMPILER}")
        return build, source

    @long_form
    def test_a_library_on_its_own_and_a_gateway_build_and_run_against_what_is_installed(self) -> None:
        build, _ = self.configure("parts")
        run("cmake", "--build", build, "--target", "consumer", "own_gateway")
        self.assertEqual(run(build / "consumer", self.folder / "test.db"), '{"text":"hello","times":3}\n')
        self.assertIn("is valid", run(build / "own_gateway", "check", ROOT / "examples/gateway/skerry.yaml"))

    def test_a_service_outside_builds_and_runs_against_what_is_installed(self) -> None:
        build, source = self.configure("service")
        run("cmake", "--build", build, "--target", "greeter_proto_contract")
        run("cmake", "--build", build, "--target", "greeter")
        self.assertIn("--listen", run(build / "greeter", "--help"))

        proto = source / "greeter.proto"
        changed = proto.read_text(encoding="utf-8").replace("string name = 1", "string name = 2")
        proto.write_text(changed, encoding="utf-8")
        with self.assertRaisesRegex(AssertionError, "consumer.GreetRequest.name was removed"):
            run("cmake", "--build", build, "--target", "greeter_proto")

    def test_installs_exactly_the_public_internal_and_generated_headers(self) -> None:
        sources = {*ROOT.glob("skerry/*/*.h"), *ROOT.glob("skerry/*/internal/*.h")}
        allowed = {path.relative_to(ROOT).as_posix() for path in sources}
        for root, pattern, suffixes in GENERATED_HEADERS:
            allowed |= {proto.relative_to(root).with_suffix(suffix).as_posix()
                        for proto in root.glob(pattern) for suffix in suffixes}
        # In a folder of its own, so that it hides no project's copy.
        allowed.add("skerry-protovalidate/buf/validate/validate.pb.h")
        include = self.prefix / "include"
        self.assertEqual({path.relative_to(include).as_posix() for path in include.rglob("*.h")}, allowed)

    def test_installed_headers_include_only_installed_headers(self) -> None:
        include = self.prefix / "include"
        for header in include.glob("skerry/**/*.h"):
            for name in re.findall(r'^#include "(.+?)"', header.read_text(encoding="utf-8"), re.MULTILINE):
                self.assertTrue((include / name).exists(), f"{header.relative_to(include)} includes {name}")

    def test_nothing_of_what_is_installed_points_into_the_tree(self):
        tree = str(ROOT)
        for path in self.prefix.rglob("*.cmake"):
            self.assertNotIn(tree, path.read_text(encoding="utf-8"), path)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
