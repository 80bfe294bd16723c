# SPDX-License-Identifier: Apache-2.0
"""Sends unusual requests through nginx and through the gateway, and compares the status and what the service receives.

Every difference must have a row with its reason in tests/conformance/gateway/README.md, and every row must be
a difference.
"""

import http.client
import pathlib
import re
import socket
import socketserver

import proxies
from running import LIMIT_SECONDS
from standalone import Program
from unusual_requests import REQUESTS

DOCUMENT = pathlib.Path(__file__).resolve().parents[3] / "tests/conformance/gateway/README.md"
# Each proxy writes these itself.
OWN_HEADERS = (b"host", b"connection", b"content-length", b"transfer-encoding", b"via", b"x-request-id", b"traceparent",
               b"x-forwarded-for", b"x-forwarded-host", b"x-forwarded-proto")


class Recorder(socketserver.StreamRequestHandler):
    """Parses no more than it must, so that it accepts whatever a proxy forwards."""

    received: list[tuple[object, ...]] = []

    def fields(self) -> list[tuple[bytes, bytes]]:
        lines = iter(lambda: self.rfile.readline().rstrip(b"\r\n"), b"")
        return [(name.lower(), value.strip(b" \t")) for name, _, value in (line.partition(b":") for line in lines)]

    def handle(self) -> None:
        line, headers, trailers = self.rfile.readline(), self.fields(), []
        body = self.rfile.read(int(dict(headers).get(b"content-length", 0)))
        if b"transfer-encoding" in dict(headers):
            while size := int(self.rfile.readline(), 16):
                body += self.rfile.read(size + 2)[:size]
            trailers = self.fields()
        self.received.append((line, [field for field in headers if field[0] not in OWN_HEADERS], body, trailers))
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")


def outcome(proxy: Program, request: bytes) -> tuple[int, list[tuple[object, ...]]]:
    Recorder.received.clear()
    with socket.create_connection(("127.0.0.1", proxies.port_of(proxy)), LIMIT_SECONDS) as connection:
        connection.sendall(request)
        with http.client.HTTPResponse(connection) as response:
            response.begin()
            return response.status, list(Recorder.received)


def documented_differences() -> dict[str, tuple[int, int]]:
    rows = re.findall(r"^\| (`.*`) \| (\d+) \| (\d+) \| \S", DOCUMENT.read_text(), re.MULTILINE)
    return {name.replace("\\|", "|"): (int(theirs), int(ours))
            for names, theirs, ours in rows for name in re.findall(r"`(.*?)`", names)}


class Comparison(proxies.GatewayCase):
    maxDiff = None

    def test_outcomes_differ_from_nginx_only_as_documented(self) -> None:
        url = self.python_service(Recorder)
        gateway = self.gateway(f'routes: [{{path_prefix: /, url: "{url}"}}]')
        nginx = self.nginx(f"http {{ {proxies.NGINX_HTTP_PATHS} client_body_buffer_size 1m; proxy_http_version 1.1; "
                           f"server {{ listen @ADDRESS@; location / {{ proxy_pass {url}; }} }} }}")
        differences = {}
        for name, request in REQUESTS.items():
            theirs, ours = outcome(nginx, request), outcome(gateway, request)
            if theirs != ours:
                differences[name] = (theirs[0], ours[0])
                print(f"{name}\n  nginx:  {theirs!s:.200}\n  skerry: {ours!s:.200}")
        self.assertEqual(differences, documented_differences())
        self.assertIn(f"{len(REQUESTS) - len(differences)} of {len(REQUESTS)} requests", DOCUMENT.read_text())


if __name__ == "__main__":
    proxies.main("nginx")
