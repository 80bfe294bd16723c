# SPDX-License-Identifier: Apache-2.0
"""The overview, the service map and the search of a running platform, through the API and `skerry ctl`."""

import json
import pathlib
import signal
import tempfile

from console import QUICK_TELEMETRY, Json, ctl, export_calls
from running import EndToEnd, Running, main, request, suspend, wait_until
from standalone import Standalone, binary


class Overview(Standalone):
    dev: Running

    @classmethod
    def setUpClass(cls) -> None:
        project = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-"))) / "skerry.yaml"
        project.write_text(json.dumps({"gateway": {"routes": [{"path_prefix": "/hello", "service": "hello"}]},
                                       "services": [{"name": "hello", "program": "hello"}],
                                       "telemetry": QUICK_TELEMETRY}))
        cls.dev = cls.enterClassContext(Running(project, EndToEnd.binaries))
        # The other tests cause problems that last, so the healthy state is seen here.
        wait_until("one sentence for a healthy system", lambda: "All 2 services are healthy"
                   == cls.dev.request("GET", "/api/overview", to="dashboard").json["summary"])

    def api(self, path: str) -> Json:
        answer = self.dev.request("GET", path, to="dashboard")
        self.assertEqual(answer.status, 200, answer.body)
        return dict(answer.json)

    def ctl(self, *words: str, code: int = 0) -> str:
        return ctl(*words, "--data", str(self.dev.data), code=code)

    def problems(self, text: str) -> list[Json]:
        return [problem for problem in self.api("/api/overview")["problems"] if text in problem["title"]]

    def edges(self) -> dict[tuple[str, str], Json]:
        return {(edge["from"], edge["to"]): edge for edge in self.api("/api/map")["edges"]}

    def test_requests_appear_on_the_map_and_in_the_charts(self) -> None:
        for _ in range(5):
            self.assertEqual(self.dev.request("GET", "/hello/you").status, 200)
        wait_until("the calls", lambda: {("clients", "service/gateway"), ("service/gateway", "service/hello")}
                   <= set(self.edges()))

        def busy_samples(service: str) -> list[Json]:
            self.assertEqual(self.dev.request("GET", "/hello/you").status, 200)
            samples = self.api(f"/api/traffic?minutes=1&service={service}")["samples"]
            return [sample for sample in samples if "p99_seconds" in sample and sample.get("rate", 0) > 0]

        for service in ("", "hello"):
            last = wait_until("a rate and a latency", lambda service=service: busy_samples(service))[-1]
            self.assertEqual(last["error_rate"], 0)
            self.assertLessEqual(last["p50_seconds"], last["p99_seconds"])
        self.assertEqual(self.dev.request("GET", "/api/traffic?minutes=0", to="dashboard").status, 400)

    def test_cycles_are_marked_and_a_service_may_be_named_user(self) -> None:
        export_calls(self.dev, ["front", "user", "ledger", "user"], "GET /round")
        wait_until("the calls", lambda: ("service/ledger", "service/user") in self.edges())
        edges = self.edges()
        self.assertIn(("clients", "service/front"), edges)
        self.assertEqual({call for call, edge in edges.items() if edge["cycle"]},
                         {("service/ledger", "service/user"), ("service/user", "service/ledger")})

    def test_a_cascade_of_failures_is_one_problem_with_its_cause(self) -> None:
        export_calls(self.dev, ["till", "billing", "bank"], "POST /pay")
        trace = export_calls(self.dev, ["till", "billing", "bank"], "POST /pay", error="the vault is \x1b[31mlocked")
        (problem,) = wait_until("the problem", lambda: self.problems("POST /pay of till fails for 50 %"))
        self.assertEqual(len(self.problems("POST /pay")), 1)
        self.assertEqual(problem["cause"], "POST /pay in bank: the vault is \x1b[31mlocked")
        self.assertRegex(problem["link"], rf"^#/trace/{trace}\?span=\w+$")
        self.assertGreater(self.edges()["service/billing", "service/bank"]["error_rate"], 0)
        text = self.ctl("status", "--check", code=3)
        self.assertIn("error: POST /pay of till fails for 50 % of requests\n  POST /pay in bank: the vault", text)
        self.assertNotIn("\x1b", text)
        self.assertIn(problem["id"], [one["id"] for one in json.loads(self.ctl("status", "--json"))["problems"]])

    def test_a_service_that_fails_without_sending_spans_is_not_healthy(self) -> None:
        # It calls the service "relay", which does not exist.
        mute = self.start(binary("e2e-relay"), SKERRY_ETCD=self.dev.endpoints["etcd"], SKERRY_REGISTER_AS="mute")
        address = mute.wait_for(r'"address":"([^"]+)"')[1]
        self.assertEqual(request("http://" + address, "GET", "/api/ask").status, 503)
        wait_until("the problem", lambda: self.problems("mute fails 100 % of its requests"))

    def test_a_firing_alert_is_a_problem_until_it_is_silenced(self) -> None:
        alert = {"labels": {"alertname": "DiskFull"}, "annotations": {"summary": "The disk is full"}}
        self.assertEqual(self.dev.request("POST", "/api/v2/alerts", [alert], to="trace_query").status, 200)
        wait_until("the alert", lambda: self.problems("The disk is full"))
        self.ctl("silences", "add", "alertname=DiskFull", "--comment", "known", "--author", "test")
        wait_until("the silence", lambda: not self.problems("The disk is full"))
        self.assertEqual([alert["suppressed"] for alert in self.api("/api/overview")["alerts"]
                          if alert["labels"]["alertname"] == "DiskFull"], [True])

    def test_a_service_outside_the_project_is_reported_when_it_freezes_or_disappears(self) -> None:
        lazy = self.start(binary("e2e-lazy"), SKERRY_ETCD=self.dev.endpoints["etcd"])
        wait_until("it is scraped", lambda: self.api("/api/v1/query?query=up%7Bjob=%22lazy%22%7D")["data"]["result"])
        suspend(lazy.pid)
        (frozen,) = wait_until("frozen", lambda: self.problems("lazy does not respond"))
        self.assertEqual(frozen["severity"], "critical")
        lazy.send_signal(signal.SIGCONT)
        lazy.stop()
        (gone,) = wait_until("gone", lambda: self.problems("lazy has disappeared"))
        self.assertEqual(gone["link"], "#/logs?service=lazy")

    def test_search_finds_services_and_instances(self) -> None:
        self.assertEqual([(hit["link"], hit["exact"]) for hit in self.api("/api/search?q=ELL")["hits"]],
                         [("#/services/hello", False)])
        (instance,) = self.dev.instances("hello")
        self.assertIn("/#/services/hello", self.ctl("search", f' "{instance}" '))
        self.assertEqual(self.ctl("search", "ab" * 16), "nothing matches\n")
        self.assertIn("q: expected an ID", self.ctl("search", " ", code=2))

    def test_ctl_reads_any_path(self) -> None:
        self.assertEqual(json.loads(self.ctl("get", "session")), self.api("/api/session"))
        self.assertIn("/api/nothing", self.ctl("get", "/api/nothing", code=1))

    def test_the_ports_of_the_platform_refuse_foreign_hosts_and_origins(self) -> None:
        for port, path in ("dashboard", "/"), ("dashboard", "/api/map"), ("trace_query", "/api/services"), (
                "admin", "/debug/tasks"):
            for headers, status in (({}, 200), ({"host": "localhost"}, 200), ({"host": "other.test"}, 403),
                                    ({"origin": "http://other.test"}, 403)):
                answer = self.dev.request("GET", path, headers=headers, to=port)
                self.assertEqual(answer.status, status, (port, headers))


if __name__ == "__main__":
    main()
