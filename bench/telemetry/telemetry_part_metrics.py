# SPDX-License-Identifier: Apache-2.0
"""The series store beside Prometheus: idle memory, ingest by remote write, and size on disk."""

import json
import pathlib
import re
import threading

from telemetry_bench import Bench
from telemetry_series import HOURS, LIVE_HOURS, SCRAPES_PER_HOUR, Loaded, loaded

SETTLE_SECONDS = 3
PEER = "Prometheus"


def size_of(folder: pathlib.Path, pattern: str = "*") -> int:
    return sum(path.stat().st_size for path in folder.rglob(pattern) if path.is_file())


def prometheus_bytes_per_sample(data: pathlib.Path) -> float:
    """Of its finished blocks. It may replace some of them meanwhile."""
    for _ in range(10):
        try:
            blocks = [path for path in data.glob("*/meta.json") if ".tmp" not in path.parent.name]
            size = sum(size_of(path.parent) for path in blocks)
            return float(size / sum(json.loads(path.read_text())["stats"]["numSamples"] for path in blocks))
        except FileNotFoundError:
            continue
    raise SystemExit("Prometheus keeps replacing its blocks")


def our_bytes_per_sample(day: Loaded) -> float:
    """Of the finished blocks, which have every sample before the heads' first."""
    stored = re.findall(rb"\nskerry_collector_samples_total (\S+)", day.collector.request("/metrics"))[0]
    if float(stored) != (sent := day.series * HOURS * SCRAPES_PER_HOUR):
        raise SystemExit(f"the collector stored {float(stored):.0f} samples, but {sent} were sent")
    head = json.loads(day.collector.request("/api/v1/status/tsdb"))["data"]["headStats"]
    hours_in_blocks = (head["minTime"] - day.start_ms) / 3_600_000
    return float(size_of(day.collector.data, "*.block") / (day.series * hours_in_blocks * SCRAPES_PER_HOUR))


def measure(bench: Bench) -> None:
    ours, peer = bench.collector(), bench.prometheus()
    threading.Event().wait(SETTLE_SECONDS)
    bench.figure("metrics: idle memory", "MB", ours.resident_megabytes(), peer.resident_megabytes(), PEER,
                 more_is_better=False)
    ours.stop()
    peer.stop()

    day = loaded(bench)
    samples = day.series * LIVE_HOURS * SCRAPES_PER_HOUR
    our_seconds, peer_seconds = day.live_processor_seconds
    bench.figure("metrics: samples per CPU second", "1/s", samples / our_seconds, samples / peer_seconds, PEER,
                 more_is_better=True)
    bench.figure("metrics: size of a sample in a block", "bytes", our_bytes_per_sample(day),
                 prometheus_bytes_per_sample(day.prometheus.data), PEER, more_is_better=False)
    bench.figure("metrics: data directory after a day", "MB", size_of(day.collector.data) / 1e6,
                 size_of(day.prometheus.data) / 1e6, PEER, more_is_better=False)
    bench.figure("metrics: memory after a day", "MB", day.collector.resident_megabytes(),
                 day.prometheus.resident_megabytes(), PEER, more_is_better=False)
