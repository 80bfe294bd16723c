# SPDX-License-Identifier: Apache-2.0
"""The programs of `./dev build --lto` need only glibc."""

import os
import re
import unittest

import roots
from programs import DEV_OPTIONS, beyond_glibc, endpoints_of, platform, request, serving
from roots import ROOT, run

PROGRAMS = ROOT / "build/lto/bin"


class SingleFile(unittest.TestCase):
    def test_programs_need_only_glibc(self) -> None:
        programs = [path for path in PROGRAMS.iterdir()
                    if path.is_file() and os.access(path, os.X_OK) and "bench" not in path.name]
        self.assertLessEqual({"skerry", "hello", "shop-order"}, {path.name for path in programs})
        for program in programs:
            self.assertEqual(beyond_glibc(program), [], program)
            self.assertNotRegex(run("readelf", "--dynamic", program), "RPATH|RUNPATH", program)

    def test_the_check_notices_other_libraries(self) -> None:
        self.assertIn("libstdc++.so.6", beyond_glibc(ROOT / "/usr/bin/cmake"))

    def test_the_licences_are_beside_the_programs(self) -> None:
        titles = re.findall(r"^={79}\n(\S+) ", (PROGRAMS / "THIRD_PARTY_LICENSES.txt").read_text(), re.MULTILINE)
        self.assertLessEqual({"librdkafka", "openssl", "preact", "protobuf", "simdjson", "sqlite3"}, set(titles))

    def test_the_shop_and_the_dashboard_run_in_bare_installations(self) -> None:
        for suite in roots.SUITES:
            with self.subTest(suite), roots.bare(suite) as root:
                run("cp", "-r", PROGRAMS / "skerry", *PROGRAMS.glob("shop-*"), ROOT / "examples/shop/skerry.yaml",
                    root.path / "opt")
                with platform(root, "/opt/skerry", "/opt/skerry.yaml", user="1000:1000") as endpoints:
                    order = {"user_id": "u1", "items": [{"sku": "SKU-0001", "quantity": 1}]}
                    answer = request(endpoints["gateway"], "POST", "/api/orders", order)
                    self.assertEqual(answer.status, 201, answer.body)
                    page = request(endpoints["dashboard"], "GET", "/").body.decode()
                    script = re.findall(r'src="/(assets/.+?\.js)"', page)[0]
                    self.assertEqual(request(endpoints["dashboard"], "GET", f"/{script}").body,
                                     (ROOT / "web/dist" / script).read_bytes())

    def test_the_shop_runs_on_glibc_2_28_without_the_system_calls_after_linux_4_18(self) -> None:
        with roots.old_glibc() as root:
            run("cp", "-r", PROGRAMS / "skerry", *PROGRAMS.glob("shop-*"), ROOT / "examples/shop/skerry.yaml",
                root.path / "opt")
            run("g++", "-std=c++23", "-static", ROOT / "tests/support/old_kernel.cc", "-o", root.path / "old")
            with serving(root, "/old", "ENOSYS", "/opt/skerry", "dev", "/opt/skerry.yaml", *DEV_OPTIONS):
                order = {"user_id": "u1", "items": [{"sku": "SKU-0001", "quantity": 1}]}
                answer = request(endpoints_of(root)["gateway"], "POST", "/api/orders", order)
                self.assertEqual(answer.status, 201, answer.body)
            # The YAML parser throws, so this needs a working unwinder.
            (root.path / "tmp/bad.yaml").write_text("gateway: [")
            with self.assertRaisesRegex(AssertionError, "end of sequence") as failure:
                root.run("/opt/skerry", "gateway", "check", "/tmp/bad.yaml")
            self.assertNotIn("terminate called", str(failure.exception))
