# SPDX-License-Identifier: Apache-2.0
"""Rule files, receivers and silences in a standalone collector. Every receiver is a local mock."""

import base64
import hmac
import json
import time
from typing import Any

import running
from alerting import QUICK_ROUTE, Alerting, skerry
from log_collector import Collector
from running import wait_until
from standalone import Program

ALERT = {"labels": {"alertname": "DiskFull", "service": "order", "severity": "warning"},
         "annotations": {"summary": "the disk of order is full"}}
RULES = """groups:
  - name: checks
    rules:
      - record: answer
        expr: 42
      - alert: {name}
        expr: answer > 1
        for: {pending}
        annotations: {{summary: "it is {{{{ $value }}}}"}}
"""


def signature(key: str, text: str) -> str:
    return base64.b64encode(hmac.digest(key.encode(), text.encode(), "sha256")).decode()


class Receivers(Alerting):
    def test_each_receiver_gets_its_format_and_signature(self) -> None:
        url = self.receiver.url
        collector = self.collector(receivers=[{
            "name": "team",
            "webhook_configs": [{"url": url + "/hook", "http_config": {"authorization": {"credentials": "t0"}}}],
            "slack_configs": [{"api_url": url + "/slack", "channel": "#ops"}],
            "pagerduty_configs": [{"url": url + "/pager", "routing_key": "key"}],
            "dingtalk_configs": [{"url": url + "/ding?access_token=t1", "secret": "SEC1", "mention": ["138", "all"]}],
            "feishu_configs": [{"url": url + "/feishu", "secret": "SEC2"}],
            "wecom_configs": [{"url": url + "/wecom?key=t2"}]}])
        self.post_alerts(collector.url, ALERT)
        title, summary = "[FIRING:1] DiskFull order", ALERT["annotations"]["summary"]

        hook = self.receiver.wait("/hook")
        self.assertEqual(hook.headers["authorization"], "Bearer t0")
        self.assertEqual((hook.json["version"], hook.json["commonLabels"]), ("4", ALERT["labels"]))
        slack = self.receiver.wait("/slack").json
        self.assertEqual((slack["channel"], slack["text"]), ("#ops", title))
        self.assertIn(summary, slack["attachments"][0]["text"])
        pager = self.receiver.wait("/pager").json
        self.assertEqual((pager["routing_key"], pager["event_action"]), ("key", "trigger"))
        self.assertEqual([pager["payload"][key] for key in ("summary", "source", "severity")],
                         [title, "order", "warning"])
        ding = self.receiver.wait("/ding")
        self.assertEqual(ding.query["access_token"], "t1")
        self.assertEqual(ding.query["sign"], signature("SEC1", ding.query["timestamp"] + "\nSEC1"))
        self.assertAlmostEqual(int(ding.query["timestamp"]) / 1000, time.time(), delta=3600)
        self.assertEqual(ding.json["at"], {"atMobiles": ["138"], "isAtAll": True})
        self.assertIn(summary, ding.json["markdown"]["text"])
        feishu = self.receiver.wait("/feishu").json
        self.assertEqual(feishu["sign"], signature(feishu["timestamp"] + "\nSEC2", ""))
        self.assertAlmostEqual(int(feishu["timestamp"]), time.time(), delta=3600)
        self.assertIn(summary, feishu["content"]["post"]["zh_cn"]["content"][0][0]["text"])
        self.assertIn(summary, self.receiver.wait("/wecom").json["markdown"]["content"])

        self.post_alerts(collector.url, ALERT | {"endsAt": hook.json["alerts"][0]["startsAt"]})
        resolved = self.receiver.wait("/pager", 2).json
        self.assertEqual((resolved["event_action"], resolved["dedup_key"]), ("resolve", pager["dedup_key"]))
        self.assertEqual(self.receiver.wait("/ding", 2).json["at"], {"atMobiles": [], "isAtAll": False})
        self.assertEqual(self.receiver.wait("/hook", 2).json["status"], "resolved")

    def test_failures_are_retried_and_logged_without_secrets(self) -> None:
        self.receiver.responses = {"/hook": [(503, "busy")],
                                   "/ding": [(200, '{"errcode":310000,"errmsg":"bad sign for private-token"}')],
                                   "/slack/private-path": [(404, "Cannot POST /slack/private-path")],
                                   "/chat.postMessage": [(200, '{"ok":false,"error":"not_in_channel"}')]}
        url = self.receiver.url
        collector = self.collector(receivers=[self.webhook()[0] | {
            "dingtalk_configs": [{"url": url + "/ding?access_token=private-token"}],
            "slack_configs": [{"api_url": url + "/slack/private-path"}, {"api_url": url + "/chat.postMessage"}]}])
        self.post_alerts(collector.url, ALERT)
        for path in ("/hook", "/slack/private-path", "/chat.postMessage"):
            self.receiver.wait(path, 2)
        collector.wait_for("Slack refused the message: not_in_channel")
        collector.wait_for("code 310000: bad sign for <secret>")
        collector.wait_for("the response was 404")
        self.assertNotIn("private-", collector.output())
        metrics = running.request(collector.admin, "GET", "/metrics").body.decode()
        self.assertIn('destination="slack[0]",outcome="failed"} 1', metrics)
        self.assertIn('destination="slack[1]",outcome="failed"} 1', metrics)
        # The bot gets its next attempt after a minute.
        self.assertNotRegex(metrics, r'destination="dingtalk\[0\]",outcome="\w+"} [1-9]')
        self.assertIn('destination="webhook[0]",outcome="failed"} 0', metrics)

    def test_secrets_follow_their_files(self) -> None:
        token, address = self.folder / "token", self.folder / "address"
        token.write_text("old\n")
        address.write_text(self.receiver.url + "/old\n")
        authorized = {"http_config": {"authorization": {"credentials": "file:token"}}}
        collector = self.collector(
            receivers=[{"name": "team", "webhook_configs": [{"url": "${file:address}"} | authorized]}],
            alertmanagers=[{"url": self.receiver.url} | authorized])
        self.post_alerts(collector.url, ALERT)
        self.assertEqual(self.receiver.wait("/old").headers["authorization"], "Bearer old")
        self.receiver.wait("/api/v2/alerts")
        token.write_text("new\n")
        address.write_text("not a URL")
        self.post_alerts(collector.url, {"labels": {"alertname": "Other"}})
        self.assertEqual(self.receiver.wait("/api/v2/alerts", 2).headers["authorization"], "Bearer new")
        collector.wait_for("a secret's file has changed")
        address.write_text(self.receiver.url + "/new\n")
        self.assertEqual(self.receiver.wait("/new").headers["authorization"], "Bearer new")

    def test_an_alert_that_ended_without_a_notification_is_notified_again_after_a_restart(self) -> None:
        hook = {"url": self.receiver.url + "/hook", "send_resolved": False}
        receivers = [{"name": "team", "webhook_configs": [hook]}]
        record = self.folder / "data/alerts/notifications.json"
        collector = self.collector(receivers=receivers)
        self.post_alerts(collector.url, ALERT)
        wait_until("the notification is recorded", record.exists)
        self.post_alerts(collector.url, ALERT | {"endsAt": self.receiver.wait("/hook").json["alerts"][0]["startsAt"]})
        wait_until("the end is recorded", lambda: record.read_text() == "[]")
        collector.close()
        collector = self.collector(receivers=receivers)
        self.assertEqual(collector.get("/api/v2/alerts").json, [])
        self.post_alerts(collector.url, ALERT)
        self.receiver.wait("/hook", 2)

    def test_a_notification_is_recorded_once_the_disk_works_again(self) -> None:
        obstacle = self.folder / "data/alerts/notifications.json.new"
        (obstacle / "content").mkdir(parents=True)
        collector = self.collector(receivers=self.webhook())
        self.post_alerts(collector.url, ALERT)
        collector.wait_for("cannot record the notifications")
        obstacle.rename(self.folder / "elsewhere")
        wait_until("the notification is recorded", obstacle.with_suffix("").exists)

    def test_an_invalid_alert_costs_only_itself(self) -> None:
        collector = self.collector()
        answer = running.request(collector.url, "POST", "/api/v2/alerts", [{"labels": {}}, ALERT, {"labels": {}}])
        self.assertEqual((answer.status, answer.json), (400, "[0].labels: an alert needs at least one label"))
        self.assertEqual([alert["labels"] for alert in collector.get("/api/v2/alerts").json], [ALERT["labels"]])

    def test_templates_word_each_kind_of_message(self) -> None:
        (self.folder / "a.tmpl").write_text(
            '{{ define "text" }}*{{ range .Alerts }}{{ .Annotations.summary }}'
            '{{ end }}*{{ end }}{{ define "slack.default.title" }}{{ .Receiver }}{{ end }}')
        url, text = self.receiver.url, {"text": '{{ template "text" . }}'}
        bots = {f"{bot}_configs": [{"url": f"{url}/{bot}", "title": "{{ .Status }}"} | text]
                for bot in ("dingtalk", "feishu", "wecom")}
        collector = self.collector(templates=["*.tmpl"], receivers=[bots | {
            "name": "team", "slack_configs": [{"api_url": url + "/slack"} | text],
            "pagerduty_configs": [{"url": url + "/pd", "routing_key": "k", "description": "{{ .Nope }}"} | text]}])
        self.post_alerts(collector.url, ALERT | {"annotations": {"summary": "<!here> [a](b)"}})
        slack, pager = self.receiver.wait("/slack").json, self.receiver.wait("/pd").json["payload"]
        self.assertEqual((slack["text"], slack["attachments"][0]["text"]), ("team", "*&lt;!here&gt; [a](b)*"))
        markdown = r"*&lt;!here&gt; \[a\]\(b)*"
        self.assertEqual(self.receiver.wait("/dingtalk").json["markdown"],
                         {"title": "firing", "text": "### firing  \n" + markdown})
        self.assertEqual(self.receiver.wait("/wecom").json["markdown"]["content"], "### firing\n" + markdown)
        self.assertEqual(self.receiver.wait("/feishu").json["content"]["post"]["zh_cn"],
                         {"title": "firing", "content": [[{"tag": "text", "text": "*<!here> [a](b)*"}]]})
        self.assertEqual(pager["custom_details"]["alerts"], "*<!here> [a](b)*")
        self.assertRegex(pager["summary"], r"^\[FIRING:1\] DiskFull order \(the template failed: .*Nope")
        collector.wait_for("a message template fails")
        project = str(self.folder / "skerry.yaml")
        self.assertEqual(skerry("check", project).returncode, 0)
        (self.folder / "a.tmpl").unlink()
        self.assertIn('slack_configs[0].text: template "text" is not defined', skerry("check", project).stderr)

    def test_a_muted_route_sends_nothing_and_the_api_says_why(self) -> None:
        times = [{"name": "always", "time_intervals": [{"weekdays": ["sunday:saturday"], "location": "+08:00"}]},
                 {"name": "never", "time_intervals": [{"years": [1999]}]}]
        routes = [{"matchers": ["alertname=Muted"], "mute_time_intervals": ["never", "always"]},
                  {"matchers": ["alertname=Inactive"], "active_time_intervals": ["never"]},
                  {"active_time_intervals": ["never", "always"], "mute_time_intervals": ["never"]}]
        collector = self.collector(receivers=self.webhook(), time_intervals=times,
                                   route=QUICK_ROUTE | {"routes": routes})
        self.post_alerts(collector.url, *({"labels": {"alertname": name}} for name in ("Muted", "Inactive", "First")))
        self.receiver.wait("/hook")
        self.post_alerts(collector.url, {"labels": {"alertname": "Second"}})
        self.receiver.wait("/hook", 2)
        self.assertEqual([post.json["groupLabels"]["alertname"] for post in self.receiver.posts], ["First", "Second"])
        self.assertEqual({alert["labels"]["alertname"]: (alert["status"]["state"], alert["status"]["mutedBy"])
                          for alert in collector.get("/api/v2/alerts").json},
                         {"Muted": ("suppressed", ["always"]), "Inactive": ("suppressed", ["never"]),
                          "First": ("active", []), "Second": ("active", [])})
        self.assertEqual(len(collector.get("/api/v2/alerts/groups?muted=false").json), 2)
        self.assertEqual([collector.get(path).status for path in ("/-/healthy", "/-/ready")], [200, 200])

    def test_without_receivers_alerts_are_logged(self) -> None:
        collector = self.collector()
        self.post_alerts(collector.url, ALERT)
        collector.wait_for(r"alert firing.*\[FIRING:1\] DiskFull order")

    def test_invalid_settings_name_the_field_and_not_the_secret(self) -> None:
        for settings, message in [
            ({"route": {"receiver": "nobody"}}, 'route.receiver: no receiver is named "nobody"'),
            ({"route": {"routes": [{"matchers": ["severity"]}]}}, "route.routes[0].matchers: invalid matcher"),
            ({"receivers": [{"name": "a", "slack_configs": [{"api_url": "private-url"}]}]}, "api_url: expected an"),
            ({"receivers": [{"name": "a", "pagerduty_configs": [{"routing_key": "private-key"}]}]}, "url: this field"),
            ({"rule_files": ["missing.yaml"]}, "missing.yaml"),
        ]:
            program = self.launch(**settings)
            self.assertNotEqual(program.wait(), 0)
            self.assertIn(message, program.output().replace('\\"', '"'))
            self.assertNotIn("private-", program.output())


