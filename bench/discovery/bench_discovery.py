#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Measures discovery: the cost of heartbeats, the spread of a configuration change, the calls that a killed instance
fails, and the time of a pick. Run it from the root of the repository."""

import argparse
import contextlib
import json
import pathlib
import resource
import subprocess
import sys
import threading

sys.path.insert(0, "tests/conformance/etcd")
import servers  # noqa: E402

PROGRAMS = pathlib.Path(__file__).resolve().parent
SKERRY, LOAD = str(PROGRAMS / "skerry"), str(PROGRAMS / "bench_discovery_load")
HEARTBEAT_SECONDS = 5
LOAD_LIMIT_SECONDS = 300


def measure(*words: str) -> dict[str, float]:
    output = subprocess.check_output([LOAD, *words], text=True, timeout=LOAD_LIMIT_SECONDS)
    return {name: float(value) for name, value in map(str.split, output.splitlines())}


def load(*words: str) -> contextlib.closing[servers.Process]:
    return contextlib.closing(servers.Process([LOAD, *words], limit=LOAD_LIMIT_SECONDS, stderr=None))


def heartbeats(program: str | None, instances: int) -> float:
    """The server's percentage of one core over two rounds of heartbeats, in which no instance may expire."""
    with servers.Server(program) as server, load("heartbeats", server.endpoint, str(instances)) as process:
        process.wait_until(f"{instances} instances have registered with {server.name}", process.output)
        threading.Event().wait(HEARTBEAT_SECONDS)
        before = server.process.processor_seconds()
        threading.Event().wait(2 * HEARTBEAT_SECONDS)
        used = server.process.processor_seconds() - before
        count = server.etcdctl_json("get", "--prefix", "--limit=1", "/skerry/services/").get("count")
        if process.poll() is not None or count != instances:
            sys.exit(f"{server.name} has kept {count} of {instances} instances")
        return 100 * used / (2 * HEARTBEAT_SECONDS)


def change(program: str | None) -> dict[str, float]:
    with servers.Server(program) as server:
        return measure("change", server.endpoint, "1000")


def failures_after_kill() -> float:
    with servers.Server(SKERRY) as server, contextlib.ExitStack() as stack:
        instances = [stack.enter_context(load("serve", server.endpoint, name)) for name in "abc"]
        return measure("call", server.endpoint, str(instances[0].pid))["most_failures"]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--instances", type=int, default=100_000)
    parser.add_argument("--compared-instances", type=int, default=10_000, help="the load beside etcd")
    options = parser.parse_args()
    if missing := servers.missing_programs():
        sys.exit(f"not installed: {', '.join(missing)}")
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    rows = []

    def add(name: str, unit: str, ours: float, peer: float, peer_name: str) -> None:
        ratio = peer / ours if ours else None
        rows.append({"name": name, "unit": unit, "ours": ours, "peer": peer, "peer_name": peer_name, "ratio": ratio})
        print(f"{name:<48}{ours:>9.1f} {unit:<10}{peer_name:>5} {peer:>8.1f}  ratio {ratio or 0:.2f}", flush=True)

    local = measure("local")
    add("read a live value", "ns", local.pop("live"), 2, "goal")
    for name, value in local.items():
        add(f"pick one of 100 instances: {name}", "ns", value, 100, "goal")
    add("failed calls per caller after a kill, most", "calls", max(failures_after_kill() for _ in range(3)), 1, "goal")
    changes = change(SKERRY), change(None)
    for name in ("median", "slowest"):
        add(f"a change reaches 1,000 clients, {name}", "ms", changes[0][name], changes[1][name], "etcd")
    few, many = options.compared_instances, options.instances
    add(f"heartbeats of {few:,} instances", "% of core", heartbeats(SKERRY, few), heartbeats(None, few), "etcd")
    add(f"heartbeats of {many:,} instances", "% of core", heartbeats(SKERRY, many), 30, "goal")
    pathlib.Path("build/bench").mkdir(parents=True, exist_ok=True)
    pathlib.Path("build/bench/discovery.json").write_text(json.dumps(rows, indent=2))


if __name__ == "__main__":
    main()
