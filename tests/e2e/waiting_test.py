# SPDX-License-Identifier: Apache-2.0
"""What an operator does with events that wait, through `skerry ctl` and the dashboard."""

import re
import shutil
import signal
import subprocess
import sys

import chromium
import operating
import running
import standalone
from running import wait_until

sys.path.append(str(running.ROOT / "tests/conformance/kafka"))
from wire_client import WireClient  # noqa: E402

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

    def waiting(self, place, *options):
        return self.ctl(place, "list", "courier", *options)["events"]

    def test_scheduled_events_are_shown_discarded_and_sent(self):
        self.parcel("large", later=True, refusal="x" * 40_000)
        self.parcel("early", later=True)
        [large], [early] = (self.waiting("scheduled", "--name", name) for name in ("large", "early"))
        self.assertIn('"text":"early"', self.text("scheduled", "show", "courier", str(early["id"])))
        self.assertIn("expected an ID", self.text("scheduled", "discard", "courier", str(early["id"]), "x", code=2))
        path = "events/waiting/courier/scheduled"
        self.assertEqual(self.get(f"{path}/{large['id']}")["events"], [large])
        self.assertEqual(["value_base64" in one for one in self.get(path)["events"]], [False, True])
        for action in ("send", "discard"):
            self.post(f"{path}/{action}", {"all": True}, 400)
        [admin] = ["http://" + one["admin_address"] for one in self.shop.instances("courier").values()]
        target = f"/debug/waiting-events/scheduled/discard?id={early['id']}"
        self.assertEqual(running.request(admin, "POST", target, headers={"origin": "http://localhost:1"}).status, 403)
        for route, status in (("/debug/waiting-events/scheduled", 403), ("/%64ebug/tasks", 403), ("/metrics", 200)):
            self.assertEqual(running.request(admin, "GET", route, headers={"host": "rebound.example"}).status, status)
        self.ctl("scheduled", "send", "courier", str(early["id"]))

        page = self.page("events/waiting")
        page.click(f'a[href="#/{path}"]')
        page.click("input[name=name]")
        page.insert("large")
        page.press("Enter")
        page.wait_for("one event", lambda: page.count(".entry") == 1)
        page.click(".entry summary")
        page.wait_for_text("xxxxxxxx", "main")
        self.confirm(page, "Discard", "Discarded the event.")
        self.wait_until_seen("early")
        self.assertEqual(self.waiting("scheduled"), [])

    def test_the_retry_queue_is_listed_discarded_and_sent(self):
        for text in ("x1", "x2", "y1", "z1"):
            self.parcel(text, text[0], fails_once=text != "x2")
        wait_until("all are queued", lambda: self.get("events/waiting")["services"][0]["retries"] == 4)
        self.assertIn("behind its key", self.text("retries", "list", "courier"))
        first, second = self.waiting("retries", "--key", "x")
        self.assertIn("behind an earlier event", self.text("retries", "send", "courier", second["id"], code=1))
        self.assertEqual(self.ctl("retries", "discard", "courier", first["id"])["discarded"], [first])
        self.assertEqual(self.ctl("retries", "send", "courier", "--all", "--key", "y"), {"count": 1})
        wait_until("one is left", lambda: len(self.waiting("retries")) == 1)
        self.confirm(self.page("events/waiting/courier/retries"), "Send all", "Ended the delay of 1 event.")
        self.wait_until_seen("z1")
        self.assertEqual({"x1", "x2", "y1"} & set(self.seen()), {"x2", "y1"})

    def test_a_restored_database_is_noticed_and_catches_up_in_order(self):
        folder, backup = self.shop.data / "services" / "courier", self.shop.data / "copy"
        problem = "events/missing/courier/courier/parcels"

        def restore():
            self.ctl("stop", "courier")
            shutil.rmtree(folder)
            shutil.copytree(backup, folder)
            self.ctl("start", "courier")

        self.parcel("r1", "r")
        self.wait_until_seen("r1")
        wait_until("the outbox is empty", lambda: not self.waiting("outbox"))
        self.ctl("stop", "courier")
        shutil.copytree(folder, backup)
        self.ctl("start", "courier")
        for text in ("r2", "r3"):
            self.parcel(text, "r")
        self.wait_until_seen("r3")
        self.assertEqual(self.ctl("catch-up", "courier"), {"topics": []})

        self.ctl("group", "pause", "courier")
        self.addCleanup(self.ctl, "group", "resume", "courier")
        restore()
        self.parcel("r4", "r")
        self.assertIn("lacks up to 2 events", self.problem(problem)["cause"])
        self.assertIn("the database lacks events", self.shop.output())
        [plan] = self.ctl("catch-up", "courier", "--dry-run")["topics"]
        self.assertEqual((plan["missing"], plan["lost"], self.group()["replays"]), (2, 0, []))
        self.assertIn("replaying", self.text("catch-up", "courier"))
        self.ctl("group", "resume", "courier")
        self.wait_until_seen("r4")
        self.assertEqual(self.seen()[-4:], ["r1", "r2", "r3", "r4"])
        wait_until("the problem is over", lambda: problem not in self.problems())

        restore()
        self.problem(problem)
        self.assertEqual(self.ctl("catch-up", "courier", "--dismiss"), {"dismissed": 3})
        self.assertEqual(self.ctl("catch-up", "courier"), {"topics": []})