class RuleFiles(Alerting):
    def groups_of_files(self, collector: Program) -> list[dict[str, Any]]:
        groups = collector.get("/api/v1/rules?type=alert").json["data"]["groups"]
        return [group for group in groups if group["file"].endswith(".rules")]

    def test_files_are_reloaded_and_an_invalid_one_is_refused(self) -> None:
        rules = self.folder / "a.rules"
        rules.write_text(RULES.format(name="First", pending="100ms"))
        collector = self.collector(rule_files=["*.rules"], receivers=self.webhook(), external_labels={"site": "eu"})
        alert = self.receiver.wait("/hook").json["alerts"][0]
        self.assertEqual(alert["labels"], {"alertname": "First", "site": "eu"})
        self.assertEqual(alert["annotations"]["summary"], "it is 42")
        source = collector.get(alert["generatorURL"].removeprefix(collector.url))
        self.assertEqual(len(source.json["data"]["result"]), 1)

        rules.write_text(RULES.format(name="Second", pending="soon"))
        warnings = wait_until("a warning", lambda: collector.get("/api/v1/rules").json.get("warnings"))
        self.assertIn("a.rules: line 8: groups[0].rules[1].for: ", warnings[0])
        self.assertIn("line 8", skerry("rules", "check", "--project", str(self.folder / "skerry.yaml")).stderr)
        (rule,) = self.groups_of_files(collector)[0]["rules"]
        self.assertEqual((rule["name"], rule["state"], rule["health"]), ("First", "firing", "ok"))

        rules.write_text(RULES.format(name="Second", pending="0s"))
        self.receiver.wait("/hook", 3)
        rules.unlink()
        self.receiver.wait("/hook", 4)
        seen = sorted((post.json["groupLabels"]["alertname"], post.json["status"]) for post in self.receiver.posts)
        self.assertEqual(seen, [(name, status) for name in ("First", "Second") for status in ("firing", "resolved")])
        wait_until("the group is gone", lambda: self.groups_of_files(collector) == [])

    def test_a_rule_on_logs_fires_records_and_resolves(self) -> None:
        errors = 'sum by (service_name) (count_over_time({level="error"} |= "declined" [1h]))'
        expression = errors + ' > 1 unless on () count_over_time({service_name="order"} |= "repaired" [1h])'
        logs = self.folder / "logs.rules"
        logs.write_text(json.dumps({"namespace": "shop", "groups": [{"name": "logs", "rules": [
            {"alert": "Declined", "expr": expression, "annotations": {"summary": "{{ $value }} times"}},
            {"record": "declined", "expr": errors}]}]}))
        (self.folder / "metrics.rules").write_text(RULES.format(name="Slow", pending="1h"))
        collector = self.collector(rule_files=["*.rules"], log_rule_files=["logs.rules"], receivers=self.webhook())
        sender = Collector(collector, "", collector.wait_for(r"and (http://\S+), query")[1], collector.url)
        sender.export("order", [{"severityNumber": 17, "body": {"stringValue": "card declined"}}] * 2)
        (alert,) = self.receiver.wait("/hook").json["alerts"]
        self.assertEqual((alert["labels"], alert["annotations"]["summary"]),
                         ({"alertname": "Declined", "service_name": "order"}, "2 times"))
        for path in (alert["generatorURL"].removeprefix(collector.url), "/api/v1/query?query=declined"):
            (series,) = wait_until(path, lambda path=path: collector.get(path).json["data"]["result"])
            self.assertEqual(series["value"][1], "2")
        groups = self.groups_of_files(collector)
        self.assertEqual([(rule["query"], rule.get("language")) for group in groups for rule in group["rules"]],
                         [(expression, "logql"), ("answer > 1", None)])
        sender.export("order", [{"body": {"stringValue": "repaired"}}])
        self.assertEqual(self.receiver.wait("/hook", 2).json["status"], "resolved")

        for words in (["--logs", str(logs)], ["--project", str(self.folder / "skerry.yaml")]):
            self.assertIn("logs.rules: 2 rules", skerry("rules", "check", *words).stdout)
        logs.write_text(json.dumps({"groups": [{"name": "g", "rules": [{"alert": "A", "expr": errors}]}]}))
        self.assertIn("log_rule_files", skerry("rules", "check", str(logs)).stderr)
        logs.write_text(json.dumps({"groups": [{"name": "g", "rules": [{"alert": "A", "expr": '{level="error"}'}]}]}))
        self.assertIn("expected a metric query", skerry("rules", "check", "--logs", str(logs)).stderr)

    def test_a_restart_keeps_for_and_does_not_notify_again(self) -> None:
        (self.folder / "a.rules").write_text(RULES.format(name="Lasting", pending="1s"))
        collector = self.collector(rule_files=["a.rules"], receivers=self.webhook())
        self.receiver.wait("/hook")
        (before,) = collector.get("/api/v1/alerts").json["data"]["alerts"]
        wait_until("the notification is recorded", (self.folder / "data/alerts/notifications.json").exists)
        self.assertEqual(collector.stop(), 0)
        collector = self.collector(rule_files=["a.rules"], receivers=self.webhook())
        (after,) = wait_until("the alert", lambda: collector.get("/api/v1/alerts").json["data"]["alerts"])
        self.assertEqual((after["state"], after["activeAt"][:19]), ("firing", before["activeAt"][:19]))
        self.post_alerts(collector.url, ALERT)
        self.assertEqual(self.receiver.wait("/hook", 2).json["groupLabels"]["alertname"], "DiskFull")


