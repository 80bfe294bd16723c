# SPDX-License-Identifier: Apache-2.0
"""Problems reach a receiver with no dashboard open: one message for an incident, which names its origin."""

import http.server
import json
import pathlib
import secrets
import subprocess
import tempfile
import threading
import time

from alerting import Alerting, MockReceiver
from console import attributes, ctl, export_calls
from dashboard_test import MARKUP, InChromium
from running import LIMIT_SECONDS, EndToEnd, Running, main, request, wait_until
from standalone import Standalone, binary

QUICK = {"for": "2s", "interval": "200ms"}
# It sends no spans. The file `broken` names the port of the instance that fails, and `slow` makes all wait.
WEB = """
import http.server, logging, os, pathlib, time
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        broken = pathlib.Path("broken")
        if pathlib.Path("slow").exists() and self.path == "/work":
            time.sleep(0.7)  # tidy: allow(sleep) stands for work
        try:
            if self.path == "/work" and broken.exists() and broken.read_text() == os.environ["PORT"]:
                raise KeyError(f"<b>the bank</b> refuses {os.environ['BANK_KEY']}")
            self.send_response(200)
        except KeyError:
            logging.exception("the request failed")
            self.send_response(500)
        self.end_headers()
    def log_message(self, *_): pass
http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
"""


