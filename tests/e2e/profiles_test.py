# SPDX-License-Identifier: Apache-2.0
"""Profiles from the outside: a service's admin port, the collector, the dashboard, `skerry ctl` and `skerry mcp`."""

import gzip
import http.client
import json
import os
import pathlib
import subprocess
import tempfile
import unittest
import urllib.parse

import chromium
import running
from hungry_service import SANITIZED_NOTE, pricing, start_hungry
from running import LIMIT_SECONDS, EndToEnd, Running, wait_until
from standalone import Standalone, binary

MIB = 1 << 20
PROJECT = """
telemetry: {profiles: {enabled: true, interval: 1s, cpu_rate: 100}}
gateway: {routes: [{path_prefix: /prices, service: hungry}, {path_prefix: /visits, service: hungry}]}
services:
  - {name: hungry, program: e2e-hungry, version: "@", env: {HUNGRY_RELEASE: "@"}}
"""


def source_line(function):
    lines = (running.ROOT / "tests/e2e/hungry/main.cc").read_text().splitlines()
    return next(number for number, line in enumerate(lines, 1) if f" {function}(" in line)


class WithoutRegistry(Standalone):
    def test_a_collector_refuses_profiles_that_it_cannot_take(self):
        (self.folder / "skerry.yaml").write_text("telemetry: {profiles: {enabled: true}}")
        anywhere = "127.0.0.1:0"
        collector = self.start(binary("skerry"), "collector", str(self.folder / "skerry.yaml"), "--data",
                               str(self.folder / "data"), "--listen", anywhere, "--listen-http", anywhere,
                               "--listen-query", anywhere)
        self.assertNotEqual(collector.wait(), 0)
        self.assertIn("start it with --etcd URL", collector.output())


class AdminPort(Standalone):
    def test_profiles_are_served_only_there_and_refuse_bad_parameters(self):
        service = start_hungry(self)
        self.assertIn(b"/debug/pprof/heap", running.request(service.admin, "GET", "/debug/pprof/").body)
        self.assertEqual(service.get("/debug/pprof/heap").status, 404)
        for query in ("profile?seconds=0", "profile?seconds=601", "profile?hz=x", "heap?seconds=-1"):
            answer = running.request(service.admin, "GET", "/debug/pprof/" + query)
            self.assertEqual(answer.status, 400, query)
            self.assertIn("expected a whole number", answer.error["message"])

    def test_a_profile_in_progress_ends_with_its_client_or_its_service(self):
        service = start_hungry(self)

        def begin():
            connection = http.client.HTTPConnection(urllib.parse.urlsplit(service.admin).netloc, timeout=LIMIT_SECONDS)
            self.addCleanup(connection.close)
            connection.request("GET", "/debug/pprof/profile?seconds=600")
            return connection, connection.getresponse()

        taking = [begin() for _ in range(5)]
        self.assertEqual([response.status for _, response in taking], [200, 200, 200, 200, 429])
        for closable in taking[0]:
            closable.close()
        wait_until("the abandoned profile has ended", lambda: begin()[1].status == 200)
        self.assertEqual(service.stop(), 0)
        self.assertEqual(taking[1][1].read(), b"")

    def test_heap_sampling_can_be_switched_off(self):
        for value, advice in (("off", "restart the program without it"), ("often", "a number of bytes")):
            answer = running.request(start_hungry(self, SKERRY_HEAP_SAMPLING=value).admin, "GET", "/debug/pprof/heap")
            self.assertIn(advice, answer.error["message"])

    def test_a_program_keeps_its_own_operator_new(self):
        if not pathlib.Path(binary("e2e-hungry-allocator")).exists():
            return  # a sanitizer has its own
        service = start_hungry(self, "e2e-hungry-allocator")
        self.assertEqual(running.request(service.url, "POST", "/visits").status, 200)
        profile = gzip.decompress(running.request(service.admin, "GET", "/debug/pprof/heap").body)
        self.assertIn(b"remember_visit", profile)
        self.assertEqual(service.stop(), 0)


