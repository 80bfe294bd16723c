# SPDX-License-Identifier: Apache-2.0
"""Every kind of service has figures for its processes and its requests, and its objectives alert."""

import shlex
import sys
import urllib.parse
from functools import partial
from typing import Any

import chromium
from console import QUICK_TELEMETRY
from running import ROOT, main, request, wait_until
from supervision import Json, Supervised

SLO = {"availability": 99.9, "latency": "100ms"}
SDK = {"SPANS": "1", "OTEL_EXPORTER_OTLP_PROTOCOL": "http/json", "OTEL_RESOURCE_ATTRIBUTES": "team=a"}
RULES = {"rate_window": "10s", "min_requests": 5, "min_bad_requests": 2,
         "windows": [{"long": "60s", "short": "20s", "factor": 2, "for": "1s"}]}


def command(name: str, **entry: Any) -> Json:
    """A shell stays as the first process, so that the work is done in another."""
    line = shlex.join([sys.executable, "-B", str(ROOT / "tests/e2e/supervised/measured.py")])
    return {"name": name, "command": line + "; exit", **entry}


class Measured(Supervised):
    SERVICES = [{"name": "hello", "program": "hello"},
                command("plain", instances=2, slo=SLO, limits={"open_files": 200}),
                command("traced", instances=2, slo=SLO, env=SDK), command("wrapped", sidecar=True),
                command("named", env={"OTEL_RESOURCE_ATTRIBUTES": "a=b, service.instance.id=mine"})]
    SECTIONS = {"telemetry": QUICK_TELEMETRY | {"alerts": {"evaluation_interval": "1s", "generated_rules": RULES}}}

    def values(self, query: str, label: str = "instance") -> dict[str, float]:
        found = self.api("/api/v1/query?query=" + urllib.parse.quote(query))["data"]["result"]
        return {one["metric"].get(label, ""): float(one["value"][1]) for one in found}

    def ids(self, service: str) -> list[str]:
        return sorted(instance["id"] for instance in self.service(service)["instances"])

    def call(self, service: str, path: str, directly: bool = False) -> None:
        for instance in self.service(service)["instances"]:
            if directly:
                request("http://" + instance["registration"]["address"], "GET", path)
            else:
                self.dev.request("GET", f"/{service}{path}")

    def tables(self, service: str) -> Json:
        return self.api(f"/api/performance/requests?service={service}")

    def assert_second_instance_stands_out(self, service: str, source: str, directly: bool) -> Json:
        good, bad = self.ids(service)

        def look() -> Json | None:
            for path in "/bad", "/slow":
                self.call(service, path, directly)
            tables = self.tables(service)
            rows = {row["name"]: row for row in tables["instances"]["rows"]}
            if set(rows) != {good, bad} or not rows[bad]["failures"] or rows[bad].get("p99_seconds", 0) < 0.25:
                return None
            self.assertEqual((rows[good]["failures"], tables["instances"]["source"]), (0, source))
            firing = self.values(f'ALERTS{{service="{service}", alertstate="firing"}}', "alertname")
            return tables if {"ServiceFailing", "ServiceSlow"} <= set(firing) else None

        tables = wait_until(f"the figures and alerts of {service}", look)
        shares = self.values(tables["instances"]["failures_query"], "instance" if directly else "target_instance")
        self.assertEqual(shares[good], 0)
        self.assertGreater(shares[bad], 0)
        return tables

    def test_each_process_is_measured_once_under_the_id_of_its_instance(self) -> None:
        ids = [one for service in self.SERVICES for one in self.ids(service["name"])]
        expected = {one: 2 if one.startswith("wrapped") else 1 for one in ids}
        for name in "cpu_seconds_total", "resident_memory_bytes", "open_fds", "max_fds", "threads":
            query = f'count by (instance) (process_{name}{{service=~"hello|plain|traced|wrapped|named"}})'
            wait_until(query, lambda query=query: self.values(query) == expected)
        top = self.ctl("top")
        for one in ids:
            self.assertRegex(top, rf"{one} +\S+ +[\d.]+ MiB")
        host = self.values('{__name__=~"skerry_host_.*"}', "__name__")
        self.assertGreaterEqual(host["skerry_host_cpus"], 1)
        self.assertGreater(host["skerry_host_cpu_busy_seconds_total"], 0)
        self.assertGreater(host["skerry_host_memory_bytes"], host["skerry_host_memory_available_bytes"])

    def test_the_figures_include_worker_processes_and_the_command_of_a_sidecar(self) -> None:
        for service, more in ("plain", ""), ("wrapped", ', process="command"'):
            own = f'{{service="{service}"{more}}}'
            time = f"sum(process_cpu_seconds_total{own})"
            before = wait_until("a measurement", partial(self.values, time))[""]
            for path in ["/files"] + 6 * ["/burn"]:
                self.call(service, path)
            wait_until("the files", partial(self.values, f"process_open_fds{own} > 50"))
            wait_until("the time", partial(self.values, f"{time} > {before + 0.25}"))
        self.assertEqual(set(self.values('process_max_fds{service="plain"}').values()), {200})

    def test_the_series_of_a_replaced_instance_end(self) -> None:
        old = self.ids("named")
        wait_until("the old series", lambda: list(self.values('process_threads{service="named"}')) == old)
        self.post("named", "restart")
        wait_until("the new series alone", lambda: old != list(self.values('process_threads{service="named"}'))
                   == self.ids("named"))

    def test_a_command_gets_its_id_as_a_resource_attribute_unless_it_has_one(self) -> None:
        first = self.service("traced")["instances"][0]
        variables = request("http://" + first["registration"]["address"], "GET", "/").json
        self.assertEqual(variables["OTEL_RESOURCE_ATTRIBUTES"],
                         f"service.instance.id={first['id']},skerry.instance={first['id']},team=a")
        self.assertEqual(variables["OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE"], "delta")
        self.assertEqual(self.dev.request("GET", "/named").json["OTEL_RESOURCE_ATTRIBUTES"],
                         "a=b, service.instance.id=mine")

    def test_the_gateway_measures_a_command_without_instrumentation(self) -> None:
        routes = self.assert_second_instance_stands_out("plain", "gateway", directly=False)["routes"]
        self.assertEqual([row["name"] for row in routes["rows"]], ["/plain"])
        latest = self.api("/api/traffic?service=plain&since=1m")["samples"][-1]
        self.assertTrue(latest["rate"] > latest["error_rate"] > 0 and latest["p99_seconds"] > 0.25, latest)
        wait_until("the figures of the table of services", lambda: [
            node for node in self.api("/api/map")["nodes"]
            if node["id"] == "service/plain" and node["error_rate"] and "p99_seconds" in node])

    def test_the_page_marks_the_bad_instance(self) -> None:
        program = chromium.program()
        if program is None or b"page is not built" in self.dev.request("GET", "/", to="dashboard").body:
            self.skipTest("needs Chromium and the built page")
        self.assert_second_instance_stands_out("plain", "gateway", directly=False)
        page = self.enterContext(chromium.Browser(program)).open(self.dev.endpoints["dashboard"] + "/#/services/plain")
        good, bad = self.ids("plain")
        page.wait_for_text(bad, '[aria-label="Requests by instance"] .stands-out')
        self.assertIn(good, page.text('[aria-label="Requests by instance"]'))
        page.wait_for_text("MiB", '[aria-label="Resources"]')

    def test_spans_measure_a_command_that_the_gateway_does_not_call(self) -> None:
        routes = self.assert_second_instance_stands_out("traced", "spans", directly=True)["routes"]
        failed = {row["name"] for row in routes["rows"] if row["failures"]}
        self.assertEqual((routes["source"], failed), ("spans", {"GET /bad"}))

    def test_programs_and_sidecars_have_their_own_figures(self) -> None:
        for service in "hello", "wrapped":
            def look(service: str = service) -> bool:
                self.call(service, "/x")
                tables = self.tables(service)
                names = [row["name"] for row in tables["instances"]["rows"]]
                return {table["source"] for table in tables.values()} == {"metrics"} and names == self.ids(service)

            wait_until(f"the requests of {service}", look)


if __name__ == "__main__":
    main()
