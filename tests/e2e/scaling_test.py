# SPDX-License-Identifier: Apache-2.0
"""Services that are scaled on demand: by requests at the gateway, by calls from other services, and by consumer lag."""

import collections
import concurrent.futures
import re
import resource
import socket
import time
import urllib.parse

from running import LIMIT_SECONDS, Answer, is_alive, main, request, resume, suspend, wait_until
from supervision import Supervised, app

QUICK = {"idle_timeout": "300ms", "window": "1s"}


class Scaling(Supervised):
    def setUp(self) -> None:
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(16))

    def ask(self, path: str, times: int) -> list[concurrent.futures.Future[Answer]]:
        return [self.pool.submit(self.dev.request, "GET", path) for _ in range(times)]

    def asleep(self, name: str) -> None:
        self.wait_for(name, state="sleeping", instances=[])

    def assert_refused(self, answer: Answer, reason: str) -> None:
        self.assertEqual((answer.status, answer.headers.get("retry-after")), (503, "1"), answer.body)
        self.assertIn(reason, answer.body.decode())


class ByRequests(Scaling):
    SERVICES = [
        {"name": "hello", "program": "hello", "scale": {"max": 2, "concurrency": 50, **QUICK}},
        {"name": "busy", "program": "hello", "env": {"SKERRY_REGISTER_AS": "busy"},
         "scale": {"idle_timeout": "1h", "window": "6s"}},
        {"name": "edge", "program": "hello", "env": {"SKERRY_REGISTER_AS": "edge"}, "scale": {"idle_timeout": "10ms"}},
        {"name": "relay", "program": "e2e-relay", "scale": QUICK},
        {"name": "caller", "program": "e2e-relay", "env": {"SKERRY_REGISTER_AS": "caller"}},
        app("wide", scale={"max": 3, "concurrency": 2, "idle_timeout": "1h", "window": "300ms"}),
        app("flaky", scale=QUICK),
        app("narrow", scale={"max_waiting": 2, **QUICK}),
        app("slow", scale={"start_timeout": "3s", "idle_timeout": "1h", "window": "1s"}),
        app("stuck", scale={"start_timeout": "500ms", **QUICK}),
    ]
    ROUTES = [{"path_prefix": "/api", "service": "caller"}, {"path_prefix": "/hello/edge", "service": "edge"}]

    def test_a_request_wakes_the_service_which_then_goes_back_to_sleep(self) -> None:
        self.asleep("hello")
        self.assertEqual(self.dev.pids("hello"), {})
        self.assertEqual(self.dev.request("GET", "/hello/ada").body, b"hello ada\n")
        self.wait_for("hello", state="sleeping", desired_reason="no requests or events for 300ms", instances=[])
        self.assertEqual((self.dev.pids("hello"), self.problems("hello")), ({}, []))
        self.assertRegex(self.ctl("ps"), r"hello +sleeping +0/0 .*no requests or events for 300ms")

    def test_a_burst_of_1000_requests_from_zero_is_served(self) -> None:
        self.asleep("hello")
        gateway = urllib.parse.urlsplit(self.dev.endpoints["gateway"])
        connections = [self.enterContext(socket.create_connection((gateway.hostname, gateway.port), LIMIT_SECONDS))
                       for _ in range(1000)]
        for connection in connections:
            connection.sendall(b"GET /hello/burst HTTP/1.1\r\nhost: test\r\n\r\n")
        statuses = collections.Counter(connection.recv(12, socket.MSG_WAITALL) for connection in connections)
        self.assertEqual(statuses, {b"HTTP/1.1 200": 1000})

    def test_no_request_is_lost_while_the_service_falls_asleep(self) -> None:
        for _ in range(10):
            self.assertEqual(self.dev.request("GET", "/hello/edge").status, 200)
            # No pause: the next request is to arrive while the instance stops.
            deadline = time.monotonic() + LIMIT_SECONDS
            while self.service("edge")["desired"] > 0:
                self.assertLess(time.monotonic(), deadline, "the service did not fall asleep")

    def test_a_call_by_name_wakes_the_service(self) -> None:
        for _ in range(2):
            self.asleep("relay")
            answer = self.dev.request("GET", "/api/ask")
            self.assertEqual(answer.status, 200, answer.body)
            self.assertNotIn(int(answer.body), self.dev.pids("caller").values())

    def test_calls_that_bypass_the_gateway_keep_the_service_awake(self) -> None:
        self.post("busy", "start")
        (instance,) = self.wait_for("busy", state="ready")["instances"]
        wait_until("it is idle", lambda: self.service("busy")["desired_reason"].startswith("idle for"))

        def is_noticed() -> bool:
            request("http://" + instance["registration"]["address"], "GET", "/hello/directly")
            return not self.service("busy")["desired_reason"].startswith(("idle for", "no requests"))

        wait_until("the calls count as load", is_noticed)

    def test_instances_follow_the_load_and_finish_their_requests_before_they_stop(self) -> None:
        hold = self.flag("wide.hold")
        held = self.ask("/wide/hold", 8)
        status = self.wait_for("wide", ready=3)
        self.assertIn("but the maximum is 3", status["desired_reason"])
        wait_until("two requests for each instance", lambda: self.service("wide")["scaling"]["in_flight"] == 6)
        self.post("wide", "scale", {"instances": 1})
        self.wait_for("wide", ready=1)
        hold.unlink()
        self.assertEqual({answer.result().status for answer in held}, {200})
        self.post("wide", "scale", {"reset": True})
        self.wait_for("wide", desired=1, changing=False)
        self.assertLessEqual(sum(is_alive(instance["pid"]) for instance in status["instances"]), 1)

    def test_a_service_that_dies_while_it_wakes(self) -> None:
        self.flag("flaky.crash-once")
        self.assertEqual(self.dev.request("GET", "/flaky/a").status, 200)
        self.asleep("flaky")
        crash = self.flag("flaky.crash")
        for answer in self.ask("/flaky/a", 4):
            self.assert_refused(answer.result(), "START_FAILED")
        self.wait_for("flaky", state="failed", instances=[])
        self.assertIn("exited with code 3", self.wait_for_problem("flaky", "flaky cannot be woken")["cause"])
        crash.unlink()
        self.assertEqual(self.dev.request("GET", "/flaky/a").status, 200)

    def test_a_service_that_never_becomes_ready(self) -> None:
        self.flag("stuck.hang")
        for answer in self.ask("/stuck/a", 4):
            self.assert_refused(answer.result(), "START_TIMEOUT")
        self.assertIn("did not pass its health check", self.wait_for("stuck", state="failed", instances=[])["reason"])

    def test_a_process_that_hangs_is_replaced_while_requests_keep_coming(self) -> None:
        hang = self.flag("slow.hang")
        self.assert_refused(self.dev.request("GET", "/slow/a"), "START_TIMEOUT")
        (instance,) = self.service("slow")["instances"]
        suspend(instance["pid"])
        self.addCleanup(resume, instance["pid"])
        hang.unlink()
        wait_until("an answer", lambda: self.dev.request("GET", "/slow/a").status == 200)
        self.assertIn("still not ready; replacing it", self.dev.output())

    def test_requests_beyond_max_waiting_are_refused_at_once(self) -> None:
        hang = self.flag("narrow.hang")
        waiting = self.ask("/narrow/a", 2)
        wait_until("both wait", lambda: self.service("narrow")["scaling"]["waiting"] == 2)
        self.assert_refused(self.dev.request("GET", "/narrow/a"), "TOO_MANY_WAITING")
        hang.unlink()
        self.assertEqual([answer.result().status for answer in waiting], [200, 200])
        self.ctl("stop", "narrow")
        self.assert_refused(self.dev.request("GET", "/narrow/a"), "STOPPED")


