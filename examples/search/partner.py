# SPDX-License-Identifier: Apache-2.0
"""partner.py STATE: stands for another company's HTTPS API. Its exchange rates are made up."""

import contextlib
import json
import os
import ssl
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

RATES = {"USD": 1.25, "GBP": 0.8, "CHF": 1.0}


class Rates(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        # A health check hangs up without a handshake.
        with contextlib.suppress(ssl.SSLEOFError, ssl.SSLZeroReturnError, ConnectionError):
            super().handle()

    def do_GET(self) -> None:
        if self.path != "/rates":
            self.send_error(404)
            return
        body = json.dumps(RATES).encode()
        self.send_response(200)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(f"{sys.argv[1]}/partner.crt", f"{sys.argv[1]}/partner.key")
ThreadingHTTPServer.request_queue_size = 128
server = ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Rates)
server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
server.serve_forever()
