# SPDX-License-Identifier: Apache-2.0
"""Native histograms, remote write 2.0, late samples and deletion, from the outside."""

import json
import struct
import subprocess
import time

import running
from log_collector import start_collector
from metrics_test import api, values, wait_for_values
from standalone import Standalone, binary, environment

VERSION_2 = "application/x-protobuf;proto=io.prometheus.write.v2.Request"


def field(number, content):
    return bytes([number << 3 | 2, len(content)]) + content


def write_request(name, milliseconds, histograms=False):
    """In version 2.0, with the value 1, or else an empty histogram, at each time. Its snappy block is one literal."""
    def varint(number):
        return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)
    samples = b"".join(field(2, b"\x09" + struct.pack("<d", 1) + b"\x10" + varint(at)) for at in milliseconds)
    if histograms:
        samples = b"".join(field(3, b"\x78" + varint(at)) for at in milliseconds)
    message = field(4, b"") + field(4, b"__name__") + field(4, name.encode()) + field(5, field(1, b"\1\2") + samples)
    return varint(len(message)) + bytes([0xf0, len(message) - 1]) + message


class SeriesStoreTest(Standalone):
    def start_with(self, **metrics):
        (self.folder / "skerry.yaml").write_text(json.dumps({"telemetry": {"metrics": metrics}}))
        self.collector = start_collector(self, "skerry.yaml")
        return self.collector.query

    def write(self, name, *milliseconds, content_type=VERSION_2):
        answer = running.request(self.collector.query, "POST", "/api/v1/write", write_request(name, milliseconds),
                                 {"content-type": content_type, "content-encoding": "snappy"})
        return answer.status, answer.headers.get("x-prometheus-remote-write-samples-written")

    def ctl(self, command, *words):
        done = subprocess.run([binary("skerry"), "ctl", command, "--collector", self.collector.query, *words],
                              capture_output=True, text=True, env=environment(), timeout=running.LIMIT_SECONDS,
                              check=False)
        return done.returncode, done.stdout + done.stderr

    def test_a_service_is_scraped_with_native_histograms_beside_the_same_buckets(self):
        services = {"native": self.service(SKERRY_NATIVE_HISTOGRAMS="true"), "plain": self.service()}
        for service in services.values():
            for _ in range(3):
                self.assertEqual(service.get("/name").status, 200)
        query = self.start_with(scrape={"interval": "200ms", "native_histograms": True,
                                        "targets": [{"job": job, "url": one.admin} for job, one in services.items()]})
        name = "http_server_request_duration_seconds"
        wait_for_values(query, f'sum by (job) ({name}_count{{job=~"native|plain",http_route="/name"}})', [3, 3])
        self.assertEqual(values(query, f'histogram_count({name}{{http_route="/name"}})'), [3])
        self.assertEqual(set(values(query, f'count by (le) ({name}_bucket{{http_route="/name"}})')), {2})
        [lowest], [mean], [highest] = (values(query, f'histogram_{call}{name}{{http_route="/name"}})')
                                       for call in ("quantile(0,", "avg(", "quantile(1,"))
        self.assertTrue(0 < lowest <= mean <= highest, (lowest, mean, highest))
        self.assertEqual(api(query, "metadata", metric=name)[name][0]["type"], "histogram")

    def test_an_exponential_histogram_from_otlp_survives_a_crash_and_is_printed(self):
        self.start_with(otlp={"exponential_histograms": "native"})
        point = {"timeUnixNano": str(time.time_ns() - 10**9), "count": "3", "sum": 7.5, "scale": 0,
                 "positive": {"bucketCounts": ["1", "2"]}}
        metric = {"name": "wait", "exponentialHistogram": {"aggregationTemporality": 2, "dataPoints": [point]}}
        body = {"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]}
        self.assertEqual(running.request(self.collector.http, "POST", "/v1/metrics", body).json, {})
        self.collector.program.kill()
        self.collector.program.wait()
        self.start_with()
        self.assertEqual(self.ctl("query", '{__name__=~"wait.*"}'),
                         (0, "wait\n  {count:3, sum:7.5, (1,2]:1, (2,4]:2}\n"))
        self.assertRegex(self.ctl("query", "wait", "--since=1s")[1], r"Z  \{count:3, ")
        self.assertIn("PromQL info: ignored samples", self.ctl("query", "wait > 1")[1])

    def test_remote_write_2_says_what_was_written_and_late_samples_need_the_window(self):
        now = int(time.time()) * 1000 - 1000
        query = self.start_with(out_of_order_window="1m")
        self.assertEqual(self.write("x", now), (204, "1"))
        self.assertEqual(self.write("x", now - 60_000, now - 60_001), (400, "1"))
        self.assertEqual(self.write("x", now, content_type="application/x-protobuf;proto=other"), (415, None))
        self.assertEqual(self.write("x", now, content_type="application/x-protobuf"), (400, None))
        self.assertEqual(values(query, "count_over_time(x[1h])"), [2])

    def test_series_are_deleted_for_good_and_only_by_the_setting(self):
        now = int(time.time()) * 1000 - 1000
        self.start_with()
        for name in ("x", "y"):
            self.write(name, now - 2000, now - 1000, now)
        code, output = self.ctl("delete-series", "x")
        self.assertEqual(code, 1)
        self.assertIn("set telemetry.metrics.allow_deletion", output)
        self.collector.program.close()

        query = self.start_with(allow_deletion=True)
        self.assertEqual(self.ctl("delete-series", "x", "--dry-run"), (0, "x\n1 series match; nothing was deleted\n"))
        self.assertEqual(self.ctl("delete-series", '{job=~".*"}')[0], 2)
        path = "/api/v1/admin/tsdb/"
        self.assertEqual(running.request(query, "POST", path + "delete_series").status, 400)
        self.assertEqual(running.request(query, "POST", path + "delete_series?match[]=y", None,
                                         {"origin": "http://example.com"}).status, 403)
        self.assertEqual(self.ctl("delete-series", "x", "y", f"--to={now // 1000 - 2}"), (0, "deleted 2 samples\n"))
        self.assertEqual(running.request(query, "PUT", path + "delete_series?match[]=x").status, 204)
        self.assertEqual(running.request(query, "POST", path + "clean_tombstones").status, 204)
        self.collector.program.kill()
        self.collector.program.wait()
        query = self.start_with()
        self.assertEqual(values(query, 'count_over_time({__name__=~"x|y"}[1h])'), [2])


if __name__ == "__main__":
    running.main()
