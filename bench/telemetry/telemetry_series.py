# SPDX-License-Identifier: Apache-2.0
"""A day of generated metrics of a shop, and a collector and a Prometheus that both hold it.

Six services with two instances each are scraped every 15 seconds. Each instance has request duration histograms for
five routes, with traffic that follows the time of day, and the usual process metrics. One scrape in 20 is a few
milliseconds late.
"""

import dataclasses
import functools
import itertools
import json
import math
import random
import struct
import time
from collections.abc import Iterator

from telemetry_bench import Bench, Server

SERVICES = ("user", "product", "order", "payment", "inventory", "notification")
INSTANCES = 2
# Requests per scrape at the daily peak, and the median duration in seconds.
ROUTES = (("GET", "/items/{id}", "200", 1500, 0.002), ("GET", "/items", "200", 300, 0.015),
          ("POST", "/items", "201", 60, 0.04), ("GET", "/items/{id}", "404", 5, 0.001),
          ("POST", "/items", "500", 0.2, 0.3))
BOUNDS = (0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, math.inf)
DURATION = "http_server_request_duration_seconds"
PROCESS = ("up", "scrape_duration_seconds", "process_cpu_seconds_total", "process_resident_memory_bytes",
           "process_open_fds", "process_start_time_seconds", "http_server_active_requests")
INTERVAL_MS = 15_000
SCRAPES_PER_HOUR = 240
HOURS = 24
HEADERS = {"content-type": "application/x-protobuf", "content-encoding": "snappy",
           "x-prometheus-remote-write-version": "0.1.0"}
DOUBLE = struct.Struct("<d")


def varint(number: int) -> bytes:
    out = bytearray()
    while number >= 0x80:
        out.append(number & 0x7f | 0x80)
        number >>= 7
    return bytes(out) + bytes([number])


def field(number: int, content: bytes) -> bytes:
    return bytes([number << 3 | 2]) + varint(len(content)) + content


def snappy(message: bytes) -> bytes:
    """A valid snappy block that consists of one literal."""
    return varint(len(message)) + b"\xfc" + struct.pack("<I", len(message) - 1) + message


class Instance:
    def __init__(self, service: str, number: int, start_ms: int) -> None:
        self.random = random.Random(f"{service}-{number}")
        self.time_ms = start_ms + self.random.randrange(INTERVAL_MS) - INTERVAL_MS
        self.started = self.time_ms / 1000
        self.cpu_ticks, self.pages = 0, 8000
        self.counts = [[0] * len(BOUNDS) for _ in ROUTES]
        self.sums = [0.0] * len(ROUTES)
        self.shares = []
        series: list[dict[str, str]] = [{"__name__": name} for name in PROCESS]
        for method, route, status, _, median in ROUTES:
            below = [(1 + math.erf(math.log(bound / median) / 1.1)) / 2 for bound in BOUNDS]
            self.shares.append([high - low for low, high in itertools.pairwise([0, *below])])
            labels = {"http_request_method": method, "http_route": route, "http_response_status_code": status}
            series += [labels | {"__name__": f"{DURATION}_bucket", "le": f"{bound:g}".replace("inf", "+Inf")}
                       for bound in BOUNDS]
            series += [labels | {"__name__": f"{DURATION}_{suffix}"} for suffix in ("count", "sum")]
        target = {"job": service, "service": service, "instance": f"{service}-{number}", "version": "1.4.2"}
        self.series = [b"".join(field(1, field(1, name.encode()) + field(2, value.encode()))
                                for name, value in sorted((labels | target).items())) for labels in series]

    def events(self, mean: float) -> int:
        """About Poisson-distributed."""
        if mean < 1:
            return int(self.random.random() < mean)
        return max(0, round(self.random.gauss(mean, math.sqrt(mean))))

    def scrape(self) -> list[bytes]:
        """One encoded sample per series."""
        self.time_ms += INTERVAL_MS
        load = 0.6 + 0.4 * math.sin(self.time_ms / 86_400_000 * math.tau)
        self.cpu_ticks += self.events(120 * load)
        self.pages = max(6000, self.pages + self.events(4) - self.events(4))
        values: list[float] = [1, self.random.lognormvariate(-6, 0.3), self.cpu_ticks / 100, self.pages * 4096,
                               30 + self.events(3 * load), self.started, self.events(2 * load)]
        for i, (_, _, _, peak, median) in enumerate(ROUTES):
            added = [self.events(peak * load * share) for share in self.shares[i]]
            self.counts[i] = [old + new for old, new in zip(self.counts[i], added, strict=True)]
            self.sums[i] += sum(added) * median * self.random.lognormvariate(0.3, 0.05)
            values += [*itertools.accumulate(self.counts[i]), sum(self.counts[i]), self.sums[i]]
        late = self.random.randrange(3, 30) if self.random.random() < 0.05 else 0
        stamp = b"\x10" + varint(self.time_ms + late)
        head = bytes([0x12, 9 + len(stamp), 0x09])
        return [head + DOUBLE.pack(value) + stamp for value in values]


def requests(instances: list[Instance], hours: int, scrapes_per_request: int) -> Iterator[bytes]:
    for _ in range(hours * SCRAPES_PER_HOUR // scrapes_per_request):
        parts = []
        for instance in instances:
            columns = zip(*(instance.scrape() for _ in range(scrapes_per_request)), strict=True)
            parts += [field(1, labels + b"".join(samples))
                      for labels, samples in zip(instance.series, columns, strict=True)]
        yield snappy(b"".join(parts))


@dataclasses.dataclass
class Loaded:
    collector: Server
    prometheus: Server
    start_ms: int
    end_ms: int
    series: int
    # What the collector and Prometheus used for the last LIVE_HOURS.
    live_processor_seconds: tuple[float, float]


# The end of the day arrives as Prometheus sends it, with one sample per series and request. The rest arrives in bulk.
LIVE_HOURS = 3


def wait_for_compaction(prometheus: Server) -> None:
    def compacted() -> bool:
        head = json.loads(prometheus.request("/api/v1/status/tsdb"))["data"]["headStats"]
        return bool(head["maxTime"] - head["minTime"] <= 3 * 3_600_000)

    prometheus.wait_until("Prometheus has written its blocks", compacted, interval=0.1)


@functools.cache
def loaded(bench: Bench) -> Loaded:
    """Loads the data once for all parts."""
    # Like its peer, the collector writes no samples of its own, so that its count can be checked.
    settings = ("{metrics: {scrape: {enabled: false}}, alerts: {generated_rules: {enabled: false}}, "
                "analysis: {anomalies: {annotate: false}}}")
    servers = bench.collector(settings), bench.prometheus()
    end_ms = int(time.time() * 1000) - INTERVAL_MS
    start_ms = end_ms - HOURS * 3_600_000
    instances = [Instance(service, number, start_ms) for service in SERVICES for number in range(INSTANCES)]

    def send(hours: int, scrapes_per_request: int) -> tuple[float, float]:
        for body in requests(instances, hours, scrapes_per_request):
            for server in servers:
                server.request("/api/v1/write", body, HEADERS)
        wait_for_compaction(servers[1])
        return servers[0].processor_seconds(), servers[1].processor_seconds()

    before = send(HOURS - LIVE_HOURS, 60)
    after = send(LIVE_HOURS, 1)
    return Loaded(*servers, start_ms, end_ms, sum(len(instance.series) for instance in instances),
                  (after[0] - before[0], after[1] - before[1]))
