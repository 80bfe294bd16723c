# SPDX-License-Identifier: Apache-2.0
"""The whole dashboard in Chromium, on a system in which many things are wrong at once. With SKERRY_SCREENSHOTS, a
picture of every page goes into that directory."""

import json
import os
import pathlib
import signal
import tempfile
import unittest
import urllib.parse

import chromium
from console import QUICK_TELEMETRY, Json, ctl, export_calls
from running import ROOT, EndToEnd, Running, main, request, resume, suspend, wait_until
from standalone import Program, binary
from supervision import app

# Becomes an element if any page treats it as HTML.
MARKUP = "<img class=injected src=x>"
QUICK_CHECK = {"kind": "http", "path": "/health", "interval_ms": 200, "timeout_ms": 1000, "failures": 2}
FLOOD_LINES = 30_000
LOWEST_CONTRAST = (ROOT / "web/test/page/contrast.ts").read_text().split("`")[1]
UNNAMED_CONTROLS = """[...document.querySelectorAll("a[href], button, input, select, textarea")]
    .filter(e => !(e.textContent.trim() || e.ariaLabel || e.title || e.labels?.length)).map(e => e.outerHTML)"""


def quoted(text: str) -> str:
    return urllib.parse.quote(text, safe="")


class InChromium(unittest.TestCase):
    """One `skerry dev` and one browser for all tests of a class."""

    browser: chromium.Browser
    folder: pathlib.Path
    dev: Running

    @classmethod
    def start(cls, project: Json, files: dict[str, str] | None = None, **variables: str) -> None:
        program = chromium.program()
        if program is None:
            raise unittest.SkipTest("there is no Chromium: SKERRY_CHROMIUM, or chromium on the path")
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        telemetry = QUICK_TELEMETRY | project.get("telemetry", {})
        for name, text in {"skerry.yaml": json.dumps(project | {"telemetry": telemetry}), **(files or {})}.items():
            (cls.folder / name).write_text(text)
        cls.dev = cls.enterClassContext(Running(cls.folder / "skerry.yaml", EndToEnd.binaries.resolve(),
                                                environment=variables))
        if b"page is not built" in cls.dev.request("GET", "/", to="dashboard").body:
            raise unittest.SkipTest("the dashboard's page is not built: npm ci && npm run build in web/")
        cls.browser = cls.enterClassContext(chromium.Browser(program))

    def open(self, place: str = "") -> chromium.Page:
        page = self.browser.open(f"{self.dev.endpoints['dashboard']}/{place}")
        self.addCleanup(page.close)
        return page

    def photograph(self, page: chromium.Page, name: str) -> None:
        if folder := os.environ.get("SKERRY_SCREENSHOTS"):
            page.save_screenshot(pathlib.Path(folder) / f"{name}.png", whole=True)

    def assert_usable(self, page: chromium.Page, name: str) -> None:
        for phone, dark in (False, True), (True, True), (True, False), (False, False):
            page.emulate(phone=phone, dark=dark)
            self.photograph(page, f"{name}-{'phone' if phone else 'desktop'}-{'dark' if dark else 'light'}")
            if phone == dark:
                where, contrast = page.evaluate(LOWEST_CONTRAST)
                self.assertGreaterEqual(contrast, 4.5, where)
            self.assertLessEqual(page.evaluate("document.documentElement.scrollWidth - innerWidth"), 0, "too wide")
        self.assertEqual(page.count(".injected"), 0)
        self.assertEqual(page.count("h1"), 1)
        self.assertEqual(page.evaluate(UNNAMED_CONTROLS), [])


