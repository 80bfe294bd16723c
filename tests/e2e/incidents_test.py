# SPDX-License-Identifier: Apache-2.0
"""Five incidents in the shop. In Chromium, each leads from the first page to its cause in at most four clicks, after
it has ended and the platform has restarted. With SKERRY_SCREENSHOTS, pictures of the pages go into that directory."""

import contextlib
import json
import resource
import sqlite3
import time

import chromium
from dashboard_test import InChromium
from running import EndToEnd, Running, main, wait_until

SHOP = ["user", "inventory", "payment", "points", "logistics", "order"]
WATCHED = {"slo": {"latency": "250ms", "latency_target": 90}, "env": {"SKERRY_SLOW_QUERY": "200ms"}}
# Seconds instead of hours, so that an incident raises its alert at once.
WINDOWS = {"rate_window": "3s", "min_requests": 2, "min_bad_requests": 2,
           "windows": [{"long": "10s", "short": "3s", "factor": 2, "for": "1s"}]}
PROJECT = {
    "gateway": {"routes": [{"path_prefix": f"/api/{path}", "service": service}
                           for path, service in [("orders", "order"), ("reviews", "reviews")]]},
    "services": [{"name": name, "program": f"shop-{name}"} | (WATCHED if name in ("payment", "logistics") else {})
                 for name in SHOP] + [{"name": "reviews", "program": "e2e-reviews"}],
    "telemetry": {"alerts": {"evaluation_interval": "500ms", "generated_rules": WINDOWS},
                  "profiles": {"enabled": True, "interval": "2s", "cpu_rate": 100}}}
# Each payment now counts up to the number in `effort`.
SLOW_TRIGGER = """
    create table effort as select 50000 as steps;
    create view numbers as
        with recursive n(i) as (select 1 union all select i + 1 from n limit (select steps from effort))
        select i from n;
    create trigger audit after insert on payments begin select count(*) from numbers; end"""
# Well above the objective, and well below the timeout of an order's calls, whose retries would pile up.
SLOW_ORDER_SECONDS = 0.5
MAX_CLICKS = 4


