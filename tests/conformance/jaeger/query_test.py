# SPDX-License-Identifier: Apache-2.0
"""A service exports to a real Jaeger, and Jaeger and the collector answer alike for the same spans.

    query_test.py BINARIES
"""

import datetime
import json
import time
import urllib.parse
from typing import Any

import jaeger
import running
from log_collector import start_collector
from running import ROOT, Running, wait_until
from standalone import Standalone

SECOND = 10**9
START = (int(time.time()) - 600) * SECOND


def value_of(value: object) -> dict[str, Any]:
    if isinstance(value, list):
        return {"arrayValue": {"values": [value_of(item) for item in value]}}
    if isinstance(value, dict):
        return {"kvlistValue": {"values": attributes(value)}}
    if isinstance(value, bytes):
        return {"bytesValue": value.decode()}
    kind = {bool: "boolValue", int: "intValue", float: "doubleValue", str: "stringValue"}[type(value)]
    return {kind: str(value) if kind == "intValue" else value}


def attributes(values: dict[str, object]) -> list[dict[str, Any]]:
    return [{"key": key, "value": value_of(value)} for key, value in values.items()]


def span(trace: int, number: int, name: str, kind: int, milliseconds: int, **more: object) -> dict[str, Any]:
    start = START + trace * SECOND + number * 1000
    parent = {"parentSpanId": f"{number - 1:016x}"} if number > 1 else {}
    return {"traceId": trace_id(trace), "spanId": f"{number:016x}", "name": name, "kind": kind, "flags": 257,
            "startTimeUnixNano": str(start), "endTimeUnixNano": str(start + milliseconds * 10**6)} | parent | more


def trace_id(trace: int) -> str:
    return f"ab{trace:030x}"


def resource(service: str, *spans: dict[str, Any]) -> dict[str, Any]:
    return {"resource": {"attributes": attributes({"host.name": "h1", "service.name": service})},
            "scopeSpans": [{"scope": {"name": "library", "version": "1.2"}, "spans": spans}]}


def traces() -> list[list[dict[str, Any]]]:
    everything = span(
        1, 3, "GET /users/{id}", 2, 5, traceState="a=b", status={"code": 2, "message": "no such user"},
        attributes=attributes({"big": 2**53 + 1, "bytes": b"AAEC", "empty": "", "list": ["a", 1], "map": {"k": True},
                               "negative": -2**63, "no": False, "ratio": 0.5, "text": 'größe "\n', "zero": 0}),
        events=[{"timeUnixNano": str(START + SECOND + 5000), "name": "retry", "attributes": attributes({"n": 2})}],
        links=[{"traceId": trace_id(2), "spanId": f"{1:016x}", "attributes": attributes({"why": "follows"})}],
        droppedAttributesCount=3)
    found = [[resource("shop", span(1, 1, "POST", 2, 9, status={"code": 1}), span(1, 2, "GET", 3, 7)),
              resource("user", everything)]]
    for trace in range(2, 8):
        tier = attributes({"tier": "gold" if trace % 2 else "basic", "items": trace})
        found.append([resource("shop", span(trace, 1, "POST" if trace < 6 else "PUT", 2, trace * 100, attributes=tier),
                               span(trace, 2, "publish", 4, 1)),
                      resource("mail", span(trace, 3, "process", 5, 2), span(trace, 4, "render", 1, 1))])
    return found


def unordered(value: Any) -> Any:
    """Jaeger sorts attributes and orders spans by arrival. It omits empty lists, or writes null."""
    if isinstance(value, dict):
        return {key: unordered(item) for key, item in value.items() if item not in (None, [])}
    if isinstance(value, list):
        return sorted((unordered(item) for item in value), key=lambda item: json.dumps(item, sort_keys=True))
    return value


def v1_spans(trace: dict[str, Any]) -> Any:
    # Jaeger drops the W3C flags when it converts from OTLP.
    return unordered([one | {"processID": trace["processes"][one["processID"]], "flags": None}
                      for one in trace["spans"]])


def v3_spans(answer: dict[str, Any]) -> Any:
    return unordered([one | {"resource": group["resource"], "scope": scope["scope"]}
                      for group in answer["result"]["resourceSpans"] for scope in group["scopeSpans"]
                      for one in scope["spans"]])


def rfc3339(nanoseconds: int) -> str:
    return datetime.datetime.fromtimestamp(nanoseconds / SECOND, datetime.UTC).isoformat()


