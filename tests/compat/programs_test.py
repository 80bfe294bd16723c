# SPDX-License-Identifier: Apache-2.0
"""Builds the programs of the release against today's installed package and runs them: programs_test.py BUILD CXX."""

import hashlib
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import books
import on_events
import running

HERE = Path(__file__).resolve().parent
RELEASED = HERE / "9174211"
RELEASED_SHA256 = "bb2fd593f706d76f0201953565ae68d5db74aae63236491679b186599c0641b5"
SKERRY_BUILD, COMPILER = Path(sys.argv[1]).resolve(), sys.argv[2]
# Inside Skerry's build directory, so that later runs are incremental.
PREFIX, BUILD = SKERRY_BUILD / "tests/compat/prefix", SKERRY_BUILD / "tests/compat/programs"
JOBS = f"-j{len(os.sched_getaffinity(0))}"


def run(*command: str | Path) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}\n{done.stdout}")
    return done.stdout


class Checksum(unittest.TestCase):
    def test_the_released_sources_are_unchanged(self) -> None:
        digest = hashlib.sha256()
        for path in sorted(filter(Path.is_file, RELEASED.rglob("*"))):
            digest.update(bytes(path.relative_to(RELEASED)) + path.read_bytes())
        self.assertEqual(digest.hexdigest(), RELEASED_SHA256, f"restore {RELEASED} and fix the library instead")


class ReleasedPrograms(on_events.WithShop):
    @classmethod
    def setUpClass(cls) -> None:
        shutil.rmtree(PREFIX, ignore_errors=True)
        run("cmake", "--install", SKERRY_BUILD, "--prefix", PREFIX)
        run("cmake", "-S", HERE / "support", "-B", BUILD, "-G", "Ninja", f"-DCMAKE_PREFIX_PATH={PREFIX}",
            f"-DCMAKE_CXX_COMPILER={COMPILER}")
        run("ninja", "-C", BUILD, "greeter_proto_contract")
        run("nice", "-n", "5", "ninja", "-C", BUILD, JOBS, "-k0")

    @classmethod
    def tearDownClass(cls) -> None:
        """Each test stops its own shop."""

    def start_shop(self, mode: str) -> None:
        # `skerry dev` looks for programs beside the project file.
        project = BUILD / "bin/skerry.yaml"
        project.write_text((RELEASED / "examples/shop/skerry.yaml").read_text().replace("mode: sync", f"mode: {mode}"))
        self.shop = self.enterContext(running.Running(project, PREFIX / "bin"))

    def test_the_guide_samples_and_hello_pass_their_tests(self) -> None:
        output = run("ctest", "--test-dir", BUILD, JOBS, "--output-on-failure", "--no-tests=error")
        self.assertNotIn("Skipped", output)

    def test_the_outside_consumer_runs(self) -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.assertEqual(run(BUILD / "bin/consumer", folder / "test.db"), '{"text":"hello","times":3}\n')
        self.assertIn("--listen", run(BUILD / "bin/greeter", "--help"))

    def test_the_shop_completes_an_order_by_calls(self) -> None:
        self.start_shop("sync")
        response = self.order()
        self.assertEqual((response.status, response.json["status"]), (201, "completed"))
        books.wait_until_they_add_up(self.shop.data)

    def test_the_shop_completes_an_order_by_events(self) -> None:
        self.start_shop("events")
        on_events.wait_for_copies(self.shop)
        self.end_of(self.accept(), "completed")
        books.wait_until_they_add_up(self.shop.data)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1], verbosity=2)
