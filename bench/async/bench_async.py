#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Tasks, channels and select against Go's goroutines, in the newest Go to be had. async_load.cc and peer/main.go do the
same, each in a process of its own, on the same two processors.

    bench_async [--repetitions N] [--scale FACTOR] [NAME...]

Repetitions alternate between the two; the medians count. Go runs each benchmark with GOMAXPROCS 1 and with 2, and the
better one is its figure. Beside the time by the clock stands the processor time, which also holds on a busy machine.
"""

import argparse
import dataclasses
import json
import os
import statistics
import subprocess

from newest_go import newest_go

PROGRAM_FOLDER = os.path.dirname(os.path.abspath(__file__))
LOAD = os.path.join(PROGRAM_FOLDER, "async_load")
PEER_SOURCE = "bench/async/peer"
PEER = os.path.abspath("build/bench/async_peer")
RESULT = "build/bench/async.json"
PROCESSORS = "0,1"
LIMIT_SECONDS = 300
# Operations come in multiples of this, so that they can be shared out among batches, producers and workers.
SHARE = 200

CLOCK = "ns per operation"
PROCESSOR = "ns of processor time per operation"
MEMORY = "bytes per task"


@dataclasses.dataclass
class Benchmark:
    """What is run, how many operations at once, and what its output means."""

    name: str
    operations: int
    units: tuple = (CLOCK, PROCESSOR)
    # Without a peer: the target.
    target: float | None = None


BENCHMARKS = [
    Benchmark("channel_pingpong", 2_000_000),
    Benchmark("channel_buffered_128", 8_000_000),
    Benchmark("spawn_join", 4_000_000),
    Benchmark("select_two", 3_000_000),
    Benchmark("pingpong_two_workers", 30_000),
    Benchmark("spawn_join_two_workers", 2_000_000),
    Benchmark("fan_in_8", 4_000_000),
    Benchmark("mutex_uncontended", 20_000_000),
    # By the clock most of it is the sleep itself.
    Benchmark("sleep_1m_timers", 1_000_000, (None, PROCESSOR)),
    Benchmark("parked_task_bytes", 1_000_000, (MEMORY,)),
    Benchmark("request_task", 4_000_000, target=100),
]


def run(program, benchmark, operations, threads):
    """The numbers that the program prints."""
    done = subprocess.run(["taskset", "-c", PROCESSORS, program, benchmark.name, str(operations)], check=True,
                          env=dict(os.environ, GOMAXPROCS=str(threads)), stdout=subprocess.PIPE, text=True,
                          timeout=LIMIT_SECONDS)
    return [float(number) for number in done.stdout.split()]


def measure(benchmark, repetitions, scale):
    """For each unit ours, and Go's better median or the target."""
    operations = max(1, round(benchmark.operations * scale / SHARE)) * SHARE
    ours = []
    peers: dict[int, list] = {1: [], 2: []}
    for _ in range(repetitions):
        ours.append(run(LOAD, benchmark, operations, 2))
        if benchmark.target is None:
            for threads, samples in peers.items():
                samples.append(run(PEER, benchmark, operations, threads))
    for place, unit in enumerate(benchmark.units):
        if unit is not None:
            peer = benchmark.target or min(median(samples, place) for samples in peers.values())
            yield unit, median(ours, place), peer


def median(samples, place):
    return statistics.median(sample[place] for sample in samples)


def report(benchmark, version, unit, ours, peer):
    """Prints a line, and gives an object of the result."""
    name = benchmark.name + (", processor time" if unit == PROCESSOR and CLOCK in benchmark.units else "")
    peer_name = f"Go {version}" if benchmark.target is None else "target"
    print(f"{name:<40} {ours:>8.1f} {unit:<36} {peer_name} {peer:>8.1f}   ratio {peer / ours:.2f}", flush=True)
    return {"name": name, "unit": unit, "ours": round(ours, 1), "peer": round(peer, 1), "peer_name": peer_name,
            "ratio": round(peer / ours, 3)}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--repetitions", type=int, default=3)
    parser.add_argument("--scale", type=float, default=1, metavar="FACTOR", help="multiplier for operation counts")
    parser.add_argument("names", nargs="*", metavar="NAME", help="the benchmarks to run (default: all)")
    options = parser.parse_args()
    go, version = newest_go()
    print(f"the peer is Go {version}", flush=True)
    os.makedirs(os.path.dirname(RESULT), exist_ok=True)
    environment = dict(os.environ, GOTOOLCHAIN="local")
    subprocess.run([go, "build", "-o", PEER, "."], cwd=PEER_SOURCE, env=environment, check=True)
    results = [report(benchmark, version, *figures)
               for benchmark in BENCHMARKS if not options.names or benchmark.name in options.names
               for figures in measure(benchmark, options.repetitions, options.scale)]
    with open(RESULT, "w", encoding="utf-8") as file:
        json.dump(results, file, indent=2)
        file.write("\n")


if __name__ == "__main__":
    main()
