# SPDX-License-Identifier: Apache-2.0
"""The Logs, Traces and API pages in a browser, on the running shop with its orders on events. Skipped where there is no
Chromium. SKERRY_SCREENSHOTS names a folder for pictures of each page."""

import json
import os
import pathlib
import re
import subprocess
import tempfile
import time
import unittest
import urllib.parse
from typing import Any

import chromium
import on_events
import running
from running import wait_until

# A user whose country is not served.
FAR = "u576"
MARKUP = '<img src=x onerror="window.injected=1"><b>bold</b>'
PAGE_LINES = 200
FLOOD_LINES = 20_000
LOWEST_CONTRAST = (running.ROOT / "web/test/page/contrast.ts").read_text().split("`")[1]


class Explore(on_events.WithShop):
    browser: chromium.Browser
    # The service points also prints whatever is appended to this file.
    printed: pathlib.Path
    # The trace and the id of an order that was refused.
    trace: str
    order_id: str

    @classmethod
    def setUpClass(cls) -> None:
        program = chromium.program()
        if program is None:
            raise unittest.SkipTest("there is no Chromium: SKERRY_CHROMIUM, or chromium on the path")
        cls.browser = cls.enterClassContext(chromium.Browser(program))
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        cls.printed, script = folder / "printed", folder / "points.sh"
        cls.printed.touch()
        points = cls.binaries.resolve() / "shop-points"
        script.write_text(f"#!/bin/sh\ntail -n 0 -f '{cls.printed}' &\nexec '{points}' \"$@\"\n")
        script.chmod(0o755)
        cls.PROJECT = on_events.project(folder)
        cls.PROJECT.write_text(cls.PROJECT.read_text().replace("shop-points", str(script)))
        super().setUpClass()
        cls.addClassCleanup(cls.shop.__exit__)
        if b"page is not built" in cls.shop.request("GET", "/", to="dashboard").body:
            raise unittest.SkipTest("the dashboard's page is not built: npm ci && npm run build in web/")
        on_events.wait_for_copies(cls.shop)
        made = cls().order(FAR)
        cls.trace, cls.order_id = made.headers["x-trace-id"], made.json["order_id"]
        wait_until("the order is cancelled", lambda: cls.api(f"/requests/{cls.trace}").get("outcome") == "cancelled")

    @classmethod
    def tearDownClass(cls) -> None:
        """The cleanups stop the shop."""

    @classmethod
    def api(cls, path: str) -> Any:
        return cls.shop.request("GET", "/api" + path, to="dashboard").json

    def open(self, place: str, **parameters: str) -> chromium.Page:
        query = "?" + urllib.parse.urlencode(parameters) if parameters else ""
        page = self.browser.open(f"{self.shop.endpoints['dashboard']}/#/{place}{query}")
        self.addCleanup(page.close)
        # A trace that has not arrived yet is a 404.
        self.addCleanup(lambda: self.assertEqual([problem for problem in page.problems if "404" not in problem], []))
        return page

    def print_lines(self, *lines: str | dict[str, Any]) -> None:
        with self.printed.open("a") as file:
            file.write("".join((line if isinstance(line, str) else json.dumps(line)) + "\n" for line in lines))

    def wait_for_stored(self, text: str) -> None:
        wait_until(f"the line '{text}'", lambda: self.api("/logs?text=" + urllib.parse.quote(text))["lines"])

    def wait_for_messages(self, page: chromium.Page, messages: list[str]) -> None:
        # Lines outside the window have no innerText.
        shown = "[...document.querySelectorAll('.log-message')].map(line => line.textContent)"
        page.wait_for(f"the lines {messages[:3]}", lambda: page.evaluate(shown) == messages)

    def screenshot(self, page: chromium.Page, name: str) -> None:
        if folder := os.environ.get("SKERRY_SCREENSHOTS"):
            page.save_screenshot(f"{folder}/{name}.png")

    def follow_link(self, page: chromium.Page, selector: str) -> None:
        page.tab_to(selector)
        page.press("Enter")

    def test_a_refused_order_is_one_outcome_in_the_list_and_in_the_head(self) -> None:
        page = self.open("traces")
        page.tab_to("input[name=text]")
        page.insert(self.order_id)
        page.press("Enter")
        page.wait_for("only the order", lambda: self.order_id in page.evaluate("location.hash") and
                      page.count(".traces tbody tr") == 1)
        self.assertRegex(page.text(".traces tbody tr"), r"POST /api/orders\s+201\s+cancelled: ADDRESS_NOT_SERVED")
        self.follow_link(page, ".traces .root a")
        page.wait_for_text("cancelled: ADDRESS_NOT_SERVED", ".request-head")
        self.assertIn(self.order_id, page.text(".request-head"))
        self.assertNotRegex(page.text("main"), "Errors|Failed spans")
        self.follow_link(page, '.request-head a[href*="?span="]')
        page.wait_for_text("compensate", ".span-row:has(+ .span-detail)")

    def test_requests_have_their_full_route_and_internal_traces_are_behind_a_switch(self) -> None:
        missing = self.shop.request("POST", "/api/orders/nothing/cancel").headers["x-trace-id"]
        wait_until("the whole trace", lambda: self.api(f"/requests/{missing}").get("spans", 0) >= 3)
        page = self.open("traces", status="4xx", text="url.path=/api/orders/nothing/cancel")
        page.wait_for_text("POST /api/orders/{id}/cancel", ".traces")
        self.assertEqual(page.texts(".traces .code"), ["404"])
        page = self.open("traces", limit="200")
        page.wait_for_text("POST /api/orders", ".traces")
        self.assertNotIn("internal", page.texts(".traces .tag"))
        page.click(".search .check:nth-last-of-type(2) input")
        page.wait_for("internal traces", lambda: "internal" in page.texts(".traces .tag"))

    def test_a_later_cancellation_is_tied_to_its_order(self) -> None:
        made = self.order("u2")
        self.end_of(made.headers["location"], "completed")
        cancel = self.shop.request("POST", made.headers["location"] + "/cancel").headers["x-trace-id"]
        wait_until("the cancellation's trace", lambda: self.api(f"/requests/{cancel}").get("service") == "gateway")
        page = self.open(f"trace/{made.headers['x-trace-id']}")
        self.follow_link(page, f'.request-links a[href="#/trace/{cancel}"]')
        page.wait_for_text("POST /api/orders/{id}/cancel", "h1")
        page.wait_for_text("cancelled on request", ".request-links")

    def test_an_order_id_in_place_of_a_trace_id_leads_to_its_trace(self) -> None:
        page = self.open(f"trace/{self.order_id}")
        page.wait_for_text("This is an order ID")
        self.assertEqual(page.count(f'main a[href="#/trace/{self.trace}"]'), 1)

    def test_the_search_box_finds_a_trace_by_its_own_id_and_those_of_its_order_and_events(self) -> None:
        event = self.api(f"/lineage/{self.trace}")["data"]["events"][0]["id"]
        for kind, text in (("trace", self.trace), ("order", self.order_id), ("trace", event)):
            self.assertIn({"kind": kind, "title": "POST /api/orders", "link": f"#/trace/{self.trace}", "exact": True,
                           "detail": "cancelled: ADDRESS_NOT_SERVED (status 201)"},
                          self.api(f"/search?q={text}")["hits"])

    def test_an_event_has_no_subscriber_or_waits_for_one_that_is_down(self) -> None:
        stopped = self.shop.request("POST", "/api/project/services/logistics/stop", {}, to="dashboard")
        self.assertEqual(stopped.status, 200, stopped.body)
        try:
            wait_until("it has stopped", lambda: self.api("/project/services/logistics")["state"] == "stopped")
            page = self.open(f"trace/{self.order('u3').headers['x-trace-id']}/events")
            waiting = re.compile(r"waiting \d+ s for logistics \(down\)")
            page.wait_for("the wait", lambda: waiting.search(page.text(".lineage .remarks")))
            self.assertIn("no subscriber", page.text(".event-graph"))
            self.screenshot(page, "events")
        finally:
            self.shop.request("POST", "/api/project/services/logistics/start", {}, to="dashboard")
        page.wait_for_text("OrderCompleted", ".event-graph")
        page.wait_for("nothing waits", lambda: "waiting" not in page.text(".lineage"))
        page.wait_for_text("completed", ".request-head")

    def test_lines_link_to_their_span_and_spans_to_their_lines(self) -> None:
        page = self.open("logs", service="order", text=f'"saga cancelled" id={self.order_id}')
        self.wait_for_messages(page, ["saga cancelled"])
        self.follow_link(page, ".log-trace")
        # By keyboard, because the waterfall scrolls to the span a moment after it appears.
        self.follow_link(page, ".span-detail .span-logs")
        page.wait_for_text("saga cancelled", ".log-lines")
        self.assertRegex(page.evaluate("location.hash"), rf"^#/trace/{self.trace}/logs\?span=\w{{16}}$")
        self.print_lines({"msg": "of another span", "trace_id": self.trace, "span_id": "ab" * 8})
        self.wait_for_stored("of another span")
        self.assertNotIn("of another span", page.text(".log-lines"))
        self.follow_link(page, ".other-filters .filter")
        page.wait_for_text("of another span", ".log-lines")

    def test_logs_follow_pause_and_filter(self) -> None:
        page = self.open("logs", text="marker")
        page.wait_for_text("No lines match")
        self.print_lines({"level": "info", "msg": "marker 1", "time": "2000-01-01T00:00:00Z"})
        self.wait_for_messages(page, ["marker 1"])
        self.follow_link(page, ".follow")
        page.wait_for_text("Paused")
        self.print_lines({"level": "error", "msg": "marker 2"})
        # A second tab, which follows, shows that the first had its chance.
        other = self.open("logs", text="marker", level="error", service="points", since="5m")
        self.wait_for_messages(other, ["marker 2"])
        self.print_lines({"level": "fatal", "msg": "marker 3"})
        self.wait_for_messages(other, ["marker 3", "marker 2"])
        self.wait_for_messages(page, ["marker 1"])
        page.press("Enter")
        self.wait_for_messages(page, ["marker 3", "marker 2", "marker 1"])
        page.tab_to(".log-summary")
        page.press("ArrowDown")
        page.press("Enter")
        page.wait_for_text("marker 2", ".log-detail")
        self.assertIn("Paused", page.text(".log-view .toolbar"))
        other.go_to(f"{self.shop.endpoints['dashboard']}/#/logs?text=marker&to=2020-01-01T00:00:00Z")
        other.wait_for_text("No lines match")

    def test_a_flood_neither_fills_the_page_nor_leaves_gaps(self) -> None:
        page = self.open("logs", level="warning", text="flood")
        page.wait_for_text("Following")
        self.print_lines(*(f"WARNING flood {number}" for number in range(FLOOD_LINES)))

        def newest(count: int) -> list[str]:
            return [f"WARNING flood {FLOOD_LINES - 1 - back}" for back in range(count)]

        self.wait_for_messages(page, newest(PAGE_LINES))
        page.wait_for_text("points wrote most of these lines")
        page.click(".more-pages button")
        self.wait_for_messages(page, newest(2 * PAGE_LINES))
        page.click(".flood a")
        page.wait_for("the flood is hidden", lambda: "without points" in page.text("main") and
                      page.count(".log-lines, .empty") and "WARNING flood" not in page.text("main"))

    def test_markup_from_services_stays_text(self) -> None:
        trace = "cd" * 16
        self.print_lines({"msg": MARKUP, MARKUP: MARKUP, "trace_id": trace})
        attributes = [{"key": key, "value": {"stringValue": MARKUP}}
                      for key in ("service.name", "skerry.outcome", "skerry.outcome.reason", "order.id", "url.path")]
        span = {"traceId": trace, "spanId": "cd" * 8, "name": MARKUP, "kind": 2, "attributes": attributes,
                "startTimeUnixNano": str(time.time_ns()), "status": {"code": 2, "message": MARKUP}}
        export = {"resourceSpans": [{"resource": {"attributes": attributes}, "scopeSpans": [{"spans": [span]}]}]}
        self.assertEqual(self.shop.request("POST", "/v1/traces", export, to="otlp_http").status, 200)

        def expect_text(page: chromium.Page, place: str) -> None:
            page.wait_for_text("<b>bold<", place)
            self.assertEqual((page.count("main img, main b"), page.evaluate("window.injected")), (0, None))

        page = self.open("logs", text="onerror")
        self.follow_link(page, ".log-summary")
        expect_text(page, ".log-detail")
        expect_text(self.open("traces", text="onerror"), ".traces")
        expect_text(self.open(f"trace/{trace}"), ".request-head")
        page = self.open("api", operation="GET /api/users/{user_id}")
        page.click("input[data-parameter]")
        page.insert("<b>bold<b>")
        page.press("Enter")
        expect_text(page, ".response-body")

    def test_a_call_is_tried_by_keyboard_copied_as_curl_logged_and_traced(self) -> None:
        page = self.open("api")
        self.follow_link(page, '.operations a[href$="GET+%2Fapi%2Fusers%2F%7Buser_id%7D"]')
        page.wait_for_text("GET /api/users/{user_id}", ".operation-panel")
        self.assertIn("age integer (int", page.text(".schemas"))
        page.tab_to("input[data-parameter]")
        page.press("Enter")
        page.wait_for_text("Enter a value for user_id")
        page.insert("u1")
        page.press("Enter")
        page.wait_for_text('"user_id": "u1"', ".response-body")
        by_curl = subprocess.run(["sh", "-c", page.text(".command")], capture_output=True, text=True, check=True,
                                 timeout=running.LIMIT_SECONDS, env={"PATH": os.environ["PATH"]})
        self.assertIn('"user_id":"u1"', by_curl.stdout)
        changes = [change["what"] for change in self.api("/changes")["changes"]]
        self.assertIn("called GET /api/users/u1 on gateway: status 200", changes)
        self.follow_link(page, ".trial-response a")
        page.wait_for_text("status 200", ".request-head")

    def test_a_grpc_method_of_an_instance_is_called_with_its_sample_body(self) -> None:
        paths = self.api("/catalog/inventory")["document"]["paths"]
        method = next(path for path in paths if re.fullmatch(r"/shop\..*/GetProduct", path))
        second = sorted(self.shop.instances("inventory"))[1]
        page = self.open("api", service="inventory", instance=second, operation=f"POST {method}")
        page.wait_for_text('"sku": "string"', ".command")
        page.click(".trial .primary")
        page.wait_for_text("NOT_FOUND", ".response-body")
        self.assertIn(f"on {second}: status 404", self.api("/changes")["changes"][0]["what"])

    def test_each_page_fits_and_is_readable_on_desktop_and_phone_in_light_and_dark(self) -> None:
        views = {"logs": ("logs?hide=points", ".log-line"), "traces": ("traces", ".traces"),
                 "trace": (f"trace/{self.trace}", ".request-head"),
                 "trace-logs": (f"trace/{self.trace}/logs", ".log-line"),
                 "api": ("api?service=order&operation=POST+/shop.OrderService/CreateOrder", ".schemas")}
        for name, (place, ready) in views.items():
            page = self.open(place)
            page.wait_for(ready, lambda page=page, ready=ready: page.count(ready))
            for phone, dark in ((False, False), (False, True), (True, True), (True, False)):
                with self.subTest(name, phone=phone, dark=dark):
                    page.emulate(phone=phone, dark=dark)
                    self.assertTrue(page.evaluate("document.documentElement.scrollWidth <= innerWidth"))
                    where, contrast = page.evaluate(LOWEST_CONTRAST)
                    self.assertGreaterEqual(contrast, 4.5, where)
                    self.screenshot(page, f"{name}-{'phone' if phone else 'desktop'}-{'dark' if dark else 'light'}")
            if name == "traces":
                self.assertTrue(page.evaluate("""[...document.querySelectorAll(".traces :is(.code, .ending, .length)")]
                    .every(cell => cell.offsetParent && cell.getBoundingClientRect().right <= innerWidth)"""))


if __name__ == "__main__":
    running.main()
