# SPDX-License-Identifier: Apache-2.0
"""The gateway behind a load balancer and in front of servers that are not Skerry services."""

import base64
import contextlib
import hashlib
import http.client
import http.server
import json
import pathlib
import re
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
import urllib.parse
from collections.abc import Iterator

from running import LIMIT_SECONDS, ROOT, EndToEnd, Running, main, wait_until


@contextlib.contextmanager
def project(text: str | bytes, environment: dict[str, str] | None = None) -> Iterator[Running]:
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "skerry.yaml")
        file.write_bytes(text.encode() if isinstance(text, str) else text)
        with Running(file, EndToEnd.binaries, environment=environment) as running:
            yield running


def self_signed(folder: str, name: str) -> tuple[pathlib.Path, pathlib.Path]:
    cert, key = pathlib.Path(folder, name + ".crt"), pathlib.Path(folder, name + ".key")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
                    "-subj", "/CN=" + name, "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", cert],
                   check=True, capture_output=True)
    return cert, key


class Echo(http.server.BaseHTTPRequestHandler):
    """Describes the request in an HTTP/1.0 response without a length, or echoes one short WebSocket frame."""

    def do_GET(self) -> None:
        if self.headers["upgrade"] == "websocket":
            self.echo_frame()
            return
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        self.send_response(200)
        if "x-location" in self.headers:
            self.send_header("Location", self.headers["x-location"])
        self.end_headers()
        headers = {name.lower(): value for name, value in self.headers.items()}
        self.wfile.write(json.dumps({"target": self.path, "body": body.decode(), **headers}).encode())

    do_POST = do_GET

    def echo_frame(self) -> None:
        key = self.headers["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        self.wfile.write(b"HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: "
                         + base64.b64encode(hashlib.sha1(key.encode()).digest()) + b"\r\n\r\n")
        if frame := self.rfile.read(8):
            self.wfile.write(b"\x81\x02" + frame[6:])

    def finish(self) -> None:
        super().finish()
        if isinstance(self.connection, ssl.SSLSocket):
            # Without close_notify, a response that has no length counts as truncated (RFC 9112 section 9.8).
            with contextlib.suppress(OSError):
                self.connection.unwrap()

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def upstream(certificate: tuple[pathlib.Path, pathlib.Path] | None = None) -> Iterator[str]:
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Echo) as server:
        if certificate:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(*certificate)
            tls.set_alpn_protocols(["h2", "http/1.1"])  # Requests fail if the gateway offers h2.
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield f"{'https' if certificate else 'http'}://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def send(running: Running, target: str, headers: str = "Connection: close", source: str = "127.0.0.1") -> socket.socket:
    port = urllib.parse.urlsplit(running.endpoints["gateway"]).port
    connection = socket.create_connection(("127.0.0.1", port), LIMIT_SECONDS, (source, 0))
    connection.sendall(f"GET {target} HTTP/1.1\r\nHost: front\r\n{headers}\r\n\r\n".encode())
    return connection


def receive(connection: socket.socket) -> tuple[int, bytes]:
    with connection, http.client.HTTPResponse(connection) as response:
        response.begin()
        return response.status, response.read()


UPGRADE = ("Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
           "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==")


