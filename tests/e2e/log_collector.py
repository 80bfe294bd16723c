# SPDX-License-Identifier: Apache-2.0
"""Starts a standalone collector on free ports, exports log lines to it, and searches them."""

import dataclasses
import urllib.parse
from typing import Any

import running
from standalone import Program, Standalone

FREE = "127.0.0.1:0"


def search(query_port: str, **parameters: str) -> list[dict[str, Any]]:
    answer = running.request(query_port, "GET", "/api/logs?" + urllib.parse.urlencode({"limit": "10000"} | parameters))
    assert answer.status == 200, answer.body
    return list(answer.json["lines"])


def attributes(values: dict[str, Any]) -> list[dict[str, Any]]:
    """In OTLP's JSON form."""
    kinds = {str: "stringValue", int: "intValue", float: "doubleValue", bool: "boolValue"}
    return [{"key": key, "value": {kinds[type(value)]: value}} for key, value in values.items()]


@dataclasses.dataclass
class Collector:
    program: Program
    grpc: str
    http: str
    query: str

    def export(self, service: str, records: list[dict[str, Any]]) -> None:
        resource = {"attributes": attributes({"service.name": service})}
        body = {"resourceLogs": [{"resource": resource, "scopeLogs": [{"logRecords": records}]}]}
        answer = running.request(self.http, "POST", "/v1/logs", body)
        assert (answer.status, answer.json) == (200, {}), answer.body


def start_collector(test: Standalone, *words: str, **variables: str) -> Collector:
    """A test's collectors have the same data directory, so a second one is a restart."""
    program = test.server("collector", *words, "--data", str(test.folder / "collector"), "--listen-http", FREE,
                          "--listen-query", FREE, **variables)
    match = program.wait_for(r"grpc://(\S+) and (http://\S+), query (http://[\d.:]+)")
    return Collector(program, match[1], match[2], match[3])
