# SPDX-License-Identifier: Apache-2.0
"""No single export or query takes more than 512 MB at the default limits, and each says what it leaves out."""

import concurrent.futures
import contextlib
import gzip
import struct
import time
import urllib.parse

import log_collector
import memory
import running
import standalone

MAX_PEAK_BYTES = 512_000_000
# The allocator keeps the addresses of what it has given back, for each thread that ran a query.
MAX_MAPPED_BYTES = 6 * MAX_PEAK_BYTES
PROTOBUF = {"content-type": "application/x-protobuf"}
GRPC_PATH = "/opentelemetry.proto.collector.trace.v1.TraceService/Export"


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number: int, data: bytes) -> bytes:
    return varint(number << 3 | 2) + varint(len(data)) + data


def attribute(key: bytes, value: bytes) -> bytes:
    return field(1, key) + field(2, field(1, value))


class CollectorMemory(standalone.Standalone):
    def setUp(self) -> None:
        super().setUp()
        self.start_collector()

    def start_collector(self, *file: str) -> None:
        self.collector = log_collector.start_collector(self, *file)
        self.cap = self.enterContext(contextlib.ExitStack())
        self.cap.enter_context(memory.capped(self.collector.program.pid, MAX_PEAK_BYTES, MAX_MAPPED_BYTES))

    def post(self, path: str, body: bytes, headers: dict[str, str] = PROTOBUF) -> running.Answer:
        return running.request(self.collector.http, "POST", path, body, headers)

    def store_lines(self, records: list[bytes]) -> None:
        answer = self.post("/v1/logs", field(1, field(2, b"".join(field(2, record) for record in records))))
        self.assertEqual((answer.status, answer.body), (200, b""))

    def query(self, **parameters: str) -> running.Answer:
        path = "/loki/api/v1/query_range?" + urllib.parse.urlencode(parameters)
        return running.request(self.collector.query, "GET", path)

    def test_millions_of_empty_spans_are_refused(self) -> None:
        spans = field(1, field(2, field(2, b"") * 8_000_000))
        answer = self.post("/v1/traces", gzip.compress(spans), PROTOBUF | {"content-encoding": "gzip"})
        self.assertEqual(answer.status, 413)
        self.assertIn(b"send smaller batches", answer.body)
        # gRPC-Web reaches the entry point of gRPC over HTTP/1.1.
        frame = struct.pack(">BI", 0, len(spans)) + spans
        answer = self.post(GRPC_PATH, frame, {"content-type": "application/grpc-web"})
        self.assertRegex(f"{answer.headers}{answer.body!r}", r"grpc-status\W+8")

    def test_empty_spans_in_json_are_refused(self) -> None:
        spans = b'{"resourceSpans":[{"scopeSpans":[{"spans":[' + b"{}," * 1_200_000 + b"{}]}]}]}"
        self.assertEqual(self.post("/v1/traces", spans, {"content-type": "application/json"}).status, 413)
        answer = self.post(GRPC_PATH, spans, {"content-type": "application/json"})
        self.assertIn(answer.status, (413, 429))

    def test_a_resource_that_thousands_of_scopes_share_is_refused(self) -> None:
        resource = field(1, field(1, attribute(b"padding", b"x" * 100_000)))
        answer = self.post("/v1/traces", field(1, resource + field(2, b"") * 8000))
        self.assertEqual(answer.status, 413)
        self.assertIn(b"scopes", answer.body)

    def test_a_response_of_lines_ends_with_a_warning(self) -> None:
        # JSON needs six bytes for each of these characters.
        self.store_lines([field(5, field(1, b"\x01" * 250_000))] * 50)
        answer = self.query(query="{}", limit="1000").json
        lines = len(answer["data"]["result"][0]["values"])
        self.assertLess(lines, 50)
        self.assertIn(f"ends after {lines} lines", answer["warnings"][0])

    def test_the_series_of_all_operands_count_together(self) -> None:
        self.store_lines([field(6, attribute(b"n", b"%d" % n)) for n in range(500)])
        expression = "rate({}[1h])"
        for _ in range(12):
            expression = f"rate({{}}[1h]) / ({expression})"
        now = int(time.time())
        answer = self.query(query=expression, start=str(now - 5000), end=str(now + 5999), step="1s")
        self.assertEqual(answer.status, 400)
        self.assertIn(b"series exceed", answer.body)

    def test_the_traces_of_one_query_share_its_memory(self) -> None:
        self.cap.close()
        self.collector.program.close()
        project = self.folder / "skerry.yaml"
        project.write_text("telemetry: {queries: {max_memory: 16MiB}}")
        self.start_collector(str(project))
        ids = [bytes([n]) * 16 for n in range(1, 9)]
        consumer = b"\x30\x05" + b"".join(field(13, field(1, linked)) for linked in ids)
        padding = field(9, attribute(b"padding", b"x" * 100_000))
        spans = [field(1, trace) + field(2, bytes([n]) * 8) + consumer + padding for trace in ids for n in range(1, 11)]
        answer = self.post("/v1/traces", field(1, field(2, b"".join(field(2, span) for span in spans))))
        self.assertEqual((answer.status, answer.body), (200, b""))
        with self.subTest("by their IDs"):
            path = "/api/traces?" + "&".join(f"traceID={trace.hex()}" for trace in ids)
            traces = running.request(self.collector.query, "GET", path).json["data"]
            self.assertLess(sum(len(trace["spans"]) for trace in traces), len(spans) / 2)
            self.assertIn("max_memory", str([trace["warnings"] for trace in traces]))
        with self.subTest("by their links"):
            lineage = running.request(self.collector.query, "GET", f"/api/lineage/{ids[0].hex()}").json["data"]
            self.assertTrue(lineage["truncated"])

    def test_large_queries_in_a_row_do_not_add_up(self) -> None:
        def status_of(expression: str) -> int:
            path = "/api/v1/query?" + urllib.parse.urlencode({"query": expression})
            return running.request(self.collector.query, "GET", path).status

        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            for _ in range(4):
                # These make the next query run on another thread, for which the allocator has other memory.
                self.assertEqual(set(pool.map(status_of, ["max_over_time(vector(time())[1d:1s])"] * 6)), {200})
                self.assertEqual(status_of('count_values("v", vector(time()))[10d:1s]'), 422)


if __name__ == "__main__":
    running.main()