class System(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))

    def start(self, release, text=PROJECT, **options):
        (self.folder / "skerry.yaml").write_text(text.replace("@", release))
        self.system = Running(self.folder / "skerry.yaml", EndToEnd.binaries, data=self.folder / "data", **options)
        return self.system

    def stored(self, query):
        answer = self.system.request("GET", "/api/profiles?service=hungry&" + query, to="dashboard")
        self.assertEqual(answer.status, 200, answer.body)
        return answer.json

    def is_sanitized(self):
        return any(SANITIZED_NOTE in note for note in self.stored("kind=heap")["notes"])

    def skerry(self, *words, text=None):
        return subprocess.run([binary("skerry"), *words, "--data", self.folder / "data"], input=text, text=True,
                              capture_output=True, timeout=LIMIT_SECONDS, env=running.clean_environment(), check=False)

    def record_pricing(self, release):
        query = urllib.parse.urlencode({"version": release, "route": "GET /prices/{cart}"})
        with pricing(self.system.endpoints["gateway"]):
            wait_until("half a second of pricing is stored", lambda: self.stored(query)["total"] > 5e8)
        return self.stored(query)


class Platform(System):
    def test_stored_profiles_show_the_slow_function_the_leak_and_what_a_release_changed(self):
        with self.start("1") as system:
            slowest = self.record_pricing("1")["top"][0]
            self.assertRegex(slowest["name"], "apply_discounts$")
            self.assertRegex(slowest["file"], "hungry/main.cc$")
            self.assertEqual(slowest["line"], source_line("apply_discounts") + 1)
            self.assertEqual(slowest["callers"][:2], ["hungry::price_cart", "hungry::get_price"])
            if not self.is_sanitized():
                for _ in range(4):
                    system.request("POST", "/visits")
                for kind in ("heap", "allocs"):
                    wait_until("the leak is stored", lambda kind=kind: self.stored(f"kind={kind}")["total"] >= 24 * MIB)
                    leak = self.stored(f"kind={kind}")["top"][0]
                    self.assertRegex(leak["name"], "remember_visit$")
                    self.assertEqual(leak["route"], "POST /visits")
            listed = system.request("GET", "/api/profiles/services", to="dashboard").json
            self.assertEqual(listed, {"services": ["gateway", "hungry"], "continuous": True})

        with self.start("2"):
            self.assertEqual(self.record_pricing("2")["versions"], ["1", "2"])
            changes = self.skerry("ctl", "profile", "hungry", "--release", "2", "--base-release", "1")
            self.assertRegex(changes.stdout, r"\n[\d.]+ s +\+[\d.]+ s .*convert_currency +main.cc:\d+ +GET /prices/")

    def test_an_instance_is_profiled_on_demand_without_the_setting(self):
        with self.start("1", PROJECT.replace("enabled: true", "enabled: false")) as system:
            with pricing(system.endpoints["gateway"]):
                wait_until("ctl shows the slow function", lambda: "apply_discounts" in self.skerry(
                    "ctl", "profile", "hungry", "--seconds", "1", "--limit", "1").stdout)
            call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call",
                    "params": {"name": "profile_service", "arguments": {"service": "gateway", "kind": "heap"}}}
            result = json.loads(self.skerry("mcp", text=json.dumps(call) + "\n").stdout)["result"]
            taken = json.loads(result["content"][0]["text"])
            self.assertEqual((taken["kind"], taken["unit"]), ("heap", "bytes"))
            again = system.request("GET", f"/api/profiles/live?id={taken['id']}", to="dashboard").json
            self.assertEqual(again["total"], taken["total"])

            file = self.folder / "heap.pb.gz"
            self.assertEqual(self.skerry("ctl", "profile", "hungry", "heap", "-o", file).returncode, 0)
            self.assertIn(b"inuse_space", gzip.decompress(file.read_bytes()))
            self.assertIn("telemetry.profiles.enabled", self.skerry("ctl", "profile", "hungry", "--since", "1h").stdout)
            self.assertIn("no instance of nobody", self.skerry("ctl", "profile", "nobody").stderr)
            self.assertEqual(self.skerry("ctl", "profile", "hungry", "--seconds", "51").returncode, 2)
            self.assertFalse(list((self.folder / "data").rglob("*.profiles")))

    def test_profiles_need_the_tokens(self):
        token = "0123456789abcdef0123456789abcdef"
        with self.start("1", environment={"SKERRY_DASHBOARD_TOKEN": token, "SKERRY_QUERY_TOKEN": token}) as system:
            for port, path in (("dashboard", "/api/profiles?service=hungry"), ("dashboard", "/api/profiles/services"),
                               ("dashboard", "/api/profiles/live?service=hungry&kind=heap"),
                               ("trace_query", "/api/profiles?service=hungry")):
                self.assertEqual(system.request("GET", path, to=port).status, 401, path)
                signed = system.request("GET", path, headers={"authorization": "Bearer " + token}, to=port)
                self.assertEqual(signed.status, 200, path)


