# SPDX-License-Identifier: Apache-2.0
"""What the parts of the telemetry benchmark share: servers on free loopback ports, and the list of figures."""

import contextlib
import http.client
import os
import pathlib
import sys
import tempfile

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests/support"))
from processes import Process, clean_environment, free_address, process_status  # noqa: E402

LIMIT_SECONDS = 180
FREE = "127.0.0.1:0"


class Server(Process):
    """A process with a folder of its own. `address` is the host:port of its query API."""

    def __init__(self, command: list[str], folder: pathlib.Path, address: str = "") -> None:
        self.data = folder / "data"
        self.address = address
        self.otlp_grpc = self.otlp_http = ""
        super().__init__(command, limit=LIMIT_SECONDS, cwd=folder, env=clean_environment())

    def request(self, path: str, body: bytes | None = None, headers: dict[str, str] | None = None) -> bytes:
        """GET, or POST with a body. Exits unless the request succeeds."""
        with contextlib.closing(http.client.HTTPConnection(self.address, timeout=LIMIT_SECONDS)) as connection:
            connection.request("GET" if body is None else "POST", path, body, headers or {})
            response = connection.getresponse()
            answer = response.read()
        if response.status >= 300:
            sys.exit(f"{path} answered {response.status}: {answer[:500]!r}")
        return answer

    def resident_megabytes(self) -> float:
        return int(process_status(self.pid)[21]) * os.sysconf("SC_PAGE_SIZE") / 1e6


class Bench(contextlib.ExitStack):
    """Stops its servers and removes their folders at the end."""

    def __init__(self, programs: pathlib.Path) -> None:
        super().__init__()
        self.programs = programs
        self.figures: list[dict[str, object]] = []

    def folder(self) -> pathlib.Path:
        return pathlib.Path(self.enter_context(tempfile.TemporaryDirectory(prefix="skerry-bench-")))

    def start(self, command: list[str], folder: pathlib.Path, address: str = "") -> Server:
        return self.enter_context(Server(command, folder, address))

    def collector(self, telemetry: str = "{}") -> Server:
        """`skerry collector`, with this YAML as its telemetry section."""
        folder = self.folder()
        (folder / "skerry.yaml").write_text(f"telemetry: {telemetry}\n")
        server = self.start([str(self.programs / "skerry"), "collector", "skerry.yaml", "--data", "data", "--listen",
                             FREE, "--listen-http", FREE, "--listen-query", FREE], folder)
        ready = server.wait_for(r"ready: OTLP grpc://(\S+) and http://(\S+), query http://(\S+),")
        server.otlp_grpc, server.otlp_http, server.address = ready.groups()
        return server

    def prometheus(self) -> Server:
        """Debian's Prometheus, which scrapes nothing and accepts remote write."""
        folder, address = self.folder(), free_address()
        (folder / "prometheus.yml").write_text("{}\n")
        server = self.start(["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data",
                             f"--web.listen-address={address}", "--web.enable-remote-write-receiver"], folder, address)
        server.wait_for("Server is ready")
        return server

    def figure(self, name: str, unit: str, ours: float, peer: float, peer_name: str, *, more_is_better: bool) -> None:
        ratio = ours / peer if more_is_better else peer / ours
        print(f"{name:<44} {ours:>12.2f} {unit:<10} {peer_name} {peer:.2f}   ratio {ratio:.2f}", flush=True)
        self.figures.append({"name": name, "unit": unit, "ours": round(ours, 3), "peer": round(peer, 3),
                             "peer_name": peer_name, "ratio": round(ratio, 3)})
