# SPDX-License-Identifier: Apache-2.0
"""A real Prometheus finds the shop by http_sd, scrapes it with exemplars, and writes to a collector that scrapes it.

    prometheus_test.py BINARIES
"""

import json
import re
import shutil
import sys
import time

import running
from log_collector import start_collector
from metrics_test import api, exemplar_traces, values, wait_for_values
from running import ROOT, EndToEnd, Running, wait_until
from standalone import Standalone

HISTOGRAMS = ('http_server_request_duration_seconds_bucket{job="gateway"}',
              'grpc_server_handling_seconds_bucket{job="inventory"}')


def label_sets(base: str, selector: str) -> set[str]:
    return {json.dumps(series["metric"], sort_keys=True) for series in api(base, "query", query=selector)["result"]}


class PrometheusTest(Standalone):
    def start_prometheus(self, address: str, discovery: str, remote_write: str) -> str:
        (self.folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s"},
            "scrape_configs": [{"job_name": "skerry",
                                "http_sd_configs": [{"url": discovery, "refresh_interval": "1s"}]}],
            "remote_write": [{"url": remote_write, "send_exemplars": True, "metadata_config": {"send_interval": "1s"},
                              "queue_config": {"batch_send_deadline": "200ms"}}]}))
        self.start("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=prometheus",
                   f"--web.listen-address={address}", "--enable-feature=exemplar-storage").wait_for("Server is ready")
        return f"http://{address}"

    def scraping_collector(self, target: str) -> str:
        scrape = {"targets": [{"job": "prometheus", "url": target, "interval": "1s"}]}
        (self.folder / "skerry.yaml").write_text(json.dumps({"telemetry": {"metrics": {"scrape": scrape}}}))
        return start_collector(self, "skerry.yaml").query

    def test_the_shop_in_prometheus_and_prometheus_in_the_collector(self) -> None:
        shop = self.enterContext(Running(ROOT / "examples/shop/skerry.yaml", EndToEnd.binaries))
        embedded = shop.endpoints["trace_query"]
        address = f"127.0.0.1:{running.free_ports(1)[0]}"
        receiver = self.scraping_collector(address)
        prometheus = self.start_prometheus(address, f"{embedded}/api/v1/http_sd", f"{receiver}/api/v1/write")
        order = shop.request("POST", "/api/orders", {"user_id": "u1", "items": [{"sku": "SKU-0001", "quantity": 1}]})
        self.assertLess(order.status, 300, order.body)
        stock = shop.request("GET", "/api/inventory/SKU-0001")

        with self.subTest("Prometheus scrapes every instance"):
            instances = len(running.request(embedded, "GET", "/api/v1/http_sd").json)
            self.assertGreaterEqual(instances, 7)
            wait_for_values(prometheus, 'count(up{service!=""} == 1)', [instances])

        with self.subTest("exemplars lead to traces"):
            traces = {order.headers["x-trace-id"], stock.headers["x-trace-id"]}
            for base in (prometheus, receiver, embedded):
                for histogram in HISTOGRAMS:
                    wait_until(f"an exemplar of {histogram} in {base}",
                               lambda base=base, histogram=histogram: traces & exemplar_traces(base, histogram))

        with self.subTest("both scrapers make the same series"):
            selector = '{job=~"order|inventory|gateway"}'
            wait_until("the same series", lambda: label_sets(embedded, selector) == label_sets(prometheus, selector))

        with self.subTest("remote write delivers the same samples and metadata"):
            query = {"query": '{job="order"}[1h]', "time": f"{time.time():.3f}"}

            def samples(base: str) -> list[object]:
                found = api(base, "query", **query)["result"]
                return sorted(found, key=lambda series: sorted(series["metric"].items()))

            self.assertGreater(len(samples(prometheus)), 50)
            wait_until("the same samples", lambda: samples(receiver) == samples(prometheus))
            wait_until("the metadata", lambda: "grpc_server_handling_seconds" in api(receiver, "metadata"))
            self.assertEqual(values(receiver, "prometheus_remote_storage_samples_failed_total"), [0])

        with self.subTest("the collector reads all of Prometheus's own metrics"):
            def is_complete() -> bool:
                lines = running.request(prometheus, "GET", "/metrics").body.splitlines()
                exposed = sum(not line.startswith(b"#") for line in lines)
                return values(receiver, 'count({job="prometheus", __name__!~"up|scrape_.*"})') == [exposed]

            wait_until("every series", is_complete)

    def test_prometheus_scrapes_native_histograms_and_writes_them_to_the_collector(self) -> None:
        service = self.service(SKERRY_NATIVE_HISTOGRAMS="true")
        for _ in range(50):
            service.get("/name")
        address = f"127.0.0.1:{running.free_ports(1)[0]}"
        scrape = {"native_histograms": True, "interval": "1s",
                  "targets": [{"job": "direct", "url": service.admin}, {"job": "prometheus", "url": address}]}
        (self.folder / "skerry.yaml").write_text(json.dumps({"telemetry": {"metrics": {"scrape": scrape}}}))
        collector = start_collector(self, "skerry.yaml").query
        (self.folder / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "1s"},
            "scrape_configs": [{"job_name": "sent", "static_configs": [{"targets": [service.admin.split("/")[-1]]}]}],
            "remote_write": [{"url": f"{collector}/api/v1/write", "send_native_histograms": True,
                              "queue_config": {"batch_send_deadline": "200ms"}}]}))
        self.start("prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=prometheus",
                   f"--web.listen-address={address}", "--enable-feature=native-histograms").wait_for("Server is ready")

        found = []
        for base, job in ((f"http://{address}", "sent"), (collector, "sent"), (collector, "direct")):
            selector = f'http_server_request_duration_seconds{{job="{job}",http_route="/name"}}'
            wait_for_values(base, f"histogram_count({selector})", [50])
            histogram = api(base, "query", query=selector)["result"][0]["histogram"][1]
            found.append([histogram["sum"], *((ends, f"{float(lower):.12g}", f"{float(upper):.12g}", count)
                                              for ends, lower, upper, count in histogram["buckets"])])
        self.assertEqual(found[1:], [found[0], found[0]])

        with self.subTest("protobuf from Go's client gives the series of its text format"):
            wait_for_values(collector, 'up{job="prometheus"}', [1])
            text = running.request(f"http://{address}", "GET", "/metrics").body.decode()
            for name in ("prometheus_tsdb_compaction_chunk_range_seconds_bucket", "go_gc_duration_seconds"):
                stored = api(collector, "query", query=f'{name}{{job="prometheus"}}')["result"]
                self.assertEqual({one["metric"].get("le") or one["metric"]["quantile"] for one in stored},
                                 set(re.findall(rf'^{name}{{\w+="(.*?)"', text, re.MULTILINE)))


if __name__ == "__main__":
    if not shutil.which("prometheus"):
        print("skipped: prometheus is not installed; run ./dev conformance metrics")
        sys.exit(running.SKIPPED)
    running.main()