class Page(System):
    def test_the_page_shows_zooms_and_compares_profiles(self):
        program = chromium.program()
        if program is None:
            self.skipTest("there is no Chromium: SKERRY_CHROMIUM, or chromium on the path")
        with self.start("1") as system:
            if b"page is not built" in system.request("GET", "/", to="dashboard").body:
                self.skipTest("the dashboard's page is not built: npm ci && npm run build in web/")
            self.record_pricing("1")
        with self.start("<b>2") as system, chromium.Browser(program) as browser:
            self.record_pricing("<b>2")
            page = browser.open(system.endpoints["dashboard"] + "/#/profiles?service=hungry&kind=cpu")
            page.wait_for_text("GET /prices/{cart}", "tbody")
            self.assertIn("<b>2", page.texts("option"))
            self.keep_picture(page, "profiles")

            box = '.flame [aria-label*="apply_discounts"]'
            page.click(box)
            page.wait_for("the box has the whole width", lambda: page.evaluate(
                f"document.querySelector('{box}').style.width") == "100%")
            page.press("ArrowUp")
            page.wait_for_text("hungry::price_cart", ".flame-detail")
            page.press("Escape")
            page.wait_for_text("convert_currency", ".flame")
            page.click(".profile input[type=search]")
            page.insert("currency")
            page.wait_for("one function is marked", lambda: page.texts(".flame-match") == page.texts(
                '.flame [aria-label*="convert_currency"]') and page.count("tbody tr") == 1)

            page.go_to(system.endpoints["dashboard"] + "/#/profiles?service=hungry&version=%3Cb%3E2&base_version=1")
            page.wait_for_text("Largest changes")
            # The first requests run before the route moves to a spare worker. If sampled, they add a box.
            added = '[aria-label*="convert_currency"]'
            self.assertIn(page.count(".flame " + added), (1, 2))
            self.assertEqual(page.count(".flame-more-2" + added), page.count(".flame " + added))
            self.keep_picture(page, "profiles-compared")

            page.go_to(system.endpoints["dashboard"] + "/#/profiles?service=gateway&kind=heap")
            page.wait_for_text("in use", ".totals")
            page.click(".profile-now button")
            page.wait_for_text("taken from", ".totals")
            self.keep_picture(page, "profiles-taken")
            sample_type = b"inuse_space"
            if self.is_sanitized():  # the gateway's heap is then empty, which leaves nothing to download
                sample_type = b"nanoseconds"
                page.go_to(system.endpoints["dashboard"] + "/#/profiles?service=hungry&kind=cpu")
                page.wait_for_text("Download as pprof")
            link = page.evaluate("document.querySelector('a[download]').getAttribute('href')")
            self.assertIn(sample_type, gzip.decompress(system.request("GET", link, to="dashboard").body))
            self.assertEqual(page.problems, [])

    def keep_picture(self, page, name):
        for phone, dark in ((True, True), (False, True), (False, False)):
            page.emulate(phone=phone, dark=dark)
            self.assertTrue(page.evaluate("document.documentElement.scrollWidth <= innerWidth"), name)
            if folder := os.environ.get("SKERRY_SCREENSHOTS"):
                page.save_screenshot(pathlib.Path(folder, f"{name}{'-phone' * phone}{'-dark' * dark}.png"))


if __name__ == "__main__":
    running.main()
