# SPDX-License-Identifier: Apache-2.0
"""Starts `skerry gateway`, nginx, HAProxy and Python services on free loopback ports, for the duration of one test.

Needs tests/e2e in PYTHONPATH. A test program's first argument is the directory of the built programs.
"""

import http.server
import os
import shutil
import socket
import sys
import textwrap
import threading

import running
from standalone import Program, Standalone

NGINX_STREAM_MODULE = "/usr/lib/nginx/modules/ngx_stream_module.so"
# For an `http` block: the default locations need root.
NGINX_HTTP_PATHS = "access_log off; " + " ".join(
    f"{kind}_temp_path {kind};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))


def address_of(program: Program) -> str:
    return program.url.partition("://")[2]


def port_of(program: Program) -> int:
    return int(program.url.rpartition(":")[2])


class GatewayCase(Standalone):
    def gateway(self, section: str, *options: str) -> Program:
        """`section` is the YAML below `gateway:`. Relative paths start in `self.folder`."""
        path = self.folder / f"gateway-{self.started}.yaml"
        path.write_text("gateway:\n" + textwrap.indent(textwrap.dedent(section), "  "))
        return self.server("gateway", str(path), "--drain-delay", "0s", *options)

    def nginx(self, block: str) -> Program:
        """`block` is an `http` or `stream` block that listens on @ADDRESS@."""
        module = f"load_module {NGINX_STREAM_MODULE};" if block.lstrip().startswith("stream") else ""
        settings = f"{module} daemon off; master_process off; pid nginx-{self.started}.pid; events {{}}\n{block}"
        return self.proxy(settings, "nginx", "-e", "stderr", "-p", str(self.folder), "-c")

    def haproxy(self, *lines: str) -> Program:
        """`lines` form a `listen` section, without `bind`."""
        timeouts = [f"timeout {kind} {running.LIMIT_SECONDS}s" for kind in ("connect", "client", "server")]
        settings = ["global", "maxconn 200", "nbthread 1", "listen front", "bind @ADDRESS@", *timeouts, *lines, ""]
        return self.proxy("\n".join(settings), "haproxy", "-db", "-f")

    def proxy(self, settings: str, *command: str) -> Program:
        # A bound socket that does not listen reserves the port for a server that also sets SO_REUSEADDR.
        with socket.socket() as reserved:
            reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            reserved.bind(("127.0.0.1", 0))
            host, port = reserved.getsockname()
            path = self.folder / f"proxy-{self.started}.conf"
            path.write_text(settings.replace("@ADDRESS@", f"{host}:{port}"))
            program = self.start(*command, str(path))
            program.url = f"http://{host}:{port}"
            program.wait_for_port(port)
        return program

    def python_service(self, handler: type[http.server.BaseHTTPRequestHandler]) -> str:
        """Returns the service's URL."""
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        return f"http://127.0.0.1:{server.server_port}"


def main(*needed: str) -> None:
    """Runs the tests, or reports them as skipped if one of the needed programs or files is missing."""
    os.environ["PATH"] += ":/usr/sbin"
    if missing := [name for name in needed if not shutil.which(name) and not os.path.isfile(name)]:
        print(f"skipped: {', '.join(missing)} not installed; run ./dev conformance gateway")
        sys.exit(running.SKIPPED)
    running.main()
