# SPDX-License-Identifier: Apache-2.0
"""What explains an incident, through the API, `skerry ctl` and Chromium: charts, boards, the timeline, alerts,
silences and objectives, and the messages of a topic."""

import base64
import contextlib
import datetime
import json
import sqlite3
import time
import urllib.parse

from console import Json, ctl, export_calls
from dashboard_test import MARKUP, InChromium
from log_collector import attributes
from running import etcdctl, main, request, wait_until
from series_store_test import VERSION_2, write_request

RULES = """groups:
  - name: test
    interval: 500ms
    rules:
      - {alert: Noisy, expr: max(noise) > 0.5, labels: {service: hello},
         annotations: {summary: It is noisy, runbook: "https://wiki.example/noise"}}
      - {alert: Patient, expr: vector(1), for: 1h}
"""
ROUTES = [{"path_prefix": "/hello", "service": "hello"}, {"path_prefix": "/moody", "service": "moody"}]
SERVICES = [{"name": "hello", "program": "hello", "slo": {"availability": 99, "latency": "5s"},
             "env": {"MODE": "plain", "OTHER": "${SUPPLIED}", "API_TOKEN": "hunter2"}},
            {"name": "moody", "program": "e2e-moody"},
            {"name": "listener", "program": "e2e-moody", "env": {"LISTENS": "1"}}]
INHIBIT = {"source_matchers": ["alertname=Cause"], "target_matchers": ["alertname=Effect"]}


