#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Our server of the etcd v3 API (`skerry etcd`) beside etcd from the distribution: the same requests in the same run,
with every write on the same disk before it is answered.

    bench_etcd [--parts PART,...] [--seconds N] [--repetitions N] [--keys N] [--perf LOAD,...]

    puts      256 B from 1,000 clients on 100 connections, by our load and by h2load; the slowest hundredth at the
              peer's rate
    reads     one key, linearizable and serializable, by the same clients
    watch     events to 1,000 watchers on 100 connections, and one change to 10,000
    keys      many keys of 32 B that hold 256 B: memory after a start on them, and the time that it takes
    perf      `etcdctl check perf`, a minute for each load and server

But for `perf` the server has one processor and the load the other. Per processor are requests for each second of
processor time that the server used, which also holds on a busy machine.
"""

import argparse
import contextlib
import json
import os
import re
import statistics
import struct
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join("tests", "conformance", "etcd"))
import servers  # noqa: E402

PROGRAM_FOLDER = os.path.dirname(os.path.abspath(__file__))
SKERRY = os.path.join(PROGRAM_FOLDER, "skerry")
CALL_LOAD = os.path.join(PROGRAM_FOLDER, "bench_http2_load")
WATCH_LOAD = os.path.join(PROGRAM_FOLDER, "bench_etcd_watch")
RESULT = "build/bench/etcd.json"
SERVER_PROCESSOR = "0"
LOAD_PROCESSOR = "1"
LOAD_LIMIT_SECONDS = 600
CONNECTIONS, STREAMS = 100, 10
WARM_UP_CALLS = 5_000
PUTS_OF_A_TRANSACTION = 100
LOWER_IS_BETTER = ("ms", "s", "MB")


class PinnedServer(servers.Server):
    def command(self):
        return ["taskset", "-c", SERVER_PROCESSOR, *super().command()]


class Figures:
    """What was measured, by name and unit: the values of ours and of the peer."""

    def __init__(self):
        self.values = {}

    def add(self, server, name, unit, value):
        self.values.setdefault((name, unit), {}).setdefault(server.name, []).append(value)

    def report(self):
        results = []
        for (name, unit), values in self.values.items():
            ours, peer = (statistics.median(values[side]) for side in ("skerry", "etcd"))
            ratio = peer / ours if unit in LOWER_IS_BETTER else ours / peer
            results.append({"name": name, "unit": unit, "ours": round(ours, 3), "peer": round(peer, 3),
                            "peer_name": "etcd", "ratio": round(ratio, 3)})
            print(f"{name:<55} {unit:<24} ours {ours:>10.2f}   etcd {peer:>10.2f}   ratio {ratio:.2f}", flush=True)
        os.makedirs(os.path.dirname(RESULT), exist_ok=True)
        with open(RESULT, "w", encoding="utf-8") as file:
            json.dump(results, file, indent=2)
            file.write("\n")


# ---- requests, as bytes of protobuf: fields of bytes and numbers are all that is needed


def find(pattern: str, text: str) -> re.Match[str]:
    return re.search(pattern, text) or sys.exit(f"expected output that matches {pattern}, got:\n{text}")


def varint(number):
    encoded = bytearray()
    while number > 127:
        encoded.append(number & 127 | 128)
        number >>= 7
    return bytes(encoded) + bytes([number])


def field(number, value):
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


def put_request(key, value):
    return field(1, key) + field(2, value)


def range_request(key, serializable):
    return field(1, key) + (field(7, 1) if serializable else b"")


def transaction_of(puts):
    return b"".join(field(2, field(2, put)) for put in puts)


# ---- loads


def resident_megabytes(process):
    with open(f"/proc/{process.pid}/status", encoding="utf-8") as file:
        return int(find(r"VmRSS:\s*(\d+) kB", file.read())[1]) / 1024


def run_load(program, *arguments):
    done = subprocess.run([*servers.END_WITH_PARENT, "taskset", "-c", LOAD_PROCESSOR, program, *map(str, arguments)],
                          capture_output=True, text=True, timeout=LOAD_LIMIT_SECONDS, check=False)
    if done.returncode != 0 or " 0 failed" not in done.stdout + " 0 failed" * ("events/s" in done.stdout):
        sys.exit(f"the load failed ({done.returncode}):\n{done.stdout}\n{done.stderr}")
    return done.stdout


@contextlib.contextmanager
def body_file(message):
    """The message as the body of a gRPC request."""
    with tempfile.NamedTemporaryFile() as body:
        body.write(struct.pack(">BI", 0, len(message)) + message)
        body.flush()
        yield body.name


def call(server, method, message, calls, rate=None):
    """Makes that many calls and gives rate, rate per processor and the latency of the slowest hundredth."""
    with body_file(message) as body:
        before = server.process.processor_seconds()
        output = run_load(CALL_LOAD, server.port, CONNECTIONS, STREAMS, int(calls), body, method,
                          *([int(rate)] if rate else []))
        used = server.process.processor_seconds() - before
    per_second = float(find(r"(\d+) req/s", output)[1])
    return per_second, calls / max(used, 0.01), float(find(r"p99 ([\d.]+) ms", output)[1])


def call_by_h2load(server, method, message, calls):
    """The same by h2load, whose requests are all alike; gives the rate."""
    with body_file(message) as body:
        output = run_load("h2load", "-n", int(calls), "-c", CONNECTIONS, "-m", STREAMS, "-d", body, "-H",
                          "content-type: application/grpc", "-H", "te: trailers", f"http://{server.endpoint}{method}")
    return float(find(r"([\d.]+) req/s", output)[1])


def call_for(server, method, message, seconds):
    """The same for about that long, after a warm-up that tells how many calls that takes."""
    rate = call(server, method, message, WARM_UP_CALLS)[0]
    return call(server, method, message, rate * seconds)


# ---- parts


def measure_puts(pair, figures, options):
    message = put_request(b"bench/put/########", b"v" * 256)
    peaks: dict = {}
    for _ in range(options.repetitions):
        for server in reversed(pair):
            rate, efficiency, slowest = call_for(server, "/etcdserverpb.KV/Put", message, options.seconds)
            figures.add(server, "put, 1,000 clients", "requests/s", rate)
            figures.add(server, "put, 1,000 clients, per processor", "requests per processor second", efficiency)
            peaks.setdefault(server.name, []).append((rate, slowest))
            rate = call_by_h2load(server, "/etcdserverpb.KV/Put", message, rate * options.seconds)
            figures.add(server, "put, 1,000 clients, by h2load", "requests/s", rate)
    peak = statistics.median(rate for rate, _ in peaks["etcd"])
    for _, slowest in peaks["etcd"]:
        figures.add(pair[1], "put, p99 at etcd's peak rate", "ms", slowest)
    for _ in range(options.repetitions):
        slowest = call(pair[0], "/etcdserverpb.KV/Put", message, peak * options.seconds, rate=peak)[2]
        figures.add(pair[0], "put, p99 at etcd's peak rate", "ms", slowest)


def measure_reads(pair, figures, options):
    for server in pair:
        call(server, "/etcdserverpb.KV/Put", put_request(b"bench/read", b"v" * 256), 1)
    for _ in range(options.repetitions):
        for name, serializable in (("linearizable", False), ("serializable", True)):
            for server in pair:
                rate, efficiency, _ = call_for(server, "/etcdserverpb.KV/Range",
                                               range_request(b"bench/read", serializable), options.seconds)
                figures.add(server, f"read, {name}", "requests/s", rate)
                figures.add(server, f"read, {name}, per processor", "requests per processor second", efficiency)


def measure_watch(pair, figures, options):
    for _ in range(options.repetitions):
        for server in pair:
            output = run_load(WATCH_LOAD, server.port, 100, 10, 200 * options.seconds)
            figures.add(server, "watch, 1,000 watchers", "events/s", float(output.split()[0]))
            output = run_load(WATCH_LOAD, server.port, 100, 100, 1)
            figures.add(server, "watch, a change to 10,000 watchers", "ms",
                        float(find(r"after ([\d.]+) ms", output)[1]))


def measure_keys(pair, figures, options):
    put = put_request(b"bench/key/32-bytes-long/########", b"v" * 256)
    transaction = transaction_of([put] * PUTS_OF_A_TRANSACTION)
    for server in pair:
        call(server, "/etcdserverpb.KV/Txn", transaction, options.keys // PUTS_OF_A_TRANSACTION)
        revision = server.etcdctl_json("get", "none")["header"]["revision"]
        server.etcdctl("compaction", "--physical", str(revision))
        for _ in range(options.repetitions):
            server.stop()
            began = time.monotonic()
            server.start()
            figures.add(server, f"{options.keys:,} keys: start to the first answer", "s", time.monotonic() - began)
            figures.add(server, f"{options.keys:,} keys: resident memory", "MB", resident_megabytes(server.process))


def measure_perf(pair, figures, options):
    for load in options.perf.split(","):
        for server in pair:
            done = subprocess.run(server.etcdctl_command("check", "perf", f"--load={load}"), capture_output=True,
                                  text=True, env={**os.environ, "ETCDCTL_API": "3"}, check=False)
            text = done.stdout.rpartition("\r")[2] or done.stdout
            verdict = ", ".join(re.findall("(?:PASS|FAIL)[^\n]*", text))
            print(f"check perf --load={load}, {server.name}: {verdict}", flush=True)
            rate = find(r"(\d+) writes/s", text)
            slowest = find(r"took (?:too long: )?([\d.]+)s", text)
            figures.add(server, f"etcdctl check perf --load={load}", "writes/s", float(rate[1]))
            figures.add(server, f"etcdctl check perf --load={load}, slowest", "s", float(slowest[1]))


PARTS = {"puts": measure_puts, "reads": measure_reads, "watch": measure_watch, "keys": measure_keys,
         "perf": measure_perf}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--parts", default=",".join(PARTS), help="those to measure, all by default")
    parser.add_argument("--seconds", type=int, default=3, help="of each load")
    parser.add_argument("--repetitions", type=int, default=3)
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--perf", default="l,xl", help="loads of etcdctl check perf")
    options = parser.parse_args()
    missing = servers.missing_programs()
    if missing:
        sys.exit(f"not installed: {', '.join(missing)}")
    os.makedirs("build/bench", exist_ok=True)
    tempfile.tempdir = os.path.abspath("build/bench")
    figures = Figures()
    for part in options.parts.split(","):
        kind = servers.Server if part == "perf" else PinnedServer
        with contextlib.ExitStack() as stack:
            pair = [stack.enter_context(kind(program)) for program in (SKERRY, None)]
            PARTS[part](pair, figures, options)
    figures.report()


if __name__ == "__main__":
    main()
