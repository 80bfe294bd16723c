#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The collector delivers its log lines to a real OpenSearch, with the files in examples/observability.

    opensearch_test.py BINARIES
"""

import contextlib
import json
import os
import pathlib
import re
import tempfile
from typing import Any

import peers
import running
from log_collector import Collector, attributes, start_collector
from running import ROOT, wait_until
from standalone import Standalone

EXAMPLES = ROOT / "examples" / "observability"
START_SECONDS = 300
NOBODY = 65534
JVM_OPTIONS = ["-Xms256m", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
               "18-:-Djava.security.manager=allow"]


def start_opensearch(folder: pathlib.Path, port: int, transport_port: int) -> running.Process:
    home = pathlib.Path(peers.program("opensearch")).resolve().parents[1]
    (home / "plugins").mkdir(exist_ok=True)
    (folder / "config").mkdir()
    (folder / "config" / "jvm.options").write_text("\n".join(JVM_OPTIONS))
    (folder / "config" / "log4j2.properties").write_text(
        "appender.out.type=Console\nappender.out.name=out\nrootLogger.level=info\nrootLogger.appenderRef.out.ref=out\n")
    (folder / "config" / "opensearch.yml").write_text(json.dumps({
        "discovery.type": "single-node", "network.host": "127.0.0.1", "http.port": port,
        "transport.port": transport_port, "path.data": f"{folder}/data", "path.logs": f"{folder}/logs",
        "cluster.routing.allocation.disk.threshold_enabled": False}))
    # It refuses to run as root.
    user = NOBODY if os.geteuid() == 0 else None
    if user:
        for path in (folder, folder / "config"):
            os.chown(path, user, user)
    # It needs the security manager, which Java 24 and later no longer have, so it gets Debian's Java.
    java_home = min(pathlib.Path("/usr/lib/jvm").glob("java-[0-9][0-9]-openjdk-*"))
    variables = {"PATH": os.environ["PATH"], "OPENSEARCH_JAVA_HOME": str(java_home),
                 "OPENSEARCH_PATH_CONF": str(folder / "config"), "OPENSEARCH_TMPDIR": str(folder)}
    return running.Process([home / "bin" / "opensearch"], limit=START_SECONDS, env=variables, user=user, group=user,
                           cwd=folder)


def numbered(first: int, count: int) -> list[dict[str, Any]]:
    return [{"body": {"stringValue": f"line {number}"}} for number in range(first, first + count)]


def metric(collector: Collector, name: str) -> int:
    text = running.request(collector.program.admin, "GET", "/metrics").body.decode()
    match = re.search(rf"^skerry_collector_elasticsearch_{name} (\d+)$", text, re.MULTILINE)
    assert match, text
    return int(match[1])


class OpenSearchTest(Standalone):
    url = ""

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skerry-opensearch-")))
        port, transport_port = running.free_ports(2)
        cls.url = f"http://127.0.0.1:{port}"
        process = start_opensearch(folder, port, transport_port)
        cls.addClassCleanup(process.close)

        def is_up() -> bool:
            with contextlib.suppress(ConnectionError):
                return bool(running.request(cls.url, "GET", "/_cluster/health?wait_for_status=yellow").status == 200)
            return False

        process.wait_until("OpenSearch is up", is_up)

    def call(self, method: str, path: str, body: Any = None) -> Any:
        answer = running.request(self.url, method, path, body)
        self.assertEqual(answer.status, 200, answer.body)
        return answer.json

    def count_after_delivery(self, collector: Collector, index: str) -> int:
        wait_until("nothing is pending", lambda: metric(collector, "pending_lines") == 0)
        self.call("POST", f"/{index}/_refresh")
        return int(self.call("GET", f"/{index}/_count")["count"])

    def test_a_data_stream_gets_each_line_once(self) -> None:
        stream = "logs-skerry-default"
        self.call("PUT", "/_index_template/skerry", json.loads((EXAMPLES / "opensearch-template.json").read_text()))
        collector = start_collector(self, str(EXAMPLES / "opensearch.yaml"), OPENSEARCH_URL=self.url)
        # The same key as a number, a text and an object would be a mapping conflict.
        collector.export("order", [
            {"body": {"stringValue": "Größe is low"}, "severityNumber": 17, "traceId": "ab" * 16,
             "attributes": attributes({"user": 7, "exception.type": "OutOfStock"})},
            {"attributes": attributes({"user": "u1"})}, {"attributes": attributes({"user.name": "Ann"})}])
        collector.export("order", numbered(0, 997))
        self.assertEqual(self.count_after_delivery(collector, stream), 1000)
        self.assertEqual(len(self.call("GET", f"/_data_stream/{stream}")["data_streams"]), 1)
        terms = {"service.name": "order", "log.level": "error", "trace.id": "ab" * 16, "labels.user": "7",
                 "error.type": "OutOfStock"}
        filters = [{"term": {key: value}} for key, value in terms.items()]
        filters += [{"match": {"message": "größe"}}, {"range": {"@timestamp": {"gte": "now-1h"}}}]
        found = self.call("POST", f"/{stream}/_search", {"query": {"bool": {"filter": filters}}})
        self.assertEqual(found["hits"]["total"]["value"], 1)

        # An outage, a kill during it, and a cursor that has lost its progress.
        self.call("PUT", f"/{stream}/_settings", {"index.blocks.write": True})
        collector.export("order", numbered(1000, 500))
        wait_until("a request has failed", lambda: metric(collector, "failed_requests_total") > 0)
        collector.program.close()
        (self.folder / "collector" / "logs" / "elasticsearch.cursor").write_text("400")
        self.call("PUT", f"/{stream}/_settings", {"index.blocks.write": False})
        collector = start_collector(self, str(EXAMPLES / "opensearch.yaml"), OPENSEARCH_URL=self.url)
        self.assertEqual(self.count_after_delivery(collector, stream), 1500)
        self.assertEqual(metric(collector, 'lines_total{outcome="delivered"}'), 1100)

    def test_a_rejected_document_does_not_hold_up_a_dated_index(self) -> None:
        mappings = {"properties": {"labels": {"properties": {"count": {"type": "long"}}}}}
        self.call("PUT", "/_index_template/dated", {"index_patterns": ["dated-*"], "template": {"mappings": mappings}})
        settings = self.folder / "skerry.yaml"
        delivery = {"url": self.url, "index": "dated-%Y.%m.%d"}
        settings.write_text(json.dumps({"telemetry": {"logs": {"elasticsearch": delivery}}}))
        collector = start_collector(self, str(settings))
        collector.export("order", [*numbered(0, 5), {"attributes": attributes({"count": "many"})}, *numbered(5, 5)])
        self.assertEqual(self.count_after_delivery(collector, "dated-2*"), 10)
        self.assertEqual(metric(collector, 'lines_total{outcome="rejected"}'), 1)
        collector.program.wait_for("mapper_parsing_exception")


if __name__ == "__main__":
    peers.program("opensearch")
    running.main()
