#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""bench_compute [handlers|pool|overload|quick|embeddings...]: long handlers beside grpc++, grpc-go and FastAPI."""

import contextlib
import functools
import json
import os
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable, Mapping
from pathlib import Path

from processes import Process, clean_environment, free_address
from targets import Figure, write_figures

BIN = Path(__file__).resolve().parent
CORES = len(os.sched_getaffinity(0))
RUNS = 3
ALONE = {"SKERRY_ETCD": "none", "SKERRY_KAFKA": "none", "OTEL_EXPORTER_OTLP_ENDPOINT": "none"}
Measure = Callable[[], float]


def load(**options: object) -> dict[str, float]:
    words = [f"-{name}={value}" for name, value in ({"time": "2s"} | options).items()]
    return dict(json.loads(subprocess.check_output([BIN / "bench_compute_go", *words])))


def measure(figure: str, **options: object) -> Measure:
    return lambda: load(**options)[figure]


class Benchmark:
    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.stack = stack
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self.figures: list[Figure] = []
        self.processes: dict[str, Process] = {}
        self.rounds_per_ms = round(load(rounds=1_000_000, callers=CORES)["rate"] * 1_000 / CORES)
        direct = {"Skerry": self.start(BIN / "bench_compute_server", "--listen", "{address}"),
                  "grpc++": self.start(BIN / "bench_compute_peer", "{address}"),
                  "grpc-go": self.start(BIN / "bench_compute_go", "-serve", "{address}")}
        self.ways = {"one channel": direct, "gateway": {name: self.gateway(to) for name, to in direct.items()}}

    def start(self, *command: str | Path, **variables: str) -> str:
        address = free_address()
        port = int(address.split(":")[1])
        words = [str(word).format(address=address, port=port) for word in command]
        process = self.stack.enter_context(Process(words, self.folder / f"{port}.log", cwd=self.folder,
                                                   env=clean_environment() | ALONE | variables))
        process.wait_for_port(port)
        self.processes[address] = process
        return address

    def gateway(self, upstream: str) -> str:
        file = self.folder / f"{upstream}.yaml"
        route = {"path_prefix": "/", "url": f"http://{upstream}", "protocol": "http2"}
        file.write_text(json.dumps({"gateway": {"routes": [route]}}))
        return self.start(BIN / "skerry", "gateway", file, "--listen", "{address}")

    def compare(self, name: str, unit: str, measures: Mapping[str, Measure], runs: int = RUNS) -> None:
        """The sides take turns. A ratio above 1 is in Skerry's favour."""
        samples = [{side: once() for side, once in measures.items()} for _ in range(runs)]
        medians = {side: statistics.median(run[side] for run in samples) for side in measures}
        ours = medians.pop("Skerry")
        line = f"{name:<50}{ours:9.2f} {unit}"
        for side, value in medians.items():
            # A peer may answer nothing in time, and JSON has no infinity.
            ratio = round(ours / max(value, 1) if unit == "/s" else value / ours, 3)
            line += f"   {side} {value:.2f} (ratio {ratio})"
            self.figures.append({"name": name, "unit": unit, "ours": ours, "peer": value, "peer_name": side,
                                 "ratio": ratio})
        print(line, flush=True)

    def handlers(self) -> None:
        for way, servers in self.ways.items():
            for ms in (1, 5, 100):
                rate = functools.partial(measure, "rate", method="/bench.Work/Plain", rounds=ms * self.rounds_per_ms)
                # Too few for load shedding, to which these callers would answer by asking again at once.
                callers = {1: 16, 5: 8, 100: 4}[ms] * CORES
                sides = {side: rate(address=to, callers=callers) for side, to in servers.items()}
                self.compare(f"plain handler of {ms} ms, {way}", "/s", sides | {"the cores": rate(callers=CORES)})

    def pool(self) -> None:
        pooled = functools.partial(measure, method="/bench.Work/Pooled", rounds=20 * self.rounds_per_ms)
        for way, servers in self.ways.items():
            for name, probe in (("quick call", "/bench.Work/Quick"), ("health check", "/grpc.health.v1.Health/Check")):
                sides = {side: pooled("p99", address=to, callers=4 * CORES, probe=probe)
                         for side, to in servers.items()}
                self.compare(f"p99 of a {name} beside a full pool, {way}", "ms", sides)

    def overload(self) -> None:
        pooled = functools.partial(measure, "rate", method="/bench.Work/Pooled", rounds=20 * self.rounds_per_ms)
        for way, servers in self.ways.items():
            peak = pooled(address=servers["Skerry"], callers=4 * CORES)
            offered = 5 * peak()
            sides = {side: pooled(address=to, rate=offered, deadline="250ms") for side, to in servers.items()}
            self.compare(f"in time at five times the capacity, {way}", "/s", sides | {"its peak": peak})

    def quick(self) -> None:
        def cost(address: str) -> float:
            before = self.processes[address].processor_seconds()
            sent = load(address=address, method="/bench.Work/Quick", callers=64)["sent"]
            return 1e6 * (self.processes[address].processor_seconds() - before) / sent

        on, off = (self.start(BIN / "bench_compute_server", "--listen", "{address}", f"--spare-workers={value}")
                   for value in ("true", "false"))
        self.compare("processor time of a quick call", "us",
                     {"Skerry": lambda: cost(on), "no spare workers": lambda: cost(off)}, runs=7)

    def embeddings(self) -> None:
        texts = self.folder / "texts"
        products = Path("examples/shop/data/products.jsonl").read_text().splitlines()
        texts.write_text("\n".join(json.loads(line)["name"] for line in products))

        def loop(size: int) -> float:
            command = [str(BIN / "bench_compute_model"), os.environ["SEARCH_MODEL"], str(size), "2"]
            return float(subprocess.check_output(command, input=texts.read_bytes()))

        best = max((1, 2, 4, 8, 16, 32), key=loop)
        ours = self.start(BIN / "search-embed", "--listen", "{address}")
        python = self.start(sys.executable, "-B", "-m", "uvicorn", "python_model:app", "--port", "{port}",
                            "--no-access-log", "--workers", str(CORES),
                            PYTHONPATH=f"{Path.cwd()}/build/peers/search:{Path.cwd()}/tests/conformance/search")
        self.processes[python].wait_for(f"(?s)(startup complete.*){{{CORES}}}")
        rate = functools.partial(measure, "rate", texts=texts, callers=32)
        for way, address in (("one channel", ours), ("gateway", self.gateway(ours))):
            self.compare(f"embeddings for 32 callers, {way}", "/s", {
                "Skerry": rate(address=address, method="/search.v1.EmbedService/Embed"),
                f"a loop with batches of {best}": lambda: loop(best),
                "FastAPI, directly": rate(address=python, method="/embed?text=")})


def main() -> None:
    parts = ("handlers", "pool", "overload", "quick", "embeddings")
    if not set(parts) >= set(sys.argv[1:]):
        sys.exit(__doc__)
    with contextlib.ExitStack() as stack:
        benchmark = Benchmark(stack)
        for name in sys.argv[1:] or parts:
            getattr(benchmark, name)()
        write_figures("compute", benchmark.figures)


if __name__ == "__main__":
    main()
