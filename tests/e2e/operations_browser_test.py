# SPDX-License-Identifier: Apache-2.0
"""The pages for events, queues, sagas, configuration and the gateway in Chromium, operated with the keyboard alone.

SKERRY_SCREENSHOTS names a directory for pictures of each page: desktop and phone, light and dark."""

import os
import pathlib
import unittest

import chromium
import operating
import running
from operating import DOCUMENT, GROUP, LETTERS, QUEUE, TOPIC
from running import wait_until

MARKUP = '<img src=x id="injected"><b>bold</b>'


class Pages(operating.Operating):
    browser: chromium.Browser

    @classmethod
    def setUpClass(cls) -> None:
        program = chromium.program()
        if program is None:
            raise unittest.SkipTest("there is no Chromium: SKERRY_CHROMIUM, or chromium on the path")
        cls.browser = cls.enterClassContext(chromium.Browser(program))
        super().setUpClass()

    def open(self, place: str) -> None:
        self.page = self.browser.open(f"{self.shop.endpoints['dashboard']}/#/{place}")
        self.addCleanup(self.page.close)

    def activate(self, selector: str) -> None:
        self.page.tab_to(selector)
        self.page.press("Enter")

    def press_button(self, label: str, *, confirm: bool = False) -> None:
        self.activate(f'button[aria-label^="{label}"]:enabled')
        if confirm:
            self.activate("dialog[open] button[type=submit]")

    def type_into(self, selector: str, text: str) -> None:
        self.page.tab_to(selector)
        self.page.evaluate("document.activeElement.select()")
        self.page.insert(text)

    def inspect(self, name: str, text: str) -> None:
        """Waits for the text, and checks that the page fits a phone and that no markup has become an element."""
        self.page.wait_for_text(text, "main")
        self.assertEqual(self.page.count("#injected"), 0)
        folder = os.environ.get("SKERRY_SCREENSHOTS")
        looks = [(True, True), (True, False), (False, True), (False, False)]
        for phone, dark in looks if folder else looks[::3]:
            self.page.emulate(phone=phone, dark=dark)
            self.assertLessEqual(self.page.evaluate("document.documentElement.scrollWidth - innerWidth"), 0, name)
            if folder:
                look = f"{'phone' if phone else 'desktop'}-{'dark' if dark else 'light'}"
                self.page.save_screenshot(pathlib.Path(folder, f"{name}-{look}.png"))
        # The server's refusals are part of the tests, and a trace may not have arrived yet.
        self.assertEqual([one for one in self.page.problems if not one.startswith("Failed to load resource")], [])

    def test_a_dead_letter_is_read_redriven_and_discarded(self) -> None:
        letter, other = self.dead_letter(MARKUP), self.dead_letter("other")
        self.open("")
        self.activate(f'a[href="#/{LETTERS}"]')
        self.activate(f'.entry:has([aria-label="Redrive dead letter {letter["id"]}"]) summary')
        self.inspect("dead-letters", letter["attributes"]["id"])
        self.assertIn(MARKUP, self.page.text("main"))
        self.assertEqual(self.page.count(f'a[href="#/trace/{letter["trace_id"]}"]'), 1)
        self.be("well")
        self.press_button(f"Redrive dead letter {letter['id']}")
        self.wait_until_handled(MARKUP)
        self.page.wait_for_text("Redrove 1 dead letter.", ":focus")
        self.press_button(f"Discard dead letter {other['id']}", confirm=True)
        self.page.wait_for_text("No dead letters.")

        self.activate(f'main a[href="#/events/topics/{TOPIC}"]')
        self.page.wait_for_text("Messages, newest first")
        self.activate(".entry summary")
        self.inspect("topic", "CloudEvents attributes")
        self.assertIn(f"key {MARKUP}", self.page.text("main"))
        self.activate(f'a[href="#/events/groups/{GROUP}"]')
        self.ctl("replay", "start", TOPIC, GROUP, "--since", "1h")
        self.page.wait_for_text("2 of 2", '[aria-label="Replays"]')
        self.inspect("group", "0 events waiting")
        self.activate('header a[href="#/events"]')
        self.inspect("topics", TOPIC)
        self.assertNotIn(QUEUE, self.page.text("main"))
        self.activate('a[href="#/events/groups"]')
        self.inspect("groups", "stable")

    def test_a_failed_task_is_read_and_redriven(self) -> None:
        self.failed_task(f"task {MARKUP}")
        self.open("queues")
        self.inspect("queues", QUEUE)
        self.activate(f'a[href="#/queues/{QUEUE}"]')
        self.activate(".entry summary")
        self.inspect("queue", '"patient": ')
        self.assertIn(f"too ill for task {MARKUP}", self.page.text(".entry-error"))
        self.be("well")
        self.press_button("Redrive all", confirm=True)
        self.wait_until_handled(f"task {MARKUP}")
        self.page.wait_for_text("No failed tasks.")

    def test_a_saga_is_compensated_and_another_retried(self) -> None:
        self.stuck_saga("s1")
        self.stuck_saga("s2")
        self.open("sagas?state=stuck")
        self.inspect("sagas", "the clinic is ill")
        self.activate('a[href="#/sagas/clinic/s1"]')
        self.inspect("saga", "Attempt to run cure")
        self.press_button("Compensate")
        self.type_into("dialog[open] input", MARKUP)
        self.inspect("saga-compensate", "Reason")
        self.page.press("Enter")
        self.inspect("saga-cancelled", f"The saga is cancelled: {MARKUP}")
        self.be("well")
        self.open("sagas?state=stuck")
        self.press_button("Retry all", confirm=True)
        wait_until("s2 is completed", lambda: self.saga("s2")["state"] == "completed")

    def test_a_document_is_edited_despite_a_concurrent_change_and_rolled_back(self) -> None:
        self.publish("beds: 2\n", comment=MARKUP)
        self.open("config")
        self.inspect("documents", "1 of 1")
        self.activate('a[href="#/config/public/default/clinic"]')
        self.inspect("document", MARKUP)
        self.page.wait_for_text("beds: 2", ".document-text")
        self.activate(".card-head button:enabled")
        self.type_into("textarea", "beds: many\n")
        self.page.wait_for_text("does not match the schema")
        self.type_into("textarea", "beds: 4\n")
        self.page.wait_for_text("+beds: 4", ".diff")
        self.publish("beds: 3\n")
        self.page.wait_for_text("-beds: 3", ".diff")
        self.inspect("editor", "Someone changed the document")
        self.assertEqual(self.page.count('button[aria-label="Publish"]:disabled'), 1)
        self.activate(".stale button")
        self.press_button("Start gray release")
        self.inspect("gray-start", "Percentage")
        self.activate("dialog[open] button[type=submit]")
        self.inspect("gray", "Gray release: version 3 for 10% of the instances")
        self.press_button("Promote", confirm=True)
        self.page.wait_for_text("beds: 4", ".document-text")
        self.press_button("Roll back to version 1")
        self.inspect("rollback", "+beds: 2")
        self.activate("dialog[open] button[type=submit]")
        wait_until("the first text is back", lambda: self.get(DOCUMENT)["text"] == "beds: 2\n")

    def test_an_open_breaker_is_switched_off(self) -> None:
        self.open_breaker()
        self.open("gateway")
        self.inspect("routes", "circuit breaker open")
        self.activate('a[href="#/gateway/upstreams"]')
        self.inspect("upstreams", "clinic · 3 routes")
        self.activate('a[href="#/gateway/mechanisms"]')
        self.inspect("mechanisms", "allowance")
        self.press_button("Switch off circuit breaker /fragile", confirm=True)
        self.page.wait_for_text("to off.", ":focus")
        self.assertEqual(self.shop.request("GET", "/fragile").status, 404)


if __name__ == "__main__":
    running.main()
