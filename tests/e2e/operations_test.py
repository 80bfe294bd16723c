# SPDX-License-Identifier: Apache-2.0
"""The dashboard's routes for events, queues, sagas, configuration and the gateway, beside `skerry ctl`."""

import base64
import contextlib
import json
import sqlite3
import subprocess

import on_events
import operating
import running
from operating import DOCUMENT, GROUP, LETTERS, QUEUE, TOPIC, Json
from running import wait_until


class Routes(operating.Operating):
    def test_messages_are_browsed_in_pages(self) -> None:
        self.be("well")
        texts = [f"page-{number}" for number in range(7)]
        traces = {text: self.send("events", text).headers["x-trace-id"] for text in texts}
        self.wait_until_handled(texts[-1])
        topic = self.get(f"events/topics/{TOPIC}")
        messages: list[Json] = []
        page: Json = {"older": ""}
        while not messages or page["older"]:
            page = self.get(f"events/topics/{TOPIC}/messages?limit=3&before={page['older']}")
            self.assertLessEqual(len(page["messages"]), 3)
            messages.extend(page["messages"])
        self.assertEqual(len({(one["partition"], one["offset"]) for one in messages}), len(messages))
        self.assertEqual(len(messages), topic["messages"])
        ours = {one["key"]: one for one in messages if one["key"] in traces}
        self.assertEqual({key: one["trace_id"] for key, one in ours.items()}, traces)
        first = ours[texts[0]]
        self.assertEqual(first["data"], {"format": "protobuf", "text": '"page-0"', "bytes": 8, "truncated": False})
        self.assertEqual(first["attributes"]["source"], "clinic")
        single = self.get(f"events/topics/{TOPIC}/messages?partition={first['partition']}")["messages"]
        self.assertIn(first, single)
        self.assertEqual({one["partition"] for one in single}, {first["partition"]})
        self.assertIn(f"#/events/topics/{TOPIC}", [hit["link"] for hit in self.get(f"search?q={TOPIC}")["hits"]])

    def test_a_dead_letter_is_reported_found_redriven_and_discarded(self) -> None:
        first, second, third = (self.dead_letter(text) for text in ("one", "two", "three"))
        self.assertIn("the clinic is ill", first["error"])
        self.assertEqual(self.get("events/dead-letters"), self.ctl("dlq", "list"))
        self.assertEqual(self.get(f"{LETTERS}?limit=2"), self.ctl("dlq", "list", TOPIC, GROUP, "--limit", "2"))
        self.assertEqual(self.get(f"{LETTERS}/{second['id']}"), self.ctl("dlq", "show", TOPIC, GROUP, second["id"]))
        name = f"events/dead-letters/{TOPIC}/{GROUP}"
        wait_until("the count", lambda: self.problem(name)["title"] == f"3 dead letters of {TOPIC} for {GROUP}")
        self.assertEqual(self.problem(name)["since"], first["died_at"])
        links = [hit["link"] for hit in self.get(f"search?q={second['attributes']['id']}")["hits"]]
        self.assertIn(f"#/{LETTERS}?letter={second['id'].replace(':', '%3A')}", links)

        self.be("well")
        self.assertEqual(self.post(f"{LETTERS}/redrive", {"ids": [second["id"]]}), {"redriven": 1})
        self.wait_until_handled("two")
        self.assertEqual(self.get("changes")["changes"][0]["what"], f"redrove 1 dead letter of {TOPIC} for {GROUP}")
        self.assertIn("already", self.post(f"{LETTERS}/redrive", {"ids": [second["id"]]}, 409))
        self.assertEqual(self.post(f"{LETTERS}/discard", {"ids": [third["id"]]}), {"discarded": 1})
        self.assertEqual(self.post(f"{LETTERS}/redrive", {"all": True}), {"redriven": 1})
        self.wait_until_handled("one")
        self.assertNotIn("three", self.shop.request("GET", "/api/events").json)
        wait_until("the problem is gone", lambda: name not in self.problems())

    def test_a_queue_shows_its_depth_and_its_failed_tasks(self) -> None:
        self.send("tasks", "later", "?delay=3600")
        first, second, _ = (self.failed_task(text) for text in ("t1", "t2", "t3"))
        self.assertEqual((first["attempts"], json.loads(first["data"]["text"])), (1, {"patient": "t1"}))
        self.assertRegex(first["trace_id"], "^[0-9a-f]{32}$")
        depth = {"name": QUEUE, "waiting": 0, "running": 0, "delayed": 1, "failed": 3, "workers": 1}
        wait_until(f"the depth {depth}", lambda: self.get("queues") == {"broker": "kafka", "queues": [depth]})
        self.assertIn("too ill for t1", self.problem(f"queues/failed/{QUEUE}")["cause"])
        self.assertTrue(self.get(f"queues/{QUEUE}/failed?limit=2")["more"])
        self.assertNotIn(f"{QUEUE}.workers", [group["name"] for group in self.get("events/groups")["groups"]])
        fourth = self.failed_task("t4")
        self.be("well")
        self.assertEqual(self.post(f"queues/{QUEUE}/redrive", {"ids": [first["id"]]}), {"redriven": 1})
        self.wait_until_handled("t1")
        self.assertEqual(self.post(f"queues/{QUEUE}/discard", {"ids": [second["id"]]}), {"discarded": 1})
        self.assertIn("no dead task", self.post(f"queues/{QUEUE}/discard", {"ids": [second["id"]]}, 404))
        mixed = self.post(f"queues/{QUEUE}/discard", {"ids": ["unknown", fourth["id"]]}, 404)
        self.assertRegex(mixed, "discarded 1 failed task.*no dead task unknown")
        self.assertEqual(self.post(f"queues/{QUEUE}/discard", {"all": True}), {"discarded": 1})
        wait_until("no task has failed", lambda: self.get(f"queues/{QUEUE}")["failed"] == 0)

    def test_ctl_lists_shows_redrives_and_discards_dead_tasks(self) -> None:
        first, second, _ = (self.failed_task(text) for text in ("c1", "c2", "c3"))
        self.assertEqual(self.ctl("dlq", "tasks", "list"), {"queues": [{"queue": QUEUE, "tasks": 3}]})
        self.assertEqual(self.ctl("dlq", "tasks", "list", QUEUE, "--limit", "2"),
                         {"tasks": [first, second], "more": True})
        [shown] = self.ctl("dlq", "tasks", "show", QUEUE, second["id"])["tasks"]
        self.assertEqual(json.loads(base64.b64decode(shown["value_base64"])), {"patient": "c2"})
        self.be("well")
        self.assertEqual(self.ctl("dlq", "tasks", "redrive", QUEUE, first["id"]), {"redriven": 1})
        self.wait_until_handled("c1")
        self.assertEqual(self.ctl("dlq", "tasks", "discard", QUEUE, "--all"), {"discarded": 2})
        self.assertEqual(self.ctl("dlq", "tasks", "list"), {"queues": []})

    def test_a_saga_that_no_instance_can_run_is_reported(self) -> None:
        name = "sagas/unknown/clinic/treatment/7"
        self.stuck_saga("orphan")
        with contextlib.closing(sqlite3.connect(self.shop.data / "services/clinic/clinic.db", timeout=60)) as database:
            with database:
                database.execute("update skerry_saga set version = 7, state = 'running' where id = 'orphan'")
            self.assertEqual(self.problem(name)["title"], "No instance of clinic can run 1 open saga of treatment v7")
            with database:
                database.execute("delete from skerry_saga where id = 'orphan'")
        wait_until("the problem is gone", lambda: name not in self.problems())

    def test_a_stuck_saga_is_reported_found_retried_and_compensated(self) -> None:
        self.stuck_saga("s/1")
        problem = self.problem("sagas/stuck/clinic/treatment")
        self.assertEqual((problem["link"], "the clinic is ill" in problem["cause"]), ("#/sagas/clinic/s%2F1", True))
        self.stuck_saga("s2")
        self.assertEqual(self.get("sagas?state=stuck&limit=1"),
                         self.ctl("saga", "list", "--state", "stuck", "--limit", "1"))
        self.assertEqual(self.get("sagas/clinic/s2"), self.ctl("saga", "show", "s2"))
        self.assertIn("#/sagas/clinic/s2", [hit["link"] for hit in self.get("search?q=s2")["hits"]])
        self.post("sagas/compensate", {"ids": ["s2"], "reason": "gone home"})
        wait_until("s2 is cancelled", lambda: self.saga("s2")["state"] == "cancelled")
        self.assertEqual(self.saga("s2")["reason"], "gone home")
        self.be("well")
        self.assertEqual(self.post("sagas/retry", {"all": True}),
                         {"sagas": [{"id": "s/1", "service": "clinic", "state": "running"}]})
        wait_until("s/1 is completed", lambda: self.saga("s/1")["state"] == "completed")
        self.assertIn("no step is stuck", self.post("sagas/retry", {"ids": ["s/1"]}, 409))

    def test_a_document_is_checked_published_and_rolled_back(self) -> None:
        self.assertIn("beds", self.post(f"{DOCUMENT}/check", {"format": "yaml", "text": "beds: many"}, 400))
        base = self.publish("beds: 2\n", comment="more")
        version, revision = base["change"]["version"], base["status"]["revision"]
        self.assertEqual(base["change"]["author"], "tester")
        checked = self.post(f"{DOCUMENT}/check", {"format": "yaml", "text": "beds: 0\n"})
        self.assertIn("-beds: 2\n+beds: 0\n", checked["diff"])
        self.publish("beds: 0\n", if_revision=revision)
        self.assertIn("read it again", self.publish("beds: 9\n", 409, if_revision=revision))
        self.assertIn("expected at least 1", self.problem("config/rejected/public/default/clinic")["cause"])
        self.assertEqual(self.get("config/documents"), self.ctl("config", "list"))
        for part, command in (("", "get"), ("/history", "history"), ("/status", "status"), ("/diff", "diff"),
                              ("/schemas", "schema")):
            self.assertEqual(self.get(DOCUMENT + part), self.ctl("config", command, "clinic"))
        self.assertIn("-beds: 0\n+beds: 2\n", self.get(f"{DOCUMENT}/diff?to={version}")["diff"])
        restored = self.post(f"{DOCUMENT}/rollback", {"version": version})["change"]["version"]
        self.wait_for_version(restored)
        self.assertEqual(self.get(DOCUMENT)["text"], "beds: 2\n")

    def wait_for_version(self, version: int) -> None:
        def reach() -> list[tuple[int, bool]]:
            instances = self.get("config/reach")["instances"]["public/default/clinic"]
            return [(one["version"], "rejected" in one) for one in instances]

        wait_until(f"the instance has version {version}", lambda: reach() == [(version, False)])

    def test_a_gray_release_is_widened_promoted_and_aborted(self) -> None:
        before = self.publish("beds: 3\n")["change"]["version"]
        draft = {"format": "yaml", "text": "beds: 4\n", "gray": {"tags": ["nobody"]}}
        trial = self.post(f"{DOCUMENT}/gray/start", draft)["change"]["version"]
        self.wait_for_version(before)
        self.post(f"{DOCUMENT}/gray/set", {"version": trial, "gray": {"percent": 100}})
        self.wait_for_version(trial)
        self.post(f"{DOCUMENT}/gray/promote", {"version": trial + 100}, 409)
        self.post(f"{DOCUMENT}/gray/promote", {"version": trial})
        self.post(f"{DOCUMENT}/gray/start", {**draft, "text": "beds: 5\n"})
        self.post(f"{DOCUMENT}/gray/abort", {})
        self.assertEqual(self.get(DOCUMENT)["text"], "beds: 4\n")
        self.post(f"{DOCUMENT}/delete", {})
        self.get(DOCUMENT, 404)

    def test_secrets_stay_hidden(self) -> None:
        version = self.publish("beds: 6\n")["change"]["version"]
        self.assertIn("is a secret", self.publish("password: hunter2\n", 400, force=True))
        self.assertIn("does not resolve", self.publish("password: ${secret:HOME}\n", 400))
        running.etcdctl(self.shop.endpoints["etcd"], "put", "/skerry/config/public/default/clinic",
                        '{"password": "hunter2"}')
        for message in (self.get(DOCUMENT, 403), self.get(f"{DOCUMENT}/diff?from={version}", 403),
                        self.post(f"{DOCUMENT}/check", {"format": "yaml", "text": "beds: 1"}, 403)):
            self.assertIn("the secret password is not encrypted", message)
            self.assertNotIn("hunter2", message)
        self.post(f"{DOCUMENT}/rollback", {"version": version})
        self.assertNotIn("hunter2", json.dumps([self.get(DOCUMENT), self.get("changes")]))

    def test_the_gateway_shows_routes_and_switches_a_breaker(self) -> None:
        routes = {route["path"]: route for route in self.get("gateway/routes")["routes"]}
        self.assertEqual(set(routes), {"/api", "/limited", "/fragile"})
        self.assertEqual(routes["/api"]["service"], "clinic")
        limits = self.get("gateway/mechanisms?kind=rate_limit&position=off")
        self.assertEqual(limits, self.ctl("gateway", "--kind", "rate_limit"))
        self.assertEqual([(one["position"], "1 request" in one["details"]["allowance"])
                          for one in limits["mechanisms"]], [("on", True)])
        self.open_breaker()
        self.assertEqual(self.problem("gateway/circuit_breaker//fragile")["severity"], "error")
        self.post("gateway/switch", {"kind": "circuit_breaker", "name": "/fragile", "position": "off"})
        self.assertEqual(self.shop.request("GET", "/fragile").status, 404)
        wait_until("the problem is gone", lambda: "gateway/circuit_breaker//fragile" not in self.problems())

    def test_wrong_requests_name_their_cause(self) -> None:
        self.be("well")
        self.send("events", "first")
        for path, status, text in (
                ("events/topics/odd", 404, "no topic odd"), ("events/topics/odd/messages", 404, "no topic odd"),
                (f"events/topics/{TOPIC}/messages?partition=999", 404, "no partition 999"),
                (f"events/topics/{TOPIC}/messages?before=x", 400, "PARTITION:OFFSET"),
                (f"events/topics/{TOPIC}/messages?limit=0", 400, "limit"), ("events/groups/odd", 404, "group odd"),
                ("events/dead-letters/odd/odd", 404, "no topic odd"), ("queues/odd/failed", 404, "no work queue"),
                ("sagas?state=sad", 400, "state"), ("sagas/clinic/odd", 404, "no saga"),
                ("sagas?service=odd", 404, "not registered"), ("config/documents/a/b/c", 404, "does not exist")):
            self.assertIn(text, self.get(path, status), path)
        for path in (f"{LETTERS}/discard", f"queues/{QUEUE}/discard", "sagas/compensate"):
            for body in ({}, {"ids": []}, {"ids": ["0:0"], "all": True}, {"all": True, "stat": "stuck"}):
                self.post(path, body, 400)
        self.assertIn("position", self.post("gateway/switch", {"kind": "retry"}, 400))
        self.assertNotIn("odd", [topic["name"][:3] for topic in self.get("events/topics")["topics"]])


