#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""CloudEvents over HTTP: the gateway's `publish` routes, and triggers to an endpoint in this process."""

import concurrent.futures
import json
import pathlib
import re
import subprocess
import sys
import socket
import tempfile
import threading
import unittest
from typing import Any

import memory
import running
from endpoint import Delivery, Endpoint
from running import Answer, wait_until
from standalone import Standalone, binary, environment

APP = [sys.executable, "-B", str(pathlib.Path(__file__).resolve().parent / "sidecar" / "app.py")]
PEAK_OF = """import resource, subprocess, sys
subprocess.run(sys.argv[1:], check=True)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss * 1024)"""
QUICK = {"attempts": 3, "delay": "1ms"}
TRIGGERS: dict[str, dict[str, Any]] = {
    "binary": {"topic": "modes", "headers": {"authorization": "Bearer token"}},
    "structured": {"topic": "modes", "mode": "structured"},
    "filtered": {"filter": {"type": ["a.*", "b"], "tenant": "blue"}},
    "statuses": {"retry": QUICK},
    "later": {"retry": QUICK},
    "ordered": {"retry": QUICK | {"attempts": 100_000, "max_delay": "20ms"}},
    "slow": {"retry": {"attempts": 1}, "timeout": "100ms"},
    "asking": {"reply": "answers"},
    "answers": {},
    "outage": {"retry": {"attempts": 1, "delay": "1ms", "unavailable_statuses": [502, 503]}},
    "skip": {"topic": "past"},
    "deliver": {"topic": "past", "on_replay": "deliver", "reply": "echoes"},
    "reply": {"topic": "past", "on_replay": "deliver_and_reply", "reply": "echoes"},
    "empty": {},
    "loop": {"reply": "loop"},
    "plain": {},
    "weighted": {},
    "signed": {"filter": {"kind": "push"}},
    "protobuf": {"descriptors": "note.protoset"},
    "original": {"topic": "protobuf", "data": "original"},
}


def event(identifier: str, **members: Any) -> dict[str, Any]:
    return {"specversion": "1.0", "id": identifier, "source": "/test", "type": "note"} | members


def ids(deliveries: list[Delivery]) -> list[str]:
    return [delivery.headers["ce-id"] for delivery in deliveries]


