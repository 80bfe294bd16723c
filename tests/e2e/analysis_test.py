# SPDX-License-Identifier: Apache-2.0
"""`skerry ctl analyze` and the trace store's settings, with spans that the test sends to a collector."""

import json
import subprocess
import time
from typing import Any

import running
from log_collector import start_collector
from running import Running, wait_until
from standalone import Standalone, binary, environment

MILLISECOND = 1_000_000


def export(service: str, version: str, spans: list[dict[str, Any]]) -> dict[str, Any]:
    attributes = [{"key": key, "value": {"stringValue": value}}
                  for key, value in (("service.name", service), ("service.version", version))]
    return {"resourceSpans": [{"resource": {"attributes": attributes}, "scopeSpans": [{"spans": spans}]}]}


def checkout(trace: int, query_ms: int, failed: bool = False) -> list[dict[str, Any]]:
    """A request that waits for a query, and works for 2 ms on either side of it."""
    start = time.time_ns()
    end = start + (query_ms + 4) * MILLISECOND
    ids = {"traceId": f"{trace:032x}"}
    return [ids | {"spanId": f"{1:016x}", "name": "POST /checkout", "kind": 2, "status": {"code": 2 if failed else 0},
                   "startTimeUnixNano": start, "endTimeUnixNano": end},
            ids | {"spanId": f"{2:016x}", "parentSpanId": f"{1:016x}", "name": "select", "kind": 3,
                   "attributes": [{"key": "db.system.name", "value": {"stringValue": "postgresql"}}],
                   "startTimeUnixNano": start + 2 * MILLISECOND, "endTimeUnixNano": end - 2 * MILLISECOND}]


