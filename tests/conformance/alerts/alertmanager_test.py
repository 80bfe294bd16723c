# SPDX-License-Identifier: Apache-2.0
"""Skerry's alerts in Debian's Alertmanager, and its amtool against Skerry's API."""

import datetime
import json
import shutil
import subprocess
import sys
from typing import Any

import running
import standalone
from alerting import QUICK_ROUTE, Alerting
from running import wait_until

RULES = {"groups": [{"name": "g", "rules": [{"alert": "Always", "expr": "vector(1)", "labels": {"service": "order"},
                                             "annotations": {"summary": "value {{ $value }}"}}]}]}
MESSAGES = [
    "{{ .Receiver }} {{ .Status | toUpper }} {{ .Alerts.Firing | len }} {{ len .Alerts.Resolved }}",
    '{{ .GroupLabels.SortedPairs.Values | join " " }} {{ .CommonLabels.Names }} {{ .CommonAnnotations.Values }}',
    "{{ with .CommonLabels.Remove .GroupLabels.Names }}{{ .Values }}{{ else }}none{{ end }}",
    "{{ range .CommonLabels.SortedPairs }}{{ .Name }}={{ .Value | title }};{{ end }}",
    '{{ (.CommonLabels.Remove (stringSlice "a" "b")).SortedPairs.Names }} {{ .CommonLabels }}',
    '[{{ .CommonLabels.missing }}] {{ index .CommonLabels "a" }} {{ .CommonLabels.SortedPairs }}',
    '{{ .CommonAnnotations.summary | reReplaceAll "(d)isk" "${1}rive" }} {{ match "^the" .CommonAnnotations.summary }}',
    "{{ range $i, $a := .Alerts }}{{ $i }} {{ $a.Status }} {{ $a.Fingerprint }} {{ $a.GeneratorURL }}{{ end }}",
    "{{ range .Alerts }}{{ .StartsAt }} {{ .EndsAt }} {{ .EndsAt.IsZero }}{{ end }}",
    '{{ range .Alerts }}{{ (.StartsAt.Add 28800e9).Format "2006-01-02 15:04:05" }}{{ end }}',
    '{{ range .Alerts }}{{ .StartsAt.UTC.Format "Monday January Jan _2 3:4:5 03PM pm 06 MST Z07:00 -0700" }}{{ end }}',
    '{{ range .Alerts }}{{ .StartsAt.Format "05.000 05.999999 05,00 2006.01.02 1/2" }} {{ .StartsAt.Unix }}{{ end }}',
    "{{ range .Alerts }}{{ $d := (.StartsAt.Add 5430e9).Sub .StartsAt }}{{ $d }} {{ $d.Minutes }}{{ end }}",
    '{{ define "x" }}{{ if gt (len .) 0 }}{{ (index . 0).Labels.a }}{{ end }}{{ end }}{{ template "x" .Alerts }}',
]


def intervals_around(now: datetime.datetime) -> list[dict[str, Any]]:
    """Some hold and some do not, whatever the time."""
    days = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"]
    morning, evening = [{"start_time": "00:00", "end_time": "12:00"}], [{"start_time": "12:00", "end_time": "24:00"}]
    return [{"times": morning}, {"times": evening}, {"times": morning, "location": "Asia/Tokyo"},
            {"times": evening, "location": "America/New_York"}, {"weekdays": [days[now.weekday()]]},
            {"weekdays": [days[now.weekday()]], "location": "Pacific/Kiritimati"}, {"weekdays": ["sunday:tuesday"]},
            {"days_of_month": ["1:15"]}, {"days_of_month": ["-15:-1"]}, {"months": ["january:june"]},
            {"months": ["7:12"], "years": [str(now.year)]}, {"years": ["2000:2001"]}]


