# SPDX-License-Identifier: Apache-2.0
"""What bench_service and bench_overload run on: PostgreSQL, Skerry's platform, and pairs of services.

The services under test share one processor. The load, the database and the platform share another.
"""

import contextlib
import dataclasses
import os
import re
import resource
import statistics
import subprocess
import tempfile
import urllib.request
from collections.abc import Iterator, Sequence
from pathlib import Path

from dev_session import PROGRAM_FOLDER, Session
from postgres import Postgres
from processes import Process, clean_environment, free_ports, process_status, wait_until
from targets import Figure

SERVICE_PROCESSOR, LOAD_PROCESSOR = sorted(os.sched_getaffinity(0))[:2]
CONNECTIONS = 64
PRODUCTS = 10_000
CATEGORIES = 100
TABLES = f"""
create table products (id bigint primary key, category bigint not null, name text not null, stock int not null);
insert into products select i, i / {PRODUCTS // CATEGORIES}, 'product-' || i, i
  from generate_series(0, {PRODUCTS - 1}) i;
create index on products (category, id);
create table shelves (id bigint primary key, amount int not null) with (fillfactor = 50);
create table orders (id bigint generated always as identity primary key, product bigint not null);
vacuum analyze products;
"""
FULL_SHELVES = f"""
truncate shelves, orders;
insert into shelves select i, 1000000 from generate_series(0, {PRODUCTS - 1}) i;
analyze shelves;
"""
NGINX = """
daemon off; master_process off; pid nginx.pid; error_log stderr;
events {{}}
http {{
  access_log off; keepalive_requests 1000000000;
  client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
  upstream front {{ server 127.0.0.1:{front}; keepalive 128; keepalive_requests 1000000000; }}
  server {{ listen 127.0.0.1:{port}; location / {{
    proxy_pass http://front; proxy_http_version 1.1; proxy_set_header Connection "";
    proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Host $host;
    proxy_set_header X-Forwarded-Proto $scheme; proxy_set_header X-Request-Id $request_id;
  }} }}
}}
"""


@dataclasses.dataclass(frozen=True)
class Route:
    """The paths are `prefix` followed by a number below `ids`."""

    title: str
    prefix: str
    ids: int = 1
    method: str = "GET"


@dataclasses.dataclass(frozen=True)
class Services:
    name: str
    port: int
    processes: Sequence[Process]
    # How Skerry's programs find their platform. Empty for a peer.
    variables: dict[str, str] = dataclasses.field(default_factory=dict)

    def url(self, path: str) -> str:
        return f"http://127.0.0.1:{self.port}{path}"

    def processor_seconds(self) -> float:
        return sum(process.processor_seconds() for process in self.processes)

    def resident_megabytes(self) -> float:
        pages = sum(int(process_status(process.pid)[21]) for process in self.processes)
        return pages * os.sysconf("SC_PAGE_SIZE") / 1e6

    def private_megabytes(self) -> float:
        """Without the pages of program files, which all instances share and the kernel can drop."""
        statuses = "".join(Path(f"/proc/{process.pid}/status").read_text() for process in self.processes)
        return sum(map(int, re.findall(r"RssAnon:\s*(\d+) kB", statuses))) * 1024 / 1e6

    def answer(self, path: str, method: str = "GET", timeout: int = 10) -> bytes:
        with urllib.request.urlopen(urllib.request.Request(self.url(path), method=method), timeout=timeout) as response:
            return bytes(response.read())


@dataclasses.dataclass(frozen=True)
class Answer:
    started: float
    status: int
    milliseconds: float

    @property
    def ended(self) -> float:
        """Like `started`, in seconds since the load began."""
        return self.started + self.milliseconds / 1000


