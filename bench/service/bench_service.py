#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""An everyday service in Skerry, Go and Rust, on one PostgreSQL: requests per second of the services' processor time,
the database's processor time, p99 at a fixed rate, and memory. Skerry has its defaults, and so
traces, metrics, a registry, serializable transactions and reads that share connections.
"""

import argparse
import collections
import contextlib
import json
from collections.abc import Sequence

from service_rig import CATEGORIES, FULL_SHELVES, PRODUCTS, Rig, Route, Services, compare, open_loop, p99
from targets import Figure, write_figures

ROUTES = {"json": Route("a small JSON object", "/json/", PRODUCTS),
          "row": Route("one row", "/row/", PRODUCTS),
          "rows": Route("100 rows", "/rows/", CATEGORIES),
          "transaction": Route("a transaction", "/transaction/", PRODUCTS, "POST"),
          "call": Route("a call and one row", "/call/", PRODUCTS),
          "cached": Route("a cached row", "/cached/", PRODUCTS // 10)}
# The fixed rate, as a share of what the slowest program reaches.
FIXED_RATE_SHARE = 0.4
# The load appends a 0.
SLOW_QUERY = Route("a query of 200 ms", "/slow/20")
SLOW_QUERIES_PER_SECOND = 10
RATE_BESIDE_SLOW_QUERY = 5_000

Samples = dict[str, list[float]]


def check_answers(rig: Rig, programs: Sequence[Services]) -> None:
    for route in ROUTES.values():
        for path in (f"{route.prefix}0", f"{route.prefix}{route.ids - 1}"):
            answers = {}
            for services in programs:
                if route.method == "POST":
                    rig.database.run(FULL_SHELVES)
                answers[services.name] = json.loads(services.answer(path, route.method))
            if any(answer != answers[programs[0].name] for answer in answers.values()):
                raise SystemExit(f"the answers to {path} differ: {answers}")


def latency_at(services: Services, route: Route, rate: float, seconds: int) -> float:
    with open_loop(services, route, rate, seconds) as answers:
        pass
    if any(not 200 <= answer.status < 300 for answer in answers):
        raise SystemExit(f"requests of {services.name} for {route.title} failed")
    return p99(answers)


def measure_route(rig: Rig, programs: Sequence[Services], route: Route, title: str,
                  options: argparse.Namespace) -> list[Figure]:
    efficiency, database, rates, latency = (collections.defaultdict[str, list[float]](list) for _ in range(4))
    for services in programs:
        rig.closed_loop(services, route, 1)
    for _ in range(options.rounds):
        for services in programs:
            if route.method == "POST":
                rig.database.run(FULL_SHELVES)
            own_before, database_before = services.processor_seconds(), rig.database.processor_seconds()
            requests, rate = rig.closed_loop(services, route, options.seconds)
            efficiency[services.name].append(requests / (services.processor_seconds() - own_before))
            database[services.name].append(1e6 * (rig.database.processor_seconds() - database_before) / requests)
            rates[services.name].append(rate)
    figures = compare(title, "per CPU s", efficiency)
    if route not in (ROUTES["json"], ROUTES["cached"]):
        figures += compare(f"{title}: the database's CPU time", "us", database, lower_is_better=True)
    if options.rates_only:
        return figures
    fixed_rate = round(FIXED_RATE_SHARE * min(map(min, rates.values())), -2)
    for _ in range(options.rounds):
        for services in programs:
            latency[services.name].append(latency_at(services, route, fixed_rate, options.seconds))
    return figures + compare(f"{title}: p99 at {fixed_rate:.0f} per second", "ms", latency, lower_is_better=True)


def measure_beside_slow_query(programs: Sequence[Services], options: argparse.Namespace) -> list[Figure]:
    latency: Samples = collections.defaultdict(list)
    for _ in range(options.rounds):
        for services in programs:
            with open_loop(services, SLOW_QUERY, SLOW_QUERIES_PER_SECOND, options.seconds):
                quick = latency_at(services, ROUTES["row"], RATE_BESIDE_SLOW_QUERY, options.seconds)
            latency[services.name].append(quick)
    return compare(f"one row beside {SLOW_QUERY.title}: p99", "ms", latency, lower_is_better=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=2, help="of each load")
    parser.add_argument("--routes", nargs="+", choices=ROUTES, default=list(ROUTES))
    parser.add_argument("--baseline", help="another build of service_bench_skerry, as a further peer")
    parser.add_argument("--rates-only", action="store_true", help="skip the latencies")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        rig = Rig(stack)
        programs = [rig.skerry("Skerry"), rig.peer("Go"), rig.peer("Rust")]
        if options.baseline:
            programs.append(rig.skerry("baseline", program=options.baseline))
        check_answers(rig, programs)
        figures: list[Figure] = []
        for name in options.routes:
            figures += measure_route(rig, programs, ROUTES[name], ROUTES[name].title, options)
        memory = {services.name: [services.resident_megabytes()] for services in programs}
        figures += compare("resident memory of both services", "MB", memory, lower_is_better=True)
        private = {services.name: [services.private_megabytes()] for services in programs}
        figures += compare("private memory of both services", "MB", private, lower_is_better=True)
        if "call" in options.routes:
            proxied = [rig.behind_proxy(services) for services in programs]
            figures += measure_route(rig, proxied, ROUTES["call"], "the whole path", options)
        if not options.rates_only:
            figures += measure_beside_slow_query([programs[0], rig.skerry("unshared", "--shared-reads=1")], options)
    write_figures("service", figures)


if __name__ == "__main__":
    main()
