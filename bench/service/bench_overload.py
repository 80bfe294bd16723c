#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A service at five times its capacity, with --shed-load and, as the peer, without. The clients give up after five
seconds. Two routes are limited by the worker, and one by the connections to the database.
"""

import argparse
import collections
import contextlib

from service_rig import Rig, Route, compare, open_loop, p99
from targets import Figure, write_figures

# The path ends with the microseconds or milliseconds that a request takes. The load appends a 0.
ROUTES = [Route("1 ms of the processor", "/burn/100"), Route("5 ms of the processor", "/burn/500"),
          Route("20 ms of the database", "/slow/2")]
HEALTH = Route("health checks", "/health?")
HEALTH_CHECKS_PER_SECOND = 20
OVERLOAD = 5
TARGET = "100ms"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=10, help="of each overload")
    options = parser.parse_args()
    figures: list[Figure] = []
    with contextlib.ExitStack() as stack:
        rig = Rig(stack)
        programs = [rig.skerry("shedding", f"--shed-load={TARGET}"), rig.skerry("not shedding")]
        for route in ROUTES:
            rig.closed_loop(programs[1], route, 1)
            _, peak = rig.closed_loop(programs[1], route, 3)
            goodput, latency, healthy = (collections.defaultdict[str, list[float]](list) for _ in range(3))
            for services in programs * options.rounds:
                with (open_loop(services, route, OVERLOAD * peak, options.seconds) as answers,
                      open_loop(services, HEALTH, HEALTH_CHECKS_PER_SECOND, options.seconds) as checks):
                    pass
                # The first second fills the queues. What is answered after the load has ended does not count.
                steady = [answer for answer in answers if answer.started >= 1]
                completed = [answer for answer in answers
                             if answer.status == 204 and 1 <= answer.ended < options.seconds]
                goodput[services.name].append(100 * len(completed) / (options.seconds - 1) / peak)
                latency[services.name].append(p99([answer for answer in steady if answer.status != 429]))
                healthy[services.name].append(100 * sum(check.status == 200 for check in checks) / len(checks))
                # Waits until the queue is empty. Without shedding, it can hold most of the load.
                backlog = 0 if services is programs[0] else OVERLOAD * options.seconds
                services.answer(f"{route.prefix}0", timeout=10 + backlog)
            title = f"{route.title}, peak {peak:.0f} per second"
            figures += compare(f"{title}: completed", "% of peak", goodput)
            figures += compare(f"{title}: p99", "ms", latency, lower_is_better=True)
            figures += compare(f"{title}: healthy", "% of checks", healthy)
    write_figures("overload", figures)


if __name__ == "__main__":
    main()
