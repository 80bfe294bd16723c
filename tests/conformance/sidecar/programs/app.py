# SPDX-License-Identifier: Apache-2.0
"""The service of languages_test.py in Python. It calls through HTTP_PROXY."""

import http.server
import os
import urllib.request

NEXT = os.environ["NEXT"]


class Handler(http.server.BaseHTTPRequestHandler):
    def post(self, url: str, body: bytes) -> bytes:
        headers = {"traceparent": self.headers["traceparent"], "content-type": "text/plain"}
        with urllib.request.urlopen(urllib.request.Request(url, body, headers)) as response:
            return bytes(response.read())

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        if self.path == "/events":
            signed = self.post(f"http://{NEXT}/sign", body)
            self.post(f"{os.environ['SKERRY_SIDECAR_URL']}/publish/to-{NEXT}?type=signed", signed)
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body + b" python")


http.server.ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
