#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A chain of three hops with outbox and inbox, in Skerry and in Watermill: its cost under load, and its latency.

Four processes form the chain. The first takes requests. Each records an event's effect and passes the event on, in one
serializable transaction, which in the last three also adds it to an inbox. Every event has its own key. Each chain has
a fresh PostgreSQL and `skerry kafka`, which both flush before they acknowledge. An event counts once for all its hops.
Processor time is that of the stages, the database and the broker. Latency is from the first effect to the last.

Skerry has its defaults, without a registry or a collector. Watermill is tuned:

- Its forwarder polls, by default once a second. A short interval lowers latency, and a long one makes larger batches.
  So it runs with several intervals, and each figure is compared with its best one. A poll reads up to 250 rows.
- It handles one event per partition at a time. So its topics have a partition for each of the 10 connections that both
  sides pool, where Skerry's have 4.
- It uses pgx directly, with prepared statements. Its producer waits for the broker's flush, and does not linger.

Watermill has no inbox in SQL, so its handler inserts the event's id. It also does less: it never deletes from its
outbox, counts no crashes, and records no spans or metrics.
"""

import argparse
import concurrent.futures
import contextlib
import http.client
import math
import statistics
import tempfile
import threading
import time

from dev_session import PROGRAM_FOLDER, SKERRY
from postgres_work import CountingPostgres
from processes import Process, clean_environment, free_ports, wait_until
from targets import Figure, write_figures

HOPS = 3
CALLERS = 8
PEER_PARTITIONS = 10
PACED_EVENTS_PER_SECOND = 20
LIMIT_SECONDS = 300
RATE = "events per processor second"
# How many times better than the peer.
GOALS = {RATE: 2, "latency p50, ms": 2}

Sample = dict[str, float]


class Chain:
    """Watermill's if it has a poll interval, and otherwise Skerry's."""

    def __init__(self, stack: contextlib.ExitStack, poll_ms: int | None) -> None:
        self.database = CountingPostgres(stack)
        self._sent = 0
        self._processes: list[Process] = []
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        broker_port, *self._ports = free_ports(HOPS + 2)
        broker = f"127.0.0.1:{broker_port}"

        def start(command: list[str], port: int, variables: dict[str, str]) -> None:
            process = Process(command, env=clean_environment() | variables, cwd=folder)
            self._processes.append(stack.enter_context(contextlib.closing(process)))
            process.wait_for_port(port)

        start([SKERRY, "kafka", "--listen", broker, "--group-initial-delay-ms=0",
               *([f"--partitions={PEER_PARTITIONS}"] if poll_ms else [])], broker_port, {})
        for stage, port in enumerate(self._ports):
            # The table has no key, so that a repeated effect shows.
            self.database.run(f"create schema stage{stage}; create table stage{stage}.effects"
                              " (id bigint, at timestamptz default clock_timestamp())")
            address = f"127.0.0.1:{port}"
            variables = {"SERVICE": f"stage{stage}", "FROM_TOPIC": f"hop{stage}" if stage > 0 else "",
                         "TO_TOPIC": f"hop{stage + 1}" if stage < HOPS else ""}
            if poll_ms:
                start([f"{PROGRAM_FOLDER}/events_bench_watermill"], port, variables | {
                    "LISTEN": address, "BROKER": broker, "DATABASE_URL": self.database.url,
                    "POLL_INTERVAL": f"{poll_ms}ms"})
            else:
                start([f"{PROGRAM_FOLDER}/events_bench_skerry", "--listen", address, "--kafka", broker,
                       "--database", self.database.url, "--etcd=none", "--otlp=none"], port, variables)

    def processor_seconds(self) -> float:
        return sum(process.processor_seconds() for process in self._processes)

    def send(self, events: int, per_second: float = math.inf) -> None:
        """Returns when the last stage has handled them."""
        begun = time.monotonic()

        def call(caller: int) -> None:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self._ports[0], LIMIT_SECONDS)) as client:
                for number in range(caller, events, CALLERS):
                    threading.Event().wait(begun + number / per_second - time.monotonic())
                    client.request("POST", f"/events/{self._sent + number}")
                    response = client.getresponse()
                    answer = response.read()
                    if response.status != 204:
                        raise RuntimeError(f"an event was refused: {response.status} {answer!r}")

        with concurrent.futures.ThreadPoolExecutor(CALLERS) as pool:
            list(pool.map(call, range(CALLERS)))
        self._sent += events
        wait_until("the last stage has handled all events", self._is_done, LIMIT_SECONDS,
                   details=lambda: "\n".join(process.report() for process in self._processes))

    def _is_done(self) -> bool:
        for process in self._processes:
            process.assert_running()
        return self.database.number(f"select count(*) from stage{HOPS}.effects") >= self._sent

    def last_latencies(self, events: int) -> list[float]:
        return [float(row[0]) for row in self.database.run(
            f"select 1000 * extract(epoch from b.at - a.at) from stage0.effects a join stage{HOPS}.effects b using (id)"
            f" where id >= {self._sent - events}")]

    def check_effects(self) -> None:
        for stage in range(HOPS + 1):
            ids = [int(row[0]) for row in self.database.run(f"select id from stage{stage}.effects order by id")]
            if ids != list(range(self._sent)):
                raise RuntimeError(f"stage {stage} has {len(ids)} effects of {len(set(ids))} events, not {self._sent}")


def name_of(poll_ms: int | None) -> str:
    return f"Watermill, polling at {poll_ms} ms" if poll_ms else "Skerry"


def measure(poll_ms: int | None, options: argparse.Namespace) -> Sample:
    with contextlib.ExitStack() as stack:
        chain = Chain(stack, poll_ms)
        chain.send(options.warm_up)
        chain.database.run("vacuum analyze")
        with chain.database.count(chain.processor_seconds) as load:
            chain.send(options.events)
        paced_events = options.seconds * PACED_EVENTS_PER_SECOND
        with chain.database.count(chain.processor_seconds) as paced:
            chain.send(paced_events, PACED_EVENTS_PER_SECOND)
        percentiles = statistics.quantiles(chain.last_latencies(paced_events), n=100, method="inclusive")
        chain.check_effects()
    print(f"{name_of(poll_ms)}: each event took effect once; p50 {percentiles[49]:.1f} ms")
    for phase, work, events in (("load", load, options.events), ("paced", paced, paced_events)):
        print(f"  {phase + ', per event':<17}{work.commits / events:>8.2f} commits"
              f"{work.statements.total() / events:>8.2f} statements{work.failures.total() / events:>8.2f} failures"
              f"{1000 * work.processor_seconds / events:>8.2f} processor ms   in {work.seconds:.1f} s", flush=True)
        work.print_most_frequent(options.statements, events)
    return {RATE: options.events / load.processor_seconds, "events per second": options.events / load.seconds,
            "latency p50, ms": percentiles[49], "latency p99, ms": percentiles[98]}


def compare(name: str, samples: dict[int | None, list[Sample]]) -> Figure:
    medians = {poll_ms: statistics.median(sample[name] for sample in rounds) for poll_ms, rounds in samples.items()}
    ours = medians.pop(None)
    is_time = name.endswith("ms")
    ratio, best = min((peer / ours if is_time else ours / peer, poll_ms) for poll_ms, peer in medians.items())
    print(f"{name:<28} {ours:>8.1f}   {medians[best]:>8.1f} {name_of(best):<29} ratio {ratio:.2f}"
          + (f"   target {GOALS[name]}" if name in GOALS else ""))
    return {"name": name, "unit": "ms" if is_time else "per second", "ours": round(ours, 3),
            "peer": round(medians[best], 3), "peer_name": name_of(best), "ratio": round(ratio, 3)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--warm-up", type=int, default=4_400,
                        help="events before the load; the default is over 1,000 for each of Skerry's partitions")
    parser.add_argument("--events", type=int, default=5_000, help="of the load")
    parser.add_argument("--seconds", type=int, default=10, help=f"at {PACED_EVENTS_PER_SECOND} events per second")
    parser.add_argument("--poll-ms", type=int, nargs="*", default=[1, 10, 100],
                        help="Watermill's poll intervals; with none, only Skerry runs")
    parser.add_argument("--statements", type=int, default=0, metavar="N",
                        help="print the N most frequent statements, and the N that fail most often")
    options = parser.parse_args()
    if min(options.rounds, options.events, options.seconds, *options.poll_ms) < 1:
        parser.error("--rounds, --events, --seconds and --poll-ms must be at least 1")
    samples: dict[int | None, list[Sample]] = {poll_ms: [] for poll_ms in (None, *options.poll_ms)}
    for _ in range(options.rounds):
        for poll_ms, rounds in samples.items():
            rounds.append(measure(poll_ms, options))
    if options.poll_ms:
        write_figures("events", [compare(name, samples) for name in samples[None][0]])


if __name__ == "__main__":
    main()
