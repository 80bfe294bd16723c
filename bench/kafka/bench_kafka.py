#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Records per second through our broker and through Apache Kafka, produced and consumed by librdkafka's own performance
program, at 100 B and 1 KB, on the same disk: with both flushing before they acknowledge, and with both at Kafka's
defaults, acknowledged from the page cache. Also the latency from a producer to a consumer at a low rate.

    bench_kafka [--repetitions N] [--scale FACTOR]

The brokers have one processor and the load another. Repetitions alternate between the brokers; the medians count. Per
processor are records for each second of processor time that the broker used, which also holds on a busy machine.
"""

import argparse
import concurrent.futures
import dataclasses
import json
import os
import re
import shutil
import statistics
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join("tests", "conformance", "kafka"))
import apache_kafka  # noqa: E402
from broker import END_WITH_PARENT, Broker  # noqa: E402
from wire_client import WireClient  # noqa: E402

PROGRAM_FOLDER = os.path.dirname(os.path.abspath(__file__))
SKERRY = os.path.join(PROGRAM_FOLDER, "skerry")
LOAD = os.path.join(PROGRAM_FOLDER, "rdkafka_performance")
RESULT = "build/bench/kafka.json"
BROKER_PROCESSOR = "0"
LOAD_PROCESSOR = "1"
LOAD_LIMIT_SECONDS = 300
# So that batches fill as they do under load.
LINGER = "linger.ms=5"
# Records of each size that one repetition sends and reads.
RECORDS = {100: 1_000_000, 1024: 200_000}
LATENCY_UNIT = "microseconds"
LATENCY_RATE = 250
LATENCY_RECORDS = 1000
RATE = re.compile(r"messages .* in (\d+)ms: (\d+) msgs/s")
FLUSHING = "both flush before they acknowledge"
PAGE_CACHE = "neither flushes (Kafka's default)"


class OurBroker(Broker):
    def __init__(self, options, directory):
        super().__init__(SKERRY, options=options, command=["taskset", "-c", BROKER_PROCESSOR], directory=directory)


def make_brokers(directory):
    """By what is compared: ours and theirs."""
    pinned = {"command": ["taskset", "-c", BROKER_PROCESSOR], "directory": directory}
    return {
        FLUSHING: (OurBroker([], directory),
                   apache_kafka.ApacheKafka(settings=["log.flush.interval.messages=1"], **pinned)),
        PAGE_CACHE: (OurBroker(["--page-cache-only"], directory), apache_kafka.ApacheKafka(**pinned)),
    }


def load(broker, arguments, count):
    """Records per second, and per second of the broker's processor time."""
    before = broker.process.processor_seconds()
    done = subprocess.run([*END_WITH_PARENT, "taskset", "-c", LOAD_PROCESSOR, LOAD, "-b", broker.address, "-p", "0",
                           "-c", str(count), *arguments], capture_output=True, text=True, timeout=LOAD_LIMIT_SECONDS)
    used = broker.process.processor_seconds() - before
    rates = RATE.findall(done.stdout + done.stderr)
    # The program also exits with 1 if an event of its own is still queued, which it takes for an unsent record.
    is_miscounted = done.returncode == 1 and re.search(rf", {count} delivered \(offset \d+, 0 failed\)", done.stdout)
    if (done.returncode != 0 and not is_miscounted) or not rates:
        sys.exit(f"the load failed ({done.returncode}):\n{done.stdout}\n{done.stderr}")
    return int(rates[-1][1]), count / max(used, 1 / os.sysconf("SC_CLK_TCK"))


def measure(broker, size, count, topic):
    """By what is done: records per second, and per second of processor time."""
    return {"produce": load(broker, ["-P", "-t", topic, "-s", str(size), "-a", "-1", "-X", LINGER], count),
            "consume": load(broker, ["-C", "-t", topic, "-o", "beginning"], count)}


def measure_latency(broker):
    """Microseconds from producing a record of 100 B to consuming it, by percentile. The first second is not counted."""
    WireClient(broker.address).create_topic("latency")
    count = LATENCY_RATE + LATENCY_RECORDS
    common = ["-t", "latency", "-l"]
    with tempfile.NamedTemporaryFile("r") as samples, concurrent.futures.ThreadPoolExecutor(1) as pool:
        consumed = pool.submit(load, broker, ["-C", *common, "-o", "beginning", "-A", samples.name], count)
        load(broker, ["-P", *common, "-s", "100", "-a", "-1", "-r", str(LATENCY_RATE), "-X", "linger.ms=0"], count)
        consumed.result()
        percentiles = statistics.quantiles([int(line) for line in samples][LATENCY_RATE:], n=100)
    return {"p50": percentiles[49], "p99": percentiles[98]}


@dataclasses.dataclass
class Figure:
    ours: list = dataclasses.field(default_factory=list)
    theirs: list = dataclasses.field(default_factory=list)


def measure_all(brokers, repetitions, scale):
    figures: dict = {}
    # The first one is not counted: Java compiles what it runs often.
    for repetition in range(-1, repetitions):
        for size, records in RECORDS.items():
            for setting, pair in brokers.items():
                for side, broker in zip(("ours", "theirs"), pair, strict=False):
                    rates = measure(broker, size, int(records * scale), f"t-{size}-{repetition}")
                    for action, (rate, per_processor) in rates.items():
                        name = f"{action} {size} B, {setting}"
                        if repetition >= 0:
                            for unit, value in (("records/s", rate), ("records/s per processor", per_processor)):
                                getattr(figures.setdefault((name, unit), Figure()), side).append(value)
    for setting, pair in brokers.items():
        ours, theirs = (measure_latency(broker) for broker in pair)
        for percentile in ours:
            figures[f"latency {percentile}, {setting}", LATENCY_UNIT] = Figure([ours[percentile]], [theirs[percentile]])
    return figures


def report(figures):
    results = []
    for (name, unit), figure in figures.items():
        ours, theirs = statistics.median(figure.ours), statistics.median(figure.theirs)
        ratio = theirs / ours if unit == LATENCY_UNIT else ours / theirs
        results.append({"name": name, "unit": unit, "ours": round(ours), "peer": round(theirs),
                        "peer_name": "Apache Kafka", "ratio": round(ratio, 3)})
        print(f"{name:<55} {unit:<24} ours {ours:>10.0f} ({min(figure.ours):.0f} to {max(figure.ours):.0f})   "
              f"Kafka {theirs:>10.0f} ({min(figure.theirs):.0f} to {max(figure.theirs):.0f})   "
              f"ratio {ratio:.2f}", flush=True)
    os.makedirs(os.path.dirname(RESULT), exist_ok=True)
    with open(RESULT, "w", encoding="utf-8") as file:
        json.dump(results, file, indent=2)
        file.write("\n")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--repetitions", type=int, default=5)
    parser.add_argument("--scale", type=float, default=1, metavar="FACTOR", help="of the number of records")
    options = parser.parse_args()
    problem = apache_kafka.problem()
    if problem is not None:
        sys.exit(problem)
    os.makedirs("build/bench", exist_ok=True)
    directory = tempfile.mkdtemp(prefix="kafka-", dir="build/bench")
    try:
        brokers = make_brokers(os.path.abspath(directory))
        with brokers[FLUSHING][0], brokers[FLUSHING][1], brokers[PAGE_CACHE][0], brokers[PAGE_CACHE][1]:
            report(measure_all(brokers, options.repetitions, options.scale))
    finally:
        shutil.rmtree(directory, ignore_errors=True)


if __name__ == "__main__":
    main()
