#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Services that start on demand: the time from a request to its answer with no process running, and the processor time
and memory of a compressed day against always-on instances. Also the latency that a sidecar adds.

    bench_wake [--wakes N] [--day SECONDS] [--sidecar ROUNDS]
"""

import argparse

import wake_day
import wake_latency
import wake_sidecar
from targets import write_figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--wakes", type=int, default=200, help="0 skips the latency")
    parser.add_argument("--day", type=float, default=72, metavar="SECONDS", help="0 skips the day")
    parser.add_argument("--sidecar", type=int, default=5, metavar="ROUNDS", help="0 skips the sidecar")
    options = parser.parse_args()
    figures = []
    if options.wakes > 1:
        figures += wake_latency.measure(options.wakes)
    if options.day > 0:
        figures += wake_day.measure(options.day)
    if options.sidecar > 0:
        figures += wake_sidecar.measure_sidecar(options.sidecar)
    write_figures("wake", figures)


if __name__ == "__main__":
    main()
