# SPDX-License-Identifier: Apache-2.0
"""The collector's metrics from the outside: scraping, OTLP, exemplars, settings and crashes."""

import contextlib
import gzip
import http.server
import json
import pathlib
import re
import threading
import time
import urllib.parse
import urllib.request
from typing import Any

import running
from log_collector import start_collector
from running import Running, wait_until
from standalone import Program, Standalone, binary

FREE = "127.0.0.1:0"


def api(base: str, path: str, **parameters: str) -> Any:
    answer = running.request(base, "GET", f"/api/v1/{path}?{urllib.parse.urlencode(parameters)}")
    assert answer.status == 200, answer.body
    return answer.json["data"]


def values(base: str, expression: str) -> list[float]:
    return [float(series["value"][1]) for series in api(base, "query", query=expression)["result"]]


def wait_for_values(base: str, expression: str, expected: list[float]) -> None:
    wait_until(f"{expression} is {expected}", lambda: values(base, expression) == expected)


def exemplar_traces(base: str, selector: str) -> set[str]:
    found = api(base, "query_exemplars", query=selector, start=str(time.time() - 600), end=str(time.time() + 600))
    return {exemplar["labels"]["trace_id"] for series in found for exemplar in series["exemplars"]}


def send_gauges(otlp: str, service: str, name: str, count: int) -> int:
    """Returns the status."""
    now = str(time.time_ns() - 10**9)
    points = [{"timeUnixNano": now, "asInt": "1", "attributes": [{"key": "i", "value": {"intValue": str(i)}}]}
              for i in range(count)]
    return running.request(otlp, "POST", "/v1/metrics", {"resourceMetrics": [{
        "resource": {"attributes": [{"key": "service.name", "value": {"stringValue": service}}]},
        "scopeMetrics": [{"metrics": [{"name": name, "gauge": {"dataPoints": points}}]}]}]}).status


