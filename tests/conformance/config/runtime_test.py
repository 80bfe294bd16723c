# SPDX-License-Identifier: Apache-2.0
"""The runtime document that every service follows, and the warnings about `config:` in the project file."""

import concurrent.futures
import json
import subprocess
import threading
import typing
import uuid

import fixture
import running
from fixture import ConfigTest
from postgres_server import PROGRAMS, PostgresServer
from running import wait_until
from standalone import Program, binary


def metric(program: Program, name: str) -> float:
    lines = running.request(program.admin, "GET", "/metrics").body.decode().splitlines()
    return sum(float(line.split()[-1]) for line in lines if line.startswith(name + "{"))


class Runtime(ConfigTest):
    def set(self, variables: dict[str, str] | None = None, **document: typing.Any) -> None:
        self.put(document, name=f"runtime/{self.name}", **(variables or {}))

    def test_log_level_and_limits_come_and_go(self) -> None:
        (probe,) = self.probes("a")

        def work(body: str = "") -> int:
            return int(running.request(probe.url, "POST", "/work", body).status)

        self.refused("log_level: expected one of", "put", f"runtime/{self.name}", "-", stdin='{"log_level": "all"}')
        self.refused("has no PostgreSQL database", "put", f"runtime/{self.name}", "-", "--wait",
                     stdin='{"database": {"max_connections": 2}}')
        self.set(log_level="debug", max_body_bytes=4)
        self.assertEqual([work("1234"), work("12345")], [200, 413])
        probe.wait_for('"working"')

        self.set(request_timeout_ms=50)
        self.assertEqual(probe.get("/hang").status, 504)
        self.assertEqual(self.call_grpc(probe, b"\x18\xc0\x84\x3d"), "4")  # delay_ms = 1,000,000

        self.set(max_requests_per_second=1)
        wait_until("the rate limit refuses a request", lambda: work() == 429)
        self.assertEqual(probe.get("/health").status, 200)

        self.set(max_concurrent_requests=1)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            hanging = pool.submit(probe.get, "/hang")
            wait_until("the request hangs", lambda: probe.output().count('"hanging"') == 2)
            refusals = [work(), self.call_grpc(probe)]
            self.ctl("delete", f"runtime/{self.name}", "--wait")
            answers = [work("12345"), self.call_grpc(probe)]
            running.request(probe.admin, "POST", "/release")
            self.assertEqual((refusals, answers, hanging.result().status), ([503, "14"], [200, "0"], 200))
        self.assertEqual(probe.stop(), 0)
        self.assertEqual(probe.output().count('"working"'), 1)

    def test_a_password_rotation_and_new_limits_lose_no_request(self) -> None:
        server = self.enterContext(PostgresServer())

        def execute(statement: str) -> None:
            subprocess.run([PROGRAMS / "psql", "-Xq", "--command", statement, server.url], check=True)

        execute("create role app superuser login password 'first'")
        keys = {"SKERRY_SECRET_KEYS": self.ctl("keygen")}
        url = f"postgres://app:first@127.0.0.1:{server.port}/postgres"
        (probe,) = self.probes("a", SKERRY_DATABASE=url, **keys)
        statuses: list[int] = []
        stop = threading.Event()

        def visit() -> None:
            while not stop.is_set():
                statuses.append(running.request(probe.url, "POST", f"/visits/{uuid.uuid4()}").status)

        def serve_more() -> None:
            target = len(statuses) + 50
            wait_until("more requests are served", lambda: len(statuses) >= target)

        def set_database(password: str, max_connections: int, **others: typing.Any) -> None:
            self.set(keys | {"P": password}, database={"password": "${secret:P}", "max_connections": max_connections},
                     **others)
            serve_more()

        second = "second &=%@/ é"
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            visitors = [pool.submit(visit) for _ in range(8)]
            try:
                set_database("first", 2, request_timeout_ms=30_000, max_concurrent_requests=100)
                self.assertLessEqual(metric(probe, "skerry_sql_connections"), 2)
                self.refused("password authentication failed", "put", f"runtime/{self.name}", "-", "--wait",
                             stdin=json.dumps({"database": {"password": "${secret:P}"}}), P="mistyped", **keys)
                # The pool is allowed to grow while the server already refuses the old password.
                execute(f"alter role app password '{second}'")
                set_database("first", 4)
                set_database(second, 6, log_level="warning")
                wait_until("the pool has grown", lambda: metric(probe, "skerry_sql_connections") > 4)
            finally:
                stop.set()
            for visitor in visitors:
                visitor.result()
        self.assertEqual(set(statuses), {200})
        self.assertEqual(server.rows(self.name, "select count(*) from visits"), [(len(statuses),)])

        # A new instance starts although the password on its command line is no longer valid.
        self.set(keys | {"P": second}, database={"password": "${secret:P}"})
        (late,) = self.probes("b", SKERRY_DATABASE=url, **keys)
        self.assertEqual(running.request(late.url, "POST", "/visits/late").status, 200)
        for password in ("second &", "mistyped"):
            self.assertNotIn(password, probe.output() + late.output() + self.registry.snapshot().decode("latin-1"))

    def test_an_unused_section_of_the_project_file_is_logged(self) -> None:
        unused = self.start(binary("config-probe"), SKERRY_SERVICE_CONFIG='{"limit": 2}', PROBE_WITHOUT_CONFIG="1")
        unused.wait_for('"warning".*has not called config')


if __name__ == "__main__":
    fixture.main()
