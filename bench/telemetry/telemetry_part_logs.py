# SPDX-License-Identifier: Apache-2.0
"""The log store with a million lines of a shop: ingest by OTLP, size on disk and search time.

The peer is what a team has without a log store: the same lines as JSON files, compressed by zstd and searched by grep.
"""

import http.client
import json
import pathlib
import random
import resource
import statistics
import struct
import subprocess
import time
import urllib.parse
from collections.abc import Iterator
from dataclasses import dataclass

from telemetry_bench import Bench, Server

LINES = 1_000_000
BATCH_LINES = 512
HOURS = 6
SEARCH_RUNS = 5
SEVERITIES = {"debug": 5, "info": 9, "warning": 13, "error": 17}
AGENTS = ["Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0", "curl/8.14.1", "okhttp/4.12.0",
          "Mozilla/5.0 (iPhone; CPU iPhone OS 18_5 like Mac OS X) Safari/604.1"]
NEEDLE = "deadlock detected"
Fields = dict[str, str | int | float]


@dataclass
class Line:
    microseconds: int
    service: str
    level: str
    message: str
    fields: Fields
    trace: bytes
    span: bytes


def request_events(rng: random.Random) -> list[tuple[str, str, str, Fields]]:
    """What one request logs: one to eight lines of one to four services, with random IDs and measurements."""
    user, order = f"u{rng.randrange(50_000)}", rng.randbytes(6).hex()
    sku = f"SKU-{int(rng.paretovariate(0.6)) % 5000:04}"
    events: list[tuple[str, str, str, Fields]] = []
    method, path, status = "GET", f"/api/products/{sku}", 200
    if rng.random() < 0.4:
        method, path, status, cents = "POST", "/api/orders", 201, rng.randrange(199, 40_000)
        items = rng.randint(1, 5)
        events += [("order", "info", "order received", {"order_id": order, "user_id": user, "items": items}),
                   ("inventory", "info", "stock reserved", {"order_id": order, "sku": sku, "left": rng.randrange(500)}),
                   ("payment", "debug", f"charging {cents} cents to the card ending in {rng.randrange(10_000):04}", {})]
        if rng.random() < 0.05:
            status = 402
            reason = rng.choice(["insufficient funds", "card expired", "UNAVAILABLE: the provider timed out"])
            events += [("payment", "error", "payment failed", {"order_id": order, "error": reason}),
                       ("inventory", "info", "stock released", {"order_id": order, "sku": sku}),
                       ("order", "warning", "order cancelled", {"order_id": order, "user_id": user})]
        else:
            events += [("payment", "info", "payment captured", {"order_id": order, "total_cents": cents}),
                       ("order", "info", "order stored", {"order_id": order, "total_cents": cents})]
    elif rng.random() < 0.3:
        events += [("catalog", "debug", "cache miss", {"key": f"product:{sku}"}),
                   ("catalog", "info", "query finished", {"table": "products", "rows": 1,
                                                          "duration_ms": round(rng.lognormvariate(0, 1), 2)})]
    access: Fields = {"method": method, "path": path, "status": status, "user_agent": rng.choice(AGENTS),
                      "duration_ms": round(rng.lognormvariate(2, 1), 2),
                      "client": f"10.0.{rng.randrange(8)}.{rng.randrange(256)}"}
    return [*events, ("gateway", "info", "request finished", access)]


def shop_lines() -> Iterator[Line]:
    rng = random.Random(1)
    now, count = int((time.time() - HOURS * 3600) * 1e6), 0
    while True:
        trace = rng.randbytes(16)
        spans: dict[str, bytes] = {}
        for service, level, message, fields in request_events(rng):
            now += int(rng.expovariate(LINES / (HOURS * 3600e6)))
            count += 1
            span = spans.setdefault(service, rng.randbytes(8))
            if count == LINES // 3:
                yield Line(now, service, level, NEEDLE, {"user_id": "u4242"}, trace, span)
            else:
                yield Line(now, service, level, message, fields, trace, span)
            if count == LINES:
                return


def varint(number: int) -> bytes:
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def nested(field: int, content: bytes) -> bytes:
    return bytes([field << 3 | 2]) + varint(len(content)) + content


def attribute(key: str, value: str | int | float) -> bytes:
    if isinstance(value, str):
        content = nested(1, value.encode())
    else:
        content = b"\x18" + varint(value) if isinstance(value, int) else struct.pack("<Bd", 0x21, value)
    return nested(1, key.encode()) + nested(2, content)


