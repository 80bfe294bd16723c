#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What profiling costs: the processor time per request of `hello`, as a ratio to the same program without sampling.

    bench_profile [--rounds N] [--seconds N] [--baseline PROGRAM]

All variants run at the same time on one processor, so that a busy machine slows them alike. A second copy of the
baseline shows the noise. The allocator's hooks are part of every program; to include their cost, give a `hello` that
was built without them.
"""

import argparse
import contextlib
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from processes import Process, clean_environment
from targets import figure, write_figures

HELLO = Path(sys.argv[0]).resolve().parent / "hello"
TARGET = 1.02
# Whether the heap is sampled, and the rate of the CPU profile.
VARIANTS = {"no sampling": (False, 0), "no sampling again": (False, 0), "heap, as always": (True, 0),
            "heap and CPU at 19 Hz": (True, 19), "heap and CPU at 100 Hz": (True, 100)}


class Service:
    def __init__(self, program: Path, samples_heap: bool, stack: contextlib.ExitStack) -> None:
        variables = clean_environment() | ({} if samples_heap else {"SKERRY_HEAP_SAMPLING": "off"})
        command = ["taskset", "-c", str(max(os.sched_getaffinity(0))), str(program), "--etcd=none", "--kafka=none",
                   "--otlp=none"]
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.process = stack.enter_context(Process(command, folder / "log", env=variables, cwd=folder))
        self.address, self.admin = self.process.wait_for(r'"address":"([^"]+)","admin":"([^"]+)"').groups()

    def nanoseconds(self) -> int:
        """The clock is the kernel's name for the processor time of a process."""
        return time.clock_gettime_ns((~self.process.pid << 3) | 2)

    def cost_per_request(self, seconds: int, rate: int) -> float:
        """Without naming the samples, which is paid once for a profile of any length."""
        with contextlib.ExitStack() as stack:
            if rate:
                stack.enter_context(urllib.request.urlopen(
                    f"http://{self.admin}/debug/pprof/profile?seconds=600&hz={rate}"))
            before = self.nanoseconds()
            load = subprocess.run(["wrk", "-t1", "-c32", f"-d{seconds}s", f"http://{self.address}/hello/bench"],
                                  check=True, capture_output=True, text=True).stdout
            return (self.nanoseconds() - before) / int(re.findall(r"(\d+) requests in", load)[0])

    def milliseconds_to_name(self, seconds: int) -> float:
        """Samples under load, and measures from the end of the load to the end of the profile."""
        with urllib.request.urlopen(f"http://{self.admin}/debug/pprof/profile?seconds={seconds + 2}") as response:
            self.cost_per_request(seconds, 0)
            before = self.nanoseconds()
            response.read()
        return (self.nanoseconds() - before) / 1e6


def measure_round(baseline: Path, seconds: int) -> list[float]:
    """Starts the programs anew, because where memory happens to lie changes a process's speed."""
    with contextlib.ExitStack() as stack, ThreadPoolExecutor(len(VARIANTS)) as pool:
        services = [(Service(HELLO if heap else baseline, heap, stack), rate) for heap, rate in VARIANTS.values()]
        costs = list(pool.map(lambda one: one[0].cost_per_request(seconds, one[1]), services))
    return [cost / statistics.mean(costs[:2]) for cost in costs]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=15)
    parser.add_argument("--seconds", type=int, default=4)
    parser.add_argument("--baseline", type=Path, default=HELLO)
    arguments = parser.parse_args()
    rounds = [measure_round(arguments.baseline.resolve(), arguments.seconds) for _ in range(arguments.rounds)]
    figures = [figure(name, "%", [100 * ratios[i] for ratios in rounds], 100 * TARGET)
               for i, name in enumerate(VARIANTS) if i > 0]
    with contextlib.ExitStack() as stack:
        service = Service(HELLO, True, stack)
        times = [service.milliseconds_to_name(arguments.seconds) for _ in range(3)]
    # The target is half a percent of a minute.
    figures.append(figure("naming the samples of a profile", "ms", times, 300))
    write_figures("profile", figures)


if __name__ == "__main__":
    main()