class Triggers(unittest.TestCase):
    dev: running.Running
    endpoint: Endpoint
    repaired = threading.Event()
    unblocked = threading.Event()
    finished = threading.Event()
    # Bound but not listening: it refuses connections, and no other test can take its port.
    reserved = socket.socket()
    reserved.bind(("127.0.0.1", running.free_ports(1)[0]))
    late_port = reserved.getsockname()[1]

    @classmethod
    def respond(cls, delivery: Delivery) -> Answer | None:
        identifier = delivery.headers.get("ce-id", "")
        earlier = [other for other in cls.endpoint.deliveries if other.path == delivery.path and other is not delivery]
        if delivery.path == "/statuses" and not cls.repaired.is_set():
            return None if identifier == "broken" else Answer(int(identifier), {"location": "/moved"}, b"no way")
        if delivery.path == "/later" and not earlier:
            return Answer(429, {"retry-after": "1"}, b"")
        if delivery.path == "/outage":
            return Answer((503, 502, 500)[len(earlier)], {} if earlier else {"retry-after": "1"}, b"")
        if identifier == "blocked-1" and not cls.unblocked.is_set():
            return Answer(500, {}, b"")
        if delivery.path == "/slow":
            cls.finished.wait()
            return None
        if delivery.path in ("/asking", "/loop", "/deliver", "/reply"):
            reply = event(identifier + "+", data={"asked": delivery.headers["prefer"]})
            return Answer(200, {"content-type": "application/cloudevents+json"}, json.dumps(reply).encode())
        return Answer(204, {}, b"")

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (folder / "note.proto").write_text('syntax = "proto3"; package test; message Note { string note_text = 1; }')
        subprocess.run(["protoc", "--descriptor_set_out=note.protoset", "note.proto"], cwd=folder, check=True)
        cls.endpoint = cls.enterClassContext(Endpoint(cls.respond))
        cls.addClassCleanup(cls.finished.set)
        triggers = [{"name": name, "topic": name, "url": f"{cls.endpoint.url}/{name}"} | settings
                    for name, settings in TRIGGERS.items()]
        triggers += [{"name": "away", "topic": "away", "url": f"http://127.0.0.1:{cls.late_port}",
                      "retry": {"attempts": 1, "delay": "10ms", "max_delay": "100ms"}},
                     {"name": "wake", "topic": "wake", "service": "sleeper", "path": "/event"}]
        routes: list[dict[str, Any]] = [{"path": f"/{topic}", "publish": topic}
                                        for topic in {trigger["topic"] for trigger in triggers}]
        routes += [{"path": "/hook", "publish": {"topic": "plain", "type": "hook", "max_body_bytes": 100}},
                   {"path": "/github", "publish": {"topic": "signed", "type": "hook", "from_headers": {
                       "id": "X-Delivery", "kind": "X-Event", "signature": "X-Signature", "absent": "X-Absent"}}},
                   {"path": "/private", "publish": "plain", "auth": "keys"},
                   {"path": "/events", "service": "sleeper"}]
        (folder / "skerry.yaml").write_text(json.dumps({
            "gateway": {"auth": {"keys": {"api_key": True}}, "routes": [{"auth": "none"} | route for route in routes]},
            "triggers": triggers,
            "services": [{"name": "sleeper", "command": APP, "scale": {"min": 0, "idle_timeout": "10m"}}]}))
        cls.dev = cls.enterClassContext(running.Running(folder / "skerry.yaml", running.EndToEnd.binaries))

    def post_batch(self, topic: str, *events: dict[str, Any]) -> Answer:
        return self.dev.request("POST", f"/{topic}", json.dumps(events),
                                {"content-type": "application/cloudevents-batch+json"})

    def publish(self, topic: str, *events: dict[str, Any]) -> Answer:
        answer = self.post_batch(topic, *events)
        self.assertEqual(answer.status, 202, answer.body)
        return answer

    def dlq(self, *words: str) -> "subprocess.CompletedProcess[str]":
        command = [binary("skerry"), "ctl", "dlq", *words, "--kafka", self.dev.endpoints["kafka"], "--json"]
        return subprocess.run(command, capture_output=True, text=True, check=False, env=environment())

    def dead_letters(self, name: str, count: int) -> list[dict[str, Any]]:
        def listed() -> list[dict[str, Any]] | None:
            letters = json.loads(self.dlq("list", name, f"trigger-{name}").stdout or "{}").get("letters", [])
            return letters if len(letters) >= count else None

        return list(wait_until(f"{count} dead letters of {name}", listed))

    def test_an_event_arrives_in_both_modes_and_in_its_trace(self) -> None:
        sent = event("m1", subject="Euro €", tenant="blue", datacontenttype="image/png", data_base64="AP8K")
        trace = self.publish("modes", sent).headers["x-trace-id"]
        [in_headers] = self.endpoint.wait_for(1, "/binary")
        self.assertEqual(in_headers.body, b"\0\xff\n")
        expected = {"ce-subject": "Euro%20%E2%82%AC", "ce-tenant": "blue", "content-type": "image/png",
                    "authorization": "Bearer token"}
        self.assertEqual({name: in_headers.headers[name] for name in expected}, expected)
        self.assertIn(trace, in_headers.headers["traceparent"])
        document = json.loads(self.endpoint.wait_for(1, "/structured")[0].body)
        self.assertEqual({name: document[name] for name in sent}, sent)
        self.dev.trace(trace, lambda spans: {("gateway", "publish modes"), ("gateway", "process modes")} <= {
            (span["service"], span["operationName"]) for span in spans})

    def test_a_client_cannot_weight_the_spans_of_its_event(self) -> None:
        trace = "4bf92f3577b34da6a3ce929d0e0e4736"
        parent = f"00-{trace}-00f067aa0ba902b7-01"
        sent = event("w1", traceparent=parent, tracestate="ot=th:ff,a=b")
        self.dev.request("POST", "/weighted", json.dumps(sent), {
            "content-type": "application/cloudevents+json", "traceparent": parent, "tracestate": "ot=th:ff"})
        [delivery] = self.endpoint.wait_for(1, "/weighted")
        self.assertEqual(delivery.headers["tracestate"], "a=b")
        names = {"POST /weighted", "publish weighted", "process weighted"}
        spans = self.dev.trace(trace, lambda found: names <= {span["operationName"] for span in found})
        self.assertIn("a=b", str(spans))
        self.assertNotIn("th:ff", str(spans))

    def test_an_event_without_data_is_not_taken_for_a_tombstone(self) -> None:
        record = ["kcat", "-P", "-Z", "-K:", "-b", self.dev.endpoints["kafka"], "-t", "empty"]
        attributes = [word for name, value in event("e1").items() for word in ("-H", f"ce_{name}={value}")]
        for options in ([], attributes):
            subprocess.run(record + options, input=b"key:\n", check=True, timeout=running.LIMIT_SECONDS)
        self.assertEqual(ids(self.endpoint.wait_for(1, "/empty")), ["e1"])
        self.assertEqual(json.loads(self.dlq("list", "empty").stdout)["queues"], [])

    def test_a_filter_needs_every_attribute(self) -> None:
        cases = [("a.x", "blue"), ("a.x", "red"), ("bb", "blue"), ("b", None), ("b", "blue")]
        self.publish("filtered", *(event(str(i), type=kind, tenant=tenant, subject="key")
                                   for i, (kind, tenant) in enumerate(cases)))
        self.assertEqual(ids(self.endpoint.wait_for(2, "/filtered")), ["0", "4"])

    def test_statuses_decide_about_retries_and_dead_letters_can_be_redriven(self) -> None:
        attempts = dict.fromkeys(["404", "408", "409", "429", "500", "503", "broken"], 3)
        attempts |= dict.fromkeys(["307", "400", "401", "403", "413", "422"], 1)
        self.publish("statuses", *(event(name, subject=name) for name in attempts))
        letters = {letter["key"]: letter for letter in self.dead_letters("statuses", len(attempts))}
        self.assertEqual({key: letter["attempts"] for key, letter in letters.items()}, attempts)
        self.assertEqual((letters["500"]["reason"], letters["400"]["reason"]), ("failed", "permanent"))
        self.assertIn("400 Bad Request: no way", letters["400"]["error"])
        before = len(self.endpoint.wait_for(1, "/statuses"))
        self.assertEqual(before, sum(attempts.values()))
        self.repaired.set()
        self.assertEqual(self.dlq("redrive", "statuses", "trigger-statuses", "--all").returncode, 0)
        self.assertCountEqual(ids(self.endpoint.wait_for(before + len(attempts), "/statuses")[before:]), attempts)

    def test_a_status_that_means_unavailable_uses_up_no_attempt(self) -> None:
        self.publish("outage", event("o1"))
        self.assertIn("returned 500", self.dead_letters("outage", 1)[0]["error"])
        first, second, _ = self.endpoint.wait_for(3, "/outage")
        self.assertGreaterEqual(second.time - first.time, 1)

    def test_a_replay_delivers_again_or_fails(self) -> None:
        def api(path: str) -> Any:
            return self.dev.request("GET", f"/api/events/{path}", to="dashboard").json

        def replay(name: str) -> "subprocess.CompletedProcess[str]":
            command = [binary("skerry"), "ctl", "replay", "start", "past", f"trigger-{name}", "--from-beginning",
                       "--kafka", self.dev.endpoints["kafka"]]
            return subprocess.run(command, capture_output=True, text=True, check=False, env=environment(),
                                  timeout=running.LIMIT_SECONDS)

        names = ("skip", "deliver", "reply")
        self.publish("past", event("p1"))
        wait_until("all have committed", lambda: [group["lag"] for group in api("topics/past")["groups"]] == [0] * 3)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            replays = list(pool.map(replay, names))
        self.assertEqual([one.returncode for one in replays], [1, 0, 0], replays)
        self.assertIn("on_replay: deliver", replays[0].stderr)
        self.assertEqual([len(self.endpoint.wait_for(1, f"/{name}")) for name in names], [1, 2, 2])
        self.assertEqual(api("topics/echoes")["messages"], 3)

    def test_retry_after_delays_the_next_attempt(self) -> None:
        self.publish("later", event("l1"))
        first, second = self.endpoint.wait_for(2, "/later")
        self.assertGreaterEqual(second.time - first.time, 1)

    def test_a_failing_key_holds_up_only_its_own_events(self) -> None:
        self.publish("ordered", *(event(f"{key}-{i}", partitionkey=key) for i in (1, 2) for key in ("blocked", "free")))
        wait_until("the other key", lambda: "free-2" in ids(self.endpoint.wait_for(5, "/ordered")))
        self.assertNotIn("blocked-2", ids(self.endpoint.wait_for(1, "/ordered")))
        self.unblocked.set()
        wait_until("the blocked key", lambda: ids(self.endpoint.wait_for(1, "/ordered"))[-1] == "blocked-2")

    def test_a_hanging_endpoint_times_out(self) -> None:
        self.publish("slow", event("s1"))
        self.assertIn("did not respond within 100 ms", self.dead_letters("slow", 1)[0]["error"])

    def test_events_wait_for_an_endpoint_that_is_down(self) -> None:
        self.publish("away", event("a1"))
        wait_until("two refused connections", lambda: self.dev.output().count("trigger-away") >= 2)
        self.reserved.close()
        with Endpoint(port=self.late_port) as late:
            self.assertEqual(ids(late.wait_for(1)), ["a1"])

    def test_a_reply_is_published_as_caused_by_the_event(self) -> None:
        trace = self.publish("asking", event("q1")).headers["x-trace-id"]
        [reply] = self.endpoint.wait_for(1, "/answers")
        self.assertEqual((reply.headers["ce-id"], reply.headers["ce-causationid"]), ("q1+", "q1"))
        self.assertEqual(json.loads(reply.body), {"asked": "reply"})
        self.assertIn(trace, reply.headers["traceparent"])

    def test_a_loop_of_replies_ends(self) -> None:
        self.publish("loop", event("l", skerryhops=253))
        self.assertIn("look like a loop", self.dead_letters("loop", 1)[0]["error"])
        self.assertEqual(ids(self.endpoint.wait_for(1, "/loop")), ["l", "l+", "l++"])

    def test_protobuf_becomes_json_where_its_type_is_known(self) -> None:
        data = {"datacontenttype": "application/protobuf", "data_base64": "CgJoaQ=="}
        self.publish("protobuf", *(event(kind, type=kind, **data) for kind in ("test.Note", "test.Other")))
        [converted] = self.endpoint.wait_for(1, "/protobuf")
        self.assertEqual(converted.headers["content-type"], "application/json")
        self.assertEqual(converted.body, b'{"noteText":"hi"}')
        self.assertIn("test.Other is unknown; set `descriptors`", self.dead_letters("protobuf", 1)[0]["error"])
        self.assertEqual([delivery.body for delivery in self.endpoint.wait_for(2, "/original")], [b"\n\x02hi"] * 2)

    def test_a_trigger_wakes_its_service(self) -> None:
        def state() -> str:
            return str(self.dev.request("GET", "/api/project/services/sleeper", to="dashboard").json["state"])

        self.assertEqual(state(), "sleeping")
        self.publish("wake", event("w1"))
        wait_until("the service runs", lambda: state() == "ready")
        [received] = wait_until("the event", lambda: self.dev.request("GET", "/events").json)
        self.assertEqual(received["headers"]["ce-id"], "w1")

    def test_a_webhook_keeps_the_listed_headers(self) -> None:
        sent = {"x-delivery": "d1", "x-event": "push", "x-signature": "sha256=0a", "x-other": "private"}
        self.assertEqual(self.dev.request("POST", "/github", '{ "n":1 }', sent).status, 202)
        [delivery] = self.endpoint.wait_for(1, "/signed")
        self.assertEqual([delivery.headers.get(f"ce-{name}") for name in ("id", "signature", "absent")],
                         ["d1", "sha256=0a", None])
        self.assertEqual(delivery.body, b'{ "n":1 }')
        self.assertNotIn("private", str(delivery.headers))

    def test_the_gateway_publishes_only_what_is_valid_and_allowed(self) -> None:
        for answer, status, text in (
                (self.dev.request("POST", "/plain", {}), 400, "not a CloudEvent"),
                (self.post_batch("plain", event("first", subject="k"), event("")), 400, "event 2 of the batch"),
                (self.post_batch("plain", event("first"), event("big", data="x" * 1_000_000)), 413, "exceeds"),
                (self.post_batch("private", event("secret")), 401, ""),
                (self.dev.request("POST", "/hook", "x" * 101), 413, ""),
                (self.dev.request("GET", "/hook"), 405, "not allowed")):
            self.assertEqual(answer.status, status, answer.body)
            self.assertIn(text, answer.error["message"])
        self.assertEqual(self.dev.request("POST", "/hook", {"n": 1}).status, 202)
        [delivery] = self.endpoint.wait_for(1, "/plain")
        self.assertEqual((delivery.headers["ce-type"], delivery.body), ("hook", b'{"n": 1}'))