class Problems(Standalone):
    def setUp(self):
        super().setUp()
        self.receiver = self.enterContext(MockReceiver())
        self.data = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        (self.folder / "web.py").write_text(WEB)
        self.dev = None

    def launch(self, **alerts):
        receiver = {"name": "team", "webhook_configs": [{"url": self.receiver.url + "/hook"}],
                    "slack_configs": [{"api_url": self.receiver.url + "/slack"}]}
        (self.folder / "skerry.yaml").write_text(json.dumps({
            "telemetry": {"alerts": {"receivers": [receiver], "problems": QUICK} | alerts,
                          "analysis": {"span_metrics": {"interval": "500ms"}},
                          "metrics": {"scrape": {"interval": "500ms", "timeout": "500ms"}}},
            "gateway": {"routes": [{"path": "/work", "service": "web"}]},
            "services": [{"name": "web", "command": ["python3", "web.py"], "instances": 2,
                          "env": {"BANK_KEY": "open-sesame"}},
                         {"name": "hello", "program": "hello"}]}))
        self.dev = self.enterContext(Running(self.folder / "skerry.yaml", EndToEnd.binaries, data=self.data))

    def keep_asking(self):
        done = threading.Event()

        def ask():
            while not done.wait(0.05):
                try:
                    self.dev.request("GET", "/work")
                except OSError:
                    continue  # during a restart

        asker = threading.Thread(target=ask)
        asker.start()
        self.addCleanup(asker.join)
        self.addCleanup(done.set)

    def heard(self, status="firing", **labels):
        return [alert for post in self.receiver.at("/hook") for alert in post.json["alerts"]
                if alert["status"] == status and labels.items() <= alert["labels"].items()]

    def api(self, path):
        return self.dev.request("GET", "/api/" + path, to="dashboard").json

    def ctl(self, *words):
        return ctl(*words, "--data", str(self.data))

    def test_one_bad_instance_is_one_message_with_its_exception_and_without_its_secret(self):
        self.launch()
        name, instance = sorted(self.dev.instances("web").items())[1]
        (self.folder / "web.json").write_text('{"currency": "NOK"}')
        self.ctl("config", "put", "web", str(self.folder / "web.json"), "--comment", "new currency",
                 "--etcd", self.dev.endpoints["etcd"])
        (self.folder / "broken").write_text(instance["address"].split(":")[1])
        self.keep_asking()
        [alert] = wait_until("the message", lambda: self.heard(service="web"))
        said = alert["annotations"]
        self.assertEqual(alert["labels"], {"alertname": "Problem", "problem": "service/web", "service": "web",
                                           "severity": "critical"})
        self.assertRegex(said["summary"], r"^GET /work fails for \d+ % of requests$")
        self.assertEqual((said["origin"], said["victims"]), (f"web (instance {name})", "gateway"))
        self.assertIn("web logged: KeyError: '<b>the bank</b> refuses (hidden)'", said["description"])
        self.assertIn("new currency", said["changes"])
        chat = wait_until("the chat's message", lambda: [post.json for post in self.receiver.at("/slack")
                                                         if "origin: web" in post.json["text"]])[0]
        self.assertIn("&lt;b&gt;the bank", chat["attachments"][0]["text"])
        self.assertNotIn("open-sesame", json.dumps([post.json for post in self.receiver.posts]))
        # The same list is behind the terminal and the page.
        self.assertIn(f"origin: web (instance {name})\n  only victims: gateway\n  reported: problem=service/web",
                      self.ctl("status"))
        self.assertTrue(said["url"].startswith(self.dev.endpoints["dashboard"] + "/#/incidents/"))
        page = "incidents/" + said["url"].rpartition("/")[2]
        self.assertEqual(self.api(page)["origin"], said["origin"])

        self.dev.stop()
        self.launch()
        wait_until("it goes on after the restart", lambda: any(
            alert["labels"].get("problem") == "service/web" for alert in self.api("overview")["alerts"]))
        self.assertEqual(self.api(page)["origin"], said["origin"])
        # The instances have other ports now, so the fault is gone.
        wait_until("its end", lambda: self.heard("resolved", service="web"))
        self.assertEqual(len(self.heard(service="web")), 1)
        self.assertIn("until", self.api(page))

    def test_a_route_that_is_far_slower_than_before_is_sent_with_its_doubt(self):
        self.launch()
        self.keep_asking()
        query = "v1/query?query=sum(traces_spanmetrics_calls_total%7Bspan_name=%22GET%20/work%22%7D)%3E50"
        wait_until("a past", lambda: self.api(query)["data"]["result"])
        (self.folder / "slow").touch()
        [alert] = wait_until("the message", lambda: self.heard(service="web"))
        self.assertRegex(alert["annotations"]["summary"], r"^GET /work takes [\d.]+ m?s instead of [\d.]+ ms for")
        self.assertTrue(alert["annotations"].get("doubt"), alert)

    def test_a_problem_can_be_silenced_and_no_generated_rule_repeats_it(self):
        self.launch(evaluation_interval="200ms", generated_rules={"down_for": "5s"},
                    route={"group_wait": "1s", "group_interval": "1s"})
        wait_until("it is scraped", lambda: self.api("v1/query?query=up%7Bjob=%22hello%22%7D==1")["data"]["result"])
        self.ctl("silences", "add", "service=hello", "alertname=Problem", "--comment", "planned", "--author", "test")
        self.ctl("stop", "hello")
        wait_until("the silence", lambda: "silenced: problem=service/down/hello" in self.ctl("status"))
        wait_until("the rule is inhibited", lambda: [one["state"] for one in self.api("alerts?service=hello")["alerts"]
                                                     if one["name"] == "ServiceDown"] == ["inhibited"])
        self.assertEqual(self.heard(service="hello"), [])
        self.ctl("silences", "expire", self.api("silences")[0]["id"])
        wait_until("the message", lambda: self.heard(service="hello"))
        self.ctl("start", "hello")
        wait_until("its end", lambda: self.heard("resolved", service="hello"))
        self.assertEqual([alert["annotations"]["summary"] for alert in self.heard(service="hello")],
                         ["hello is stopped"])
        self.dev.request("POST", "/api/v2/alerts", [{"labels": {"alertname": "Own"}}], to="trace_query")
        [own] = wait_until("an alert of the user's", lambda: self.heard(alertname="Own"))
        self.assertEqual(own["annotations"]["url"], f"{self.dev.endpoints['dashboard']}/#/alerts/{own['fingerprint']}")

    def test_a_worker_that_finishes_no_more_tasks_is_sent(self):
        def export(service, kind):
            span = {"traceId": secrets.token_hex(16), "spanId": secrets.token_hex(8), "kind": kind, "name": "sms",
                    "startTimeUnixNano": time.time_ns(), "endTimeUnixNano": time.time_ns(),
                    "attributes": attributes({"messaging.destination": "celery"})}
            spans = {"resource": {"attributes": attributes({"service.name": service})},
                     "scopeSpans": [{"spans": [span]}]}
            return self.dev.request("POST", "/v1/traces", {"resourceSpans": [spans]}, to="otlp_http").status == 200

        self.launch()
        self.assertTrue(all(export("texter", "SPAN_KIND_CONSUMER") for _ in range(10)))
        [alert] = wait_until("the message", lambda: export("web", "SPAN_KIND_PRODUCER")
                             and self.heard(service="texter"), interval=0.2)
        self.assertEqual(alert["annotations"]["summary"], "texter has stopped handling the messages of celery")

    def test_an_ignored_problem_is_only_shown(self):
        self.launch(problems=QUICK | {"ignore": ["service/down/hello"]})
        self.ctl("stop", "hello")
        wait_until("it is shown", lambda: "hello is stopped" in self.ctl("status"))
        self.ctl("stop", "web")
        wait_until("the later problem", lambda: self.heard(service="web"))
        self.assertEqual(self.heard(service="hello"), [])

    def test_with_problems_turned_off_only_rules_are_sent(self):
        self.launch(problems={"enabled": False}, evaluation_interval="200ms", generated_rules={"down_for": "5s"},
                    route={"group_wait": "0s"})
        wait_until("it is scraped", lambda: self.api("v1/query?query=up%7Bjob=%22hello%22%7D==1")["data"]["result"])
        self.ctl("stop", "hello")
        wait_until("the rule's alert", lambda: self.heard(alertname="ServiceDown"))
        self.assertEqual(self.heard(alertname="Problem"), [])