class Silences(Alerting):
    def test_a_silence_survives_a_kill_and_mutes_until_it_is_expired(self) -> None:
        collector = self.collector(receivers=self.webhook())

        def ctl(*words: str) -> str:
            done = skerry("ctl", *words, "--collector", collector.url)
            self.assertEqual(done.returncode, 0, done.stderr)
            return done.stdout

        silence = ctl("silences", "add", "service=~ord.*", "--comment", "new disk", "--author", "ada").strip()
        collector.close()
        collector = self.collector(receivers=self.webhook())
        self.assertRegex(ctl("silences"), silence + r" +active +service=~ord\.\* .* ada +new disk")
        self.post_alerts(collector.url, ALERT, {"labels": {"alertname": "Other"}})
        self.assertEqual(self.receiver.wait("/hook").json["groupLabels"], {"alertname": "Other"})
        self.assertRegex(ctl("alerts"), "firing +Other.*\nsilenced +DiskFull +warning .* the disk of order is full")
        self.assertIn("  service=order\n", ctl("alerts", "--details"))
        self.assertEqual(json.loads(ctl("alerts", "service=order", "--json"))[0]["status"]["silencedBy"], [silence])
        self.assertEqual(len(self.receiver.posts), 1)
        ctl("silences", "expire", silence)
        self.assertEqual(self.receiver.wait("/hook", 2).json["commonLabels"], ALERT["labels"])
        self.assertEqual(json.loads(ctl("silences", "--json")), [])
        self.assertEqual(len(json.loads(ctl("silences", "list", "--expired", "--json"))), 1)

    def test_a_muted_alert_reopens_the_incident_that_another_one_has_closed(self) -> None:
        pager = {"url": self.receiver.url + "/pager", "routing_key": "key"}
        collector = self.collector(receivers=[{"name": "team", "pagerduty_configs": [pager]}])
        muted, other = ({"labels": {"alertname": "DiskFull", "host": host}} for host in "ab")
        self.post_alerts(collector.url, muted, other)
        self.receiver.wait("/pager")
        body = {"matchers": [{"name": "host", "value": "a"}], "endsAt": "2999-01-01T00:00:00Z"}
        silence = running.request(collector.url, "POST", "/api/v2/silences", body).json["silenceID"]
        self.post_alerts(collector.url, other | {"endsAt": str(int(time.time()))})
        self.assertEqual(self.receiver.wait("/pager", 2).json["event_action"], "resolve")
        running.request(collector.url, "DELETE", f"/api/v2/silence/{silence}")
        self.assertEqual(self.receiver.wait("/pager", 3).json["event_action"], "trigger")

    def test_a_page_of_another_site_changes_nothing(self) -> None:
        collector = self.collector(external_url="https://alerts.test")
        body = json.dumps({"matchers": [{"name": "a", "value": "b"}], "endsAt": "2999-01-01T00:00:00Z"})
        as_json = {"content-type": "application/json"}
        for headers, status in [({}, 415), ({"content-type": "text/plain"}, 415),
                                (as_json | {"origin": "http://other.test"}, 403), (as_json | {"origin": "null"}, 403),
                                (as_json | {"origin": "http://other.test", "host": "other.test"}, 403),
                                (as_json | {"origin": collector.url}, 200),
                                (as_json | {"origin": "https://alerts.test"}, 200)]:
            self.assertEqual(running.request(collector.url, "POST", "/api/v2/silences", body, headers).status, status)
        first, _ = collector.get("/api/v2/silences").json
        answer = running.request(collector.url, "DELETE", f"/api/v2/silence/{first['id']}",
                                 headers={"origin": "http://other.test"})
        self.assertEqual(answer.status, 403)
        answer = running.request(collector.url, "POST", "/api/v2/silences", {"matchers": 1, "endsAt": "2999"})
        self.assertEqual((answer.status, answer.json), (400, "matchers: expected a list"))


if __name__ == "__main__":
    running.main()
