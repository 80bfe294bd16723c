#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Load that programs of etcd make: no request may fail.

    load_test.py SERVER_PROGRAM FOLDER benchmark      every command of etcd's benchmark program, briefly
    load_test.py SERVER_PROGRAM FOLDER check          `etcdctl check` with the loads in ETCD_CHECK_LOADS, such as s,m

FOLDER is what clients/fetch.py has filled. A load of `check perf` takes a minute and says what the machine can do as
well, so that only those must pass that any machine bears. Ends with 77, which ctest reports as skipped, where the
program is missing or no load is asked for.
"""

import os
import re
import subprocess
import sys

from servers import END_WITH_PARENT, Server, missing_programs

SKIPPED = 77
LIMIT_SECONDS = 300
AT_ONCE = ["--conns=10", "--clients=100"]
COMMANDS = [
    ["put", "--total=5000", "--key-space-size=1000", "--val-size=256"],
    ["put", "--total=5000", "--sequential-keys", "--key-space-size=5000", "--compact-interval=100ms", "--check-hashkv"],
    ["range", "a", "z", "--total=5000", "--limit=10"],
    ["range", "a", "--total=5000", "--consistency=s"],
    ["txn-put", "--total=2000", "--txn-ops=10", "--key-space-size=1000"],
    ["txn-mixed", "a", "--end-key=z", "--total=2000", "--key-space-size=1000"],
    ["watch", "--streams=10", "--watch-per-stream=100", "--put-total=500"],
    ["watch-latency", "--put-total=200", "--put-rate=1000"],
    ["watch-get", "--watchers=1000"],
    ["lease-keepalive", "--total=5000"],
    ["stm", "--total=2000", "--keys=100", "--keys-per-txn=3"],
    ["stm", "--total=500", "--keys=10", "--isolation=s", "--stm-locker=lock-client"],
    ["stm", "--total=500", "--keys=10", "--stm-locker=lock-rpc"],
]
# 1,000 writes a second are few for any disk.
ALWAYS_PASS = {"perf": ("s", "m"), "datascale": ("s", "m", "l")}


def benchmark(server, folder):
    failed = 0
    for command in COMMANDS:
        done = subprocess.run([*END_WITH_PARENT, f"{folder}/bin/benchmark", "--endpoints", server.endpoint, *AT_ONCE,
                               *command], capture_output=True, text=True, timeout=LIMIT_SECONDS, check=False)
        rates = re.findall(r"Requests/sec:\s+([\d.]+)", done.stdout)
        print(f"{' '.join(command)}: {', '.join(rates)} requests a second", flush=True)
        if done.returncode != 0 or "Error distribution" in done.stdout:
            failed += 1
            print(f"failed ({done.returncode}):\n{done.stdout[-2000:]}{done.stderr[-2000:]}", file=sys.stderr)
    return failed


def check(server, kind, load):
    command = server.etcdctl_command("check", kind, f"--load={load}", f"--prefix=/{kind}/", "--auto-compact",
                                     "--auto-defrag")
    done = subprocess.run([*END_WITH_PARENT, *command], capture_output=True, text=True, timeout=LIMIT_SECONDS,
                          env={**os.environ, "ETCDCTL_API": "3"}, check=False)
    verdict = re.findall(r"(?:PASS|FAIL|Slowest|Stddev|Error)[^\r\n]*", done.stdout + done.stderr)
    print(f"check {kind} --load={load}: {', '.join(verdict)}", flush=True)
    has_passed = done.returncode == 0 or load not in ALWAYS_PASS[kind]
    return has_passed and bool(verdict) and not any("rror" in line for line in verdict)


def main():
    program, folder, what = sys.argv[1:]
    loads = os.environ.get("ETCD_CHECK_LOADS", "")
    missing = missing_programs()
    if what == "benchmark" and not os.path.exists(os.path.join(folder, "bin", "benchmark")):
        missing.append("etcd's benchmark (./dev conformance fetches it)")
    if what == "check" and not loads:
        missing.append("a load in ETCD_CHECK_LOADS (./dev conformance etcd asks for all)")
    if missing:
        print(f"SKIPPED: missing: {', '.join(missing)}")
        return SKIPPED
    with Server(program if program != "etcd" else None) as server:
        if what == "benchmark":
            return benchmark(server, folder)
        results = [check(server, kind, load) for kind in ("perf", "datascale") for load in loads.split(",")
                   if (kind, load) != ("datascale", "xl")]  # more than either server takes by default
        return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
