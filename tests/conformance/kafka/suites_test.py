#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The suites of skerry/events, skerry/saga and the shop on secured brokers, by configuration alone.

    suites_test.py BIN_DIRECTORY embedded|one|three [STAGE...]

`embedded` is `skerry kafka` with TLS and SCRAM. `one` and `three` are that many nodes of Apache Kafka, where the user
has only the permissions that docs/build/events.md lists. Of three, the next node restarts during each stage. The suites
get the brokers' address and a file of client properties, and nothing else. Ends with 77 where a peer is missing.

`embedded` needs no peer, so `./dev test NAME` can run it: one stage, or all with SKERRY_KAFKA_ALL_SUITES.
"""

import concurrent.futures
import contextlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator

import apache_kafka
from broker import END_WITH_PARENT, SKIPPED, Broker, free_ports, make_certificate
from secured_cluster import SecuredCluster
from wire_client import CREATE, GROUP, READ, TOPIC, WRITE

E2E = apache_kafka.ROOT / "tests" / "e2e"
SUITE_TIMEOUT_SECONDS = 900
USER, PASSWORD = "service", "suites-secret"
SHOP_SERVICES = ("order", "participant", "user", "inventory", "payment", "points", "logistics", "risk")
# The suites of a stage run at the same time. Unit tests use unique topic names; a whole shop needs "shop.*" to itself.
STAGES = {"events": ["events_test", "saga_test"],
          "services": [f"shop_{service}_test" for service in SHOP_SERVICES],
          "path": ["path_test.py"], "flow": ["flow_test.py"],
          "orders": ["events_test.py Events"], "switch": ["events_test.py Switch"]}
SUMMARY = re.compile(r"^\[  (?:PASSED|SKIPPED) *\] \d+ tests?|^Ran \d+ tests?", re.MULTILINE)

# Runs a stage: calls its argument with the brokers' address, and returns whether the stage has passed.
RunStage = Callable[[Callable[[str], bool]], bool]


@contextlib.contextmanager
def embedded(programs: pathlib.Path, folder: pathlib.Path) -> Iterator[RunStage]:
    (folder / "users").write_text(f"{USER}={PASSWORD}\n")
    options = ["--users", folder / "users", "--tls-cert", folder / "cert.pem", "--tls-key", folder / "key.pem",
               "--no-auto-create"]

    def run_stage(stage: Callable[[str], bool]) -> bool:
        with Broker(programs / "skerry", options) as broker:
            return stage(broker.address)

    yield run_stage


@contextlib.contextmanager
def apache(folder: pathlib.Path, nodes: int) -> Iterator[RunStage]:
    with SecuredCluster(folder, free_ports(3 * nodes), USER, PASSWORD) as cluster:
        cluster.admin.allow(USER, TOPIC, "*", READ, WRITE, CREATE)
        cluster.admin.allow(USER, GROUP, "*", READ)
        restarts = 0

        def run_stage(stage: Callable[[str], bool]) -> bool:
            nonlocal restarts
            cluster.delete_topics("shop.")
            with concurrent.futures.ThreadPoolExecutor(1) as pool:
                passed = pool.submit(stage, cluster.address)
                if nodes > 1:
                    print(f"node {restarts % nodes + 1} restarts", flush=True)
                    cluster.restart(restarts % nodes)
                    restarts += 1
                return passed.result()

        yield run_stage


def passes(suite: str, programs: pathlib.Path, folder: pathlib.Path, address: str) -> bool:
    name, *arguments = suite.split()
    command = [sys.executable, "-B", E2E / name, programs, *arguments] if name.endswith(".py") else [programs / name]
    environment = dict(os.environ, SKERRY_KAFKA_BROKERS=address, SKERRY_E2E_KAFKA=address,
                       SKERRY_KAFKA_CONFIG=str(folder / "client.properties"))
    done = subprocess.run([*END_WITH_PARENT, *command], env=environment, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", timeout=SUITE_TIMEOUT_SECONDS)
    if done.returncode == 0:
        print(f"{suite}: passed ({', '.join(SUMMARY.findall(done.stdout))})", flush=True)
    else:
        print(f"{suite} failed:\n{done.stdout}", flush=True)
    return done.returncode == 0


def main(bin_directory: str, kind: str, *wanted: str) -> int:
    if kind != "embedded" and (problem := apache_kafka.problem() or (not shutil.which("kcat") and "kcat is missing")):
        print(f"SKIPPED: {problem}")
        return SKIPPED
    stages = list(STAGES) if kind != "embedded" or os.environ.get("SKERRY_KAFKA_ALL_SUITES") else ["switch"]
    programs = pathlib.Path(bin_directory).resolve()
    with tempfile.TemporaryDirectory(prefix="kafka-suites-") as name:
        folder = pathlib.Path(name)
        make_certificate(folder)
        (folder / "client.properties").write_text(
            f"security.protocol=SASL_SSL\nssl.ca.location={folder / 'cert.pem'}\nsasl.mechanism=SCRAM-SHA-512\n"
            f"sasl.username={USER}\nsasl.password={PASSWORD}\n")

        def stage_of(suites: list[str]) -> Callable[[str], bool]:
            def stage(address: str) -> bool:
                with concurrent.futures.ThreadPoolExecutor(len(suites)) as pool:
                    return all(list(pool.map(lambda suite: passes(suite, programs, folder, address), suites)))

            return stage

        brokers = embedded(programs, folder) if kind == "embedded" else apache(folder, {"one": 1, "three": 3}[kind])
        with brokers as run_stage:
            results = [run_stage(stage_of(STAGES[stage])) for stage in wanted or stages]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