class ForeignUpstreams(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        enter = cls.enterClassContext
        folder = enter(tempfile.TemporaryDirectory())
        trusted = self_signed(folder, "trusted")
        closed = enter(socket.socket())
        closed.bind(("127.0.0.1", 0))
        cls.url = enter(upstream())
        cls.inner = enter(project(f"""
gateway:
  trusted_proxies: [127.0.0.2/31]
  trusted_headers: [x-forwarded-for, x-forwarded-proto, x-forwarded-host, x-real-ip]
  routes:
    - {{path_prefix: /plain, url: "{cls.url}"}}
    - {{path_prefix: /tls, url: "{enter(upstream(trusted))}"}}
    - {{path_prefix: /untrusted, url: "{enter(upstream(self_signed(folder, 'other')))}"}}
    - {{path_prefix: /down, url: "http://127.0.0.1:{closed.getsockname()[1]}"}}
""", {"SSL_CERT_FILE": str(trusted[0])}))
        cls.outer = enter(project(f"""
gateway:
  routes: [{{path_prefix: /, url: "{cls.inner.endpoints['gateway']}", protocol: http2}}]
"""))

    def test_forwards_bodies_to_http_and_https_urls(self) -> None:
        for path in ("/plain", "/tls"):
            for body in ("", "x" * 300_000):
                seen = self.inner.request("POST", path, body).json
                self.assertEqual((seen["body"], seen["content-length"]), (body, str(len(body))))

    def test_only_an_https_url_gets_its_own_host(self) -> None:
        self.assertEqual(self.inner.request("GET", "/plain", headers={"host": "shop"}).json["host"], "shop")
        self.assertRegex(self.inner.request("GET", "/tls", headers={"host": "shop"}).json["host"], r"^127\.0\.0\.1:")

    def test_forwards_targets_unchanged_over_both_protocols(self) -> None:
        for tail in ("/a%2fb", "/https://x//y", "/DOM%5Cuser", "/;jsessionid=1", "/a%0Ab", "/[a]|^", "?", "?p=100%",
                     "?dir=C:\\tmp", '?q={"a":"<é>"}'):
            seen = json.loads(receive(send(self.outer, "/plain" + tail))[1])
            self.assertEqual(seen["target"].encode("latin-1").decode(), "/plain" + tail)
            self.assertEqual(seen["via"], "1.1 skerry, 2.0 skerry")
        for tail in ("/..%2Ftls", "/a\\b", "?a#b", "?a\tb"):
            self.assertEqual(receive(send(self.inner, "/plain" + tail))[0], 400, tail)

    def test_failures_do_not_reveal_the_address(self) -> None:
        for path, cause in (("/down", "not available"), ("/untrusted", "certificate")):
            answer = self.inner.request("GET", path)
            self.assertEqual(answer.status, 503)
            self.assertIn(cause, answer.error["message"])
            self.assertNotIn(b"127.0.0.1", answer.body)

    def test_logs_the_cause_of_an_upstream_failure(self) -> None:
        def is_logged() -> bool:
            self.inner.request("GET", "/down")
            return bool(re.search("upstream request failed.*route=/down.*refused", self.inner.output()))

        wait_until("the failure is logged", is_logged)

    def test_grpc_on_an_http1_route_names_the_missing_setting(self) -> None:
        command = ["curl", "-si", "--http2-prior-knowledge", "-H", "content-type: application/grpc", "-X", "POST",
                   self.inner.endpoints["gateway"] + "/plain"]
        answer = subprocess.check_output(command, text=True, timeout=LIMIT_SECONDS)
        self.assertRegex(urllib.parse.unquote(answer), "grpc-message: .*protocol: http2")

    def test_redirects_to_the_upstream_stay_on_the_gateway(self) -> None:
        for tail, rewritten in (("/plain/a?b", "/plain/a?b"), ("", "/"), ("0/a", None), ("//other", None)):
            answer = self.inner.request("GET", "/plain", headers={"x-location": self.url + tail})
            self.assertEqual(answer.headers["location"], rewritten or self.url + tail)

    def test_tunnels_websockets(self) -> None:
        for path in ("/plain", "/tls"):
            with send(self.outer, path, UPGRADE) as connection, connection.makefile("rb") as reader:
                self.assertIn(b" 101 ", reader.readline())
                http.client.parse_headers(reader)
                connection.sendall(b"\x81\x82\0\0\0\0hi")
                self.assertEqual(reader.read(4), b"\x81\x02hi")

    def test_believes_only_trusted_proxies(self) -> None:
        claims = ("X-Forwarded-For: 192.0.2.1, 192.0.2.2\r\nX-Forwarded-Proto: https\r\nX-Forwarded-Host: shop\r\n"
                  "X-Real-IP: 192.0.2.9\r\nX_Forwarded_For: 192.0.2.9")
        names = ("x-forwarded-for", "x-forwarded-proto", "x-forwarded-host", "x-real-ip", "x_forwarded_for")
        for source, headers, expected in (
                ("127.0.0.3", claims, ["192.0.2.1, 192.0.2.2, 127.0.0.3", "https", "shop", "192.0.2.2", None]),
                ("127.0.0.3", "X-Real-IP: 192.0.2.9", ["127.0.0.3", "http", "front", "192.0.2.9", None]),
                ("127.0.0.1", claims, ["127.0.0.1", "http", "front", "127.0.0.1", None])):
            seen = json.loads(receive(send(self.inner, "/plain", headers, source))[1])
            self.assertEqual([seen.get(name) for name in names], expected)

    def test_idle_timeouts_close_connections(self) -> None:
        # With the default timeouts, the reads would run into LIMIT_SECONDS.
        with project(f"gateway: {{idle_timeout_ms: 200, stream_idle_timeout_ms: 200,"
                     f" routes: [{{path_prefix: /ws, url: '{self.url}'}}]}}") as running:
            for target, headers, status in (("/", "Connection: keep-alive", b" 404 "), ("/ws", UPGRADE, b" 101 ")):
                with send(running, target, headers) as connection, connection.makefile("rb") as reader:
                    self.assertIn(status, reader.read())

    def test_the_log_names_the_limit_on_connections(self) -> None:
        with project("gateway: {max_connections: 1}") as running:
            port = urllib.parse.urlsplit(running.endpoints["gateway"]).port
            for _ in range(2):
                self.enterContext(socket.create_connection(("127.0.0.1", port), LIMIT_SECONDS))
            wait_until("the warning", lambda: "raise max_connections" in running.output())


class Services(unittest.TestCase):
    def test_a_web_framework_works_as_a_command_with_and_without_a_sidecar(self) -> None:
        command = [sys.executable, "-B", str(ROOT / "tests/e2e/supervised/website.py")]
        services = [{"name": "plain", "command": command}, {"name": "beside", "command": command, "sidecar": True}]
        routes: list[dict[str, object]] = []
        for name in ("plain", "beside"):
            routes += [{"path_prefix": f"/{name}", "service": name},
                       {"path_prefix": f"/moved/{name}", "service": name, "rewrite": {"prefix": "/"}},
                       {"path_prefix": f"/named/{name}", "service": name, "preserve_host": False}]
        with project(json.dumps({"gateway": {"routes": routes}, "services": services})) as running:
            origin = running.endpoints["gateway"]

            def redirect(path: str) -> str:
                address = urllib.parse.urlsplit(origin).netloc
                with contextlib.closing(http.client.HTTPConnection(address, timeout=LIMIT_SECONDS)) as connection:
                    connection.request("GET", path)
                    return urllib.parse.urljoin(origin, connection.getresponse().headers["location"])

            for name in ("plain", "beside"):
                with self.subTest(name):
                    page = f"/{name}/"
                    wait_until("the page", lambda page=page: running.request("GET", page).status == 200)
                    self.assertEqual(running.request("POST", page, headers={"Origin": origin}).status, 200)
                    for path in (f"/{name}/items", f"/moved/{name}/items", f"/named/{name}/items"):
                        self.assertEqual(redirect(path), f"{origin}{path}/")

    def test_routes_take_effect_and_names_may_hold_any_character(self) -> None:
        with project("""
gateway:
  routes:
    - {path_prefix: /hello, methods: [GET], service: hello}
    - {path_prefix: /hello/lower, methods: [get], service: hello}
    - {path_prefix: /hello/café, methods: [PUT], service: hello}
services: [{name: hello, program: hello}]
""") as running:
            for tail, name in (("lower", b"lower"), ("AC%2FDC", b"AC/DC"), ("a?dir=C:\\tmp", b"a")):
                with self.subTest(tail):
                    self.assertEqual(receive(send(running, "/hello/" + tail)), (200, b"hello " + name + b"\n"))
            self.assertEqual(running.request("GET", "/hello/caf%C3%A9").status, 405)


if __name__ == "__main__":
    main()
