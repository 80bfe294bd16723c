# SPDX-License-Identifier: Apache-2.0
"""The OTEL_* variables and --log-format, for a service and for the gateway."""

import contextlib
import dataclasses
import gzip
import http.server
import json
import signal
import ssl
import threading
import time
from collections.abc import Iterator

import running
from running import wait_until
from standalone import Program, Standalone


@dataclasses.dataclass
class Export:
    path: str
    headers: dict[str, str]
    body: bytes
    has_client_certificate: bool


class Receiver(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def handle(self) -> None:
        # A test may end by killing the program.
        with contextlib.suppress(ConnectionError):
            super().handle()

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        certificate = isinstance(self.connection, ssl.SSLSocket) and bool(self.connection.getpeercert())
        self.server.exports.append(Export(self.path, dict(self.headers), body, certificate))
        if self.server.retry_after:
            self.send_response(429)
            self.send_header("retry-after", self.server.retry_after.pop())
        else:
            self.send_response(200)
        self.send_header("content-length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class Backend(http.server.ThreadingHTTPServer):
    """Records OTLP/HTTP requests."""

    def __init__(self, tls: ssl.SSLContext | None) -> None:
        super().__init__(("127.0.0.1", 0), Receiver)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}"
        self.exports: list[Export] = []
        self.retry_after: list[str] = []

    def export_to(self, path: str) -> Export:
        return wait_until(f"an export to {path}", lambda: next((e for e in self.exports if e.path == path), None))


def attribute(key: str, value: str) -> bytes:
    """A KeyValue message with a short string value."""
    return bytes([10, len(key), *key.encode(), 18, len(value) + 2, 10, len(value), *value.encode()])


class Telemetry(Standalone):
    def setUp(self) -> None:
        super().setUp()
        self.etcd = self.server("etcd")

    def backend(self, tls: ssl.SSLContext | None = None) -> Backend:
        backend = self.enterContext(Backend(tls))
        threading.Thread(target=backend.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(backend.shutdown)
        return backend

    def service_then_gateway(self, backend: Backend, **variables: str) -> Iterator[Program]:
        variables = {"OTEL_EXPORTER_OTLP_ENDPOINT": backend.url, "OTEL_BSP_SCHEDULE_DELAY": "1"} | variables
        for start, words in ((self.service, ()), (self.server, ("gateway", self.project(), "--etcd", self.etcd.url))):
            backend.exports.clear()
            program = start(*words, **variables)
            yield program
            self.assertEqual(program.stop(), 0, program.output())

    def test_headers_compression_service_name_and_resource_attributes(self) -> None:
        backend = self.backend()
        for program in self.service_then_gateway(
                backend, OTEL_EXPORTER_OTLP_HEADERS="authorization=Bearer%20hunter2,x-team=a",
                OTEL_EXPORTER_OTLP_COMPRESSION="gzip", OTEL_SERVICE_NAME="renamed",
                OTEL_RESOURCE_ATTRIBUTES="service.name=loser,host.name=node-1,team=a%2Cb"):
            program.get("/name")
            export = backend.export_to("/v1/traces")
            self.assertEqual([export.headers.get(name) for name in ("authorization", "x-team", "content-encoding")],
                             ["Bearer hunter2", "a", "gzip"])
            body = gzip.decompress(export.body)
            for key, value in (("service.name", "renamed"), ("host.name", "node-1"), ("team", "a,b")):
                self.assertIn(attribute(key, value), body)
                self.assertEqual(body.count(key.encode()), 1)
            self.assertNotIn("hunter2", program.output())

    def test_logs_and_metrics_without_traces(self) -> None:
        backend = self.backend()
        service = self.service("--otlp", backend.url, OTEL_TRACES_EXPORTER="none", OTEL_LOGS_EXPORTER="otlp",
                               OTEL_METRICS_EXPORTER="otlp", OTEL_METRIC_EXPORT_INTERVAL="100",
                               OTEL_EXPORTER_OTLP_LOGS_ENDPOINT=backend.url + "/custom")
        service.get("/name")
        self.assertIn(b"skerry_otlp_sent", backend.export_to("/v1/metrics").body)
        wait_until("a log record", lambda: any(b"serving" in e.body for e in backend.exports if e.path == "/custom"))
        self.assertEqual(service.stop(), 0)
        self.assertEqual({export.path for export in backend.exports}, {"/v1/metrics", "/custom"})

    def test_a_server_exports_only_its_logs_and_only_on_request(self) -> None:
        for exporter, expected in (("", set()), ("otlp", {"/v1/logs"})):
            backend = self.backend()
            broker = self.server("kafka", OTEL_EXPORTER_OTLP_ENDPOINT=backend.url, OTEL_LOGS_EXPORTER=exporter)
            self.assertTrue(broker.ready())
            for path in expected:
                self.assertIn(attribute("service.name", "kafka"), backend.export_to(path).body)
            self.assertEqual(broker.stop(), 0)
            self.assertEqual({export.path for export in backend.exports}, expected)

    def test_samplers(self) -> None:
        # Just below and at the threshold of the ratio 0.25. Only the parent of `low` is sampled.
        low, high = "11" * 9 + "bf" + "ff" * 6, "11" * 9 + "c0" + "00" * 6
        for sampler, ratio, expected in (("traceidratio", "0.25", {"high"}), ("always_on", "0", {"low", "high", "new"}),
                                         ("always_off", "1", set()), ("parentbased_traceidratio", "0", {"low"}),
                                         ("parentbased_always_on", "0", {"low", "new"})):
            backend = self.backend()
            service = self.service("--otlp", backend.url, "--workers", "1", OTEL_TRACES_SAMPLER=sampler,
                                   OTEL_TRACES_SAMPLER_ARG=ratio, OTEL_BSP_SCHEDULE_DELAY="1")
            service.get("/name", traceparent=f"00-{low}-{'22' * 8}-01")
            service.get("/name", traceparent=f"00-{high}-{'22' * 8}-00")
            if sampler != "traceidratio":
                service.get("/config")

            def exported(backend: Backend = backend) -> set[str]:
                marks = {"low": bytes.fromhex(low), "high": bytes.fromhex(high), "new": b"/config"}
                return {name for name, mark in marks.items() if any(mark in e.body for e in backend.exports)}

            wait_until(f"the spans of {sampler}", lambda expected=expected: exported() >= expected)
            self.assertEqual(service.stop(), 0)
            self.assertEqual(exported(), expected, sampler)

    def test_export_has_its_own_certificates_and_ignores_the_tls_options(self) -> None:
        public, public_key = self.certificate("backend")
        internal, internal_key = self.certificate("internal")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(public, public_key)
        tls.load_verify_locations(internal)
        tls.verify_mode = ssl.CERT_OPTIONAL
        backend = self.backend(tls)
        for program in self.service_then_gateway(backend, SSL_CERT_FILE=public, SKERRY_TLS_CA=internal,
                                                 SKERRY_TLS_CERT=internal, SKERRY_TLS_KEY=internal_key):
            running.request(program.url.replace("http:", "https:"), "GET", "/name", authority=internal)
            self.assertFalse(backend.export_to("/v1/traces").has_client_certificate)
        for program in self.service_then_gateway(backend, OTEL_EXPORTER_OTLP_CERTIFICATE=public,
                                                 OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE=internal,
                                                 OTEL_EXPORTER_OTLP_CLIENT_KEY=internal_key):
            program.get("/name")
            self.assertTrue(backend.export_to("/v1/traces").has_client_certificate)

    def test_a_batch_is_retried_after_a_429_with_a_date(self) -> None:
        backend = self.backend()
        backend.retry_after.append("Wed, 21 Oct 2015 07:28:00 GMT")
        self.service("--otlp", backend.url).get("/name")
        wait_until("a second attempt", lambda: len(backend.exports) >= 2)
        self.assertEqual(backend.exports[0].body, backend.exports[1].body)

    def test_none_turns_export_off(self) -> None:
        for program in self.service_then_gateway(self.backend(), OTEL_EXPORTER_OTLP_ENDPOINT="none"):
            self.assertNotIn(b"skerry_otlp_", running.request(program.admin, "GET", "/metrics").body)

    def test_ecs_log_lines(self) -> None:
        service = self.service(SKERRY_LOG_FORMAT="ecs")
        service.get("/log", traceparent=f"00-{'11' * 16}-{'22' * 8}-01")
        line = json.loads(service.wait_for(r".*quoted.*\n")[0])
        self.assertRegex(line.pop("@timestamp"), r"^\d{4}-.*Z$")
        self.assertEqual(len(line.pop("span.id")), 16)
        self.assertEqual(line, {"log.level": "warning", "message": 'a "quoted" message', "service.name": "lazy",
                                "trace.id": "11" * 16, "ecs.version": "8.11.0",
                                "labels": {"http_status": "200", "share": "0.5", "service": "other"}})

    def test_an_unsupported_value_is_logged_in_the_chosen_format(self) -> None:
        for program in self.service_then_gateway(self.backend(), SKERRY_LOG_FORMAT="ecs", OTEL_TRACES_SAMPLER="xray"):
            line = program.wait_for(r".*telemetry setting ignored.*\n")[0]
            self.assertIn("OTEL_TRACES_SAMPLER", json.loads(line)["labels"]["reason"])
            self.assertNotIn("xray", line)

    def test_a_runtime_report_is_logged_in_the_chosen_format(self) -> None:
        for program in self.service_then_gateway(self.backend(), SKERRY_LOG_FORMAT="ecs"):
            def reports_a_stop(program=program):
                # Only a process that has just worked notices the stop.
                program.ready()
                running.suspend(program.pid)
                time.sleep(1.2)  # tidy: allow(sleep) under test
                program.send_signal(signal.SIGCONT)
                program.ready()
                return "did not run" in program.output()

            wait_until("the stop is reported", reports_a_stop)
            self.assertIn("it was stopped", json.loads(program.wait_for(r".*did not run.*\n")[0])["labels"]["report"])


if __name__ == "__main__":
    running.main()