class OnCall(InChromium):
    @classmethod
    def setUpClass(cls) -> None:
        alerts = {"rule_files": ["rules.yaml"], "evaluation_interval": "1s", "inhibit_rules": [INHIBIT]}
        cls.start({"gateway": {"routes": ROUTES}, "services": SERVICES, "telemetry": {"alerts": alerts}},
                  files={"rules.yaml": RULES}, SUPPLIED="hunter2", SKERRY_INHERITED="hunter2")

    def api(self, path: str, body: Json | None = None, status: int = 200, **parameters) -> Json:
        query = "?" + urllib.parse.urlencode(parameters, doseq=True) if parameters else ""
        answer = self.dev.request("GET" if body is None else "POST", f"/api/{path}{query}", body, to="dashboard")
        self.assertEqual(answer.status, status, answer.body)
        return answer.json

    def ctl(self, *words: str) -> str:
        return ctl(*words, "--data", str(self.dev.data))

    def in_registry(self, *words: str) -> str:
        return ctl(*words, "--etcd", self.dev.endpoints["etcd"])

    def export_gauge(self, name: str, value: int, service: str = "meter", age: int = 0, **labels: str) -> None:
        point = {"asInt": value, "timeUnixNano": time.time_ns() - age * 10**9, "attributes": attributes(labels)}
        resource = {"attributes": attributes({"service.name": service, "service.instance.id": f"{service}-1"})}
        metrics = [{"name": name, "gauge": {"dataPoints": [point]}}]
        export = {"resourceMetrics": [{"resource": resource, "scopeMetrics": [{"metrics": metrics}]}]}
        self.assertEqual(self.dev.request("POST", "/v1/metrics", export, to="otlp_http").status, 200)

    def greet_until(self, what: str, condition):
        return wait_until(what, lambda: self.dev.request("GET", "/hello/you") and condition())

    def test_a_metric_is_plotted_as_its_type_demands(self) -> None:
        def chart(**parameters):
            return self.api("chart", since="1m", **parameters)

        rates = self.greet_until("a rate", lambda: [one for one in chart(metric="hello_greetings_total", by="job")
                                                    ["series"] if any(one["values"])])
        self.assertEqual([one["name"] for one in rates], ["hello"])
        types = {metric["name"]: metric["type"] for metric in self.api("metrics", service="hello")["metrics"]}
        self.assertEqual((types["hello_greetings_total"], types["process_threads"]), ("counter", "gauge"))
        self.assertNotIn("http_server_request_duration_seconds_sum", types)
        latency = {"metric": "http_server_request_duration_seconds", "where": "job=hello"}
        quantiles = self.greet_until("exemplars", lambda: (found := chart(**latency))["exemplars"]
                                     and len(found["series"]) == 3 and found)
        self.assertEqual(([one["name"] for one in quantiles["series"]], quantiles["unit"]),
                         (["p50", "p90", "p99"], "seconds"))
        self.dev.trace(quantiles["exemplars"][0]["trace_id"], lambda spans: "hello" in {s["service"] for s in spans})
        rows = chart(**latency, view="heatmap")["buckets"]
        self.assertNotIn("upper", rows[-1])
        self.assertTrue(any(any(row["values"]) for row in rows))
        self.assertEqual(chart(metric="never_seen")["series"], [])
        self.assertIn("expected one of rate, total",
                      self.api("chart", status=400, metric="hello_greetings_total", view="p99")["error"]["message"])
        self.assertIn("parse error", self.api("chart", status=400, query="sum(")["error"]["message"])

    def test_a_native_histogram_without_metadata_is_plotted_as_one(self) -> None:
        body = write_request("pauses", [int(time.time()) * 1000 - 1000], histograms=True)
        headers = {"content-type": VERSION_2, "content-encoding": "snappy"}
        self.assertEqual(self.dev.request("POST", "/api/v1/write", body, headers, to="trace_query").status, 204)
        self.assertEqual(self.api("chart", metric="pauses")["view"], "quantiles")
        self.export_gauge("pauses_now", 1)
        types = {metric["name"]: metric["type"] for metric in self.api("metrics")["metrics"]}
        self.assertEqual((types["pauses"], types["pauses_now"]), ("histogram", "gauge"))

    def test_only_where_takes_a_value_with_a_tilde_as_it_is(self) -> None:
        for path, value in ("~a.b", 1), ("a.b", 20), ("~axb", 300):
            self.export_gauge("homes", value, path=path)
        page = self.open("#/metrics?metric=homes")
        page.choose(".metric-controls label:nth-of-type(3) select", "path")
        page.choose(".metric-controls label:nth-of-type(4) select", "~a.b")
        page.wait_for("only that series", lambda: page.texts(".chart-series strong") == ["1"])

    def test_a_service_has_one_colour_in_all_charts(self) -> None:
        def colours(where: str) -> dict[str, str]:
            page = self.open(f"#/metrics?metric=process_threads&by=job&where={urllib.parse.quote(where)}")
            page.wait_for_text("moody", ".chart-legend")
            return page.evaluate("""Object.fromEntries([...document.querySelectorAll(".chart-series")]
                .map(line => [line.firstChild.textContent, line.style.getPropertyValue("--tone")]))""")

        wait_until("scrapes", lambda: len(self.api("chart", metric="process_threads", by="job",
                                                   where="job=~hello|listener|moody")["series"]) == 3)
        three = colours("job=~hello|listener|moody")
        self.assertEqual(len(set(three.values())), 3)
        self.assertEqual(colours("job=moody"), {"moody": three["moody"]})
        self.assertEqual(colours("job=~listener|moody")["moody"], three["moody"])

    def test_the_first_page_leads_to_a_service_that_used_much_memory_two_hours_ago(self) -> None:
        self.export_gauge("process_resident_memory_bytes", 1 << 40, service="glutton", age=7200)
        page = self.open()
        page.choose('select[aria-label="Time range"]', "3h")
        page.click('.chart-series a[href^="#/services/glutton"]')
        page.wait_for("its memory at that time", lambda: "glutton-1" in "".join(page.texts(".chart-series a")))
        self.assertEqual(page.evaluate("location.hash"), "#/services/glutton?since=3h")

    def test_the_operations_of_a_new_service_are_counted_exactly(self) -> None:
        for _ in range(45):
            export_calls(self.dev, ["novice"], "GET /first", error="too early")
        [row] = wait_until("all calls", lambda: [one for one in self.api("performance/operations", service="novice")
                                                 ["operations"] if one["calls"] >= 45])
        self.assertEqual((row["calls"], row["failures"]), (45, 45))
        self.assertAlmostEqual(row["total_seconds"], 45 * 0.05)

    def test_a_week_shows_the_instances_that_started_a_moment_ago(self) -> None:
        week = {"metric": "process_resident_memory_bytes", "where": "job=hello", "since": "7d"}
        for split in ("instance", "job"):
            wait_until("a series", lambda by=split: self.api("chart", by=by, **week)["series"])

    def test_a_metric_goes_from_the_list_to_a_board_without_promql(self) -> None:
        self.greet_until("the metric", lambda: "hello_greetings_total" in str(self.api("metrics")))
        page = self.open("#/metrics")
        page.click('.metric-list a[href*="hello_greetings_total"]')
        page.choose(".metric-controls label:nth-of-type(2) select", "instance")
        page.wait_for_text("hello-1-", ".chart-legend")
        page.click('button[aria-label="Add to a board"]')
        page.click('dialog input[name="Title of the board"]')
        page.insert(f"Greetings {MARKUP}")
        page.press("Enter")
        page.wait_for_text(MARKUP, "h1")
        page.wait_for_text("hello-1-", ".board .chart-legend")
        [file] = (self.folder / "boards").glob("greetings-*.json")
        self.addCleanup(file.unlink)
        self.assertEqual(json.loads(file.read_text())["panels"],
                         [{"metric": "hello_greetings_total", "by": ["instance"]}])
        self.assertEqual((page.count(".injected"), page.problems), (0, []))

    def test_a_board_is_a_file_that_people_may_edit(self) -> None:
        panel = {"query": "up"}
        saved = self.api("boards/mine", {"title": "Mine", "panels": [panel]})
        self.api("boards/mine", {"title": "Again"}, status=409)
        file = self.folder / "boards/mine.json"
        file.write_text(file.read_text().replace("Mine", "Edited").replace("\n", "\r\n"), encoding="utf-16")
        self.api("boards/mine", {"title": "Mine", "revision": saved["revision"]}, status=409)
        [board] = self.api("boards")["boards"]
        self.assertEqual((board["title"], board["panels"]), ("Edited", [panel]))
        file.write_text('{"panels": [{"metrik": "up"}]}')
        [broken] = self.api("boards")["boards"]
        self.assertRegex(broken["error"], r"mine\.json: .*metrik")
        self.api("boards/mine", {"title": "Over it", "revision": broken["revision"]}, status=409)
        self.api("boards/..%2Fskerry", {"title": "Outside"}, status=400)
        self.api("boards/mine", {"panels": [{}], "revision": broken["revision"]}, status=400)
        self.api("boards/mine/delete", {"revision": broken["revision"]})
        self.assertFalse(file.exists())

    def test_the_editor_completes_a_query(self) -> None:
        wait_until("a scrape", lambda: "hello" in str(self.api("v1/query", query="process_threads")))
        page = self.open("#/metrics?query=")
        page.click("textarea")
        for typed, first in ("process_thr", "process_threads"), ("{jo", "job"), ("hel", "hello"):
            page.insert(typed)
            page.wait_for(f"the suggestion {first}", lambda first=first: page.text("#suggestions li") == first)
            page.press("Tab")
        page.insert("}")
        page.press("Enter")
        page.wait_for("a line", lambda: page.count(".chart-series") == 1)
        self.assertIn('query=process_threads{job="hello"}', urllib.parse.unquote(page.evaluate("location.hash")))

    def test_a_range_is_chosen_by_dragging_and_stays_from_page_to_page(self) -> None:
        def shown() -> Json:
            return dict(urllib.parse.parse_qsl(page.evaluate("location.hash").partition("?")[2]))

        page = self.open("#/services/hello?since=1h")
        page.wait_for("marks of the start", lambda: page.count('.chart-mark a[title*="skerry started"]') >= 5)
        page.drag(".u-over", 0.25, 0.5)
        zoomed = page.wait_for("a fixed range", lambda: "from" in shown() and shown())
        start, end = (time.mktime(time.strptime(zoomed[key], "%Y-%m-%dT%H:%M:%SZ")) for key in ("from", "to"))
        self.assertAlmostEqual(end - start, 900, delta=60)
        for name, text in ("logs", "No lines in this time range"), ("gateway", "/moody"), ("changes", "Nothing has"):
            page.click(f'.top a[href="#/{name}"]')
            page.wait_for_text(text, "main")
            self.assertEqual(shown(), zoomed)
        page.click(".range .quiet")
        page.wait_for_text("skerry started", "main")
        self.assertEqual(shown(), {})
        page.evaluate("history.go(-5)")
        page.wait_for("the range before the zoom", lambda: shown() == {"since": "1h"})
        self.assertEqual(page.problems, [])

    def test_the_timeline_has_each_change_once_however_it_was_made(self) -> None:
        def changes() -> list[tuple[str, str]]:
            return [(one["kind"], one["what"]) for one in reversed(self.api("timeline")["entries"])
                    if one["kind"] != "action"]

        expected = [("restart", "skerry started")]

        def then(kind: str, what: str) -> None:
            expected.append((kind, what))
            wait_until(what, lambda: changes() == expected, details=lambda: str(changes()))

        (self.folder / "runtime.json").write_text('{"log_level": "info"}')
        self.ctl("config", "put", "public/runtime/hello", str(self.folder / "runtime.json"), "-m", "calmer",
                 "--etcd", self.dev.endpoints["etcd"])
        then("config", "public/runtime/hello: publish of version 1: calmer")
        wait_until("who took it", lambda: self.api("timeline", kind="config")["entries"][0]["services"] == ["hello"])
        etcdctl(self.dev.endpoints["etcd"], "put", "/skerry/config/public/runtime/hello", '{"log_level": "debug"}')
        then("config", "public/runtime/hello has changed")
        project = json.loads((self.folder / "skerry.yaml").read_text())
        project["gateway"]["routes"].append({"path_prefix": "/new", "service": "hello"})
        (self.folder / "next.yaml").write_text(json.dumps(project))
        (self.folder / "next.yaml").rename(self.folder / "skerry.yaml")
        then("routes", "the gateway applied a new version of its configuration from the file")
        self.ctl("scale", "moody", "2")
        then("scaling", "scaled moody to 2")
        self.assertRegex(self.ctl("timeline", "moody"), r"^\S+Z  scaling  scaled moody to 2 \(by .*\n.* routes ")
        self.assertNotIn("runtime/hello", self.ctl("timeline", "moody"))
        self.assertIn("nothing has changed", self.ctl("timeline", "--to", "2020-01-01T00:00:00Z"))
        self.in_registry("instances", "register", "old", "a", "127.0.0.1:9", "--check", "ttl",
                         "--check-interval-ms", "600000")
        then("scaling", "old a: registered")
        self.in_registry("instances", "heartbeat", "old", "a")
        self.in_registry("services", "balance", "old")
        ctl("instances", "drain", "old", "nobody", "--etcd", self.dev.endpoints["etcd"], code=1)
        self.in_registry("instances", "drain", "old", "a", "--reason", "disk swap")
        then("routes", "old a: drained: disk swap")
        self.in_registry("services", "balance", "old", "round_robin")
        then("routes", "old is balanced by round_robin")
        key = json.loads(self.in_registry("keys", "issue", "ada", "--json"))
        then("config", f"issued the API key {key['id']} for ada")
        ctl("keys", "revoke", key["id"], "--etcd", self.dev.endpoints["etcd"], USER="bob")
        then("config", f"revoked the API key {key['id']}")
        self.assertEqual(self.api("timeline")["entries"][0]["actor"], "bob (skerry ctl)")
        self.assertNotIn("drained", self.ctl("timeline", "moody"))
        self.in_registry("instances", "deregister", "old", "a")
        then("scaling", "old a: deregistered")

    def test_the_timeline_keeps_the_latest_thousand_notes_of_commands(self) -> None:
        def registry(call: str, body: Json) -> Json:
            return request(self.dev.endpoints["etcd"], "POST", f"/v3/kv/{call}", body).json

        def key(rest: str) -> str:
            return base64.b64encode(f"/skerry/changes{rest}".encode()).decode()

        for first in range(0, 1000, 100):
            registry("txn", {"success": [{"requestPut": {"key": key(f"/{time:016}/x")}}
                                         for time in range(first, first + 100)]})
        self.in_registry("services", "balance", "old", "--reset")
        kept = registry("range", {"key": key("/"), "range_end": key("0"), "keys_only": True})["kvs"]
        self.assertEqual(len(kept), 1000)
        self.assertNotEqual(kept[0]["key"], key(f"/{0:016}/x"))
        self.assertEqual(self.api("timeline", **{"from": "1970-01-01T00:00:00Z", "to": "1970-01-02T00:00:00Z"}),
                         {"entries": [], "more": False, "warnings": []})

    def test_an_alert_is_silenced_in_the_browser_and_stays_listed_after_its_end(self) -> None:
        def states(name: str) -> list[str]:
            return [one["state"] for one in self.api("alerts", since="10m")["alerts"] if one["name"] == name]

        self.export_gauge("noise", 1)
        wait_until("it fires", lambda: states("Noisy")[:1] == ["firing"])
        self.assertEqual(states("Patient"), ["pending"])
        page = self.open("#/alerts")
        page.click('table[aria-label="Now"] a')
        page.wait_for_text("Threshold 0.5", "main")
        self.assertEqual(page.count('a[href="https://wiki.example/noise"]'), 1)
        page.click('button[aria-label="Silence Noisy"]')
        page.click('dialog input[name="comment"]')
        page.insert("a party")
        page.press("Enter")
        wait_until("it is silenced", lambda: states("Noisy")[:1] == ["silenced"])
        self.assertIn("a party", self.ctl("silences"))
        page.go_to(f"{self.dev.endpoints['dashboard']}/#/alerts?view=silences")
        page.click("table.data button")
        page.click('dialog button[type="submit"]')
        page.wait_for_text("expired", "main")
        self.export_gauge("noise", 0)
        wait_until("it has ended", lambda: set(states("Noisy")) == {"resolved"})
        # Over a week, the last step of the history lies up to five minutes in the future.
        [ended] = [one for one in self.api("alerts", since="7d")["alerts"] if one["name"] == "Noisy"]
        self.assertLessEqual(datetime.datetime.fromisoformat(ended["until"]).timestamp(), time.time())
        page.click('.tabs a[href="#/alerts"]')
        page.click('table[aria-label="Ended"] a')
        page.wait_for_text("resolved", ".page-head")
        self.assertEqual((page.text("h1"), page.problems), ("It is noisy", []))
        refusal = self.api("silences", {"matchers": [{"name": "a", "value": "(", "isRegex": True}], "duration": "1h",
                                        "comment": "c"}, status=400)
        self.assertIn("matchers", refusal["error"]["message"])

    def test_the_page_of_a_service_lists_its_own_alerts(self) -> None:
        posted = [{"labels": {"alertname": name, "service": service}}
                  for name, service in [("Sulking", "moody"), ("Deaf", "listener")]]
        self.assertEqual(self.dev.request("POST", "/api/v2/alerts", posted, to="trace_query").status, 200)
        page = self.open("#/services/moody")
        link = '.recent a[href^="#/alerts/"]'
        page.wait_for("its alert alone", lambda: page.texts(link) == ["Sulking"])
        page.click(link)
        page.wait_for_text("alertname=Sulking", "main")

    def test_an_inhibited_alert_names_the_alert_that_inhibits_it(self) -> None:
        posted = [{"labels": {"alertname": name}} for name in ("Cause", "Effect")]
        self.assertEqual(self.dev.request("POST", "/api/v2/alerts", posted, to="trace_query").status, 200)
        [effect] = wait_until("inhibition", lambda: [one for one in self.api("alerts")["alerts"]
                                                     if one["state"] == "inhibited"])
        page = self.open(f"#/alerts/{effect['id']}")
        page.wait_for_text("Cause, so it is not notified", "main")
        self.assertNotIn("silenced", page.text("main"))

    def test_objectives_resources_and_operations_have_figures(self) -> None:
        found = self.greet_until("budgets", lambda: [one for one in self.api("objectives")["objectives"]
                                                     if "budget_left" in one][1:] and self.api("objectives"))
        self.assertEqual([(one["kind"], one["threshold"], one["target"], round(one["budget_left"], 6))
                          for one in found["objectives"] if one["kind"] == "availability"],
                         [("availability", "", 0.99, 1)])
        self.assertRegex(self.ctl("objectives"), r"hello +within 5s +99% ")
        wait_until("processor use", lambda: "%" in self.ctl("top", "hello"))
        self.assertRegex(self.ctl("top", "hello"), r"hello-1-\w+ +[\d.]+% +[\d.]+ MiB")
        [greeting] = self.greet_until("operations", lambda: [
            one for one in self.api("performance/operations", service="hello")["operations"]
            if one["operation"] == "GET /hello/{name}" and "p99_seconds" in one])
        self.assertEqual(greeting["kind"], "server")
        self.greet_until("latency on the map", lambda: any(
            "p99_seconds" in node for node in self.api("map")["nodes"] if node["name"] == "hello"))

    def test_the_environment_is_shown_without_secrets(self) -> None:
        launch = self.api("project/services/hello/launch")
        values = {one["name"]: one["value"] for one in launch["environment"]}
        self.assertEqual([values[name] for name in ("MODE", "OTHER", "API_TOKEN", "SKERRY_INHERITED", "SKERRY_ETCD")],
                         ["plain", "${SUPPLIED}", "(hidden)", "(hidden)", self.dev.endpoints["etcd"]])
        self.assertNotIn("SUPPLIED", values)
        self.assertNotIn("hunter2", json.dumps(launch))

    def seen_keys(self) -> list[str]:
        path = self.dev.data / "services/listener/listener.db"
        with contextlib.closing(sqlite3.connect(path, timeout=60)) as database:
            return [key for (key,) in database.execute("select key from seen")]

    def test_a_message_is_found_and_published_again(self) -> None:
        for number in range(60):
            note = {"key": f"{'Öddλ' if number % 2 else 'even'}-{number}"}
            self.assertEqual(self.dev.request("POST", "/moody", note).status, 204)
        wait_until("all are handled", lambda: len(self.seen_keys()) == 60)
        keys, before = [], ""
        while found := self.api("events/topics/notes/messages", text="öDDΛ-", limit=7, before=before):
            keys += [message["key"] for message in found["messages"]]
            if not (before := found["older"]):
                break
        self.assertEqual(sorted(keys), sorted(f"Öddλ-{number}" for number in range(1, 60, 2)))
        self.assertEqual(self.api("events/topics/notes/messages", text="nowhere"),
                         {"messages": [], "older": "", "searched": 60})
        self.assertEqual(self.api("events/topics/notes/messages", text="even.4")["messages"], [])
        self.api("events/topics/notes/messages", text=b"\xff", status=400)
        self.api("events/topics/notes/messages", {"data": "{"}, status=400)
        self.api("events/topics/notes/messages", {"data": "{}", "partition": 999}, status=404)
        self.api("events/topics/nonesuch/messages", {"data": "{}"}, status=404)
        self.api("events/topics/_skerry_schemas/messages", {"data": "{}"}, status=409)
        page = self.open("#/events/topics/notes")
        page.click('input[name="text"]')
        page.insert("even-42")
        page.press("Enter")
        page.wait_for("one message", lambda: page.count(".entries > li") == 1)
        page.click(".entries summary")
        page.click('button[aria-label="Publish a copy to notes"]')
        page.click('dialog button[type="submit"]')
        wait_until("it is handled again", lambda: self.seen_keys().count("even-42") == 2)
        self.assertEqual(page.problems, [])


if __name__ == "__main__":
    main()
