# SPDX-License-Identifier: Apache-2.0
"""The program behind the sidecars of the tests. It echoes requests, and misbehaves when asked to."""

import http.server
import json
import os
import signal
import threading

responsive = threading.Event()
responsive.set()
released = threading.Event()
events: list[dict[str, object]] = []


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle_any(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        _, action, argument = (self.path.split("?")[0] + "/").split("/")[:3]
        responsive.wait()
        document: object = {"method": self.command, "target": self.path, "headers": dict(self.headers),
                            "body": body.decode(), "pid": os.getpid(), "api": os.environ.get("SKERRY_SIDECAR_URL")}
        if action == "exit":
            os._exit(int(argument))
        elif action == "freeze":
            responsive.clear()
        elif action == "wait":
            print(f"waiting {argument}", flush=True)
            released.wait()
        elif action == "event":
            events.append({"headers": dict(self.headers), "body": body.decode()})
        elif action == "events":
            document = events
        answer = json.dumps(document).encode()
        self.send_response_only(int(argument) if action == "status" else 200)
        self.send_header("content-length", str(len(answer)))
        self.send_header("location", "/elsewhere")
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(answer)

    do_GET = do_HEAD = do_POST = do_PUT = handle_any


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_: object) -> None:
        """The sidecar closes the connections of requests that time out."""


def stop(*_: object) -> None:
    if os.environ["ON_SIGTERM"] != "ignore":
        print("cleaning up", flush=True)
        os._exit(int(os.environ["ON_SIGTERM"]))


if "ON_SIGTERM" in os.environ:
    signal.signal(signal.SIGTERM, stop)
signal.signal(signal.SIGUSR1, lambda *_: (responsive.set(), released.set()))
Server(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever(poll_interval=0.05)
