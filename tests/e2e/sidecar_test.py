#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""`skerry sidecar` in front of sidecar/app.py: on its own, and under `skerry dev`."""

import concurrent.futures
import http.client
import itertools
import json
import os
import pathlib
import re
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

import running
from running import Answer, request, wait_until
from standalone import Program, Standalone, binary

APP = [sys.executable, "-B", str(pathlib.Path(__file__).resolve().parent / "sidecar" / "app.py")]
TRACE = "4bf92f3577b34da6a3ce929d0e0e4736"
TRACEPARENT = {"traceparent": f"00-{TRACE}-00f067aa0ba902b7-01"}
HASH_OF_SECRET = "$2b$04$abcdefghijklmnopqrstuu2r9OfJnfCsdneAXAGHnS4UpFFP8WIrW"
QUICK_CHECK = '{"kind": "http", "path": "/health", "interval_ms": 100, "timeout_ms": 500, "failures": 1}'


def through_proxy(api: str, url: str) -> Answer:
    connection = http.client.HTTPConnection(urllib.parse.urlsplit(api).netloc, timeout=running.LIMIT_SECONDS)
    try:
        connection.request("GET", url)
        response = connection.getresponse()
        return Answer(response.status, dict(response.getheaders()), response.read())
    finally:
        connection.close()


