# SPDX-License-Identifier: Apache-2.0
"""What an operator does with events that wait, through `skerry ctl` and the dashboard."""

import re
import subprocess

import chromium
import operating
import running
from running import wait_until

LETTERS = "events/dead-letters/parcels/courier"
CONFIRM = "dialog[open] button[type=submit]"


class Courier(operating.Operating):
    PROJECT = "tests/e2e/courier/skerry.yaml"
    browser = None

    def parcel(self, text, key=None, **fields):
        answer = self.shop.request("POST", "/parcels", {"text": text, "key": key or text, **fields})
        self.assertEqual(answer.status, 204, answer.body)

    def seen(self):
        return self.shop.request("GET", "/parcels").json

    def wait_until_seen(self, text):
        wait_until(f"{text} is handled", lambda: text in self.seen())

    def text(self, *words, code=0):
        command = [str(self.binaries / "skerry"), "ctl", *words, "--data", str(self.shop.data)]
        result = subprocess.run(command, text=True, capture_output=True, timeout=running.LIMIT_SECONDS,
                                env=self.shop.environment)
        self.assertEqual(result.returncode, code, result)
        return result.stderr if code else result.stdout

    def page(self, path):
        if chromium.program() is None:
            self.skipTest("there is no Chromium: SKERRY_CHROMIUM, or chromium on the path")
        Courier.browser = Courier.browser or self.enterClassContext(chromium.Browser(chromium.program()))
        page = Courier.browser.open(f"{self.shop.endpoints['dashboard']}/#/{path}")
        self.addCleanup(page.close)
        self.addCleanup(lambda: self.assertEqual(page.problems, []))
        return page

    def confirm(self, page, button, result):
        page.click(f'button[aria-label^="{button}"]')
        page.click(CONFIRM)
        page.wait_for_text(result, "main")

    def test_dead_letters_are_selected_by_filter(self):
        def letters(*options):
            listed = self.ctl("dlq", "list", "parcels", "courier", *options)["letters"]
            return {letter["key"]: letter for letter in listed}

        for key, refusal in (("a", "No Road"), ("b", "no road"), ("c", "too heavy")):
            self.parcel(key, refusal=refusal)
            wait_until("its letter", lambda key=key: key in letters())
        before = letters()
        for options, keys in ((["--error", "NO ROAD"], "ab"), (["--error", "road", "--key", "b"], "b"),
                              (["--type", "Par*", "--since", "1h", "--reason", "permanent"], "abc"),
                              (["--type", "Par"], ""), (["--reason", "held"], ""), (["--key", "c", "--limit=1"], "c"),
                              (["--from", before["b"]["died_at"], "--to", before["c"]["died_at"]], "b")):
            self.assertEqual("".join(letters(*options)), keys, options)
        for options, text in ((["--all", "--key", ""], "must not be empty"), (["--all", "--to", "noon"], "a time"),
                              (["--all", "--reason", "x"], "permanent"), (["0:0", "--key", "c"], "IDs or a filter")):
            self.assertIn(text, self.text("dlq", "discard", "parcels", "courier", *options, code=2))
        self.post(f"{LETTERS}/discard", {"all": True, "filter": {"kye": "a"}}, 400)
        self.post(f"{LETTERS}/discard", {"filter": {}}, 400)
        self.post(f"{LETTERS}/discard?key=a", {"all": True}, 400)
        self.assertEqual(self.ctl("dlq", "redrive", "parcels", "courier", "--all", "--error", "heavy"), {"redriven": 1})
        wait_until("it has died again", lambda: "c" in letters())
        self.assertEqual([key for key, letter in letters().items() if letter["id"] != before[key]["id"]], ["c"])

        page = self.page(LETTERS)
        page.click("input[name=error]")
        page.insert("road")
        page.press("Enter")
        page.wait_for("two letters", lambda: page.count(".entry") == 2)
        self.confirm(page, "Discard all matching", "Discarded 2 matching dead letters.")
        self.assertEqual(list(letters()), ["c"])

    def group(self):
        return self.get("events/groups/courier")

    def test_a_paused_group_handles_nothing_even_after_a_restart(self):
        self.parcel("before the pause")
        self.wait_until_seen("before the pause")
        self.assertIn("no consumer group", self.text("group", "pause", "misspelt", code=1))
        self.assertEqual(self.text("group", "pause", "courier"), "paused courier\n")
        self.addCleanup(self.ctl, "group", "resume", "courier")
        for text in ("first", "second"):
            self.parcel(text, "paused")
        wait_until("both wait", lambda: "2 events" in self.problem("events/paused/courier")["cause"])
        self.ctl("restart", "courier")
        # The age counts only records that the instance has received.
        [admin] = ["http://" + one["admin_address"] for one in self.shop.instances("courier").values()]
        wait_until("the new instance holds them", lambda: re.search(
            rb'oldest_unhandled_seconds\{.*\} [0.]*[1-9]', running.request(admin, "GET", "/metrics").body))
        self.assertNotIn("first", self.seen())
        self.assertEqual([self.group()[name] for name in ("paused", "pause_pending", "lag")], [True, False, 2])
        self.confirm(self.page("events/groups/courier"), "Resume", "stable")
        self.wait_until_seen("second")
        self.assertEqual(self.seen()[-2:], ["first", "second"])
        wait_until("the problem is over", lambda: "events/paused/courier" not in self.problems())


if __name__ == "__main__":
    running.main()
