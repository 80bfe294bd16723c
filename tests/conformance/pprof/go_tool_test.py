# SPDX-License-Identifier: Apache-2.0
"""`go tool pprof` reads a service's profiles without its binary, and the collector's merged ones."""

import os
import shutil
import subprocess
import sys

import running
from hungry_service import SANITIZED_NOTE, pricing, start_hungry
from running import EndToEnd, Running, wait_until
from standalone import Standalone

# Go compiles the tool on its first use.
BUILD_SECONDS = 400


class GoTool(Standalone):
    def pprof(self, *words):
        done = subprocess.run(["go", "tool", "pprof", *words], capture_output=True, text=True, timeout=BUILD_SECONDS,
                              env=os.environ | {"PPROF_TMPDIR": str(self.folder)}, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotRegex(done.stderr, "(?i)symboliz|binary")
        return done.stdout

    def test_processor_time_by_line_awaiter_and_route(self):
        service = start_hungry(self)
        url = service.admin + "/debug/pprof/profile"
        with pricing(service.url):
            top = self.pprof("-top", "-lines", "-seconds=3", "-tagfocus=route=/prices/", url)
            traces = self.pprof("-traces", url + "?seconds=2")
        self.assertRegex(top, r"Type: cpu(.|\n)*cum%\n.*apply_discounts \S*hungry/main.cc:\d+")
        self.assertRegex(traces, r"route: +GET /prices/\{cart\}\n.*apply_discounts\n +hungry::price_cart\n"
                                 r" +hungry::get_price\n")

    def test_memory_in_use_allocated_and_between_two_files(self):
        service = start_hungry(self)
        before = self.folder / "before.pb.gz"
        before.write_bytes(running.request(service.admin, "GET", "/debug/pprof/heap").body)
        for _ in range(4):
            running.request(service.url, "POST", "/visits")
        for kind, words in (("inuse_space", ["heap"]), ("alloc_space", ["allocs"]),
                            ("inuse_space", ["-base", before, "heap"])):
            top = self.pprof("-top", "-unit=MB", *words[:-1], f"{service.admin}/debug/pprof/{words[-1]}")
            self.assertIn("Type: " + kind, top)
            if SANITIZED_NOTE not in top:
                self.assertRegex(top, r"cum%\n +3[23](\.\d+)?MB .*remember_visit")

    def test_stored_profiles(self):
        project = self.folder / "skerry.yaml"
        project.write_text("telemetry: {profiles: {enabled: true, interval: 1s}}\n"
                           "gateway: {routes: [{path_prefix: /prices, service: hungry}]}\n"
                           "services: [{name: hungry, program: e2e-hungry}]\n")
        path = "/api/profiles?service=hungry"
        with Running(project, EndToEnd.binaries) as system:
            with pricing(system.endpoints["gateway"]):
                wait_until("pricing is stored", lambda: system.request("GET", path, to="dashboard").json["total"] > 1e9)
            top = self.pprof("-top", system.endpoints["dashboard"] + path + "&format=pprof")
        self.assertRegex(top, r"cum%\n.*apply_discounts")


if __name__ == "__main__":
    if shutil.which("go") is None:
        print("skipped: install Go")
        sys.exit(running.SKIPPED)
    running.main()
