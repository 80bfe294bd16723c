#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What the platform costs before anybody uses it: the time from `skerry dev` to its `ready` line and the resident
memory, for the platform alone and with the shop, and the processor time of both while nothing happens. The peer is
each figure's target. Every start has free ports and a data directory of its own.

    bench_start [--starts N] [--idle SECONDS]
"""

import argparse
import os
import tempfile
import time

from dev_session import Session
from targets import figure, write_figures

SHOP = "examples/shop/skerry.yaml"
NO_SERVICES = "gateway: {routes: []}\nservices: []\n"
# After `ready`, caches fill and connections settle; what is resident and what is idle is measured behind that.
SETTLE_SECONDS = 3
MEGABYTE = 1e6


def measure_start(project):
    """The seconds to `ready` and the resident megabytes after it."""
    with tempfile.TemporaryDirectory() as data, Session(project, data) as session:
        seconds = session.seconds_to_ready()
        session.idle(SETTLE_SECONDS)
        return seconds, session.resident_bytes() / MEGABYTE


def measure_idle(project, seconds):
    """The processor time used while nothing happens, in percent of one processor."""
    with tempfile.TemporaryDirectory() as data, Session(project, data) as session:
        session.seconds_to_ready()
        session.idle(SETTLE_SECONDS)
        before, begun = session.processor_seconds(), time.monotonic()
        session.idle(seconds)
        used, lasted = session.processor_seconds() - before, time.monotonic() - begun
        return 100 * used / lasted


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--starts", type=int, default=5)
    parser.add_argument("--idle", type=int, default=20, metavar="SECONDS")
    options = parser.parse_args()
    figures = []
    with tempfile.TemporaryDirectory() as folder:
        alone = os.path.join(folder, "skerry.yaml")
        with open(alone, "w", encoding="utf-8") as file:
            file.write(NO_SERVICES)
        for name, project, second_target, megabyte_target in (("platform alone", alone, 1, 40),
                                                              ("platform and shop", SHOP, 3, 250)):
            samples = [measure_start(project) for _ in range(options.starts)]
            figures.append(figure(f"{name}: start to ready", "s", [seconds for seconds, _ in samples], second_target))
            figures.append(figure(f"{name}: resident memory", "MB", [size for _, size in samples], megabyte_target))
        idle = measure_idle(alone, options.idle)
        figures.append(figure("platform alone: idle processor use", "% of one processor", [idle], 0.5))
    idle = measure_idle(SHOP, options.idle)
    figures.append(figure("platform and shop: idle processor use", "% of one processor", [idle], 2))
    write_figures("start", figures)


if __name__ == "__main__":
    main()