class Alertmanager(Alerting):
    def notify_both(self, settings: Any) -> None:
        """Posts one alert to each. `settings` makes the configuration for a URL of the receiver."""
        (port,) = running.free_ports(1)
        config = self.folder / "alertmanager.yaml"
        config.write_text(json.dumps(settings(self.receiver.url + "/real")))
        self.start("prometheus-alertmanager", f"--config.file={config}", f"--storage.path={self.folder / 'am'}",
                   f"--web.listen-address=127.0.0.1:{port}", "--cluster.listen-address=").wait_for_port(port)
        ours = json.loads(json.dumps(settings(self.receiver.url + "/ours")).replace("${", "$${"))
        for url in (f"http://127.0.0.1:{port}", self.collector(**ours).url):
            self.post_alerts(url, {"labels": {"alertname": "Full", "a": "one", "z": "two"},
                                   "annotations": {"summary": "the disk"}, "startsAt": "2026-02-03T04:05:06.780Z",
                                   "generatorURL": "http://source.test/"})

    def test_both_expand_message_templates_alike(self) -> None:
        self.notify_both(lambda url: {
            "route": QUICK_ROUTE | {"receiver": "team", "group_by": ["alertname"], "group_interval": "1h"},
            "receivers": [{"name": "team", "slack_configs": [
                {"api_url": f"{url}{i}", "channel": "c", "text": text} for i, text in enumerate(MESSAGES)]}]})
        for i, text in enumerate(MESSAGES):
            with self.subTest(text):
                self.assertEqual(*(self.receiver.wait(f"/{who}{i}").json["attachments"][0]["text"]
                                   for who in ("ours", "real")))

    def test_both_mute_the_same_routes(self) -> None:
        intervals = intervals_around(datetime.datetime.now(datetime.UTC))
        routes = [(f"{kind}{i}", kind, str(i)) for i in range(len(intervals)) for kind in ("mute", "active")]
        self.notify_both(lambda url: {
            "time_intervals": [{"name": str(i), "time_intervals": [one]} for i, one in enumerate(intervals)],
            "route": QUICK_ROUTE | {"receiver": "mute0", "routes": [
                {"receiver": name, f"{kind}_time_intervals": [interval], "continue": True}
                for name, kind, interval in routes]},
            "receivers": [{"name": name, "webhook_configs": [{"url": url}]} for name, _, _ in routes]})
        # Of the two routes of an interval, one notifies.
        for who in ("/ours", "/real"):
            self.receiver.wait(who, len(intervals))
        self.assertEqual(*({post.json["receiver"] for post in self.receiver.at(who)} for who in ("/ours", "/real")))

    def test_both_send_the_same_webhook_after_the_alertmanager_was_down(self) -> None:
        (port,) = running.free_ports(1)
        url = f"http://127.0.0.1:{port}"
        rules = self.folder / "a.rules"
        rules.write_text(json.dumps(RULES))
        collector = self.collector(rule_files=["*.rules"], receivers=self.webhook(), alertmanagers=[{"url": url}])
        collector.wait_for("cannot send alerts to an Alertmanager")
        config = self.folder / "alertmanager.yaml"
        config.write_text(json.dumps({
            "route": QUICK_ROUTE | {"receiver": "team", "group_by": ["alertname", "service"]},
            "receivers": [{"name": "team", "webhook_configs": [{"url": self.receiver.url + "/real"}]}]}))
        self.start("prometheus-alertmanager", f"--config.file={config}", f"--storage.path={self.folder / 'am'}",
                   f"--web.listen-address=127.0.0.1:{port}", "--cluster.listen-address=")
        self.assert_same_webhook(1, "firing")
        rules.unlink()
        self.assert_same_webhook(2, "resolved")

    def assert_same_webhook(self, number: int, status: str) -> None:
        ours, theirs = (self.receiver.wait(path, number).json for path in ("/hook", "/real"))
        for body in (ours, theirs):
            del body["externalURL"]
            for alert in body["alerts"]:
                alert.pop("context", None)
                for key in ("startsAt", "endsAt"):
                    # Go leaves out the zeros at the end of a fraction.
                    seconds, _, fraction = alert[key].removesuffix("Z").partition(".")
                    alert[key] = (seconds, fraction.rstrip("0"))
        self.assertEqual(ours, theirs)
        self.assertEqual(ours["status"], status)

    def test_amtool_manages_alerts_and_silences(self) -> None:
        collector = self.collector(receivers=self.webhook())

        def amtool(*words: str, text: str = "") -> str:
            done = subprocess.run(["amtool", f"--alertmanager.url={collector.url}", *words], input=text, text=True,
                                  capture_output=True, check=False, timeout=running.LIMIT_SECONDS,
                                  env=standalone.environment(HOME=str(self.folder)))
            self.assertEqual((done.returncode, done.stderr), (0, ""), words)
            return done.stdout.strip()

        amtool("alert", "add", "DiskFull", "service=order", "--annotation=summary=full")
        self.assertRegex(amtool("alert", "query", "service=order"), "DiskFull .* full +active")
        silence = amtool("silence", "add", "DiskFull", "service=~ord.*", "site!=eu", "-a", "ada", "-c", "new disk")
        self.assertEqual(amtool("silence", "query", "-q", "alertname=DiskFull"), silence)
        self.assertEqual(amtool("silence", "query", "-q", "alertname=Other"), "")
        self.assertNotIn("DiskFull", amtool("alert", "query"))
        self.assertRegex(amtool("alert", "query", "--silenced"), "DiskFull .* suppressed")
        self.assertIn(silence, amtool("silence", "update", silence, "--duration=3h"))
        exported = amtool("silence", "query", "-o", "json")
        self.assertEqual(len(json.loads(exported)[0]["matchers"]), 3)
        amtool("silence", "expire", silence)
        self.assertEqual(amtool("silence", "query", "-q", "--expired"), silence)
        self.assertNotIn(amtool("silence", "import", text=exported), ("", silence))
        self.assertIn("team", amtool("config", "show"))
        (group,) = wait_until("a group", lambda: collector.get("/api/v2/alerts/groups").json)
        self.assertEqual((group["labels"]["service"], group["receiver"]), ("order", {"name": "team"}))


if __name__ == "__main__":
    if not (shutil.which("prometheus-alertmanager") and shutil.which("amtool")):
        print("skipped: Alertmanager is missing; ./dev conformance installs it")
        sys.exit(running.SKIPPED)
    running.main()