class Rig:
    def __init__(self, stack: contextlib.ExitStack) -> None:
        os.sched_setaffinity(0, {LOAD_PROCESSOR})
        self._stack = stack
        self.folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="skerry-bench-")))
        self.database = Postgres(stack, "--max-connections=200", "--synchronous-commit=off")
        self.database.run(TABLES + FULL_SHELVES)
        (self.folder / "skerry.yaml").write_text("gateway: {routes: []}\nservices: []\n")
        _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))

    def _start(self, command: Sequence[str], port: int, variables: dict[str, str]) -> Process:
        process = Process(["taskset", "-c", str(SERVICE_PROCESSOR), *command], env=clean_environment() | variables,
                          cwd=self.folder)
        self._stack.enter_context(contextlib.closing(process))
        process.wait_for_port(port)
        return process

    def peer(self, name: str) -> Services:
        program = f"{PROGRAM_FOLDER}/service_bench_{name.lower()}"
        front, stock = free_ports(2)
        variables = {"DATABASE_URL": self.database.url, "STOCK_ADDRESS": f"127.0.0.1:{stock}"}
        return Services(name, front, [self._start([program, role], port, variables | {"PORT": str(port)})
                                      for role, port in (("stock", stock), ("front", front))])

    def skerry(self, name: str, *options: str, program: str = f"{PROGRAM_FOLDER}/service_bench_skerry") -> Services:
        """Each pair has a platform of its own, so that it finds only its own stock service."""
        data = tempfile.mkdtemp(dir=self.folder)
        platform = self._stack.enter_context(Session(str(self.folder / "skerry.yaml"), data))
        platform.seconds_to_ready()
        endpoints = platform.endpoints()
        variables = {"SKERRY_DATABASE": self.database.url, "SKERRY_ETCD": endpoints["etcd"],
                     "OTEL_EXPORTER_OTLP_ENDPOINT": "http://" + endpoints["otlp_grpc"]}
        front, stock = free_ports(2)
        return self._when_whole(Services(name, front, [
            self._start([program, "--listen", f"127.0.0.1:{port}", *options], port, variables | {"SERVICE": role})
            for role, port in (("stock", stock), ("front", front))], variables))

    def behind_proxy(self, services: Services) -> Services:
        """Puts Skerry's services behind its gateway, and a peer's behind nginx, on the services' processor."""
        folder = Path(tempfile.mkdtemp(dir=self.folder))
        [port] = free_ports(1)
        if services.variables:
            (folder / "skerry.yaml").write_text("gateway: {routes: [{path_prefix: /, service: front}]}\n")
            command = [f"{PROGRAM_FOLDER}/skerry", "gateway", f"{folder}/skerry.yaml", "--listen", f"127.0.0.1:{port}"]
        else:
            (folder / "nginx.conf").write_text(NGINX.format(front=services.port, port=port))
            command = ["nginx", "-p", str(folder), "-c", "nginx.conf", "-e", "stderr"]
        proxy = self._start(command, port, services.variables)
        return self._when_whole(Services(services.name, port, [*services.processes, proxy]))

    @staticmethod
    def _when_whole(services: Services) -> Services:
        def reaches_stock() -> bool:
            with contextlib.suppress(OSError):
                return bool(services.answer("/call/1"))
            return False

        wait_until("a request reaches the stock service", reaches_stock)
        return services

    def closed_loop(self, services: Services, route: Route, seconds: int) -> tuple[int, float]:
        """Returns the number of requests that were answered, and their rate. Fails if one of them has failed."""
        script = self.folder / "requests.lua"
        script.write_text(f"""local requests, at = {{}}, 0
function init()
  for i = 0, {route.ids - 1} do requests[i] = wrk.format("{route.method}", "{route.prefix}" .. i) end
end
function request() at = (at + 7919) % {route.ids}; return requests[at] end
""")
        output = subprocess.check_output(["wrk", "-t1", f"-c{CONNECTIONS}", f"-d{seconds}s", "--timeout", "10s", "-s",
                                          script, services.url("/")], text=True)
        found = re.search(r"(\d+) requests in.*Requests/sec: *([\d.]+)", output, re.DOTALL)
        if not found or "Non-2xx" in output or "Socket errors" in output:
            raise RuntimeError(f"requests to {services.name} failed:\n{output}")
        return int(found[1]), float(found[2])


@contextlib.contextmanager
def open_loop(services: Services, route: Route, rate: float, seconds: int) -> Iterator[list[Answer]]:
    """Starts requests at a fixed rate, beside the block. The list has their answers when the block has ended."""
    answers: list[Answer] = []
    command = [f"{PROGRAM_FOLDER}/service_bench_load", route.method, services.url(route.prefix), str(route.ids),
               str(rate), str(seconds)]
    with contextlib.closing(Process(command)) as load:
        yield answers
        if load.wait() != 0:
            raise RuntimeError(load.report())
        lines = load.output()
    for second, status, microseconds in map(str.split, lines.splitlines()):
        answers.append(Answer(float(second), int(status), int(microseconds) / 1000))


def p99(answers: Sequence[Answer]) -> float:
    return sorted(answer.milliseconds for answer in answers)[len(answers) * 99 // 100]


def compare(name: str, unit: str, samples: dict[str, list[float]], lower_is_better: bool = False) -> list[Figure]:
    """Prints the first samples beside each of the others. A ratio is the median of the rounds' ratios."""
    (_, ours), *peers = samples.items()
    figures: list[Figure] = []
    line = f"{name:<56} {statistics.median(ours):>10.2f} {unit:<10}"
    for peer, theirs in peers:
        ratio = statistics.median(other / own if lower_is_better else own / max(other, own / 1000)
                                  for own, other in zip(ours, theirs, strict=True))
        line += f"   {peer} {statistics.median(theirs):>9.2f} ({ratio:.2f})"
        figures.append({"name": name, "unit": unit, "ours": round(statistics.median(ours), 3),
                        "peer": round(statistics.median(theirs), 3), "peer_name": peer, "ratio": round(ratio, 3)})
    print(line, flush=True)
    return figures
