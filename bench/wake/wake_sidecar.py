# SPDX-License-Identifier: Apache-2.0
"""The latency that a sidecar adds at 1,000 requests a second, with tracing and metrics on.

One client sends a request every millisecond to the program `hello`: directly, through the sidecar in front of it, and
through that sidecar's loopback API to a second instance. Each figure is a percentile minus the same percentile of the
direct requests of the same round.
"""

import json
import socket
import statistics
import tempfile
import time
import urllib.request
from pathlib import Path

from dev_session import PROGRAM_FOLDER, Session
from processes import free_ports
from targets import Figure, figure

RATE = 1000
TARGET_MILLISECONDS = 0.3
PATH = "/hello/world"


def percentiles(port: int, path: str, seconds: float) -> list[float]:
    """The 1st to the 99th percentile of the response times, in milliseconds."""
    request = f"GET {path} HTTP/1.1\r\nhost: 127.0.0.1\r\n\r\n".encode()
    times = []
    with socket.create_connection(("127.0.0.1", port), timeout=30) as connection:
        begun = time.perf_counter()
        for number in range(int(RATE * seconds)):
            time.sleep(max(0, begun + number / RATE - time.perf_counter()))  # tidy: allow(sleep) paces the load
            sent = time.perf_counter()
            connection.sendall(request)
            response = connection.recv(4096)
            times.append(1000 * (time.perf_counter() - sent))
            if not response.startswith(b"HTTP/1.1 200") or not response.rstrip().endswith(b"world"):
                raise RuntimeError(f"unexpected response: {response!r}")
    return statistics.quantiles(times, n=100)


def registered_port(session: Session, service: str) -> int:
    with urllib.request.urlopen(session.endpoints()["dashboard"] + "/api/registry/services") as response:
        [entry] = [entry for entry in json.load(response)["services"] if entry["name"] == service]
    return int(entry["instances"][0]["address"].rpartition(":")[2])


def measure_sidecar(rounds: int = 5, seconds: float = 2) -> list[Figure]:
    port, api_port = free_ports(2)
    hello = [f"{PROGRAM_FOLDER}/hello", "--listen", "127.0.0.1:${PORT}", "--etcd", "none", "--log-level", "warning"]
    services = [{"name": "hello", "program": "hello", "env": {"SKERRY_LOG_LEVEL": "warning"}},
                {"name": "behind", "command": hello, "port": port, "sidecar": {"api_port": api_port}}]
    with tempfile.TemporaryDirectory() as data:
        project = Path(data) / "skerry.yaml"
        project.write_text(json.dumps({"services": services}))
        with Session(str(project), data) as session:
            session.seconds_to_ready()
            ways = {"incoming": (port, registered_port(session, "behind"), PATH),
                    "outgoing": (registered_port(session, "hello"), api_port, "/call/hello" + PATH)}
            figures = []
            for name, (direct, through, path) in ways.items():
                percentiles(through, path, 0.2)
                samples = [(percentiles(direct, PATH, seconds), percentiles(through, path, seconds))
                           for _ in range(rounds)]
                for rank in (50, 99):
                    added = [slow[rank - 1] - fast[rank - 1] for fast, slow in samples]
                    figures.append(figure(f"sidecar, {name}: added p{rank}", "ms", added, TARGET_MILLISECONDS))
    return figures