class ByLag(Scaling):
    SERVICES = [
        {"name": "clinic", "program": "e2e-clinic"},
        {"name": "ward", "program": "e2e-clinic", "env": {"SKERRY_REGISTER_AS": "ward", "CLINIC_GROUP": "ward"},
         "scale": {"max": 1, "lag": {"topic": "clinic.events", "interval": "50ms"}, **QUICK}},
    ]
    ROUTES = [{"path_prefix": "/api", "service": "clinic"}]

    def publish(self, text: str) -> None:
        self.assertEqual(self.dev.request("POST", f"/api/events/{text}").status, 202)

    def wait_until_handled(self) -> None:
        wait_until("the lag is gone", lambda: self.service("ward")["scaling"]["lag"] == 0)
        self.asleep("ward")

    def test_events_wait_in_their_topic_and_wake_a_group_that_has_never_committed(self) -> None:
        # It first wakes once to look for work in its database, and that instance must not get the event.
        self.wait_for("ward", state="sleeping", desired_reason="no requests or events for 300ms", instances=[])
        self.publish("first")
        wait_until("it wakes", lambda: re.search("ward +scaling from 0 to 1: 1 waiting event", self.dev.output()),
                   details=self.dev.output)
        self.wait_until_handled()
        self.ctl("stop", "ward")
        for text in ("second", "third"):
            self.publish(text)
        wait_until("both wait", lambda: self.service("ward")["scaling"]["lag"] == 2)
        self.ctl("start", "ward")
        self.wait_until_handled()


if __name__ == "__main__":
    # The burst needs more than the usual 1,024 descriptors.
    resource.setrlimit(resource.RLIMIT_NOFILE, (4096, resource.getrlimit(resource.RLIMIT_NOFILE)[1]))
    main()