class ManyFaults(InChromium):
    @classmethod
    def setUpClass(cls) -> None:
        flood = f"seq -f 'line %g {MARKUP}' {FLOOD_LINES}; exec sleep 600"
        # The faults must last for all tests, so the supervisor may not replace the processes that hang.
        services = [app("crasher"), app("sleeper", unresponsive_timeout=0),
                    app("freezer", health_check=QUICK_CHECK, unresponsive_timeout=0),
                    {"name": "flooder", "command": flood, "health_check": "none"},
                    {"name": "clinic", "program": "e2e-clinic"}]
        cls.start({"gateway": {"routes": [{"path_prefix": "/api", "service": "clinic"}]}, "services": services})
        lazy = Program([binary("e2e-lazy")], cls.folder / "lazy.log", {"SKERRY_ETCD": cls.dev.endpoints["etcd"]})
        cls.addClassCleanup(lazy.close)
        for flag in "crasher.crash", "sleeper.hang":
            (cls.folder / flag).touch()
        os.kill(cls.pid_of("crasher"), signal.SIGKILL)
        cls.dev.request("POST", "/api/project/services/sleeper/stop", {}, to="dashboard")
        wait_until("it has stopped", lambda: cls.api("/api/project/services/sleeper")["state"] == "stopped")
        cls.dev.request("POST", "/api/project/services/sleeper/start", {}, to="dashboard")
        frozen = cls.pid_of("freezer")
        suspend(frozen)
        cls.addClassCleanup(resume, frozen)
        for path in "/api/events/", "/api/sagas/":
            wait_until(path, lambda path=path: cls.dev.request("POST", path + quoted(MARKUP)).status == 202)
        alert = {"labels": {"alertname": "DiskFull"},
                 "annotations": {"summary": "The disk is full", "description": MARKUP}}
        assert cls.dev.request("POST", "/api/v2/alerts", [alert], to="trace_query").status == 200
        (cls.folder / "document.json").write_text(json.dumps({"motto": MARKUP}))
        ctl("config", "put", "public/test/mottos", str(cls.folder / "document.json"),
            "--etcd", cls.dev.endpoints["etcd"])
        cls.dev.request("POST", "/api/project/services/nobody/stop", {}, {"x-skerry-actor": quoted(MARKUP)},
                        to="dashboard")
        wait_until("lazy is scraped", lambda: cls.api("/api/v1/query?query=up%7Bjob=%22lazy%22%7D")["data"]["result"])
        lazy.stop()

    def setUp(self) -> None:
        # Failed requests are a problem for one minute.
        self.trace = export_calls(self.dev, ["till", MARKUP, "till", "bank"], f"POST /{MARKUP}",
                                  error=f"locked {MARKUP}")

    @classmethod
    def api(cls, path: str) -> Json:
        return dict(cls.dev.request("GET", path, to="dashboard").json)

    @classmethod
    def pid_of(cls, service: str) -> int:
        return int(cls.api(f"/api/project/services/{service}")["instances"][0]["pid"])

    def link_of_problem(self, page: chromium.Page, title: str) -> str:
        """The selector of the problem's link, once the first page lists it."""
        page.wait_for("problems", lambda: page.count(".problems li"))
        selector = f'.problems a[aria-label*="{title}"]'

        def is_listed() -> bool:
            if page.count('.more[aria-expanded="false"]'):
                page.click('.more[aria-expanded="false"]')
            return page.count(selector) == 1

        page.wait_for(title, is_listed)
        return selector

    def test_the_cause_of_each_fault_is_at_most_three_clicks_away(self) -> None:
        """One click follows the link, and another may be needed to show more problems."""
        page = self.open()
        for title, cause in [("of till fails", f"locked {MARKUP}"),
                             ("crasher is in a crash loop", "error: the disk is on fire"),
                             ("freezer does not respond", "is suspended by a signal"),
                             ("dead letter", "the clinic is ill"),
                             ("is stuck in clinic", "the clinic is ill"),
                             ("The disk is full", MARKUP),
                             ("sleeper", "<b>connecting</b> to the database"),
                             ("lazy has disappeared", "lazy")]:
            # The rows move as problems come and go, so the link is found and clicked in one step.
            click = f"(link => (link?.click(), !!link))(document.querySelector('{self.link_of_problem(page, title)}'))"
            page.wait_for(f"the link of {title}", lambda click=click: page.evaluate(click))
            page.wait_for("another page", lambda: not page.count(".problems"))
            page.wait_for_text(cause, "main")
            page.click(".brand")
        self.link_of_problem(page, "crasher")
        self.assertRegex(page.text("h1"), r"^\d+ problems$")
        ranks = [["critical", "error", "warning"].index(text.split(":")[0]) for text in page.texts(".problems .status")]
        self.assertEqual(ranks, sorted(ranks))
        self.assertEqual(page.problems, [])

    def test_every_page_fits_is_readable_and_shows_markup_as_text(self) -> None:
        page = self.open()
        for name, place, text in [("overview", "", f"locked {MARKUP}"),
                                  ("services", "services", "crasher"),
                                  ("service", "services/flooder", f"line {FLOOD_LINES} {MARKUP}"),
                                  ("logs", "logs?service=flooder", MARKUP),
                                  ("traces", "traces", MARKUP),
                                  ("trace", f"trace/{self.trace}", MARKUP),
                                  ("events", "events", "clinic.events"),
                                  ("topic", "events/topics/clinic.events", MARKUP),
                                  ("group", "events/groups/clinic", "clinic.events"),
                                  ("letters", "events/dead-letters/clinic.events/clinic", MARKUP),
                                  ("queues", "queues", "Queues"),
                                  ("sagas", "sagas", MARKUP),
                                  ("saga", f"sagas/clinic/{quoted(MARKUP)}", "the clinic is ill"),
                                  ("jobs", "jobs", "No running service has recurring jobs"),
                                  ("documents", "config", "mottos"),
                                  ("document", "config/public/test/mottos", MARKUP),
                                  ("gateway", "gateway", "/api"),
                                  ("api", "api", "gateway"),
                                  ("changes", "changes", MARKUP),
                                  ("alerts", "alerts", MARKUP),
                                  ("silences", "alerts?view=silences", "No silences"),
                                  ("objectives", "alerts?view=objectives", "No service has objectives"),
                                  ("metrics", "metrics?metric=traces_spanmetrics_calls_total&by=service", MARKUP),
                                  ("promql", "metrics?query=up", "clinic"),
                                  ("profiles", "profiles?service=clinic", "No profile yet"),
                                  ("boards", "boards", "No boards yet"),
                                  ("compare", f"compare/{self.trace}/{self.trace}", MARKUP),
                                  ("search", f"search?q={quoted(MARKUP + '?')}", "Nothing found")]:
            with self.subTest(name):
                page.evaluate(f"new Promise(done => {{ location.hash = {json.dumps('#/' + place)}; "
                              "setTimeout(() => requestAnimationFrame(done)); })")
                page.wait_for_text(text, "main")
                page.wait_for("it has loaded", lambda: not page.count(".loading"))
                self.assert_usable(page, name)
        self.assertEqual(page.problems, [])

    def test_the_page_of_a_group_has_its_lag_and_its_last_error(self) -> None:
        page = self.open("#/events/groups/clinic")
        page.wait_for_text("the clinic is ill", ".group-error .failure")
        page.wait_for_text("dead letter", ".group-error")
        page.wait_for("the lag", lambda: any("clinic.events" in text for text in page.texts(".chart-series")))
        self.assert_usable(page, "group-error")
        page.click('.group-error a[href^="#/trace/"]')
        page.wait_for_text("process clinic.events", ".span-row.open")

    def test_the_keyboard_alone_leads_from_a_problem_to_a_change(self) -> None:
        page = self.open()
        page.tab_to('.problems a[aria-label*="crasher"]')
        page.press("Enter")
        page.tab_to('main button[aria-label="Restart crasher"]')
        page.press("Enter")
        page.tab_to('dialog button[type="submit"]')
        page.press("Enter")
        page.wait_for("the dialog closes", lambda: not page.count("dialog"))
        self.assertEqual(page.evaluate("document.activeElement.ariaLabel"), "Restart crasher")
        page.tab_to('.top a[href="#/changes"]')
        page.press("Enter")
        page.wait_for_text("restarted crasher", "main table")

    def test_one_box_finds_traces_sagas_events_and_services(self) -> None:
        (letter,) = wait_until("the dead letter", lambda: self.dev.request(
            "GET", "/api/events/dead-letters/clinic.events/clinic", to="dashboard").json.get("letters"))
        page = self.open("#/changes")
        for text, place in [(self.trace, f"#/trace/{self.trace}"), ("Flooder", "#/services/flooder"),
                            (MARKUP, "#/sagas/clinic/"), (letter["headers"]["ce_id"], "#/events/dead-letters/")]:
            page.click("#search")
            page.insert(text)
            page.press("Enter")
            link = f'main td a[href^="{place}"]'
            page.wait_for(place, lambda place=place, link=link: page.evaluate("location.hash").startswith(place)
                          or page.count(link))

    def test_a_page_that_opens_late_leaves_the_focus_in_the_search_box(self) -> None:
        page = self.open("#/changes")
        page.click("#search")
        page.evaluate(f"location.replace('#/trace/{self.trace}')")
        page.wait_for_text("Waterfall")
        self.assertEqual(page.evaluate("document.activeElement.id"), "search")
        page.insert("Flooder")
        page.press("Enter")
        page.wait_for("the result has the focus", lambda: page.evaluate("document.activeElement.id") == "main")

    def test_a_web_page_cannot_change_a_saga_at_its_service(self) -> None:
        (instance,) = self.dev.instances("clinic").values()
        answer = request("http://" + instance["admin_address"], "POST", "/debug/sagas/1/compensate",
                         headers={"origin": "http://other.test"})
        self.assertEqual(answer.status, 403)