def otlp_record(line: Line) -> bytes:
    parts = [struct.pack("<BQBB", 0x09, line.microseconds * 1000, 0x10, SEVERITIES[line.level]),
             nested(5, nested(1, line.message.encode())), nested(9, line.trace), nested(10, line.span)]
    parts += [nested(6, attribute(key, value)) for key, value in line.fields.items()]
    return nested(2, b"".join(parts))


def json_line(line: Line) -> str:
    """As a Skerry service prints it."""
    seconds, microseconds = divmod(line.microseconds, 1_000_000)
    entry = {"time": time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(seconds)) + f".{microseconds:06}Z",
             "level": line.level, "service": line.service, "trace_id": line.trace.hex(), "span_id": line.span.hex(),
             "message": line.message} | ({"fields": line.fields} if line.fields else {})
    return json.dumps(entry, separators=(",", ":")) + "\n"


def load(collector: Server, file: pathlib.Path) -> Line:
    """Sends the lines and writes them to the file. Returns the line with the rare text."""
    connection = http.client.HTTPConnection(collector.otlp_http)
    batches: dict[str, list[bytes]] = {}

    def export(service: str) -> None:
        source = nested(1, attribute("service.name", service))
        source += nested(1, attribute("service.instance.id", service + "-1"))
        body = nested(1, nested(1, source) + nested(2, b"".join(batches.pop(service))))
        connection.request("POST", "/v1/logs", body, {"content-type": "application/x-protobuf"})
        response = connection.getresponse()
        if response.read() or response.status != 200:
            raise SystemExit(f"the collector did not take all lines: status {response.status}")

    rare = []
    with file.open("w") as output:
        for line in shop_lines():
            output.write(json_line(line))
            batches.setdefault(line.service, []).append(otlp_record(line))
            if len(batches[line.service]) == BATCH_LINES:
                export(line.service)
            if line.message == NEEDLE:
                rare.append(line)
    for service in list(batches):
        export(service)
    connection.close()
    return rare[0]


def children_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def compare_search(bench: Bench, collector: Server, archive: pathlib.Path, name: str, path: str, text: str) -> None:
    times = []
    for _ in range(SEARCH_RUNS):
        start = time.perf_counter()
        answer = json.loads(collector.request(path))
        times.append(time.perf_counter() - start)
        if not (answer.get("lines") or answer.get("data", {}).get("result")):
            raise SystemExit(f"{path} found nothing")
    before = children_seconds()
    subprocess.run(["sh", "-c", 'zstd -dc "$0" | grep -cF "$1"', str(archive), text], check=True, capture_output=True)
    bench.figure(f"logs: {name}", "ms", statistics.median(times) * 1000, (children_seconds() - before) * 1000,
                 "zstd | grep", more_is_better=False)


def measure(bench: Bench) -> None:
    collector, file = bench.collector(), bench.folder() / "shop.json"
    idle, before = collector.resident_megabytes(), collector.processor_seconds()
    rare = load(collector, file)
    ours = collector.processor_seconds() - before
    before = children_seconds()
    subprocess.run(["zstd", "--quiet", "--single-thread", str(file)], check=True)
    archive = file.with_suffix(".json.zst")
    bench.figure("logs: ingest", "lines/CPUs", LINES / ours, LINES / (children_seconds() - before), "zstd",
                 more_is_better=True)
    stored = sum(path.stat().st_size for path in (collector.data / "logs").iterdir()) / LINES
    for name, other in (("JSON", file), ("zstd", archive)):
        bench.figure(f"logs: size against {name}", "B/line", stored, other.stat().st_size / LINES, name,
                     more_is_better=False)

    volume = urllib.parse.quote('sum by (level, detected_level) (count_over_time({service_name=~".+"}[1m]))')
    searches = [("newest 100 lines", "/api/logs", "{"),
                ("newest 100 errors", "/api/logs?level=error", '"level":"error"'),
                ("one trace", f"/api/logs?trace_id={rare.trace.hex()}", rare.trace.hex()),
                ("a rare text", "/api/logs?text=deadlock", "deadlock"),
                ("one user's lines", "/api/logs?field=user_id=u4242", '"user_id":"u4242"'),
                ("count all by level", f"/loki/api/v1/query_range?since={HOURS + 1}h&step=60&query={volume}", "{")]
    for name, path, text in searches:
        compare_search(bench, collector, archive, name, path, text)

    collector.stop()
    reopened = bench.start(collector.command, collector.data.parent)
    reopened.wait_for("ready:")
    bench.figure("logs: memory after a restart", "MB", reopened.resident_megabytes(), idle, "empty",
                 more_is_better=False)
    reopened.stop()