class Exporter(http.server.BaseHTTPRequestHandler):
    """Behaves as its path says."""

    release = threading.Event()

    def do_GET(self) -> None:
        pages = {"/metrics": b"temperature 21.5\n", "/html": b"<html>", "/huge": b"#" * 200_000,
                 "/many": b"".join(b'a{i="%d"} 1\n' % i for i in range(2000))}
        if self.path == "/slow":
            self.release.wait(running.LIMIT_SECONDS)
            return
        allowed = self.path != "/metrics" or self.headers["authorization"] == "Bearer s3cret"
        body = gzip.compress(pages.get(self.path, b""))
        with contextlib.suppress(ConnectionError):
            self.send_response(200 if allowed and self.path in pages else 403)
            self.send_header("content-encoding", "gzip")
            self.send_header("content-length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class MetricsTest(Standalone):
    def collector(self, metrics: dict[str, Any], *options: str, **telemetry: object) -> tuple[Program, str, str]:
        """The process, and the URLs of OTLP/HTTP and of the query port."""
        (self.folder / "skerry.yaml").write_text(json.dumps({"telemetry": {"metrics": metrics, **telemetry}}))
        started = start_collector(self, "skerry.yaml", *options)
        return started.program, started.http, started.query

    def test_a_registered_service_is_scraped_and_stays_down_when_it_is_gone(self) -> None:
        registry = self.server("etcd", "--data", "etcd").url
        collector, _, query = self.collector({"scrape": {"interval": "500ms"}}, "--etcd", registry)
        service = self.service("--instance", "lazy-1", SKERRY_ETCD=registry)
        wait_for_values(query, 'up{job="lazy", service="lazy", instance="lazy-1"}', [1])
        (group,) = running.request(query, "GET", "/api/v1/http_sd").json
        self.assertEqual(("http://" + group["targets"][0], group["labels"]["job"]), (service.admin, "lazy"))

        trace = "0af7651916cd43dd8448eb211c80319c"
        service.get("/name", traceparent=f"00-{trace}-b7ad6b7169203331-01")
        wait_until("the exemplar", lambda: trace in exemplar_traces(query, '{job="lazy", http_route="/name"}'))
        for accept, expected in (("*/*", "text/plain"), ("application/openmetrics-text;q=0", "text/plain"),
                                 ("application/openmetrics-text;q=0.2, text/plain", "text/plain"),
                                 ("text/plain;q=0.5, application/openmetrics-text", "application/openmetrics-text")):
            answer = running.request(service.admin, "GET", "/metrics", headers={"accept": accept})
            self.assertEqual(answer.headers["content-type"].split(";")[0], expected, accept)

        self.assertEqual(service.stop(), 0)
        wait_for_values(query, 'up{job="lazy", instance=""}', [0])
        wait_for_values(query, '{instance="lazy-1"}', [])
        self.service("--instance", "lazy-2", SKERRY_ETCD=registry)
        wait_for_values(query, 'up{job="lazy"}', [1])
        self.assertEqual(collector.stop(), 0)

    def test_each_static_target_fails_alone_and_says_why(self) -> None:
        exporter = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Exporter))
        threading.Thread(target=exporter.serve_forever, daemon=True).start()
        self.addCleanup(exporter.shutdown)
        self.addCleanup(Exporter.release.set)
        address = f"127.0.0.1:{exporter.server_port}"
        (self.folder / "token").write_text("s3cret\n")
        errors = {"html": "line 1: expected a name", "huge": "raise telemetry.metrics.scrape.max_body_size",
                  "many": "more than 1000 samples", "slow": "no complete response within 500 ms",
                  "denied": "status 403"}
        targets = [{"job": job, "url": f"{address}/{job}"} for job in errors]
        targets.append({"job": "good", "url": address, "bearer_token": "file:token", "labels": {"room": "a"}})
        collector, _, query = self.collector(
            {"scrape": {"interval": "500ms", "max_samples": 1000, "max_body_size": "100KB", "targets": targets}})

        wait_for_values(query, f'temperature{{job="good", room="a", instance="{address}"}}', [21.5])
        for job, error in errors.items():
            wait_until(error, lambda job=job, error=error: any(
                error in target["lastError"] for target in api(query, "targets", scrapePool=job)["activeTargets"]))
            self.assertEqual(values(query, f'up{{job="{job}"}}'), [0])
        collector.wait_for("scraping a target fails")
        self.assertNotIn("s3cret", json.dumps(api(query, "targets")) + collector.output())
        self.assertEqual(running.request(query, "GET", "/api/v1/http_sd").status, 404)

    def test_acknowledged_otlp_metrics_survive_a_kill_and_drops_are_counted(self) -> None:
        settings = {"services": {"cart": {"max_series": 3}}}
        collector, otlp, query = self.collector(settings)
        trace = "5b8efff798038103d269b633813fc60c"
        now = str(time.time_ns() - 10**9)
        points = [{"timeUnixNano": now, "asInt": "7", "attributes": [{"key": "user", "value": {"intValue": str(i)}}],
                   "exemplars": [{"timeUnixNano": now, "asInt": "1", "traceId": trace, "spanId": trace[:16]}]}
                  for i in range(5)]
        request = {"resourceMetrics": [{
            "resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "cart"}}]},
            "scopeMetrics": [{"metrics": [{"name": "cart.items", "sum": {
                "isMonotonic": True, "aggregationTemporality": 2, "dataPoints": points}}]}]}]}
        answer = running.request(otlp, "POST", "/v1/metrics", gzip.compress(json.dumps(request).encode()),
                                 {"content-type": "application/json", "content-encoding": "gzip"})
        self.assertEqual(answer.json["partialSuccess"]["rejectedDataPoints"], "2")
        self.assertIn("max_series", answer.json["partialSuccess"]["errorMessage"])
        self.assertIn(b'skerry_collector_dropped_samples_total{reason="series_limit"} 2\n',
                      running.request(collector.admin, "GET", "/metrics").body)
        self.assertIn({"name": "cart", "value": 3}, api(query, "status/tsdb")["seriesCountByService"])
        collector.wait_for('"samples were dropped".*"sender":"cart"')

        collector.close()
        for log in (self.folder / "collector/metrics").glob("*.wal"):
            log.write_bytes(log.read_bytes() + b"\x40\0\0\0torn")
        collector, _, query = self.collector(settings)
        self.assertEqual(values(query, 'cart_items_total{job="cart"}'), [7, 7, 7])
        self.assertEqual(exemplar_traces(query, "cart_items_total"), {trace})
        collector.wait_for("bytes of incomplete writes")

    def assert_peak_below_512_mb(self, collector: Program) -> None:
        status = pathlib.Path(f"/proc/{collector.pid}/status").read_text()
        sizes = {name: int(size) * 1024 for name, size in re.findall(r"(\w+):\s+(\d+) kB", status)}
        # A sanitizer reserves terabytes for its shadow memory, and holds on to what has been freed.
        if sizes["VmSize"] < 2**40:
            self.assertLess(sizes["VmHWM"], 512_000_000)

    def test_a_large_result_is_sent_within_512_mb(self) -> None:
        collector, otlp, query = self.collector({})
        self.assertEqual(send_gauges(otlp, "cart", "items", 600), 200)
        start = int(time.time())
        form = urllib.parse.urlencode({"query": "items / 7", "start": start, "end": start + 10_999, "step": 1,
                                       "lookback_delta": "1d"})
        with urllib.request.urlopen(f"{query}/api/v1/query_range?{form}", timeout=running.LIMIT_SECONDS) as response:
            self.assertEqual(sum(part.count(b"[") for part in iter(lambda: response.read(1 << 20), b"")),
                             1 + 600 + 600 * 11_000)
        self.assert_peak_below_512_mb(collector)

    def test_a_query_with_large_labels_is_refused_within_512_mb(self) -> None:
        collector, otlp, query = self.collector({})
        self.assertEqual(send_gauges(otlp, "cart", "items", 12_000), 200)
        form = urllib.parse.urlencode({"query": f'count(label_replace(items, "a", "{"x" * 60_000}", "", ""))'})
        answer = running.request(query, "POST", "/api/v1/query", form.encode())
        self.assertEqual(answer.status, 422)
        self.assertIn("telemetry.queries.max_memory", answer.json["error"])
        self.assert_peak_below_512_mb(collector)

    def test_the_collector_raises_alerts_for_its_own_troubles(self) -> None:
        rules = {"down_for": "0s", "rate_window": "1m"}
        collector, otlp, query = self.collector(
            {"scrape": {"interval": "100ms"}, "services": {"cart": {"max_series": 3}}},
            alerts={"evaluation_interval": "100ms", "generated_rules": rules}, min_free_space="1000000GB")

        def firing() -> set[str]:
            return {alert["labels"]["alertname"] for alert in api(query, "alerts")["alerts"]}

        wait_until("the disk is reported", lambda: firing() == {"CollectorDiskLow"})
        self.assertEqual(send_gauges(otlp, "cart", "items", 5), 200)
        # No new file can be made there.
        (self.folder / "collector/metrics").rename(self.folder / "moved")
        self.assertEqual(send_gauges(otlp, "order", "items", 1), 503)
        wait_until("the losses are reported",
                   lambda: firing() == {"CollectorDiskLow", "CollectorDropsSamples", "CollectorCannotWrite"})
        collector.wait_for("new spans replace old ones")

    def test_skerry_dev_scrapes_the_platform(self) -> None:
        project = self.folder / "skerry.yaml"
        project.write_text("telemetry: {metrics: {scrape: {interval: 500ms}}}\n")
        with Running(project, pathlib.Path(binary("skerry")).parent) as platform:
            query = platform.endpoints["trace_query"]
            wait_for_values(query, 'up{job=~"gateway|collector"}', [1, 1])
            wait_for_values(query, 'skerry_collector_samples_total{job="collector"} > bool 0', [1])
            self.assertEqual({target["scrapeInterval"] for target in api(query, "targets")["activeTargets"]}, {"500ms"})

    def test_only_the_collector_needs_the_secrets_of_the_telemetry_section(self) -> None:
        (self.folder / "skerry.yaml").write_text(
            "gateway: {routes: []}\ntelemetry:\n  metrics:\n    scrape:\n      targets:\n"
            "        - job: a\n          url: 127.0.0.1:1\n          bearer_token: ${SKERRY_UNSET_TOKEN}\n")
        self.assertEqual(self.start(binary("skerry"), "gateway", "check", "skerry.yaml").wait(), 0)
        collector = self.start(binary("skerry"), "collector", "skerry.yaml", "--listen", FREE, "--listen-http", FREE,
                               "--listen-query", FREE)
        self.assertEqual(collector.wait(), 2)
        self.assertIn("telemetry.metrics.scrape.targets[0].bearer_token", collector.output())


if __name__ == "__main__":
    running.main()
