# SPDX-License-Identifier: Apache-2.0
"""A service under Knative's runtime contract: the container's side of the cases in Knative Serving's
test/conformance/runtime. Its other cases check the cluster: cgroups, sysctl, the user, and which fields are refused.

Under Knative a service listens on all addresses, so these tests run in a network namespace that has only loopback.
"""

import fcntl
import os
import pathlib
import signal
import socket
import struct
import subprocess
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "e2e"))

import running  # noqa: E402
import standalone  # noqa: E402
from running import LIMIT_SECONDS, wait_until  # noqa: E402

PORT = 8080
SIOCSIFFLAGS = 0x8914
IFF_UP = 1


def accepts() -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.2", PORT)) == 0


class KnativeRuntime(standalone.Standalone):
    def setUp(self) -> None:
        super().setUp()
        # Empty values leave the defaults.
        self.program = self.start(standalone.binary("e2e-lazy"), PORT=str(PORT), K_SERVICE="echo", LAZY_ECHO="1",
                                  K_CONFIGURATION="echo", K_REVISION="echo-00007", SKERRY_ETCD="", SKERRY_KAFKA="",
                                  OTEL_EXPORTER_OTLP_ENDPOINT="", SKERRY_SERVICE_CONFIG='{"limit": 3}')
        self.program.url = f"http://127.0.0.2:{PORT}"
        wait_until("the TCP probe passes", accepts)

    def curl(self, path: str, *options: str, body: bytes = b"") -> bytes:
        return subprocess.run(["curl", "-si", "--noproxy", "*", *options, self.program.url + path], input=body,
                              capture_output=True, check=True, timeout=LIMIT_SECONDS).stdout

    def test_environment_variables_are_all_the_configuration_it_needs(self) -> None:
        self.assertEqual(self.program.get("/config").body, b"3")
        self.assertEqual(self.program.stop(), 0)
        self.assertNotRegex(self.program.output(), "regist|export")

    def test_a_chosen_address_keeps_the_usual_defaults(self) -> None:
        other = self.start(standalone.binary("e2e-lazy"), "--listen", "127.0.0.1:0", PORT=str(PORT), K_SERVICE="lazy")
        other.wait_for(r'"address":"127.0.0.1:')

    def test_it_writes_no_file_and_does_not_read_standard_input(self) -> None:
        self.assertEqual(self.program.get("/name").body, b"echo")
        self.assertEqual(list(self.folder.iterdir()), [self.program.log])

    def test_protocols(self) -> None:
        self.assertTrue(self.curl("/name", "--http1.1").startswith(b"HTTP/1.1 200"))
        self.assertTrue(self.curl("/name", "--http2-prior-knowledge").startswith(b"HTTP/2 200"))
        answer = self.curl("/skerry.testing.EchoService/Echo", "--http2-prior-knowledge", "--data-binary", "@-",
                           "-H", "content-type: application/grpc", "-H", "te: trailers", body=b"\0\0\0\0\4\n\2hi")
        self.assertIn(b"\n\2hi", answer)
        self.assertIn(b"grpc-status: 0", answer)

    def test_headers_from_the_proxies(self) -> None:
        trace = "4bf92f3577b34da6a3ce929d0e0e4736"
        headers = {"host": "echo.shop.svc.cluster.local", "forwarded": "for=10.0.0.1;proto=http, for=10.0.0.2",
                   "x-forwarded-for": "10.0.0.1, 10.0.0.2", "x-forwarded-proto": "http", "k-proxy-request": "activator",
                   "traceparent": f"00-{trace}-00f067aa0ba902b7-01"}
        answer = self.program.get("/name", **headers)
        self.assertEqual((answer.status, answer.headers["x-trace-id"]), (200, trace))

    def test_probes_on_the_serving_port_follow_readiness_after_startup(self) -> None:
        def probes() -> tuple[int, int, str]:
            health = running.request(self.program.url, "POST", "/grpc.health.v1.Health/Check", {}).json.get("status")
            return self.program.get("/health").status, self.program.get("/ready").status, health

        wait_until("the service is ready", lambda: probes() == (200, 200, "SERVING"))
        self.program.get("/warm/no")
        wait_until("the service is alive, but not ready", lambda: probes() == (200, 503, "NOT_SERVING"))
        self.program.get("/warm/yes")
        wait_until("the service is ready again", lambda: probes() == (200, 200, "SERVING"))

    def test_sigterm_lets_a_request_finish(self) -> None:
        body = b'{"text": "late"}'
        with socket.create_connection(("127.0.0.2", PORT), LIMIT_SECONDS) as connection:
            connection.sendall(b"POST /skerry.testing.EchoService/Echo HTTP/1.1\r\nhost: echo\r\n"
                               b"expect: 100-continue\r\ncontent-type: application/json\r\n"
                               b"content-length: %d\r\n\r\n" % len(body))
            self.assertIn(b"100", connection.recv(100))
            self.program.send_signal(signal.SIGTERM)
            wait_until("the listener closes", lambda: not accepts())
            connection.sendall(body)
            self.assertIn(b"late", connection.makefile("rb").read())
        self.assertEqual(self.program.wait(), 0)


class KnativeEvents(standalone.Standalone):
    def test_a_service_that_triggers_feed_still_publishes_to_kafka(self) -> None:
        brokers = self.server("kafka").url.removeprefix("http://")
        self.start(standalone.binary("todo"), PORT=str(PORT), K_SERVICE="todo", SKERRY_EVENTS="http",
                   SKERRY_KAFKA=brokers)
        wait_until("the TCP probe passes", accepts)
        url = f"http://127.0.0.2:{PORT}"
        todo = running.request(url, "POST", "/todos", {"owner": "u1", "title": "buy milk"}).json
        self.assertEqual(running.request(url, "POST", f"/todos/{todo['id']}/complete").status, 204)
        wait_until("the event is in its topic", lambda: b"buy milk" in subprocess.run(
            ["kcat", "-C", "-e", "-b", brokers, "-t", "todos"], capture_output=True, timeout=LIMIT_SECONDS).stdout)


if __name__ == "__main__":
    if "SKERRY_TEST_OWN_NETWORK" not in os.environ:
        unshare = ["unshare", "--net", "--map-root-user"]
        if subprocess.run([*unshare, "true"], check=False).returncode != 0:
            print("skipped: this user cannot create a network namespace")
            sys.exit(running.SKIPPED)
        os.environ["SKERRY_TEST_OWN_NETWORK"] = "1"
        os.execvp(unshare[0], [*unshare, sys.executable, "-B", *sys.argv])
    with socket.socket() as control:
        fcntl.ioctl(control, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
    running.main()