class ManyServices(InChromium):
    """Behind a token, to test signing in as well."""

    NAMES = tuple(f"service-{number:03}" for number in range(200))
    TOKEN = "a-token-for-this-test"

    @classmethod
    def setUpClass(cls) -> None:
        services = [{"name": name, "command": ["sleep", "600"], "health_check": "none"} for name in cls.NAMES]
        cls.start({"services": services}, SKERRY_DASHBOARD_TOKEN=cls.TOKEN)
        for number, name in enumerate(cls.NAMES[1:], 1):
            export_calls(cls.dev, [cls.NAMES[number // 8], name], "GET /work")

    def sign_in(self, page: chromium.Page, token: str) -> None:
        page.tab_to('input[name="token"]')
        page.evaluate("document.activeElement.select()")
        page.insert(token)
        page.press("Enter")

    def test_after_signing_in_the_pages_show_200_services(self) -> None:
        page = self.open()
        page.tab_to('input[name="name"]')
        page.insert("on call")
        self.sign_in(page, "not the token")
        page.wait_for_text("the token is wrong")
        self.photograph(page, "sign-in")
        self.sign_in(page, self.TOKEN)
        page.wait_for_text("All 201 services are healthy")
        page.wait_for_text("Show all 201")
        self.assertEqual(page.count(".map-node"), 80)
        self.photograph(page, "overview-200")
        page.click(".map-notes button")
        page.wait_for("the whole map", lambda: page.count(".map-node") == 201)
        page.click('.top a[href="#/services"]')
        page.wait_for_text(self.NAMES[-1], "main")
        self.photograph(page, "services-200")

        again = self.open("#/changes")
        again.wait_for_text("Signed in as on call")
        again.click("footer button")
        page.wait_for_text("Sign in", "h1")


if __name__ == "__main__":
    main()