class ExposedAdminPort(standalone.Standalone):
    def test_only_counts_are_served_until_the_service_opts_in(self):
        broker = standalone.Broker(self.folder)
        broker.start()
        self.addCleanup(broker.kill)
        for variables, status in (({}, 403), ({"SKERRY_EXPOSE_WAITING_EVENTS": "true"}, 200)):
            address = running.free_address()
            courier = self.start(standalone.binary("e2e-courier"), "--admin", address.replace("127.0.0.1", "0.0.0.0"),
                                 "--kafka", broker.address, "--etcd", "none", "--otlp", "none", **variables)
            courier.admin = f"http://{address}"
            courier.wait_for('"admin":')
            courier.wait_until("it is ready", courier.ready)
            for method, path, expected in (("GET", "", 200), ("GET", "/counts", 200), ("GET", "/outbox", status),
                                           ("POST", "/outbox/send-all", status), ("POST", "/dismiss-gaps", status)):
                answer = running.request(courier.admin, method, f"/debug/waiting-events{path}")
                self.assertEqual(answer.status, expected, (path, answer.body))
            courier.send_signal(signal.SIGTERM)
            courier.wait()


class ShortRetention(standalone.Standalone):
    def test_a_group_that_is_away_for_longer_than_the_retention_loses_nothing(self):
        skerry, address = standalone.binary("skerry"), running.free_address()
        broker = self.start(skerry, "kafka", "--listen", address, "--maintenance-interval-ms", "50",
                            "--max-unread-bytes", "1000")
        broker.wait_for(re.escape(address))
        client = WireClient(address)
        client.create_topic("parcels", {"retention.ms": "500"})
        courier = self.start(standalone.binary("e2e-courier"), "--kafka", address)
        url, admin = courier.wait_for(r'"address":"([^"]+)","admin":"([^"]+)"').groups()
        courier.url, courier.admin = f"http://{url}", f"http://{admin}"
        courier.wait_until("it is ready", courier.ready)

        def post(text):
            self.assertEqual(running.request(courier.url, "POST", "/parcels", {"text": text, "key": "k"}).status, 204)

        def group(action):
            subprocess.run([skerry, "ctl", "group", action, "courier", "--kafka", address], check=True,
                           capture_output=True, timeout=running.LIMIT_SECONDS, env=standalone.environment())

        def has_committed():
            post("early")
            return (client.committed("parcels", "courier") or 0) > 0

        wait_until("the group has a commit", has_committed)
        group("pause")
        texts = []

        def is_refused():
            texts.append(str(len(texts)))
            post(texts[-1])
            return "that the consumer group courier has not read" in broker.output()

        wait_until("the topic is full", is_refused)
        group("resume")
        wait_until("all are handled", lambda: texts[-1] in courier.get("/parcels").json)
        self.assertEqual([text for text in courier.get("/parcels").json if text != "early"], texts)


if __name__ == "__main__":
    running.main()
