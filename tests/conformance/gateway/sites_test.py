# SPDX-License-Identifier: Apache-2.0
"""Sends the same requests through nginx and through the gateway, for each site of sites.py, and compares which upstream
gets what, and what the client gets."""

import gzip
import http.server
import json
import re
import socketserver
import textwrap
import threading

import proxies
import running
from sites import SITES

FORWARDED = ("host", "accept", "x-real-ip", "x-forwarded-for", "x-forwarded-proto")
RETURNED = ("x-received", "location", "content-encoding", "content-disposition", "content-range", "cache-control",
            "access-control-allow-origin")
NGINX_SETTINGS = """root public; absolute_redirect off; proxy_http_version 1.1; proxy_set_header host $http_host;
    proxy_set_header x-real-ip $remote_addr; proxy_set_header x-forwarded-for $remote_addr;
    proxy_set_header x-forwarded-proto $scheme;"""


def upstream(name):
    class Upstream(http.server.BaseHTTPRequestHandler):
        def respond(self):
            headers = [self.headers.get_all(header) for header in FORWARDED]
            self.send_response(200)
            self.send_header("x-received", json.dumps([name, self.command, self.path, headers]))
            self.send_header("content-disposition", "inline")
            self.send_header("content-length", "0")
            self.end_headers()

        def log_message(self, *_):
            pass

    for method in ("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"):
        setattr(Upstream, f"do_{method}", Upstream.respond)
    return Upstream


def outcome(urls, request):
    line, _, header = request.partition(" | ")
    *listener, method, target = line.split()
    headers = {"host": "site.test"} | dict([header.split(": ")] if header else [])
    answer = running.request(urls[len(listener)], method, target, headers=headers)
    return answer.status, [answer.headers.get(name) for name in RETURNED], answer.status < 300 and answer.body


class Sites(proxies.GatewayCase):
    def setUp(self):
        super().setUp()
        for name in ("robots.txt", "js-sdk/sdk.js", "packs/app.js"):
            (self.folder / "public" / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / "public" / name).write_text(name)
        (self.folder / "public/packs/app.js.gz").write_bytes(gzip.compress(b"packs/app.js"))
        self.urls = {name: self.python_service(upstream(name)) for name in ("web", "api", "ingest", "stream")}
        self.socket = str(self.folder / "app.sock")
        server = self.enterContext(socketserver.ThreadingUnixStreamServer(self.socket, upstream("socket")))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)

    def filled(self, text, socket):
        return re.sub(r"@([a-z]+)@", lambda found: (self.urls | {"socket": socket})[found[1]], text)

    def test_each_site_routes_as_it_does_behind_nginx(self):
        for name, site in SITES.items():
            theirs, ours = (f"127.0.0.1:{port}" for port in running.free_ports(2))
            nginx = self.nginx(self.filled(
                f"http {{ {proxies.NGINX_HTTP_PATHS} {NGINX_SETTINGS} server {{ listen @ADDRESS@; {site.nginx} }} "
                f"server {{ listen {theirs}; {site.second_nginx} }} }}", f"http://unix:{self.socket}"))
            path = self.folder / f"{name}.yaml"
            path.write_text(
                f"gateway:\n  listeners: {{second: {{address: '{ours}'}}}}\n"
                "  defaults: {request_headers: {set: {x-real-ip: '{client_address}'}}}\n  routes:"
                + textwrap.indent(textwrap.dedent(self.filled(site.routes, f"unix:{self.socket}")), "  "))
            gateway = self.server("gateway", str(path), "--drain-delay", "0s")
            for request in site.requests:
                with self.subTest(site=name, request=request):
                    self.assertEqual(outcome([gateway.url, f"http://{ours}"], request),
                                     outcome([nginx.url, f"http://{theirs}"], request))


if __name__ == "__main__":
    proxies.main("nginx")
