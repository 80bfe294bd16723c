# SPDX-License-Identifier: Apache-2.0
"""A compressed day, once with always-on instances and once with services that scale to zero.

From 8:00 to 20:00 there is a visit of ten minutes every half hour. During a visit, `hello` gets requests, and the shop
gets orders whose payments `risk` reviews. The idle timeout is the default minute, compressed like the day.

Compression shortens the idle time but not the work, which makes starts look expensive. The figures for a whole day
therefore add the idle cost, measured separately, of the hours that the compression left out.
"""

import contextlib
import dataclasses
import os
import statistics
import time
from pathlib import Path

from processes import process_status
from targets import Figure
from wake_project import Json, Project, running

DAY_SECONDS = 86_400
VISITS = [hour * 3600 + half * 1800 for hour in range(8, 20) for half in (0, 1)]
VISIT_SECONDS = 600
REQUESTS_PER_VISIT = 10
IDLE_TIMEOUT_SECONDS = 60
# One scrape interval.
IDLE_SAMPLE_SECONDS = 15
SAMPLE_SECONDS = 0.05
SHOP = ["user", "inventory", "payment", "points", "logistics"]


@dataclasses.dataclass
class Usage:
    """The processor time includes the whole platform, since that starts the service and polls its lag."""

    megabytes: float
    processor_seconds: float
    whole_day_processor_seconds: float


def processes_of(project: Project, name: str) -> list[int]:
    found = []
    for children in Path(f"/proc/{project.session.process.pid}/task").glob("*/children"):
        with contextlib.suppress(OSError):
            for pid in children.read_text().split():
                if f"SKERRY_INSTANCE={name}-".encode() in Path(f"/proc/{pid}/environ").read_bytes():
                    found.append(int(pid))
    return found


def megabytes_of(pid: int) -> float:
    """The proportional set size, which counts a share of each shared library."""
    with contextlib.suppress(OSError):
        for line in Path(f"/proc/{pid}/smaps_rollup").read_text().splitlines():
            if line.startswith("Pss:"):
                return int(line.split()[1]) * 1024 / 1e6
    return 0


def processor_seconds(project: Project, name: str) -> float:
    """Of the platform, of the processes that have exited, and of the service's running ones."""
    ticks = sum(map(int, process_status(project.session.process.pid)[11:15]))
    for pid in processes_of(project, name):
        ticks += sum(map(int, process_status(pid)[11:13]))
    return ticks / os.sysconf("SC_CLK_TCK")


def idle_rate(project: Project, name: str) -> float:
    """Clock ticks are too coarse for this, so it reads the scheduler's nanoseconds for each thread."""

    def run_times() -> dict[Path, int]:
        times = {}
        for pid in (project.session.process.pid, *processes_of(project, name)):
            for file in Path(f"/proc/{pid}/task").glob("*/schedstat"):
                with contextlib.suppress(OSError):
                    times[file] = int(file.read_text().split()[0])
        return times

    before = run_times()
    time.sleep(IDLE_SAMPLE_SECONDS)  # tidy: allow(sleep) the measured period
    return sum(now - before.get(file, 0) for file, now in run_times().items()) / 1e9 / IDLE_SAMPLE_SECONDS


def live_a_day(project: Project, name: str, seconds: float) -> tuple[float, float]:
    """The mean megabytes and the processor seconds."""
    due = [(visit + VISIT_SECONDS * i / REQUESTS_PER_VISIT) * seconds / DAY_SECONDS
           for visit in VISITS for i in range(REQUESTS_PER_VISIT)]
    sizes, before, begun = [], processor_seconds(project, name), time.monotonic()
    for sample in range(round(seconds / SAMPLE_SECONDS)):
        time.sleep(max(0.0, begun + sample * SAMPLE_SECONDS - time.monotonic()))  # tidy: allow(sleep) paces the day
        while due and due[0] <= sample * SAMPLE_SECONDS:
            due.pop(0)
            if name == "hello":
                project.request("/hello/world")
            else:
                order = {"user_id": f"u{len(due) % 3 + 1}", "items": [{"sku": "SKU-0001", "quantity": 1}]}
                project.request("/api/orders", order)
        sizes.append(sum(map(megabytes_of, processes_of(project, name))))
    return statistics.mean(sizes), processor_seconds(project, name) - before


def services_for(name: str, scale: Json | None) -> list[Json]:
    if name == "hello":
        return [{"name": name, "program": name, **({"scale": scale} if scale else {})}]
    shop: list[Json] = [{"name": other, "program": "shop-" + other} for other in SHOP]
    shop.append({"name": "order", "program": "shop-order", "config": {"mode": "events"}})
    by_lag = {"scale": {**scale, "max": 1, "lag": {"topic": "shop.payment"}}} if scale else {}
    return [*shop, {"name": name, "program": "shop-risk", **by_lag}]


def compare(name: str, seconds: float) -> tuple[Usage, Usage]:
    """On demand, and always on."""
    routes = {"/hello": "hello"} if name == "hello" else {"/api/orders": "order"}
    with running(routes, services_for(name, None)) as project:
        on_size, on_used = live_a_day(project, name, seconds)
        awake_rate = idle_rate(project, name)
    idle_timeout = max(round(1000 * IDLE_TIMEOUT_SECONDS * seconds / DAY_SECONDS), 10)
    with running(routes, services_for(name, {"idle_timeout": f"{idle_timeout}ms"})) as project:
        size, used = live_a_day(project, name, seconds)
        project.wait_until_asleep(name)
        asleep_rate = idle_rate(project, name)
    awake = len(VISITS) * (VISIT_SECONDS + IDLE_TIMEOUT_SECONDS) / DAY_SECONDS
    left_out = DAY_SECONDS - seconds
    return (Usage(size, used, used + left_out * (awake * awake_rate + (1 - awake) * asleep_rate)),
            Usage(on_size, on_used, on_used + left_out * awake_rate))


def measure(seconds: float) -> list[Figure]:
    figures: list[Figure] = []
    for name in ("hello", "risk"):
        ours, peer = compare(name, seconds)
        for what, unit, field in (("mean memory of the service", "MB", "megabytes"),
                                  ("CPU with the platform, compressed day", "s", "processor_seconds"),
                                  ("CPU with the platform, whole day", "s", "whole_day_processor_seconds")):
            mine, theirs = getattr(ours, field), getattr(peer, field)
            print(f"{name + ': ' + what:<46} {mine:>8.2f} {unit}   always on {theirs:>8.2f} {unit}   "
                  f"saved {100 * (1 - mine / theirs):.0f} %", flush=True)
            figures.append({"name": f"{name}: {what}", "unit": unit, "ours": round(mine, 3), "peer": round(theirs, 3),
                            "peer_name": "always on", "ratio": round(theirs / mine, 3)})
    return figures
