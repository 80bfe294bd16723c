#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What services print under `skerry dev` can be searched; the standalone collector's logs survive a kill.

    logs_test.py BINARIES
"""

import base64
import functools
import http.server
import json
import os
import re
import signal
import ssl
import subprocess
import threading
from typing import Any
from urllib.parse import urlencode

import running
from log_collector import search, start_collector
from running import LIMIT_SECONDS, Running, wait_until
from standalone import Standalone, binary, environment

# Prints in several formats, and then becomes a real service.
TALKER = """#!/bin/sh
echo 'plain WARNING from a script'
printf 'Traceback\\n  File "a.py"\\n' >&2
echo '{"level":50,"msg":"from pino","order":{"id":"o1"}}'
exec "$LAZY" "$@"
"""
# Prints 8 MB once the file exists, which is more than its share of the queue.
FLOOD = """#!/bin/sh
(until [ -e "$GO" ]; do sleep 0.1; done; yes "$(printf '%08000d' 0)" | head -n 1000; touch "$GO.done") &
exec "$LAZY" "$@"
"""


class LogsTest(Standalone):
    def dev(self, services: list[dict[str, Any]], script: str, **platform: str) -> Running:
        program = self.folder / "script.sh"
        program.write_text(script)
        program.chmod(0o755)
        path = self.folder / "skerry.yaml"
        routes = [{"path_prefix": "/name", "service": "lazy"}]
        variables = {"LAZY": binary("e2e-lazy"), "GO": str(self.folder / "go")}
        services = [service | {"env": variables | service.get("env", {})} for service in services]
        path.write_text(json.dumps({"platform": platform, "gateway": {"routes": routes}, "services": services}))
        return self.enterContext(Running(path, running.EndToEnd.binaries))

    def ctl(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([binary("skerry"), "ctl", "logs", *words], capture_output=True, text=True, check=False,
                              env=environment(), timeout=LIMIT_SECONDS)

    def test_all_output_reaches_the_store_once(self) -> None:
        dev = self.dev([{"name": "lazy", "program": "script.sh"},
                        {"name": "ecs", "program": "e2e-lazy",
                         "env": {"SKERRY_LOG_FORMAT": "ecs", "SKERRY_REGISTER_AS": "ecs"}},
                        {"name": "own", "program": "e2e-lazy",
                         "env": {"OTEL_LOGS_EXPORTER": "otlp", "OTEL_SERVICE_NAME": "own"}}], TALKER)
        query = dev.endpoints["trace_query"]
        for service in ("lazy", "ecs", "own", "skerry"):
            wait_until(f"the start of {service}", functools.partial(search, query, service=service, text="127.0.0.1"))
        ((instance, pid),) = dev.pids("lazy").items()
        printed = [(line["level"], line["message"], line["fields"])
                   for line in search(query, instance=instance, order="oldest")]
        self.assertEqual(printed[:3], [("warning", "plain WARNING from a script", {}),
                                       ("unknown", 'Traceback\n  File "a.py"', {}),
                                       ("error", "from pino", {"order.id": "o1"})])
        for stages in ('json | __error__=""', 'json o="order.id" | o="o1"'):
            logql = f'{{service_instance_id="{instance}"}} |~ "pino|plain" | {stages}'
            found = running.request(query, "GET", "/loki/api/v1/query_range?" + urlencode({"query": logql})).json
            self.assertEqual([value[1] for one in found["data"]["result"] for value in one["values"]], ["from pino"])
        self.assertEqual({line["level"] for line in search(query, service="ecs", text="127.0.0.1")}, {"info"})

        follower = self.start(binary("skerry"), "ctl", "logs", "lazy", "--data", str(dev.data), "--level", "error",
                              "--follow")
        follower.wait_for(r"Z lazy +ERROR +from pino  order.id=o1\n")
        os.kill(pid, signal.SIGABRT)
        follower.wait_for(r"FATAL +\*\*\* fatal signal SIGABRT")
        (report,) = search(query, service="lazy", level="fatal")
        self.assertTrue(report["message"].endswith("*** end of report"), report)
        wait_until("the restart is logged", lambda: search(query, service="skerry", text="restarting"))

        # By now a second copy of the exported lines would have arrived too.
        own = [(line["message"], line["time"][:26]) for line in search(query, service="own")]
        self.assertEqual(len(own), len(set(own)), own)
        shown = self.ctl("--data", str(dev.data), "--field", "order.id=o1", "--instance", instance, "--json")
        self.assertEqual(json.loads(shown.stdout)["message"], "from pino", shown.stderr)
        refused = self.ctl("--data", str(dev.data), "--since", "yesterday")
        self.assertEqual(refused.returncode, 2)
        self.assertIn("expected a duration", refused.stderr)

        # The lines of the shutdown are kept too.
        self.assertEqual(dev.stop(), 0)
        with Running(dev.project, dev.binaries, data=dev.data, environment=dev.environment) as again:
            self.assertEqual(len(search(again.endpoints["trace_query"], service="skerry", text="stopping (")), 1)

    def test_services_do_not_wait_for_a_frozen_collector(self) -> None:
        collector = start_collector(self)
        query = collector.query
        dev = self.dev([{"name": "lazy", "program": "script.sh"}], FLOOD, otlp=collector.http)
        trace_id = dev.request("GET", "/name").headers["x-trace-id"]
        wait_until("the trace has the gateway and the service", lambda: (
            (answer := running.request(query, "GET", f"/api/traces/{trace_id}")).status == 200
            and len(answer.json["data"][0]["processes"]) == 2))
        wait_until("the service's first lines", lambda: search(query, service="lazy"))
        self.assertEqual(search(dev.endpoints["trace_query"]), [])

        running.suspend(collector.program.pid)
        (self.folder / "go").touch()
        wait_until("the flood has been printed", (self.folder / "go.done").exists)
        for _ in range(20):
            self.assertEqual(dev.request("GET", "/name").status, 200)
        collector.program.send_signal(signal.SIGCONT)

        def accounted_for() -> bool:
            dropped = re.findall(r"warning: (\d+) log lines so far did not reach the collector", dev.output())
            return bool(dropped) and int(dropped[-1]) + len(search(query, text="0" * 100)) == 1000

        wait_until("each line is either stored or counted", accounted_for)

    def test_lines_survive_a_kill_and_quotas_come_from_the_file(self) -> None:
        settings = self.folder / "collector.yaml"
        settings.write_text("telemetry:\n  logs:\n    retention: 2d\n    services: {flood: {quota: 1MiB}}\n")
        collector = start_collector(self, str(settings))
        collector.export("quiet", [{"body": {"stringValue": str(n)}, "traceId": "ab" * 16} for n in range(6000)])
        collector.export("flood", [{"body": {"stringValue": os.urandom(5000).hex()}} for _ in range(400)])
        collector.program.close()
        query = start_collector(self, str(settings)).query
        flood, _ = running.request(query, "GET", "/api/logs/services").json["services"]
        self.assertLess(flood["lines"], 400)
        self.assertLessEqual(flood["bytes"], 1 << 20)
        shown = self.ctl("quiet", "--collector", query, "--trace", "ab" * 16, "-n", "7000", "--json")
        self.assertEqual([json.loads(line)["message"] for line in shown.stdout.splitlines()],
                         [str(number) for number in range(6000)])

        settings.write_text("telemetry: {logs: {quota: 256}}")
        refused = self.start(binary("skerry"), "collector", str(settings), "--data", str(self.folder / "unused"),
                             "--listen", "127.0.0.1:0", "--listen-http", "127.0.0.1:0", "--listen-query", "127.0.0.1:0")
        self.assertNotEqual(refused.wait(), 0)
        self.assertIn("telemetry.logs.quota", refused.output())

    def test_delivery_over_tls_with_a_password_from_a_file(self) -> None:
        requests = []

        class Bulk(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                requests.append((self.headers["authorization"], self.rfile.read(int(self.headers["content-length"]))))
                body = b'{"items":[{"create":{"status":201}}]}'
                self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*self.certificate("search"))
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Bulk))
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.shutdown)
        (self.folder / "password").write_text("hunter2\n")
        delivery = {"url": f"https://127.0.0.1:{server.server_port}", "username": "me", "password": "file:password"}
        settings = self.folder / "collector.yaml"

        settings.write_text(json.dumps({"telemetry": {"logs": {"elasticsearch": delivery}}}))
        untrusting = start_collector(self, str(settings))
        untrusting.export("order", [{"body": {"stringValue": "hello"}}])
        untrusting.program.wait_for("cannot deliver log lines.*certificate")
        self.assertEqual(untrusting.program.stop(), 0)
        self.assertNotIn("hunter2", untrusting.program.output())
        self.assertEqual(requests, [])

        settings.write_text(json.dumps({"telemetry": {"logs": {"elasticsearch": delivery | {"ca": "search.crt"}}}}))
        start_collector(self, str(settings))
        ((authorization, body),) = wait_until("the line is delivered", lambda: requests)
        self.assertEqual(authorization, "Basic " + base64.b64encode(b"me:hunter2").decode())
        self.assertEqual(json.loads(body.splitlines()[1])["message"], "hello")


if __name__ == "__main__":
    running.main()