class OnItsOwn(Standalone):
    def launch(self, *words: str, **variables: str) -> Program:
        return self.start(binary("skerry"), "sidecar", "--service", "app", *words, **variables)

    def sidecar(self, *options: str, **variables: str) -> Program:
        sidecar = self.launch(*options, "--", *APP, **variables)
        match = sidecar.wait_for(r'"address":"([^"]+)","admin":"([^"]+)"')
        sidecar.url, sidecar.admin = f"http://{match[1]}", f"http://{match[2]}"
        return sidecar

    def get_later(self, sidecar: Program, name: str) -> "concurrent.futures.Future[Answer]":
        """A request that has reached the program, where it waits for SIGUSR1."""
        future = self.enterContext(concurrent.futures.ThreadPoolExecutor()).submit(sidecar.get, f"/wait/{name}")
        self.addCleanup(sidecar.kill)
        sidecar.wait_for(f"waiting {name}")
        return future

    def assert_error(self, answer: Answer, status: int, text: str) -> None:
        self.assertEqual(answer.status, status, answer.body)
        self.assertIn(text, answer.error["message"])

    def test_one_failing_path_does_not_open_the_breaker_for_the_others(self) -> None:
        sidecar = self.sidecar("--breaker-open-time", "10m", "--breaker-min-calls", "8")
        api = sidecar.get("/").json["api"]
        ids = itertools.count()
        wait_until("it opens", lambda: through_proxy(api, f"{sidecar.url}/status/500/{next(ids)}").status == 503)
        self.assertEqual(through_proxy(api, f"{sidecar.url}/good").status, 200)

    def test_requests_and_responses_pass_unchanged(self) -> None:
        sidecar = self.sidecar()
        body = "x" * 3_000_000
        seen = request(sidecar.url, "PUT", "/a%2Fb//c?d=%20", body, {"x-mine": "1"} | TRACEPARENT).json
        self.assertEqual((seen["method"], seen["target"], seen["body"]), ("PUT", "/a%2Fb//c?d=%20", body))
        self.assertEqual(seen["headers"]["x-mine"], "1")
        self.assertIn(TRACE, seen["headers"]["traceparent"])
        moved = sidecar.get("/status/302")
        self.assertEqual((moved.status, moved.headers["location"]), (302, "/elsewhere"))
        head = request(sidecar.url, "HEAD", "/")
        self.assertGreater(int(head.headers["content-length"]), 0)
        self.assertEqual(sidecar.get("/metrics").json["target"], "/metrics")
        self.assertIn('skerry_sidecar_request_duration_seconds_count{direction="in",peer="app",status="302"} 1',
                      request(sidecar.admin, "GET", "/metrics").body.decode())
        self.assertEqual(sidecar.stop(), 0)
        self.assertFalse(running.is_alive(seen["pid"]))

    def test_grpc_calls_reach_the_program(self) -> None:
        sidecar = self.launch("--health-check", "grpc:hello", "--", binary("hello"), "--listen", "127.0.0.1:${PORT}")
        address = sidecar.wait_for(r'"service":"app".*"address":"([^"]+)","admin"')[1]
        # Only the program knows the service "hello".
        call = subprocess.run(["curl", "--silent", "--include", "--noproxy", "*", "--http2-prior-knowledge",
                               "--header", "content-type: application/grpc", "--data-binary", "@-",
                               f"http://{address}/grpc.health.v1.Health/Check"],
                              input=b"\0\0\0\0\x07\n\x05hello", capture_output=True, check=True)
        self.assertIn(b"\0\0\0\0\x02\x08\x01grpc-status: 0", call.stdout)
        self.assertEqual(sidecar.stop(), 0)

    def test_the_loopback_api_refuses_web_pages_and_explains_mistakes(self) -> None:
        api = self.sidecar(SKERRY_SERVICE_CONFIG='{"limit": 3}').get("/").json["api"]
        self.assertEqual(request(api, "GET", "/config").json, {"limit": 3})
        for headers in ({"host": "rebound.example"}, {"host": "user"}, {"origin": "https://page.example"},
                        {"sec-fetch-site": "cross-site"}):
            self.assertEqual(request(api, "GET", "/config", headers=headers).status, 403, headers)
        self.assert_error(request(api, "GET", "/call/127.0.0.1:1/x"), 400, "the name of a service")
        self.assert_error(request(api, "POST", "/publish/a?type=b", "{}"), 409, "set --kafka")

    def test_shutdown_finishes_requests_and_ends_with_the_programs_code(self) -> None:
        sidecar = self.sidecar(ON_SIGTERM="7")
        pid = sidecar.get("/").json["pid"]
        running_request = self.get_later(sidecar, "a")
        sidecar.terminate()
        wait_until("the sidecar is stopping", lambda: not sidecar.ready())
        self.assertNotIn("cleaning up", sidecar.output())
        os.kill(pid, signal.SIGUSR1)
        self.assertEqual(running_request.result().status, 200)
        self.assertEqual(sidecar.wait(), 7)
        self.assertIn("cleaning up", sidecar.output())

    def test_a_program_that_ignores_sigterm_is_killed(self) -> None:
        self.assertEqual(self.sidecar("--stop-timeout", "50ms", ON_SIGTERM="ignore").stop(), 128 + signal.SIGKILL)

    def test_the_program_does_not_outlive_a_killed_sidecar(self) -> None:
        sidecar = self.sidecar()
        pid = sidecar.get("/").json["pid"]
        sidecar.kill()
        wait_until("the program has ended", lambda: not running.is_alive(pid))

    def test_requests_to_a_dying_program_get_the_reason(self) -> None:
        sidecar = self.sidecar()
        waiting = self.get_later(sidecar, "a")
        for answer in (request(sidecar.url, "POST", "/exit/3"), waiting.result()):
            self.assertIn(answer.status, (502, 503))
            self.assertIn("the program of app exited with code 3", answer.error["message"])
        self.assertEqual(sidecar.wait(), 3)

    def test_a_program_that_does_not_start_is_reported(self) -> None:
        taken = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        for words, code, text in (
                (["--", "sh", "-c", "echo broken; exit 5"], 5, "sh exited with code 5 before it became healthy"),
                (["--start-timeout", "200ms", "--", "sleep", "600"], 1, "sleep did not become healthy within 200 ms"),
                (["--", "no-such-program"], 1, 'no executable "no-such-program" in PATH'),
                (["--port", str(taken), "--", *APP], 1, "the port is in use"),
                ([], 2, "Usage: skerry sidecar"),
                (["--health-check", "ping", "--", *APP], 2, "--health-check: expected"),
                (["--subscribe", "a=b", "--", *APP], 2, "subscribe[0].path"),
                (["--subscribe", "a=/b", "--", *APP], 2, "needs an event broker")):
            with self.subTest(words=words):
                sidecar = self.launch(*words)
                self.assertEqual(sidecar.wait(), code, sidecar.output())
                self.assertIn(text, sidecar.output())

    def test_a_hanging_request_times_out(self) -> None:
        self.assert_error(self.sidecar("--request-timeout", "100ms").get("/wait/a"), 504, "did not respond in time")

    def test_requests_beyond_the_limit_are_refused(self) -> None:
        sidecar = self.sidecar("--max-concurrent-requests", "1")
        self.get_later(sidecar, "a")
        refused = sidecar.get("/")
        self.assert_error(refused, 503, "already waiting for app")
        self.assertEqual(refused.headers["retry-after"], "1")

    def test_a_hanging_program_is_unready_until_it_recovers(self) -> None:
        sidecar = self.sidecar("--health-check", QUICK_CHECK)
        pid = wait_until("a response", lambda: sidecar.get("/freeze").json.get("pid"))
        wait_until("the sidecar is unready", lambda: not sidecar.ready())
        self.assert_error(sidecar.get("/"), 503, "fails its health check: no response within 500 ms")
        os.kill(pid, signal.SIGUSR1)
        wait_until("the program serves again", lambda: sidecar.ready() and sidecar.get("/").status == 200)

    def test_a_program_that_stays_unhealthy_ends_the_sidecar(self) -> None:
        sidecar = self.sidecar("--health-check", QUICK_CHECK, "--unhealthy-timeout", "1s")
        wait_until("a response", lambda: sidecar.get("/freeze").status == 200)
        self.assertEqual(sidecar.wait(), 1)
        self.assertIn("--unhealthy-timeout", sidecar.output())


