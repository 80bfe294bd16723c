#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What the callers of the shop gain by events: the latency of three operations by calls (mode sync) and by events, with
the service times below. Without those, in both modes: an order's latency from end to end, the orders that the shop
sustains, and their processor time. The peer is the mode sync. Every session has a platform, processes and data of its
own, with all guarantees on. Those sessions use SQLite; the last part counts the work of an order on PostgreSQL.

    bench_shop [--rounds N] [--requests N] [--seconds N] [--orders-only] [--database sqlite]
    bench_shop --database postgres [--quick] [--instances N...] [--phases NAME...] [--statements N]
"""

import argparse
import os
import statistics
import sys
import tempfile

import shop_load
import shop_postgres
from dev_session import Session
from shop_project import NO_TIMES_MS, SERVICE_TIMES_MS, project_text
from targets import write_figures

INSTANCES = {"inventory": 2}
REQUESTS_PER_SECOND = 10
END_TO_END_ORDERS_PER_SECOND = 50
CALLERS = 16
WARM_UP_REQUESTS = 10
COMPLETIONS = 20
WARM_UP_SECONDS = 3
MOST_ON_THEIR_WAY = 200
# They are measured apart, because tables and caches are still small.
FIRST_ORDERS = 4_400
# What a caller waits less by events, in percent.
TARGETS = {"p50": 95, "p99": 90}


def in_session(mode, times, measure):
    """Gives measure(session) of the shop in this mode."""
    with tempfile.TemporaryDirectory() as folder:
        project = os.path.join(folder, "skerry.yaml")
        with open(project, "w", encoding="utf-8") as file:
            file.write(project_text(mode, times, INSTANCES))
        with Session(project, os.path.join(folder, "data")) as session:
            session.seconds_to_ready()
            shop_load.wait_until_known(session.data)
            return measure(session)


def percentile(values, percent):
    return statistics.quantiles(values, n=100, method="inclusive")[percent - 1]


def measure_operations(session, requests, samples):
    """Appends to samples[NAME, what]."""
    gateway = session.endpoints()["gateway"]
    for operation in shop_load.operations():
        shop_load.completion_times(gateway, operation, WARM_UP_REQUESTS)
        samples.setdefault((operation.name, "completion"), []).extend(
            shop_load.completion_times(gateway, operation, COMPLETIONS))
        samples.setdefault((operation.name, "latency"), []).extend(
            shop_load.paced_latencies(gateway, operation, requests, REQUESTS_PER_SECOND, CALLERS))


def measure_latencies(rounds, requests):
    samples: dict[str, dict] = {"sync": {}, "events": {}}
    for _ in range(rounds):
        for mode, of_mode in samples.items():
            in_session(mode, SERVICE_TIMES_MS,
                       lambda session, into=of_mode: measure_operations(session, requests, into))
    return samples


def measure_orders(session, requests, seconds, samples):
    """Appends to samples[what]."""
    orders = shop_load.operations()[0]
    samples["first"].append(shop_load.counted_orders(session, orders, FIRST_ORDERS, CALLERS, MOST_ON_THEIR_WAY))
    rate, processor_ms = shop_load.sustained_orders(session, orders, seconds, WARM_UP_SECONDS, CALLERS,
                                                    MOST_ON_THEIR_WAY)
    samples["rate"].append(rate)
    samples["processor"].append(processor_ms)
    samples["end to end"] += shop_load.paced_latencies(session.endpoints()["gateway"], orders, requests,
                                                       END_TO_END_ORDERS_PER_SECOND, CALLERS, until_done=True)


def measure_without_times(rounds, requests, seconds):
    samples: dict[str, dict] = {mode: {"first": [], "rate": [], "processor": [], "end to end": []}
                                for mode in ("sync", "events")}
    for _ in range(rounds):
        for mode, of_mode in samples.items():
            in_session(mode, NO_TIMES_MS,
                       lambda session, into=of_mode: measure_orders(session, requests, seconds, into))
    return samples


def figure(name, unit, ours, peer, ratio, **more):
    print(f"{name:<46} {ours:>9.2f} {unit}   {peer:>9.2f} by calls   ratio {ratio:.2f}"
          + "".join(f"   {key.replace('_', ' ')} {value:.1f}" for key, value in more.items()), flush=True)
    return {"name": name, "unit": unit, "ours": round(ours, 3), "peer": round(peer, 3), "peer_name": "mode sync",
            "ratio": round(ratio, 3), **{key: round(value, 2) for key, value in more.items()}}


def latency_figures(samples):
    figures = []
    for name, what in samples["sync"]:
        for percent in ("p50", "p99"):
            ours, peer = (percentile(samples[mode][name, what], int(percent[1:])) for mode in ("events", "sync"))
            if what == "latency":
                figures.append(figure(f"{name}: latency {percent}", "ms", ours, peer, peer / ours,
                                      percent_lower=100 * (1 - ours / peer), target=TARGETS[percent]))
            else:
                figures.append(figure(f"{name}: until done {percent}", "ms", ours, peer, peer / ours))
    return figures


def order_figures(samples):
    figures = []
    for percent in (50, 99):
        ours, peer = (percentile(samples[mode]["end to end"], percent) for mode in ("events", "sync"))
        figures.append(figure(f"order, end to end at {END_TO_END_ORDERS_PER_SECOND} per second: p{percent}", "ms",
                              ours, peer, peer / ours))
    for what, phase in (("first", f"the first {FIRST_ORDERS:,}"), ("rate", "sustained")):
        ours, peer = (statistics.median(samples[mode][what]) for mode in ("events", "sync"))
        figures.append(figure(f"orders completed, {phase}", "per second", ours, peer, ours / peer))
    ours, peer = (statistics.median(samples[mode]["processor"]) for mode in ("events", "sync"))
    figures.append(figure("processor time per order, sustained", "ms", ours, peer, peer / ours))
    return figures


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--requests", type=int, default=150, help="of each operation, mode and round")
    parser.add_argument("--seconds", type=int, default=15, help="of each load for the orders per second")
    parser.add_argument("--orders-only", action="store_true", help="skip the sessions with service times")
    parser.add_argument("--database", choices=("sqlite", "postgres"), help="run only this part")
    shop_postgres.add_options(parser)
    options = parser.parse_args()
    figures = []
    if options.database != "postgres":
        if not options.orders_only:
            figures += latency_figures(measure_latencies(options.rounds, options.requests))
        figures += order_figures(measure_without_times(options.rounds, options.requests, options.seconds))
    if options.database != "sqlite":
        figures += shop_postgres.postgres_figures(options)
    write_figures("shop", figures)
    missed = [entry["name"] for entry in figures if entry.get("percent_lower", 100) < entry.get("target", 0)]
    if missed:
        print("below the target: " + ", ".join(missed), file=sys.stderr)


if __name__ == "__main__":
    main()
