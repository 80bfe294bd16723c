# SPDX-License-Identifier: Apache-2.0
"""The Services page in a browser, with real services that crash and sleep. Skipped where there is no Chromium."""

import shutil
import sys
import unittest

import chromium
from running import Running, main
from supervision import Supervised, app

SLEEPING = 197


class ServicesPage(Supervised):
    SERVICES = [{"name": "hello", "program": "hello", "zone": "eu-1", "tags": ["blue"]}, app("broken"),
                app("shipped", restart_order="start_first"),
                app("gated", health_check="http:/health", restart_order="start_first"),
                app("lazy", scale={}), *[app(f"spare-{number}", scale={}) for number in range(SLEEPING)]]
    FILES = ["broken.crash"]
    UNTIL = "running without"
    browser: chromium.Browser

    @classmethod
    def setUpClass(cls) -> None:
        program = chromium.program()
        if program is None:
            raise unittest.SkipTest("there is no Chromium: SKERRY_CHROMIUM, or chromium on the path")
        cls.browser = cls.enterClassContext(chromium.Browser(program))
        super().setUpClass()
        if b"page is not built" in cls.dev.request("GET", "/", to="dashboard").body:
            raise unittest.SkipTest("the dashboard's page is not built: npm ci && npm run build in web/")

    def open(self, place: str) -> chromium.Page:
        page = self.browser.open(f"{self.dev.endpoints['dashboard']}/{place}")
        self.addCleanup(page.go_to, "about:blank")
        return page

    def test_the_page_is_inside_the_binary(self) -> None:
        alone = self.folder / "alone"
        alone.mkdir()
        shutil.copy(self.dev.binaries / "skerry", alone)
        (alone / "skerry.yaml").write_text("services: []")
        with Running(alone / "skerry.yaml", alone) as dev:
            page = self.browser.open(f"{dev.endpoints['dashboard']}/#/services")
            page.wait_for_text("not in the project file")
            page.go_to("about:blank")

    def test_one_click_leads_from_the_overview_to_the_last_lines_of_a_crash(self) -> None:
        page = self.open("")
        page.wait_for_text("broken is in a crash loop")
        page.click('a[href="#/services/broken"]')
        page.wait_for_text("exited with code 3", ".why")
        page.wait_for_text("<b>connecting</b> to the database\nerror: the disk is on fire", ".last-lines")
        self.assertEqual(page.problems, [])

    def test_a_release_shows_its_progress_and_can_be_rolled_back(self) -> None:
        (self.folder / "python").write_text(f'#!/bin/sh\nexec {sys.executable} "$@"\n')
        self.ctl("release", "shipped", str(self.folder / "python"), "--step-duration", "1h", "--no-wait")
        page = self.open("#/services/shipped")
        page.wait_for_text("release 2 gets 10% of the requests", ".releases")
        page.click('button[aria-label="Roll back release 2"]')
        page.click("dialog button[type=submit]")
        page.wait_for_text("From release 1 to 2: rolled back", ".releases")
        self.assertEqual(page.problems, [])

    def test_a_waiting_release_is_promoted_and_doubts_are_shown(self) -> None:
        self.flag("mode")
        self.ctl("release", "gated", "--env", "COLOR=${file:mode}", "--step-duration", "0s")
        self.ctl("release", "gated", "--unset", "COLOR", "--step-duration", "0s", "--manual", "--no-wait")
        page = self.open("#/services/gated")
        page.wait_for_text("Release 3 waits for you", ".releases")
        page.click('button[aria-label="Promote release 3"]')
        page.click("dialog button[type=submit]")
        page.wait_for_text("Release 3 is unverified because nothing was compared", ".releases")
        self.assertEqual(page.count('button[aria-label^="Promote"]'), 0)
        self.ctl("rollback", "gated")
        self.ctl("release", "gated", "--unset", "COLOR", "--steps", "100", "--step-duration", "0s", "--manual",
                 "--no-wait")
        page.wait_for_text("Release 4 waits for you", ".releases")
        (self.folder / "mode").unlink()
        self.ctl("rollback", "gated", code=1)
        page.wait_for_text("The rollback has not helped: release 2 does not start", ".releases .failure")
        self.assertEqual(page.problems, [])

    def test_200_services_are_listed_worst_first_and_a_sleeping_one_can_be_started(self) -> None:
        page = self.open("#/services")
        page.wait_for_text(f"{SLEEPING + 1} sleeping · 1 failing", ".totals")
        self.assertRegex(page.text("tbody tr"), r"^broken\s+crash loop\s+0/1")
        page.click("#service-filter")
        page.insert("lazy")
        page.wait_for("one row", lambda: len(page.texts("tbody tr")) == 1)
        page.click('button[aria-label="Start lazy"]')
        page.wait_for_text("1/1", "tbody tr")
        self.assertEqual(page.problems, [])

    def test_a_service_shows_its_traits_and_tasks_and_is_scaled_and_stopped(self) -> None:
        page = self.open("#/services/hello")
        page.wait_for_text("/ready passed")
        self.assertEqual(page.texts(".project .tag"), ["zone eu-1", "blue"])
        page.evaluate("""(choice => { choice.value = "hello-1"; choice.dispatchEvent(new Event("change")); })(
            document.querySelector(".live-tasks select"))""")
        page.wait_for("its tasks", lambda: page.texts(".live-tasks tbody tr"))
        page.click('button[aria-label="Scale hello"]')
        page.wait_for("the dialog", lambda: page.evaluate("document.activeElement.type === 'number'"))
        page.evaluate("document.activeElement.select()")
        page.insert("2")
        page.click("dialog button[type=submit]")
        page.wait_for_text("2 of 2 ready: scaled to 2 on request")
        page.click('button[aria-label="Stop hello"]')
        page.wait_for_text("Calls to hello fail", "dialog[open]")
        page.click("dialog button[type=submit]")
        page.wait_for_text("stopped", ".totals")
        self.assertEqual((self.dev.pids("hello"), page.problems), ({}, []))


if __name__ == "__main__":
    main()