class StrandedTasks(operating.Operating):
    def test_a_delayed_task_without_a_worker_is_a_problem(self) -> None:
        self.send("tasks", "later", "?delay=3600")
        wait_until("the task is stored", lambda: any(queue["delayed"] for queue in self.get("queues")["queues"]))
        self.ctl("stop", "clinic")
        self.assertIn(f'renamed_from = "{QUEUE}"', self.problem(f"queues/no-worker/{QUEUE}")["cause"])


class Groups(operating.Operating):
    def test_a_group_shows_its_replay_and_is_reported_once_its_members_are_gone(self) -> None:
        self.be("well")
        self.send("events", "before")
        self.wait_until_handled("before")

        def group() -> Json:
            return self.get(f"events/groups/{GROUP}")

        wait_until("the group has caught up", lambda: group()["lag"] == 0)
        self.assertEqual({one["member"] for one in group()["positions"]}, {group()["members"][0]["id"]})
        self.assertEqual(group()["replays"], [])
        self.ctl("replay", "start", TOPIC, GROUP, "--since", "1h")
        wait_until("the replay is done", lambda: [
            (one["status"], one["done"], one["total"]) for one in group()["replays"]] == [("done", 1, 1)])
        self.post("project/services/clinic/stop", {})
        wait_until("the member has left", lambda: not group()["members"])
        subprocess.run(["kcat", "-P", "-b", self.shop.endpoints["kafka"], "-t", TOPIC], input=b"a\nb\n", check=True,
                       timeout=running.LIMIT_SECONDS)
        cause = f"2 events waiting in {TOPIC}"
        wait_until(cause, lambda: self.problem(f"events/no-member/{GROUP}")["cause"] == cause)
        self.assertEqual(self.get(f"events/topics/{TOPIC}")["groups"], [{"name": GROUP, "lag": 2}])
        self.assertEqual(self.get("sagas")["sagas"], [])
        self.assertEqual(self.shop.stop(), 0)


class Shop(on_events.OnEvents, operating.Operating):
    def test_events_have_the_field_names_of_their_publisher_and_an_order_finds_its_saga(self) -> None:
        location = self.accept()
        order = location.rsplit("/", 1)[1]
        wait_until("the saga completes", lambda: self.get(f"sagas/order/{order}")["sagas"][0]["state"] == "completed")
        data = [one["data"] for one in self.get("events/topics/shop.payment/messages")["messages"]]
        self.assertEqual([(one["format"], json.loads(one["text"])["orderId"]) for one in data], [("protobuf", order)])
        self.assertIn(f"#/sagas/order/{order}", [hit["link"] for hit in self.get(f"search?q={order}")["hits"]])


if __name__ == "__main__":
    running.main()