class InAProject(unittest.TestCase):
    """The test plays the program of `caller` by using its loopback API."""

    dev: running.Running
    api: str

    @classmethod
    def setUpClass(cls) -> None:
        project = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "skerry.yaml"
        subscription = {"topic": "notes", "path": "/event", "filter": {"type": "note.*"}}
        project.write_text(json.dumps({
            "platform": {"mtls": True},
            "gateway": {"auth": {"staff": {"basic": {"users": {"ada": {"password_hash": HASH_OF_SECRET}}}}},
                        "routes": [{"path_prefix": "/", "service": "caller", "auth": "none"},
                                   {"path_prefix": "/me", "service": "pair", "auth": "staff"}]},
            "services": [
                {"name": "caller", "command": APP, "config": {"limit": 3, "mode": "a"},
                 "sidecar": {"breaker_min_calls": 4, "breaker_open_time": "10m", "max_concurrent_calls": 1}},
                {"name": "pair", "command": APP, "instances": 2, "health_check": "http:/health", "sidecar": True},
                {"name": "flaky", "command": APP, "sidecar": True},
                {"name": "reader", "command": APP,
                 "sidecar": {"subscribe": [subscription], "auth_headers_from": "gateway, caller"}}]}))
        cls.dev = cls.enterClassContext(running.Running(project, running.EndToEnd.binaries))
        cls.api = cls.dev.request("GET", "/").json["api"]

    def test_calls_are_balanced_and_traced(self) -> None:
        pids = set()
        wait_until("both instances", lambda: pids.add(request(self.api, "GET", "/call/pair").json["pid"]) or
                   len(pids) == 2)
        seen = request(self.api, "POST", "/call/pair/a%2Fb?c=1", "hi", TRACEPARENT).json
        self.assertEqual((seen["target"], seen["body"]), ("/a%2Fb?c=1", "hi"))
        spans = self.dev.trace(TRACE, lambda found: len(found) >= 2)
        by_service = {span["service"]: span for span in spans}
        self.assertEqual(sorted(span["service"] for span in spans), ["caller", "pair"])
        self.assertEqual(by_service["pair"]["references"][0]["spanID"], by_service["caller"]["spanID"])
        self.assertIn(by_service["pair"]["spanID"], seen["headers"]["traceparent"])

    def test_the_api_is_an_http_proxy(self) -> None:
        self.assertEqual(through_proxy(self.api, "http://pair/x?y").json["target"], "/x?y")
        self.assertEqual(through_proxy(self.api, self.api + "/config").json["limit"], 3)
        missing = through_proxy(self.api, "http://nobody/")
        self.assertEqual(missing.status, 503)
        self.assertIn("nobody", missing.error["message"])

    def test_failing_calls_are_retried_until_the_breaker_opens(self) -> None:
        def attempts(method: str) -> int:
            [instance] = self.dev.instances("flaky").values()
            metrics = request("http://" + instance["admin_address"], "GET", "/metrics").body.decode().splitlines()
            return sum(int(line.split()[-1]) for line in metrics
                       if line.startswith("http_server_request_duration_seconds_count") and f'"{method}"' in line
                       and '"503"' in line)

        for method, expected in (("POST", 1), ("PUT", 3)):
            self.assertEqual(request(self.api, method, "/call/flaky/status/503", "x").json["method"], method)
            wait_until(f"{expected} attempts", lambda method=method, expected=expected: attempts(method) == expected)
        for _ in range(2):
            self.assertEqual(request(self.api, "POST", "/call/flaky/status/500", "x").status, 500)
        refused = request(self.api, "GET", "/call/flaky/")
        self.assertEqual(refused.status, 503)
        self.assertIn("circuit", refused.error["message"])
        self.assertIn("retry-after", refused.headers)
        self.assertEqual(request(self.api, "GET", "/call/pair/").status, 200)

    def test_services_pass_their_registry_check_under_mutual_tls(self) -> None:
        verdict = wait_until("a verdict", lambda: re.search(r"instance is (\w+).*reader", self.dev.output()))
        self.assertEqual(verdict[1], "healthy", verdict[0])

    def test_a_program_learns_its_caller_and_sees_no_forged_identity(self) -> None:
        forged = {"X_Skerry_Caller": "admin", "x-skerry-auth-subject": "admin", "X_Skerry_Auth_Roles": "admin",
                  "x-forwarded-client-cert": "admin"}
        seen = request(self.api, "GET", "/call/pair/", headers=forged).json["headers"]
        self.assertEqual(seen["x-skerry-caller"], "spiffe://skerry.local/service/caller")
        self.assertNotIn("admin", seen.values())

    def test_a_program_gets_the_users_identity_from_the_gateway_and_from_listed_callers(self) -> None:
        seen = self.dev.request("GET", "/me", headers={"authorization": "Basic YWRhOnNlY3JldA=="}).json["headers"]
        self.assertEqual((seen["x-skerry-caller"], seen["x-skerry-auth-subject"]),
                         ("spiffe://skerry.local/service/gateway", "ada"))
        passed_on = request(self.api, "GET", "/call/reader/", headers={"x-skerry-auth-subject": "ada"}).json["headers"]
        self.assertEqual(passed_on["x-skerry-auth-subject"], "ada")

    def test_calls_beyond_the_limit_are_refused(self) -> None:
        pid = request(self.api, "GET", "/call/reader/").json["pid"]
        with concurrent.futures.ThreadPoolExecutor() as pool:
            first = pool.submit(request, self.api, "GET", "/call/reader/wait/first")
            wait_until("the first call has arrived", lambda: "waiting first" in self.dev.output())
            second = request(self.api, "GET", "/call/reader/")
            os.kill(pid, signal.SIGUSR1)
        self.assertEqual((first.result().status, second.status), (200, 429))

    def test_published_events_reach_a_subscriber(self) -> None:
        self.assertIn("?type=", request(self.api, "POST", "/publish/notes", {}).error["message"])
        for kind in ("other", "note.added"):
            answer = request(self.api, "POST", f"/publish/notes?type={kind}&key=n1", {"text": kind},
                             {"idempotency-key": f"id-{kind}", "baggage": "correlationid=flow,causationid=cause"})
            self.assertEqual(answer.status, 202, answer.body)
        [event] = wait_until("the event", lambda: request(self.api, "GET", "/call/reader/events").json)
        self.assertEqual(json.loads(event["body"]), {"text": "note.added"})
        expected = {"ce-id": "id-note.added", "ce-source": "caller", "ce-subject": "n1", "ce-causationid": "cause"}
        self.assertEqual({name: event["headers"][name] for name in expected}, expected)

    def test_the_configuration_follows_the_registry(self) -> None:
        running.etcdctl(self.dev.endpoints["etcd"], "put", "/skerry/config/public/default/caller", '{"mode": "b"}')
        wait_until("the change", lambda: request(self.api, "GET", "/config").json == {"limit": 3, "mode": "b"})
        running.etcdctl(self.dev.endpoints["etcd"], "put", "/skerry/config/public/default/caller", '{"mode": ')
        wait_until("the rejection", lambda: "last valid configuration: expected a JSON object" in self.dev.output())
        self.assertEqual(request(self.api, "GET", "/config").json, {"limit": 3, "mode": "b"})


class Guide(unittest.TestCase):
    def test_the_sample_publishes_receives_and_calls(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        page = (running.ROOT / "docs/build/sidecar.md").read_text()
        (folder / "skerry.yaml").write_text(re.findall(r"(?s)```yaml\n(.*?)```", page)[0])
        (folder / "notes.py").symlink_to(running.ROOT / "tests/e2e/sidecar/notes.py")
        dev = self.enterContext(running.Running(folder / "skerry.yaml", running.EndToEnd.binaries))
        self.assertEqual(dev.request("POST", "/notes", "Ada").status, 204)
        dev.process.wait_for("notes-1 +note.added hello Ada")
        self.assertEqual(dev.request("POST", "/events", "Eve").status, 404)


if __name__ == "__main__":
    running.main()