class Analysis(Standalone):
    def collector(self, **telemetry: object) -> None:
        (self.folder / "skerry.yaml").write_text(json.dumps({"telemetry": telemetry}))
        started = start_collector(self, "skerry.yaml")
        self.program, self.otlp, self.query = started.program, started.http, started.query
        self.traces = 0

    def send(self, count: int, query_ms: int, version: str = "1", service: str = "order", failed: bool = False) -> None:
        spans = [span for i in range(1, count + 1) for span in checkout(self.traces + i, query_ms, failed)]
        self.traces += count
        answer = running.request(self.otlp, "POST", "/v1/traces", export(service, version, spans))
        self.assertEqual((answer.status, answer.json), (200, {}))

    def analyze(self, *words: str, code: int = 0) -> str:
        done = subprocess.run([binary("skerry"), "ctl", "analyze", *words, "--collector", self.query],
                              capture_output=True, text=True, check=False, env=environment())
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stderr if code else done.stdout

    def test_a_slow_release_is_found_and_explained(self) -> None:
        self.collector(analysis={"span_metrics": {"interval": "200ms"}})
        self.send(60, 6, "1.9")
        self.assertIn("have the same version", self.analyze("compare", "order", code=1))
        self.send(60, 96, "1.10")
        self.assertRegex(self.analyze("releases", "order"), r"(?s)\n1\.9 .*\n1\.10 ")
        self.assertEqual([" ".join(line.split()) for line in self.analyze("compare", "order").splitlines()], [
            "order@1.10 compared with order@1.9: worse",
            "OPERATION KIND SPANS ERRORS P50 SELF P50 FINDINGS",
            "POST /checkout server 60 > 60 0.0% > 0.0% 10ms > 100ms 4ms > 4ms slower",
            "select client 60 > 60 0.0% > 0.0% 6ms > 96ms 6ms > 96ms slower, more self time"])
        back = json.loads(self.analyze("compare", "order@1.10", "order@1.9", "--since", "1h", "--json"))
        self.assertEqual(back["verdict"], "better")
        self.assertRegex(self.analyze("critical-path", f"{self.traces:x}"),
                         r"took 100ms\nSHARE.*\n96\.0% +96ms +order +select\n4\.0% +4ms +order +POST /checkout\n")
        wait_until("span metrics", lambda: "POST /checkout" in self.analyze("operations", "order"))
        self.assertRegex(self.analyze("graph"), r"\norder +postgresql +database ")
        monitor = running.request(self.query, "GET", "/api/metrics/calls?service=order&step=1000").json
        self.assertEqual(monitor["name"], "service_call_rate")

    def test_jaegers_page_finds_summaries_of_traces(self) -> None:
        self.collector()
        self.send(2, 6)
        self.send(1, 6, failed=True)
        window = "query.startTimeMin=2000-01-01T00:00:00Z&query.startTimeMax=2200-01-01T00:00:00Z"
        answer = running.request(self.query, "GET", f"/api/v3/trace-summaries?query.serviceName=order&{window}")
        self.assertEqual(answer.status, 200, answer.body)
        found = {(int(summary["traceId"], 16), summary["rootOperationName"], summary["spanCount"],
                  summary.get("errorSpanCount", 0)) for summary in answer.json["summaries"]}
        self.assertEqual(found, {(1, "POST /checkout", 2, 0), (2, "POST /checkout", 2, 0), (3, "POST /checkout", 2, 1)})

    def test_errors_say_what_is_wrong(self) -> None:
        self.collector()
        self.assertIn("was not sampled, or has expired", self.analyze("critical-path", "abc", code=1))
        self.assertIn("expected a time such as 12:04", self.analyze("anomalies", "--at", "25:00", code=2))
        self.assertIn("parameter 'window'", self.analyze("graph", "--window", "soon", code=2))
        for at in ("12:04", "0:00:30", "10m", "2026-01-02T12:04:00+01:00", "1700000000"):
            self.assertIn("not enough history", self.analyze("anomalies", "unknown", "--at", at))
        answer = running.request(self.query, "GET", "/api/metrics/latencies?service=order")
        self.assertEqual((answer.status, answer.json["errors"][0]["code"]), (400, 400))

    def test_a_burst_of_errors_is_ranked_and_annotated(self) -> None:
        self.collector(analysis={"span_metrics": {"interval": "200ms"}, "anomalies": {"window": "1s"}})

        def has_history() -> bool:
            self.send(1, 5)
            return bool(json.loads(self.analyze("anomalies", "order", "--at", "2s", "--json"))["examined"])

        wait_until("a baseline", has_history)
        self.send(200, 5, failed=True)
        marked = wait_until("an annotation", lambda: [
            one for one in running.request(self.query, "GET", "/api/analysis/annotations?service=order").json
            if "STATUS_CODE_ERROR" in one["text"]])
        self.assertEqual(marked[0]["tags"], ["anomaly", "metric", "order"])
        self.assertRegex(self.analyze("anomalies", "order", "--at", str(marked[0]["time"] / 1000 + 0.5)),
                         r"order +0/s +\S+/s +traces_spanmetrics_\w+\{.*span_name=\"POST /checkout\"")

    def test_quotas_come_from_the_settings_and_traces_survive_a_kill(self) -> None:
        settings = {"services": {"noisy": {"quota": "64KiB"}}}
        self.collector(traces=settings)
        self.send(1000, 5)
        self.send(1000, 5, service="noisy")
        self.program.close()
        self.collector(traces=settings)
        self.assertEqual([running.request(self.query, "GET", f"/api/traces/{trace:x}").status
                          for trace in (1, 1000, 1001, 2000)], [200, 200, 404, 200])

    def test_a_release_of_a_service_is_compared_by_its_own_name(self) -> None:
        project = self.folder / "skerry.yaml"
        project.write_text(json.dumps({"services": [{"name": "lazy", "program": "e2e-lazy"},
                                                    {"name": "canary", "program": "e2e-lazy", "release_of": "lazy"}]}))
        dev = self.enterContext(Running(project, running.EndToEnd.binaries))
        self.query = dev.endpoints["trace_query"]
        for name in ("lazy", "canary"):
            (instance,) = wait_until(f"an instance of {name}", lambda name=name: dev.instances(name)).values()
            dev.trace(running.request("http://" + instance["address"], "GET", "/name").headers["x-trace-id"], bool)
        self.assertRegex(self.analyze("compare", "lazy", "canary"),
                         r"(?s)^lazy@canary compared with lazy@: not enough data\n.*GET /name +server +1 > 1 ")


if __name__ == "__main__":
    running.main()
