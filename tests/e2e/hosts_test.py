# SPDX-License-Identifier: Apache-2.0
"""What the hosts of one system share, and what they do when one fails."""

import json
import os
import secrets
import signal
import subprocess

from console import ctl
from running import LIMIT_SECONDS, EndToEnd, Running, etcdctl, free_address, main, request, wait_until
from several_hosts import AT_ONCE, RELAY, TOKEN, VARIABLES, WEB, SeveralHosts, from_elsewhere
from standalone import binary, environment

PUBLISHING = {"routes": [{"path": "/notes", "publish": {"topic": "notes", "type": "note"}}]}


class Hosts(SeveralHosts):
    def test_calls_stay_on_their_host_until_it_has_no_instance(self):
        a, b = self.two()
        for one in (a, b):
            own = {str(pid).encode() for pid in one.pids("relay").values()}
            self.assertEqual({one.request("GET", "/api/ask").body for _ in range(20)}, own)
            self.assertEqual({one.request("GET", "/web").json["pid"] for _ in range(20)}, {*one.pids("web").values()})
        self.assertIn("only the host a", a.ctl("stop", "web"))
        self.assertIn(a.request("GET", "/web").json["pid"], b.pids("web").values())
        self.assertRegex(b.ctl("ps"), r"(?s)\na +web +stopped.*\nb +web +ready")
        self.assertRegex(b.ctl("hosts"),
                         r"\na +127.0.0.2 +up .* sends the alerts\nb +127.0.0.3 +up +2/2 .* this host\n")

    def test_each_host_has_the_traces_and_the_logs_of_all(self):
        a, b = self.two()
        a.ctl("stop", "relay")
        trace = a.request("GET", "/api/ask").headers["x-trace-id"]
        b.request("POST", "/web", "only on b")
        for one in (a, b):
            def spans(one=one):
                found = one.api(f"/api/traces/{trace}")
                return found and {process["serviceName"] for process in found["data"][0]["processes"].values()}

            wait_until("the whole trace", lambda: spans() == {"gateway", "relay"})
            wait_until("the line", lambda one=one: "got only on b" in one.ctl("logs", "web"))
            self.assertEqual(one.ctl("logs", "web").count("got only on b"), 1)

    def test_admin_listeners_ask_other_machines_for_the_token(self):
        a, b = self.two()
        listed = a.api("/api/registry/services")["services"]
        admins = {one["admin_address"] for service in listed if service["name"] == "relay"
                  for one in service["instances"]}
        self.assertEqual({address.partition(":")[0] for address in admins}, {"127.0.0.2", "127.0.0.3"})
        relay = "http://" + min(admins)
        self.assertEqual(from_elsewhere(relay, "/debug/tasks"), 401)
        self.assertEqual(from_elsewhere(relay, "/debug/tasks", authorization=f"Bearer {TOKEN}"), 200)
        self.assertEqual(from_elsewhere(relay, "/metrics"), 200)
        for path in ("/debug/tasks", "/host/report", "/%68ost/report"):
            self.assertEqual(from_elsewhere(b.endpoints["admin"], path), 401, path)
        self.assertEqual(request(b.endpoints["admin"], "POST", "/host/silences", "[]").status, 401)
        self.assertEqual(b.readiness(), 200)

    def test_one_host_sends_the_alerts_and_another_takes_over(self):
        a, b = self.two()
        (self.folder / "b/web.crash").touch()
        os.kill(*b.pids("web").values(), signal.SIGKILL)
        wait_until("the failure on b is sent", lambda: self.heard("web"))
        (self.folder / "b/web.crash").unlink()
        b.ctl("restart", "web")
        wait_until("its end is sent", lambda: self.heard("web", "resolved"), limit=3 * LIMIT_SECONDS)
        self.assertEqual(len(self.heard("web")), 1)
        self.assertIn("on b", self.heard("web")[0]["annotations"]["summary"])

        a.kill()
        wait_until("the loss is sent", lambda: self.heard("The host a"))
        self.assertIn("--forget a", b.wait_for_problem("The host a is lost")["cause"])
        self.assertEqual(b.request("GET", "/api/ask").status, 200)
        self.assertIn("is running", b.ctl("hosts", "--forget", "b", code=1))
        self.assertNotIn("127.0.0.2", b.ctl("hosts", "--forget", "a"))
        wait_until("the end is sent", lambda: self.heard("The host a", "resolved"), limit=3 * LIMIT_SECONDS)
        again = self.host("a")
        self.assertIn("skerry had been killed", again.output())
        self.assertRegex(again.ctl("hosts"), r"\nb .* sends the alerts")

    def test_the_next_host_sends_while_the_first_cannot_reach_the_receiver(self):
        broken = json.loads(json.dumps(self.project["telemetry"]).replace("/hook", "/gone"))
        self.receiver.responses["/gone"] = [(404, "no such hook")] * 10_000
        a, _ = self.host("a", telemetry=broken), self.host("b")
        (self.folder / "a/web.sick").touch()
        wait_until("b sends it", lambda: self.heard("web"))
        self.assertIn("of the receiver team", a.wait_for_problem("Problems do not reach the receivers")["cause"])
        self.assertIn("maybe not delivered: problem=", a.ctl("status"))

    def test_the_next_host_sends_the_end_of_an_alert_that_only_the_lost_one_had(self):
        a, _ = self.two()
        alert = {"labels": {"alertname": "Flood"}, "annotations": {"summary": "water in the cellar"}}
        token = TOKEN[::-1]
        posted = a.request("POST", "/api/v2/alerts", [alert], {"authorization": f"Bearer {token}"}, to="trace_query")
        self.assertEqual(posted.status, 200)
        wait_until("a has recorded it", lambda: any("Flood" in one.read_text()
                                                    for one in a.data.rglob("notifications.json")))
        a.stop()
        wait_until("its end is sent", lambda: self.heard("water", "resolved"))

    def test_with_a_central_collector_logs_say_where_they_are_and_a_sleeper_can_be_scraped(self):
        self.project["platform"]["otlp"] = "http://" + free_address()
        a = self.host("a", services=[WEB | {"scale": {"min": 0, "max": 1}}, RELAY])
        self.assertIn("new lines go to platform.otlp", a.ctl("logs", "web"))
        (web,) = (one for one in a.api("/api/registry/services")["services"] if one["name"] == "web")
        for instance in web["instances"]:
            self.assertRegex(instance["admin_address"], "^127.0.0.2:")
            self.assertEqual(from_elsewhere("http://" + instance["admin_address"], "/metrics"), 200)
        self.assertTrue(web["instances"])

    def test_a_lost_host_is_no_part_of_an_open_incident_and_outlasts_the_registry(self):
        a, b = self.two()
        (self.folder / "a/web.sick").touch()
        wait_until("the failure is sent", lambda: self.heard("web"))
        b.kill()
        wait_until("the loss is sent", lambda: self.heard("The host b"))
        self.etcd.close()
        self.server("etcd", "--data", "empty", listen=self.etcd.url.removeprefix("http://"))
        c = self.host("c")
        wait_until("b is still known", lambda: c.states() == {"a": "up", "b": "lost", "c": "up"})

    def test_each_host_checks_only_its_own_instances(self):
        self.project["services"] = [WEB | {"check": "http:/health"}, RELAY]
        _, b = self.two()
        (self.folder / "b/web.sick").touch()
        wait_until("b finds it", lambda: "/health failed" in etcdctl(self.etcd.url, "get", "--prefix", "/skerry/"))
        locks = etcdctl(self.etcd.url, "get", "--prefix", "--keys-only", "/skerry/health/public/checker").split()
        self.assertEqual([key.split("/")[4] for key in locks], ["checker-skerry-host:a", "checker-skerry-host:b"])
        self.assertIn("unhealthy", b.output())

    def test_a_silence_holds_on_every_host_also_on_one_that_joins_later(self):
        a, b = self.two()
        b.ctl("silences", "add", "service=web", "--comment", "planned work")
        c = self.host("c")
        for one in (a, c):
            wait_until("the silence", lambda one=one: "planned work" in one.ctl("silences", "list"))
        c.ctl("silences", "expire", json.loads(c.ctl("silences", "list", "--json"))[0]["id"])
        for one in (a, b):
            wait_until("its end", lambda one=one: "planned work" not in one.ctl("silences", "list"))

    def test_differences_are_problems(self):
        a = self.host("a")
        b = self.host("b", services=[WEB, RELAY | {"instances": 2}])
        self.assertRegex(a.wait_for_problem("The hosts have different project files")["cause"], "a has .*; b has ")
        self.assertIn("on a (the other hosts are unchanged)", a.ctl("release", "web", "--env", "SIZE=5", *AT_ONCE))
        b.wait_for_problem("The hosts have different versions of web")
        b.ctl("release", "web", "--env", "SIZE=5", *AT_ONCE)
        wait_until("they agree", lambda: "versions of web" not in json.dumps(a.api("/api/overview")["problems"]))
        b.stop()
        a.wait_for_problem("The host b is stopped")

    def test_hosts_with_their_own_authorities_or_tokens_say_so(self):
        self.project["platform"]["mtls"] = True
        self.project |= {"services": [RELAY], "gateway": {"routes": [{"path_prefix": "/api", "service": "relay"}]}}
        a, _ = self.two()
        a.wait_for_problem("The hosts have different certificate authorities")
        stranger = self.prepare("c")
        stranger.environment["SKERRY_SERVICE_TOKEN"] = secrets.token_hex(16)
        self.enterContext(stranger)
        self.assertIn("another SKERRY_SERVICE_TOKEN", a.wait_for_problem("The host c does not answer")["cause"])

    def test_one_host_at_a_time_releases_a_service(self):
        a, b = self.two()
        waiting = self.start(binary("skerry"), "ctl", "release", "web", "--env", "SIZE=5", "--manual", *AT_ONCE,
                             "--data", str(a.data), **VARIABLES)
        waiting.wait_for("promote")
        self.assertIn("the host a has the lock", b.ctl("release", "web", "--env", "SIZE=5", *AT_ONCE, code=1))
        a.ctl("promote", "web")
        self.assertEqual(waiting.wait(), 0)
        b.ctl("release", "web", "--env", "SIZE=5", *AT_ONCE)

    def test_a_command_with_once_runs_on_one_host_at_a_time(self):
        script = "echo in >>../turns; until test -e ../go; do sleep 0.05; done; echo out >>../turns"
        self.project["services"].append({"name": "migrate", "command": script, "once": True})
        a, b = self.prepare("a"), self.prepare("b")
        for one in (a, b):
            self.addCleanup(one.start().__exit__)
            wait_until("the first runs", (self.folder / "turns").exists)
        b.process.wait_for("waits for its turn: the host a has the lock")
        self.etcd.close()
        b.process.wait_for("waits for its turn: this host has no contact")
        self.server("etcd", "--data", "etcd", listen=self.etcd.url.removeprefix("http://"))
        b.process.wait_for("(?s)has no contact.*the host a has the lock")
        (self.folder / "go").touch()
        for one in (a, b):
            one.wait_for_line("ready")
        self.assertEqual((self.folder / "turns").read_text().split(), ["in", "out", "in", "out"])

    def test_hosts_without_an_address_take_the_locks_and_miss_each_other(self):
        script = "echo in >>../turns; until test -e ../go; do sleep 0.05; done; echo out >>../turns"
        self.project["services"].append({"name": "migrate", "command": script, "once": True})
        a, b = self.without_address("a"), self.without_address("b")
        for one in (a, b):
            self.addCleanup(one.start().__exit__)
            wait_until("the first runs", (self.folder / "turns").exists)
        b.process.wait_for(r"waits for its turn: the host \S+ has the lock")
        (self.folder / "go").touch()
        for one in (a, b):
            one.wait_until_ready()
        self.assertEqual((self.folder / "turns").read_text().split(), ["in", "out", "in", "out"])

        name = next(host["name"] for host in b.api("/api/hosts")["hosts"] if host["is_this"])
        b.kill()
        a.wait_for_problem(f"The host {name} is lost")
        with self.without_address("b") as again:
            wait_until("it is back", lambda: a.states()[name] == "up")
            self.assertEqual(again.stop(), 0)
        wait_until("it is forgotten", lambda: name not in a.states())

    def test_a_host_that_lacks_its_address_is_reported_and_keeps_no_alerts_back(self):
        with self.without_address("a") as eldest:
            wait_until("it has joined", lambda: etcdctl(self.etcd.url, "get", "--prefix", "/skerry/hosts/live").strip())
            b = self.host("b")
            name = next(host["name"] for host in eldest.api("/api/hosts")["hosts"] if host["is_this"])
            for one in (eldest, b):
                one.wait_for_problem(f"The host {name} runs without --host-address")
            wait_until("both send", lambda: [one["sends_alerts"] for one in b.api("/api/hosts")["hosts"]] == [True] * 2)

    def test_a_host_that_comes_back_to_a_taken_lock_says_so(self):
        a, b = self.two()
        release = ("ctl", "release", "web", "--env", "SIZE=5", "--manual", *AT_ONCE, "--data")
        self.start(binary("skerry"), *release, str(a.data), **VARIABLES).wait_for("promote")
        a.process.send_signal(signal.SIGSTOP)
        try:
            wait_until("a is lost", lambda: b.states()["a"] == "lost")
            self.start(binary("skerry"), *release, str(b.data), **VARIABLES).wait_for("promote")
        finally:
            a.process.send_signal(signal.SIGCONT)
        wait_until("a says so", lambda: "without its lock" in json.dumps(a.api("/api/overview")["problems"]),
                   interval=0.3, details=lambda: a.output()[-3000:])

    def test_readiness_ends_before_the_gateway_and_outlasts_the_registry(self):
        a, b = self.host("a", "--drain-delay", "1h"), self.host("b")
        wait_until("both are up", lambda: b.states() == {"a": "up", "b": "up"})
        self.etcd.close()
        b.wait_for_problem("The host b cannot join the others")
        self.assertEqual(b.readiness(), 200)
        self.assertTrue(all(one.api("/api/hosts")["hosts"][i]["sends_alerts"] for i, one in enumerate((a, b))))
        a.process.send_signal(signal.SIGTERM)
        wait_until("a is not ready", lambda: a.readiness() == 503)
        self.assertEqual(a.request("GET", "/web").status, 200)
        a.kill()
        wait_until("b, all alone, is not ready", lambda: b.readiness() == 503)
        b.wait_for_problem("The host b reaches neither the registry nor another host")
        self.assertNotIn("The host a does not answer", b.ctl("status"))

    def test_an_upgrade_keeps_the_host_in_its_place(self):
        a, b = self.two()
        before = a.pids("relay")
        a.ctl("upgrade")
        wait_until("both are up", lambda: b.states() == {"a": "up", "b": "up"} and a.readiness() == 200)
        self.assertEqual(a.pids("relay"), before)
        self.assertEqual(a.request("GET", "/api/ask").status, 200)
        self.assertNotIn("had been killed", a.output())

    def test_a_name_that_is_taken_is_refused(self):
        self.host("a")
        twin = self.prepare("b", "--host-name", "a").start()
        self.addCleanup(twin.kill)
        self.assertEqual(twin.process.wait(LIMIT_SECONDS), 1)
        self.assertIn("the host at 127.0.0.2 has the name a too", twin.output())

    def test_what_cannot_be_shared_is_refused(self):
        def refusal(address="127.0.0.2", variables=VARIABLES, **changes):
            path = self.prepare("a", **changes).project
            kept = {name: value for name, value in environment(**variables).items() if value != "none"}
            done = subprocess.run([binary("skerry"), "run", path, "--ports", "auto", "--host-address", address],
                                  env=kept, text=True, capture_output=True, timeout=LIMIT_SECONDS, check=False)
            self.assertNotEqual(done.returncode, 0)
            return done.stdout + done.stderr

        shared = self.project["platform"]
        self.assertIn("its own registry", refusal(platform={"kafka": shared["kafka"]}))
        no_broker = {"etcd": shared["etcd"]}
        trigger = {"name": "notes", "topic": "notes", "service": "web"}
        for use, events in (("a trigger reads notes", {"triggers": [trigger]}),
                            ("a route", {"gateway": PUBLISHING})):
            self.assertRegex(refusal(platform=no_broker, **events), use + ".* its own event broker")
        self.assertIn("a common secret", refusal("192.0.2.1", variables={}))
        self.assertIn("expected the IP address", refusal("0.0.0.0"))
        self.assertIn("is loopback", refusal(platform=shared | {"etcd": "http://etcd.invalid:2379"}))
        self.assertIn("relay has slots", refusal(services=[WEB, RELAY | {"slots": 2}]))
        # A program shows only when it runs what it uses.
        for name, platform, cause in (("mailer", no_broker, "its own event broker"),
                                      ("todo", shared, "its own SQLite database")):
            host = self.prepare("b" if name == "todo" else "c", platform=platform, gateway={"routes": []},
                                services=[{"name": name, "program": name}]).start()
            self.addCleanup(host.__exit__)
            host.process.wait_for(f"(?s){name}-1 failed to start.*{cause}.*running without {name}-1")
            self.assertEqual(host.stop(), 0)

    def test_hosts_without_events_need_no_broker_and_a_first_topic_is_refused(self):
        shared = self.project["platform"]
        self.project["platform"] = {"etcd": shared["etcd"]}
        a, b = self.two()
        a.ctl("stop", "web")
        self.assertIn(a.request("GET", "/web").json["pid"], b.pids("web").values())
        ctl("dlq", "list", "--data", str(a.data), SKERRY_KAFKA="", **VARIABLES)
        self.assertNotIn("broker", json.dumps(a.api("/api/overview")["problems"]))
        kcat = ["kcat", "-b", a.endpoints["kafka"], "-X", "security.protocol=sasl_plaintext", "-X",
                "sasl.mechanism=SCRAM-SHA-256", "-X", "sasl.username=skerry", "-X", f"sasl.password={TOKEN}"]
        for words in (["-P", "-t", "written"], ["-C", "-e", "-t", "read"]):
            done = subprocess.run(kcat + words, input="x", text=True, capture_output=True, timeout=LIMIT_SECONDS,
                                  check=False)
            self.assertIn("Policy violation", done.stderr)
        self.assertIn("set platform.kafka", a.wait_for_problem("The broker refuses the topics read, written")["cause"])
        wait_until("it is sent", lambda: self.heard("The broker refuses"))
        a.stop()
        self.assertEqual(self.host("a", platform=shared, gateway=PUBLISHING).request("POST", "/notes", {}).status, 202)

    def test_a_host_does_not_hide_the_topics_of_its_own_broker(self):
        self.project |= {"platform": {"etcd": self.project["platform"]["etcd"]}, "gateway": PUBLISHING}
        with self.without_address("a") as alone:
            self.assertEqual(alone.request("POST", "/notes", {}).status, 202)
        host = self.prepare("a", gateway={}).start()
        self.addCleanup(host.kill)
        self.assertEqual(host.process.wait(LIMIT_SECONDS), 1)
        self.assertIn("move this broker's topics there with skerry migrate", host.output())

    def test_a_sidecar_says_why_it_cannot_publish_on_such_a_host(self):
        post = ("curl -s -d {} $SKERRY_SIDECAR_URL/publish/notes?type=note; echo; "
                "exec python3 -m http.server --bind 127.0.0.1 $PORT")
        a = self.host("a", platform={"etcd": self.project["platform"]["etcd"]}, gateway={},
                      services=[{"name": "web", "command": post, "sidecar": True}])
        wait_until("the reason", lambda: "set platform.kafka" in a.output(), details=a.output)

    def test_a_trial_on_loopback_needs_no_secret_and_a_command_gets_host(self):
        server = {"name": "files", "command": "exec python3 -m http.server --bind ${HOST:-127.0.0.1} $PORT"}
        project = self.prepare("a", services=[server], gateway={"routes": [{"path_prefix": "/", "service": "files"}]})
        with Running(project.project, EndToEnd.binaries, project.options, project.data, {}, "run") as a:
            self.assertEqual(a.request("GET", "/app.py").status, 200)
            self.assertIn("the hosts need a common secret", a.output())

    def test_a_release_names_the_instances_of_a_stranger_in_the_same_registry(self):
        project = self.prepare("a", services=[RELAY], gateway={"routes": []}).project
        with Running(project, EndToEnd.binaries) as own, Running(project, EndToEnd.binaries) as other:
            said = ctl("release", "relay", "--env", "SIZE=5", *AT_ONCE, "--data", str(own.data))
            self.assertIn(f"another supervisor runs {next(iter(other.pids('relay')))}, which", said)

    def test_a_single_host_says_that_it_is_one(self):
        with Running(self.prepare("a").project, EndToEnd.binaries) as dev:
            self.assertIn("this system has one host", ctl("hosts", "--data", str(dev.data), code=1))


if __name__ == "__main__":
    main()
