# SPDX-License-Identifier: Apache-2.0
"""The time from a request at the gateway to its answer, while no process of the service is running."""

import statistics
import sys
import time

from targets import Figure, figure
from wake_project import Project, running

TARGET_MILLISECONDS = {50: 50, 99: 150}
SCALE = {"min": 0, "idle_timeout": "20ms"}


def wake_times(project: Project, service: str, path: str, wakes: int) -> list[float]:
    times = []
    for _ in range(wakes):
        project.wait_until_asleep(service)
        begun = time.perf_counter()
        project.request(path)
        times.append(1000 * (time.perf_counter() - begun))
    return times


def measure(wakes: int) -> list[Figure]:
    python = [sys.executable, "-m", "http.server", "--bind", "127.0.0.1", "${PORT}"]
    services = [{"name": "hello", "program": "hello", "scale": SCALE},
                {"name": "files", "command": python, "scale": SCALE}]
    with running({"/hello": "hello", "/skerry.yaml": "files"}, services) as project:
        native = wake_times(project, "hello", "/hello/world", wakes)
        interpreted = wake_times(project, "files", "/skerry.yaml", max(wakes // 10, 1))
    percentiles = statistics.quantiles(native, n=100, method="inclusive")
    figures = [figure(f"from zero, C++: p{rank}", "ms", [percentiles[rank - 1]], target)
               for rank, target in TARGET_MILLISECONDS.items()]
    print(f"{'from zero, Python (no target): p50':<42} {statistics.median(interpreted):>8.2f} ms", flush=True)
    return figures