class Jaeger(Standalone):
    maxDiff = None

    def setUp(self) -> None:
        super().setUp()
        addresses = [f"127.0.0.1:{port}" for port in running.free_ports(3)]
        self.start(jaeger.program(), *addresses).wait_for("ready")
        self.their_grpc, self.their_otlp, self.theirs = (f"http://{address}" for address in addresses)
        collector = start_collector(self)
        self.our_otlp, self.ours = collector.http, collector.query

    def export(self, to: str, resources: list[dict[str, Any]]) -> None:
        answer = running.request(to, "POST", "/v1/traces", {"resourceSpans": resources})
        self.assertEqual(answer.status, 200, answer.body)

    def export_to_both(self) -> None:
        for trace in traces():
            self.export(self.our_otlp, trace)
            self.export(self.their_otlp, trace)

    def both(self, path: str, status: int = 200, **parameters: object) -> list[Any]:
        target = f"{path}?{urllib.parse.urlencode(parameters)}"
        answers = [running.request(base, "GET", target) for base in (self.ours, self.theirs)]
        self.assertEqual([answer.status for answer in answers], [status, status], [answer.body for answer in answers])
        return [answer.json for answer in answers]

    def assert_same_trace(self, identifier: str, raw: str = "false") -> None:
        self.assertEqual(*(v1_spans(answer["data"][0]) for answer in self.both(f"/api/traces/{identifier}", raw=raw)))
        self.assertEqual(*(v3_spans(answer) for answer in self.both(f"/api/v3/traces/{identifier}", raw_traces=raw)))

    def test_a_service_exports_to_jaeger_by_configuration_alone(self) -> None:
        with Running(ROOT / "examples/observability/jaeger/skerry.yaml", running.EndToEnd.binaries,
                     environment={"JAEGER_OTLP": self.their_grpc}) as dev:
            identifier = dev.request("GET", "/hello/ann").headers["x-trace-id"]

            def arrived() -> Any:
                answer = running.request(self.theirs, "GET", f"/api/v3/traces/{identifier}?raw_traces=true")
                names = {one["name"] for one in v3_spans(answer.json)} if answer.status == 200 else set()
                return answer.json if names >= {"GET /hello/{name}", "compose greeting"} else None

            wait_until("the trace is in Jaeger", arrived)
        self.export(self.our_otlp, arrived()["result"]["resourceSpans"])
        # The gateway's spans went elsewhere, so Jaeger would add a warning about a missing parent.
        self.assert_same_trace(identifier, raw="true")

    def test_traces_are_the_same(self) -> None:
        self.export_to_both()
        for trace in (1, 2):
            with self.subTest(trace):
                self.assert_same_trace(trace_id(trace))

    def test_services_operations_and_dependencies_are_the_same(self) -> None:
        self.export_to_both()
        for path, field, parameters in (
                ("/api/services", "data", {}), ("/api/v3/services", "services", {}),
                ("/api/services/shop/operations", "data", {}), ("/api/operations", "data", {"service": "mail"}),
                ("/api/operations", "data", {"service": "shop", "spanKind": "server"}),
                ("/api/v3/operations", "operations", {"service": "shop"}),
                ("/api/v3/operations", "operations", {"service": "shop", "span_kind": "client"})):
            with self.subTest(path, **parameters):
                ours, theirs = (unordered(answer[field]) for answer in self.both(path, **parameters))
                self.assertTrue(theirs)
                self.assertEqual(ours, theirs)
        ours, theirs = self.both("/api/dependencies", endTs=int(time.time() * 1000), lookback=3_600_000)
        self.assertEqual(len(ours["data"]), 2)
        # Jaeger's memory store also counts the child spans within a service.
        self.assertEqual(unordered(ours["data"]),
                         unordered([edge for edge in theirs["data"] if edge["parent"] != edge["child"]]))

    def test_searches_find_the_same_traces(self) -> None:
        self.export_to_both()
        v3_names = {"service": "service_name", "operation": "operation_name", "minDuration": "duration_min",
                    "maxDuration": "duration_max", "limit": "num_traces"}
        searches: list[tuple[dict[str, Any], set[int]]] = [
            ({}, {1, 2, 3, 4, 5, 6, 7}), ({"operation": "PUT"}, {6, 7}), ({"limit": 2}, {6, 7}),
            ({"minDuration": "300ms", "maxDuration": "0.5s"}, {3, 4, 5}), ({"service": "user"}, {1}),
            ({"start": START + 3 * SECOND - 10**8, "end": START + 4 * SECOND + 10**8}, {3, 4}),
            ({"tags": '{"tier":"gold"}'}, {3, 5, 7}), ({"tags": '{"tier":"gold","items":"5"}'}, {5}),
            ({"tags": '{"host.name":"h1"}', "limit": 1}, {7})]
        for conditions, numbers in searches:
            search = {"service": "shop", "start": START, "end": START + 100 * SECOND, "limit": 20} | conditions
            start, end = search.pop("start"), search.pop("end")
            with self.subTest(**conditions):
                for answer in self.both("/api/traces", start=start // 1000, end=end // 1000, **search):
                    self.assertEqual({trace["traceID"] for trace in answer["data"]}, set(map(trace_id, numbers)))
                # This Jaeger ignores attributes in a v3 search.
                if "tags" not in search:
                    v3 = {f"query.{v3_names[name]}": value for name, value in search.items()}
                    v3 |= {"query.start_time_min": rfc3339(start), "query.start_time_max": rfc3339(end)}
                    self.assertEqual(*(v3_spans(answer) for answer in self.both("/api/v3/traces", **v3)))

    def test_errors_have_the_same_status_and_form(self) -> None:
        period = {"query.service_name": "nobody", "query.num_traces": 5, "query.start_time_min": rfc3339(START),
                  "query.start_time_max": rfc3339(START + SECOND)}
        for path, status, parameters in (
                ("/api/traces/abc", 404, {}), ("/api/traces/xyz", 400, {}), ("/api/traces", 400, {}),
                ("/api/v3/traces/abc", 404, {}), ("/api/v3/traces/xyz", 400, {}), ("/api/v3/traces", 404, period),
                ("/api/v3/traces", 400, {"query.service_name": "shop"}),
                ("/api/v3/traces", 400, period | {"query.duration_min": "soon"})):
            with self.subTest(path, status=status):
                for answer in self.both(path, status, **parameters):
                    self.assertEqual(answer["error"]["httpCode"] if "v3" in path else answer["errors"][0]["code"],
                                     status)


if __name__ == "__main__":
    jaeger.program()
    running.main()
