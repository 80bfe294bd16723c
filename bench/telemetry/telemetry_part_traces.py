# SPDX-License-Identifier: Apache-2.0
"""The trace store beside Jaeger's memory store: ingest by OTLP/HTTP, memory, and queries.

The collector also writes every span to disk and derives span metrics from it; Jaeger does neither.
"""

import json
import pathlib
import random
import statistics
import struct
import threading
import time

from telemetry_bench import Bench, Server, free_address

PEER = "Jaeger"
SETTLE_SECONDS = 3
SERVICES = 5
TRACES_PER_BATCH = 250
# 100,000 traces, which is what Jaeger's memory store keeps, of 10 spans.
BATCHES = 400
SPANS = BATCHES * TRACES_PER_BATCH * SERVICES * 2
QUERIES = 21


def field(number: int, payload: bytes) -> bytes:
    """A length-delimited protobuf field."""
    head, length = bytearray([number << 3 | 2]), len(payload)
    while length > 127:
        head.append(length & 127 | 128)
        length >>= 7
    return bytes(head) + bytes([length]) + payload


def attributes(number: int, values: dict[str, str]) -> bytes:
    return b"".join(field(number, field(1, key.encode()) + field(2, field(1, value.encode())))
                    for key, value in values.items())


def span_tail(route: int, kind: int) -> bytes:
    return field(5, b"GET /api/items%d/{id}" % route) + bytes([6 << 3, kind]) + attributes(9, {
        "http.request.method": "GET", "http.route": f"/api/items{route}/{{id}}", "url.scheme": "http",
        "url.path": f"/api/items{route}/4711", "server.address": "10.0.0.7", "network.protocol.version": "2"})


TAILS = [[span_tail(route, kind) for kind in (2, 3)] for route in range(10)]


def batch(service: int, trace_ids: list[bytes], start: int) -> bytes:
    """A server span and a client span for each trace. Each service calls the next one."""
    spans = []
    for i, trace_id in enumerate(trace_ids):
        times = struct.pack("<BQBQ", 7 << 3 | 1, start + i * 1000, 8 << 3 | 1, start + (i + 1) * 20_000)
        for side in (0, 1):
            number = service * 2 + side + 1
            parent = field(4, struct.pack(">Q", number - 1)) if number > 1 else b""
            spans.append(field(2, field(1, trace_id) + field(2, struct.pack(">Q", number)) + parent + times +
                               TAILS[i % 10][side]))
    resource = attributes(1, {"service.name": f"service{service}", "service.version": "1.0", "host.name": "host1"})
    return field(1, field(1, resource) + field(2, b"".join(spans)))


def start_jaeger(bench: Bench) -> Server:
    programs = sorted(pathlib.Path("build/peers/jaeger").glob("jaeger-v*"))
    if not programs:
        raise SystemExit("Jaeger is missing; build it with: python3 tests/conformance/jaeger/jaeger.py fetch")
    otlp, query = free_address(), free_address()
    server = bench.start([str(programs[-1].resolve()), free_address(), otlp, query], bench.folder(), query)
    server.otlp_http = otlp
    server.wait_for("ready")
    return server


def load(servers: tuple[Server, Server]) -> tuple[list[float], list[bytes]]:
    """Returns the servers' processor seconds, and the ID of one trace in each batch."""
    generator = random.Random(1)
    before = [server.processor_seconds() for server in servers]
    query_addresses = [server.address for server in servers]
    for server in servers:
        server.address = server.otlp_http
    some_ids = []
    for _ in range(BATCHES):
        trace_ids = [generator.randbytes(16) for _ in range(TRACES_PER_BATCH)]
        some_ids.append(trace_ids[0])
        for service in range(SERVICES):
            body = batch(service, trace_ids, time.time_ns())
            for server in servers:
                server.request("/v1/traces", body, {"content-type": "application/x-protobuf"})
    for server, address in zip(servers, query_addresses, strict=True):
        server.address = address
    return [server.processor_seconds() - start for server, start in zip(servers, before, strict=True)], some_ids


def median_milliseconds(server: Server, paths: list[str], traces: int) -> float:
    times = []
    for path in paths:
        start = time.perf_counter()
        answer = server.request(path)
        times.append(time.perf_counter() - start)
        if [len(trace["spans"]) for trace in json.loads(answer)["data"]] != [SERVICES * 2] * traces:
            raise SystemExit(f"{path} did not return {traces} whole traces")
    return statistics.median(times) * 1000


def measure(bench: Bench) -> None:
    servers = ours, peer = bench.collector(), start_jaeger(bench)
    threading.Event().wait(SETTLE_SECONDS)
    bench.figure("traces: idle memory", "MB", ours.resident_megabytes(), peer.resident_megabytes(), PEER,
                 more_is_better=False)
    (our_seconds, peer_seconds), some_ids = load(servers)
    bench.figure("traces: spans per CPU second", "1/s", SPANS / our_seconds, SPANS / peer_seconds, PEER,
                 more_is_better=True)
    bench.figure("traces: memory with a million spans", "MB", ours.resident_megabytes(), peer.resident_megabytes(),
                 PEER, more_is_better=False)
    by_id = [f"/api/traces/{trace_id.hex()}" for trace_id in some_ids[::BATCHES // QUERIES]]
    for name, paths, traces in (("an old trace by its ID", by_id, 1),
                                ("the latest 20 traces", ["/api/traces?service=service2&limit=20"] * QUERIES, 20)):
        bench.figure(f"traces: {name}", "ms", median_milliseconds(ours, paths, traces),
                     median_milliseconds(peer, paths, traces), PEER, more_is_better=False)
    ours.stop()
    peer.stop()
