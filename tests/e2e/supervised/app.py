# SPDX-License-Identifier: Apache-2.0
"""A service in another language, for the tests of the supervisor. It listens on PORT, at the address in BIND or else
in HOST, and exits at once on SIGTERM.

Files in its working directory, named after the service, change what it does: with NAME.crash it exits at its start,
with NAME.crash-once it does so once, with NAME.hang it does not listen, with NAME.sick /health fails, and with
NAME.hold requests to paths that end in /hold wait. It prints when such a request, or a POST, has arrived. A path that
ends in /env returns its variables. With FAULT="/checkout 404", the paths that contain /checkout get that status; with
the status 206, their answer also breaks off.
"""

import http.server
import json
import os
import pathlib
import sys
import threading

NAME = os.environ["OTEL_SERVICE_NAME"]


def flag(name: str) -> pathlib.Path:
    return pathlib.Path(f"{NAME}.{name}")


def wait_while(name: str) -> None:
    while flag(name).exists():
        threading.Event().wait(0.02)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        if self.path.endswith("/hold"):
            print(f"holding {self.path}")
            wait_while("hold")
        sick = self.path == "/health" and flag("sick").exists()
        body = b"no database" if sick else json.dumps({"pid": os.getpid(), "folder": os.getcwd()}).encode()
        if self.path.endswith("/env"):
            body = json.dumps(dict(os.environ)).encode()
        part, _, status = os.environ.get("FAULT", "").partition(" ")
        self.send_response(int(status) if part and part in self.path else 503 if sick else 200)
        self.close_connection = self.close_connection or (status == "206" and part in self.path)
        self.send_header("content-length", str(len(body) + (status == "206" and part in self.path)))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self) -> None:
        print(f"got {self.rfile.read(int(self.headers['content-length'])).decode()}")
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def main() -> None:
    print("<b>connecting</b> to the database")
    if flag("crash").exists() or flag("crash-once").exists():
        flag("crash-once").unlink(missing_ok=True)
        print("error: the disk is on fire")
        sys.exit(3)
    wait_while("hang")
    http.server.ThreadingHTTPServer.request_queue_size = 128
    address = os.environ.get("BIND") or os.environ.get("HOST", "127.0.0.1")
    server = http.server.ThreadingHTTPServer((address, int(os.environ["PORT"])), Handler)
    if os.environ.get("MODE") == "typo":
        server.get_request()
        sys.exit("error: the application fails to load")
    server.serve_forever()


if __name__ == "__main__":
    main()
