# SPDX-License-Identifier: Apache-2.0
"""Takes an event in structured mode, where the body is the whole event, and prints it."""

import json
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer


class Function(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        event = json.loads(self.rfile.read(int(self.headers["content-length"])))
        print(f"{event['type']}: {event['data']['text']}")
        self.send_response(204)
        self.end_headers()


ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Function).serve_forever()
