# SPDX-License-Identifier: Apache-2.0
"""The sample of docs/build/sidecar.md: it publishes a note as an event, and asks another service about each event."""

import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import quote
from urllib.request import Request, urlopen

SIDECAR = os.environ["SKERRY_SIDECAR_URL"]


class Notes(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        # Copying these three headers to the requests that it makes keeps all steps in one trace.
        trace = {name: self.headers[name] for name in ("traceparent", "tracestate", "baggage") if name in self.headers}
        if self.path == "/events":
            answer = urlopen(Request(f"{SIDECAR}/call/hello/hello/{quote(body)}", headers=trace))
            print(self.headers["ce-type"], answer.read().decode().strip())
        else:
            urlopen(Request(f"{SIDECAR}/publish/notes?type=note.added", body, trace))
        self.send_response(204)
        self.end_headers()


ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Notes).serve_forever()