class Incidents(InChromium):
    @classmethod
    def setUpClass(cls) -> None:
        resource.setrlimit(resource.RLIMIT_CORE, (0, resource.getrlimit(resource.RLIMIT_CORE)[1]))
        cls.start(PROJECT)
        cls.good_trace = wait_until("an order in good times",
                                    lambda: (answer := cls.order()).status == 201 and answer.headers["x-trace-id"])
        cls.slow_down_a_query()
        cls.misconfigure()
        cls.burn_and_leak()
        cls.dev.request("GET", "/api/reviews/stars/six")
        wait_until("the crash", lambda: cls.api("timeline?kind=crash")["entries"])
        wait_until("the alerts end", lambda: all(one["state"] == "resolved" for one in cls.api("alerts")["alerts"]))
        cls.dev.stop()
        restarted = Running(cls.folder / "skerry.yaml", EndToEnd.binaries.resolve(), data=cls.dev.data)
        cls.dev = cls.enterClassContext(restarted)

    @classmethod
    def api(cls, path: str):
        return cls.dev.request("GET", f"/api/{path}", to="dashboard").json

    @classmethod
    def order(cls):
        return cls.dev.request("POST", "/api/orders", {"user_id": "u1", "items": [{"sku": "SKU-1929", "quantity": 1}]})

    @classmethod
    def is_slow(cls, service: str) -> bool:
        return any(one["name"] == "ServiceSlow" and one["state"] not in ("pending", "resolved")
                   for one in cls.api(f"alerts?service={service}")["alerts"])

    @classmethod
    def slow_down_a_query(cls) -> None:
        with contextlib.closing(sqlite3.connect(cls.dev.data / "services/payment/payment.db", timeout=60)) as database:
            database.executescript(SLOW_TRIGGER)

            def order_slowly() -> bool:
                """Steers the effort, because machines and their load differ by far more than those margins."""
                begun = time.monotonic()
                answer = cls.order()
                factor = 0.25 if answer.status != 201 else 2 if time.monotonic() - begun < SLOW_ORDER_SECONDS else 1.15
                database.executescript(f"update effort set steps = max(cast(steps * {factor} as integer), 10000)")
                cls.slow_trace = answer.headers["x-trace-id"]
                return answer.status == 201

            wait_until("payment is slow", lambda: order_slowly() and cls.is_slow("payment") and "insert into payments"
                       in str(cls.api("performance/statements?service=payment")), interval=0.2)
            database.executescript("drop trigger audit")

    @classmethod
    def misconfigure(cls) -> None:
        cls.dev.configure("logistics", {"processing_time_ms": 600})
        wait_until("logistics is slow", lambda: cls.order() and cls.is_slow("logistics"), interval=0.2)
        cls.dev.configure("logistics", {})

    @classmethod
    def burn_and_leak(cls) -> None:
        [cls.leaking_instance] = cls.dev.instances("reviews")
        for _ in range(30):
            assert cls.dev.request("GET", "/api/reviews/thumbnail").status == 200
        wait_until("a stored heap profile", lambda: "remember_thumbnail" in str(cls.profile("heap")), interval=0.2)

        def has_burnt_a_second() -> bool:
            """The page lists five functions, and under a sanitizer more than five outweigh a single request."""
            assert cls.dev.request("GET", "/api/reviews/similar").status == 200
            return any(one["name"] == "reviews::rank_by_similarity" and one["self"] >= 1e9
                       for one in cls.profile("cpu")["top"])

        wait_until("a stored CPU profile", has_burnt_a_second)

    @classmethod
    def profile(cls, kind: str):
        return cls.api(f"profiles?service=reviews&format=top&kind={kind}")

    def follow(self, *links: tuple[str, str]) -> chromium.Page:
        """From the first page, clicks the link with each text, in the part of the page with that title."""
        self.assertLessEqual(len(links), MAX_CLICKS)
        page = self.open()
        for title, text in links:
            click = f"""(link => (link?.click(), !!link))([...document.querySelectorAll(".card")]
                .filter(card => card.querySelector("h2")?.innerText.includes({json.dumps(title)}))
                .flatMap(card => [...card.querySelectorAll("a")])
                .find(link => (link.closest(".recent li") ?? link).innerText?.replace(/\\s+/g, " ")
                    .includes({json.dumps(text)})))"""
            page.wait_for(f"the link {text} under {title}", lambda click=click: page.evaluate(click))
        return page

    def assert_shows(self, page: chromium.Page, cause: str, name: str) -> None:
        page.wait_for_text(cause, "main")
        page.wait_for("it has loaded", lambda: not page.count(".loading, .chart-box:empty"))
        self.assert_usable(page, name)
        self.assertEqual(page.problems, [])

    def test_the_first_page_lists_what_happened(self) -> None:
        self.assert_shows(self.follow(), "public/shop/logistics has changed", "incidents-overview")

    def test_the_instances_from_before_the_restart_no_longer_count(self) -> None:
        wait_until("only the running instance", lambda: list(self.dev.instances("payment")) == [
            one["instance"] for one in self.api("performance/resources?service=payment")["instances"]])

    def test_a_slow_query(self) -> None:
        self.assert_shows(self.follow(("Alerts", "ServiceSlow payment")), "insert into payments", "incidents-alert")

    def test_a_bad_configuration(self) -> None:
        page = self.follow(("Alerts", "ServiceSlow logistics"))
        page.wait_for("the change is marked", lambda: page.count('.chart-mark a[title*="public/shop/logistics"]'))
        page = self.follow(("Alerts", "ServiceSlow logistics"), ("ServiceSlow", "Service"))
        self.assert_shows(page, "public/shop/logistics has changed", "incidents-service")

    def test_a_crash_on_one_input(self) -> None:
        page = self.follow(("What changed", "in reviews::parse_stars at"), ("The latest crash", "Open the trace"))
        self.assert_shows(page, "/api/reviews/stars/six", "incidents-trace")
        page = self.follow(("What changed", "reviews::parse_stars"))
        self.assert_shows(page, "fatal signal SIGABRT", "incidents-crash")

    def test_a_handler_that_burns_processor_time(self) -> None:
        page = self.follow(("Processor", "reviews"), ("Processor", "Processor profile"))
        self.assert_shows(page, "reviews::rank_by_similarity", "incidents-processor")

    def test_a_leak(self) -> None:
        page = self.follow(("Memory", "reviews"), ("Memory", self.leaking_instance))
        self.assert_shows(page, "reviews::remember_thumbnail", "incidents-heap")

    def test_two_traces_side_by_side_name_the_span_that_differs(self) -> None:
        page = self.open(f"#/trace/{self.slow_trace}")
        page.click('a[href^="#/compare/"]')
        page.click(f'a[href^="#/compare/{self.good_trace}"]')
        self.assert_shows(page, "in the own time of", "incidents-compare")
        self.assertGreater(page.count(".compare-bar"), 16)

    def test_a_copy_of_a_protobuf_event_is_published(self) -> None:
        topic = "/api/events/topics/shop.users/messages"
        first = wait_until("a message as JSON", lambda: [one for one in self.api(topic[5:] + "?limit=1")["messages"]
                                                         if one["data"]["format"] == "protobuf"])[0]
        copy = {"type": first["attributes"]["type"], "source": "user", "format": "protobuf", "key": first["key"]}
        sent = self.dev.request("POST", topic, copy | {"data": first["data"]["text"]}, to="dashboard").json
        [found] = self.api(f"{topic[5:]}?text={sent['trace_id']}")["messages"]
        self.assertEqual((found["data"], found["offset"]), (first["data"], sent["offset"]))
        refused = self.dev.request("POST", topic, copy | {"data": '{"nonesuch": 1}'}, to="dashboard")
        self.assertEqual(refused.status, 400, refused.body)


if __name__ == "__main__":
    main()