class SeparateProcesses(Standalone):
    def test_an_accepted_event_survives_the_broker_and_is_delivered(self) -> None:
        endpoint = self.enterContext(Endpoint())
        project = self.folder / "skerry.yaml"
        project.write_text(json.dumps({
            "gateway": {"routes": [{"path": "/notes", "publish": {"topic": "notes", "type": "note"}}]},
            "triggers": [{"name": "notes", "topic": "notes", "url": endpoint.url}]}))
        address = f"127.0.0.1:{running.free_ports(1)[0]}"
        broker = self.server("kafka", "--group-initial-delay-ms", "0", listen=address)
        gateway = self.server("gateway", str(project), SKERRY_KAFKA=address)
        self.assertEqual(running.request(gateway.url, "POST", "/notes", "kept").status, 202)
        broker.close()
        self.server("kafka", "--group-initial-delay-ms", "0", listen=address)
        triggers = self.start(binary("skerry"), "triggers", str(project), "--kafka", address)
        self.assertEqual(endpoint.wait_for(1)[0].body, b"kept")
        self.assertEqual((triggers.stop(), gateway.stop()), (0, 0))

        refused = running.request(self.server("gateway", str(project)).url, "POST", "/notes", "lost")
        self.assertEqual(refused.status, 503)
        self.assertIn("--kafka", refused.error["message"])

    def test_a_gateway_alone_keeps_clients_from_the_path_of_a_trigger(self) -> None:
        endpoint = self.enterContext(Endpoint())
        project = self.folder / "skerry.yaml"
        project.write_text(json.dumps({
            "gateway": {"routes": [{"path_prefix": "/", "url": endpoint.url}]},
            "triggers": [{"name": "notes", "topic": "notes", "url": endpoint.url + "/events",
                          "headers": {"x-token": "${NO_SUCH_NAME}"}}]}))
        gateway = self.server("gateway", str(project))
        self.assertEqual(running.request(gateway.url, "POST", "/events", "forged").status, 404)
        self.assertLess(running.request(gateway.url, "POST", "/orders", "other").status, 300)
        self.assertEqual([one.path for one in endpoint.deliveries], ["/orders"])

    def test_a_gateway_alone_leaves_no_path_open_for_lack_of_a_variable(self) -> None:
        endpoint = self.enterContext(Endpoint())
        project = self.folder / "skerry.yaml"

        def write(*urls: str) -> str:
            project.write_text(json.dumps({
                "gateway": {"routes": [{"path_prefix": "/", "url": endpoint.url}]},
                "triggers": [{"name": f"t{i}", "topic": "notes", "url": url} for i, url in enumerate(urls)]}))
            return str(project)

        for url in (endpoint.url + "/${NO_SUCH_NAME}", "${NO_SUCH_NAME}/events"):
            refused = self.start(binary("skerry"), "gateway", write(url), "--listen", "127.0.0.1:0", "--etcd", "none")
            self.assertNotEqual(refused.wait(), 0)
            self.assertIn("may lead to a trigger's url", refused.output())
        gateway = self.server("gateway", write(endpoint.url + "/events?key=${NO_SUCH_NAME}",
                                               "http://127.0.0.1:1/${NO_SUCH_NAME}"))
        self.assertEqual(running.request(gateway.url, "POST", "/events", "forged").status, 404)
        self.assertLess(running.request(gateway.url, "POST", "/orders", "other").status, 300)

    def test_dead_letters_are_settled_in_less_memory_than_they_fill(self) -> None:
        self.settle_large_letters("none")

    def test_compressed_dead_letters_are_not_all_unpacked_at_once(self) -> None:
        self.settle_large_letters("lz4")

    def settle_large_letters(self, compression: str) -> None:
        count, size = 250, 900_000
        address = self.server("kafka").url.removeprefix("http://")
        death = {"reason": "failed", "error": "", "attempts": 1, "topic": "big", "partition": 0, "offset": 0,
                 "timestamp": "2026-01-01T00:00:00Z", "group": "g", "died_at": "2026-01-01T00:00:00Z"}
        kcat = ["kcat", "-P", "-b", address, "-p", "0", "-K", ":", "-z", compression]
        subprocess.run([*kcat, "-t", "big"], input=b"k:first\n", check=True)
        subprocess.run([*kcat, "-t", "big.g.dlq", *(f"-Hdlq_{name}={value}" for name, value in death.items())],
                       input=b"".join(b"%d:%s\n" % (key, b"x" * size) for key in range(count)), check=True)
        for action, chosen, settled in (("discard", "0:0", 1), ("redrive", "--all", count - 1)):
            command = [binary("skerry"), "ctl", "dlq", action, "big", "g", chosen, "--kafka", address]
            said, peak = subprocess.run([sys.executable, "-c", PEAK_OF, *command], stdout=subprocess.PIPE, text=True,
                                        check=True, env=environment()).stdout.splitlines()
            self.assertIn(f" {settled} dead letter", said)
            print(f"{action}: {int(peak) // 10**6} MB")
            if not memory.is_sanitized(binary("skerry")):
                self.assertLess(int(peak), count * size, action)

    def test_the_users_of_a_broker_may_have_names_that_are_not_property_keys(self) -> None:
        names, users = ["orders@example.com", "svc:order", "zoë,1"], self.folder / "users"
        users.write_text("\ufeff" + "".join(f"{name} = s=cret\r\n" for name in names))
        address = self.server("kafka", "--users", str(users)).url.removeprefix("http://")
        for name in names:
            login = ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-256", f"sasl.username={name}",
                     "sasl.password=s=cret"]
            subprocess.run(["kcat", "-L", "-m", "30", "-b", address, *(f"-X{one}" for one in login)], check=True,
                           stdout=subprocess.DEVNULL)
        users.write_text("alice c2VjcmV0==\n")
        refused = self.start(binary("skerry"), "kafka", "--users", str(users), "--listen", "127.0.0.1:0")
        self.assertNotEqual(refused.wait(), 0)
        self.assertIn("line 1: expected a name without spaces", refused.output())
        self.assertNotIn("c2VjcmV0", refused.output())

    def test_keys_that_could_not_work_are_refused(self) -> None:
        def route(**publish: Any) -> dict[str, Any]:
            return {"gateway": {"routes": [{"path": "/", "publish": {"topic": "t", **publish}}]}}

        trigger = {"name": "t", "topic": "t", "url": "http://127.0.0.1:1", "retry": {"unavailable_statuses": [200]}}
        for project, text in ((route(from_headers={"kind": "X-Event"}), "needs publish.type"),
                              (route(type="t", from_headers={"X-Event": "kind"}), "expected an attribute name"),
                              (route(type="t", from_headers={"tracestate": "X-State"}), "sets this itself"),
                              (route(type="t", from_headers={"kind": "X Event"}), "the name of a header"),
                              ({"triggers": [trigger]}, "400 to 599")):
            (self.folder / "skerry.yaml").write_text(json.dumps(project))
            check = self.start(binary("skerry"), "check", "skerry.yaml")
            self.assertNotEqual(check.wait(), 0)
            self.assertIn(text, check.output())

    def test_a_rebalance_waits_for_the_timeout_of_a_trigger(self) -> None:
        endpoint = self.enterContext(Endpoint())
        project = self.folder / "skerry.yaml"
        project.write_text(json.dumps({"triggers": [
            {"name": "jobs", "topic": "jobs", "url": endpoint.url, "timeout": "10m"}]}))
        properties = self.folder / "kafka.properties"
        properties.write_text("debug=conf\n")
        address = self.server("kafka").url.removeprefix("http://")
        triggers = self.start(binary("skerry"), "triggers", str(project), "--kafka", address,
                              SKERRY_KAFKA_CONFIG=str(properties), SKERRY_LOG_LEVEL="debug")
        # The client gives this setting to the broker as its rebalance timeout. A delivery has 3 minutes to prepare.
        wait_until("a rebalance timeout of just over 13 minutes", lambda: any(
            13 < int(limit) / 60_000 < 14
            for limit in re.findall(r"max\.poll\.interval\.ms = (\d+)", triggers.output())))


if __name__ == "__main__":
    running.main()