class Readings(http.server.BaseHTTPRequestHandler):
    """The metrics of a service at its limits, under /full, and of one that is just below them."""

    def do_GET(self):
        over = int(self.path == "/full")
        self.send_response(200)
        self.end_headers()
        self.wfile.write(f"""process_open_fds {79 + over}
process_max_fds 100
skerry_memory_used_bytes {89 + over}
skerry_memory_limit_bytes 100
skerry_sql_waiting_calls {over}
skerry_pool_queued_calls{{pool="rank"}} 3
skerry_pool_busy_threads{{pool="rank"}} {1 + over}
skerry_pool_threads{{pool="rank"}} 2
skerry_queue_outbox_oldest_seconds{{queue="mail"}} {59 + over}
""".encode())

    def log_message(self, *_):
        pass


class Limits(Standalone):
    def launch(self, *targets):
        scrape = {"interval": "200ms", "targets": list(targets)}
        (self.folder / "skerry.yaml").write_text(json.dumps({"telemetry": {"metrics": {"scrape": scrape}}}))
        return self.enterContext(Running(self.folder / "skerry.yaml", EndToEnd.binaries))

    def test_what_is_about_to_run_out_is_a_problem(self):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Readings))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        dev = self.launch(*({"job": name, "url": f"http://127.0.0.1:{server.server_port}/{name}",
                             "labels": {"service": name}} for name in ("fine", "full")))

        def is_scraped():
            query = "/api/v1/query?query=count_over_time(skerry_pool_threads[30s])%3E3"
            return len(dev.request("GET", query, to="dashboard").json["data"]["result"]) == 2

        wait_until("both are scraped", is_scraped)
        problems = dev.request("GET", "/api/overview", to="dashboard").json["problems"]
        self.assertEqual({one["id"] for one in problems if one["service"]},
                         {"service/descriptors/full", "service/memory/full", "service/connections/full",
                          "service/pool/full/rank", "queues/outbox/full/mail"})

    def test_the_broker_measures_the_lag_of_any_client(self):
        dev = self.launch()
        kcat = ["kcat", "-b", dev.endpoints["kafka"]]
        subprocess.run([*kcat, "-P", "-t", "scans"], input=b"1\n2\n", check=True, timeout=LIMIT_SECONDS)
        subprocess.run([*kcat, "-G", "ocr", "-e", "-q", "-X", "auto.offset.reset=earliest", "scans"], check=True,
                       timeout=LIMIT_SECONDS, stdout=subprocess.DEVNULL)
        subprocess.run([*kcat, "-P", "-t", "scans"], input=b"3\n4\n5\n", check=True, timeout=LIMIT_SECONDS)
        query = "/api/v1/query?query=kafka_consumergroup_lag_sum%7Bconsumergroup=%22ocr%22%7D==3"
        wait_until("the lag", lambda: dev.request("GET", query, to="dashboard").json["data"]["result"])


class Page(InChromium):
    def test_the_link_of_a_message_shows_the_evidence_as_text(self):
        receiver = self.enterContext(MockReceiver())
        team = {"name": "team", "webhook_configs": [{"url": receiver.url + "/hook"}]}
        self.start({"telemetry": {"alerts": {"receivers": [team], "problems": QUICK}}})
        wait_until("the message", lambda: export_calls(self.dev, ["till", "bank"], "POST /pay", error=MARKUP)
                   and receiver.at("/hook"), interval=0.2)
        first = self.open()
        first.wait_for_text("Origin: bank · only victims: till · reported", "main")
        page = self.open(receiver.at("/hook")[0].json["alerts"][0]["annotations"]["url"].split("/", 3)[3])
        page.wait_for_text("POST /pay in bank: " + MARKUP, "main")
        page.wait_for("the origin on the map", lambda: "origin" in "".join(
            page.texts('.map-node[data-id="service/bank"]')).lower())
        self.assertEqual(page.count(".injected"), 0)
        self.assertIn("Silence", page.texts("button"))
        self.assert_usable(page, "incident")
        self.assertEqual(page.problems + first.problems, [])


class Separate(Alerting):
    def test_a_collector_misses_its_dashboard_and_then_sends_what_that_finds(self):
        collector = self.collector(receivers=self.webhook(), external_labels={"site": "eu"},
                                   problems={"enabled": True, "for": "1s", "interval": "100ms"})
        self.assertEqual(self.receiver.wait("/hook").json["commonLabels"]["alertname"], "ProblemsUnwatched")
        # The receiver speaks no gRPC, so the registry cannot be read.
        dashboard = self.start(binary("skerry"), "dashboard", "--listen", "127.0.0.1:0", "--collector", collector.url,
                               "--etcd", self.receiver.url)
        url = dashboard.wait_for(r"dashboard (http://127\.0\.0\.1:\d+)")[1]
        [alert] = wait_until("the problem", lambda: [post.json["alerts"][0] for post in self.receiver.at("/hook")
                                                     if post.json["commonLabels"]["alertname"] == "Problem"])
        self.assertEqual((alert["annotations"]["origin"], alert["labels"]["site"]), ("the registry", "eu"))
        self.assertTrue(request(url, "GET", "/api/incidents").json["sending"])
        self.assertTrue(alert["generatorURL"].startswith(url))


if __name__ == "__main__":
    main()
