# SPDX-License-Identifier: Apache-2.0
"""Scrape targets that need a login or TLS, and relabelling, from the outside."""

import base64
import contextlib
import http.server
import json
import ssl
import threading
from typing import Any

import running
from log_collector import start_collector
from metrics_test import api, values, wait_for_values
from running import wait_until
from standalone import Standalone


class Exporter(http.server.BaseHTTPRequestHandler):
    """Shows the header Authorization as a label. /moved/PORT redirects to that port."""

    def do_GET(self) -> None:
        body = f'seen{{login="{self.headers.get("authorization", "none")}",job="own",user="7"}} 1\nflood 1\n'.encode()
        with contextlib.suppress(ConnectionError):
            self.send_response(302 if self.path.startswith("/moved/") else 200)
            self.send_header("location", f"http://127.0.0.1:{self.path.removeprefix('/moved/')}/metrics")
            self.send_header("content-length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


class ScrapeTest(Standalone):
    def exporter(self, tls: ssl.SSLContext | None = None) -> int:
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Exporter))
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        return server.server_port

    def scrape(self, targets: list[dict[str, Any]], *options: str, **scrape: object) -> str:
        settings = {"interval": "1s", "targets": targets, **scrape}
        (self.folder / "skerry.yaml").write_text(json.dumps({"telemetry": {"metrics": {"scrape": settings}}}))
        self.collector = start_collector(self, "skerry.yaml", *options)
        return self.collector.query

    def test_credentials_follow_their_files_and_stay_with_their_target(self) -> None:
        port, other = self.exporter(), self.exporter()
        (self.folder / "password").write_text("first-s3cret\n")
        token = {"type": "Token", "credentials": "s3cret"}
        query = self.scrape([
            {"job": "basic", "url": f"127.0.0.1:{port}/metrics?key=s3cret",
             "basic_auth": {"username": "me", "password": "file:password"}},
            {"job": "same", "url": f"127.0.0.1:{port}/moved/{port}", "authorization": token},
            {"job": "other", "url": f"127.0.0.1:{port}/moved/{other}", "authorization": token}])
        wait_for_values(query, 'seen{job="same", login="Token s3cret"}', [1])
        wait_for_values(query, 'seen{job="other", login="none"}', [1])
        for password in ("first-s3cret", "second-s3cret"):
            (self.folder / "password").write_text(password)
            login = base64.b64encode(f"me:{password}".encode()).decode()
            wait_for_values(query, f'seen{{job="basic", login="Basic {login}"}}', [1])
        self.assertNotIn("s3cret", json.dumps(api(query, "targets")) + self.collector.program.output())

    def test_each_target_has_its_own_certificates(self) -> None:
        server_cert, server_key = self.certificate("exporter.test", "127.0.0.9")
        cert, key = self.certificate("collector")
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=cert)
        tls.verify_mode = ssl.CERT_REQUIRED
        tls.load_cert_chain(server_cert, server_key)
        url = f"https://127.0.0.1:{self.exporter(tls)}"
        client = {"cert_file": cert, "key_file": key}
        trust = {"ca_file": server_cert, "server_name": "exporter.test"}
        cases = {"mutual": (client | trust, 1), "insecure": (client | {"insecure_skip_verify": True}, 1),
                 "anonymous": (trust, 0), "unknown_ca": (client, 0),
                 "wrong_name": (client | {"ca_file": server_cert}, 0)}
        query = self.scrape([{"job": job, "url": url, "tls_config": case[0]} for job, case in cases.items()])
        for job, (_, up) in cases.items():
            wait_for_values(query, f'up{{job="{job}"}}', [up])
        wait_until("the cause", lambda: "certificate" in api(
            query, "targets", scrapePool="unknown_ca")["activeTargets"][0]["lastError"])

    def test_targets_and_series_are_relabelled(self) -> None:
        registry = self.server("etcd", "--data", "etcd").url
        self.service(SKERRY_ETCD=registry)
        rules = [{"action": "drop", "source_labels": ["zone"], "regex": "b"},
                 {"source_labels": ["zone"], "target_label": "instance", "replacement": "$${1}_1"}]
        url = f"127.0.0.1:{self.exporter()}"
        query = self.scrape(
            [{"job": "push", "url": url, "labels": {"zone": zone}, "honor_labels": True, "relabel_configs": rules,
              "metric_relabel_configs": [{"action": "labeldrop", "regex": "user|login"}]} for zone in "ab"],
            "--etcd", registry,
            metric_relabel_configs=[{"action": "drop", "source_labels": ["__name__"], "regex": "flood"},
                                    {"target_label": "site", "replacement": "x"}])
        wait_for_values(query, "seen", [1])
        self.assertEqual(api(query, "query", query="seen")["result"][0]["metric"],
                         {"__name__": "seen", "job": "own", "instance": "a_1", "zone": "a", "site": "x"})
        self.assertEqual(values(query, "flood"), [])
        wait_until("the service's series", lambda: values(query, '{job="lazy", site="x"}'))
        targets = api(query, "targets", scrapePool="push")
        self.assertEqual([[target["discoveredLabels"]["zone"] for target in targets[state]]
                          for state in ("activeTargets", "droppedTargets")], [["a"], ["b"]])
        self.assertEqual(api(query, "targets", state="active")["droppedTargets"], [])


if __name__ == "__main__":
    running.main()
