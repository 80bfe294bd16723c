# SPDX-License-Identifier: Apache-2.0
"""`skerry run`, changes of a running project, commands that run once, restart policies, env files and overlays."""

import contextlib
import json
import os
import pathlib
import socket
import subprocess
import sys
import urllib.parse

from projects import Project, script
from running import LIMIT_SECONDS, EndToEnd, clean_environment, free_address, is_alive, main, wait_until
from supervision import app


class Production(Project):
    def test_notifies_systemd_logs_json_and_wants_a_token(self):
        manager = self.enterContext(socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM))
        manager.bind(str(self.folder / "notify"))
        manager.settimeout(LIMIT_SECONDS)
        self.save(app("web", limits={"open_files": 99, "memory": "1GiB"}), {"name": "hello", "program": "hello"})
        address = free_address()
        self.start("run", "--listen", address, NOTIFY_SOCKET=manager.getsockname(), WATCHDOG_USEC="3000000")
        self.assertEqual(self.dev.endpoints["gateway"], "http://" + address)
        wait_until("it is ready", lambda: manager.recv(999).startswith(b"READY=1\nSTATUS=ready"))
        self.assertNotIn("NOTIFY_SOCKET", self.variables())
        self.assertRegex(pathlib.Path(f"/proc/{self.pids('web').pop()}/limits").read_text(), "open files +99 +99 ")
        self.wait_for_cause("service/limits/web", "limits.memory has no effect")

        for port, path in (("dashboard", "/api/project/apply"), ("admin", "/gateway/switch"),
                           ("trace_query", "/api/v2/silences")):
            self.assertEqual(self.dev.request("POST", path, {}, to=port).status, 401, port)
            self.assertIn(self.dev.request("POST", path, {}, self.headers, to=port).status, (200, 400, 404), port)
        self.ctl("query", "1")
        self.ctl("logs")
        # The gateway says that it has no such mechanism only to those who have the token.
        switch = {"kind": "rate_limit", "name": "none", "position": "off"}
        answer = self.dev.request("POST", "/api/gateway/switch", switch, self.headers, to="dashboard")
        self.assertEqual(answer.status, 404, answer.body)
        self.assertIn(answer.error["message"], self.ctl("gateway", "disable", "rate_limit", "none", code=1))
        self.assertEqual(manager.recv(999), b"WATCHDOG=1")
        manager.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            while manager.recv(999):
                pass
        self.assertEqual(self.dev.stop(), 0)
        wait_until("it stops", lambda: manager.recv(999).startswith(b"STOPPING=1"))
        records = [json.loads(line) for line in self.dev.lines]
        self.assertIn(("web-1", "<b>connecting</b> to the database"), [(r["source"], r["message"]) for r in records])
        self.assertIn(("hello-1", "hello"), [(r["source"], r.get("service")) for r in records])

    def test_a_backup_includes_the_database_of_an_added_service(self):
        self.save(app("web"))
        self.start("run")
        self.write("outside.db", "rows")
        self.write("extra.env", "SKERRY_DATABASE=outside.db\n")
        self.save(app("web"), script("extra", "true", once=True, env_file="extra.env"), backup={"directory": "later"})
        self.wait_for_cause("project/restart", "backup")
        subprocess.run([EndToEnd.binaries / "skerry", "backup", self.folder / "backups", "--data", self.dev.data],
                       check=True, timeout=LIMIT_SECONDS)
        self.assertEqual([path.read_text() for path in self.folder.glob("backups/**/outside.db")], ["rows"])

    def test_a_saved_file_applies_unless_it_fails_the_check(self):
        self.write("web.env", "MODE=old\nGONE=1\n")
        web = app("web", env_file="web.env")
        self.save(web, script("legacy", "exec sleep 600"))
        self.start("run")
        before, legacy = self.pids("web"), self.pids("legacy").pop()
        with self.no_request_fails("/web"):
            self.save(web | {"instanses": 2})
            self.wait_for_cause("project/refused", "did you mean instances")
            self.save(web, {"name": "extra", "program": "missing"})
            self.assertIn('"missing" was not found', self.ctl("apply", code=1))
            self.save(web, platform={"kafka": free_address()})
            self.assertIn("the platform section has changed", self.ctl("apply", code=1))
            self.write("skerry.yaml", "")
            self.assertIn("the services section is missing", self.ctl("apply", code=1))
            self.assertTrue(is_alive(legacy))

            self.save(web | {"instances": 2}, app("extra", scale={"min": 0}), telemetry={"min_free_space": "1MiB"})
            self.wait_for("web", ready=2)
            self.assertLess(before, self.pids("web"))
            wait_until("the removed service has ended", lambda: not is_alive(legacy))
            self.assertEqual(self.variables("extra")["OTEL_SERVICE_NAME"], "extra")
            self.wait_for_cause("project/restart", "telemetry")

            self.write("web.env", "")
            self.wait_for_cause("project/refused", "web.env has become empty")
            self.write("web.env", "MODE=hunter2\n")
            self.dev.process.wait_for(r"applying: replace the instances of web.*env.GONE, env.MODE\)")
            self.wait_for("web", changing=False)
        self.assertEqual((self.variables()["MODE"], self.variables().get("GONE")), ("hunter2", None))
        self.assertNotIn("hunter2", self.dev.output())
        self.assertEqual(self.dev.stop(), 0)


class SafeDefaults(Project):
    def test_a_service_gets_only_the_secrets_that_it_names(self):
        self.save(app("web"), app("extra", env=["BANK_KEY"], sidecar=True),
                  script("shell", 'printf %s "$MAIL_KEY" >key', once=True))
        self.start("run", BANK_KEY="bank", MAIL_KEY="mail", TZ="UTC")
        for name, bank in (("web", None), ("extra", "bank")):
            got = self.variables(name)
            self.assertEqual([got.get(one) for one in ("BANK_KEY", "MAIL_KEY", "TZ")], [bank, None, "UTC"], name)
        self.assertEqual((self.folder / "key").read_text(), "mail")

    def test_a_command_that_listens_on_all_addresses_is_refused_unless_the_project_says_so(self):
        everywhere = {"BIND": "0.0.0.0"}
        self.save(app("web", env=everywhere), app("moody", env=everywhere, sidecar=True),
                  app("extra", env={"HOST": "0.0.0.0"}), app("hello"))
        self.start("run")
        for name in ("web", "moody"):
            self.assertIn("listens on all addresses", json.dumps(self.wait_for(name, state="crash_loop")["exits"][0]))
            self.assertEqual(self.dev.request("GET", f"/{name}").status, 503)
        self.assertEqual([self.variables(name)["HOST"] for name in ("extra", "hello")], ["0.0.0.0", "127.0.0.1"])

    def test_so_is_one_with_any_other_such_port_that_it_does_not_list(self):
        self.write("listen.py", "import signal\nfrom os import environ\nfrom socket import create_server\n"
                                "own = 'OWN' in environ and create_server(('127.0.0.1', int(environ['PORT'])))\n"
                                "further = create_server(('0.0.0.0', int(environ.get('FURTHER', 0))))\n"
                                "signal.pause()\n")
        command = f"{sys.executable} listen.py; exit 1"
        port = free_address().rpartition(":")[2]
        self.save(script("listed", command, env={"FURTHER": port, "SKERRY_OPEN_PORTS": f"1, {port}"}),
                  {"name": "any", "command": command, "env": {"OWN": 1, "SKERRY_OPEN_PORTS": "*"}},
                  script("unchecked", command, env={"SKERRY_OPEN_PORTS": 1}), {"name": "deaf", "command": command},
                  {"name": "second", "command": command, "env": {"OWN": 1}})
        self.start("run")
        for name in ("unchecked", "deaf", "second"):
            self.assertIn("listens on all addresses at port", self.wait_for(name, state="crash_loop")["reason"])
        for name in ("listed", "any"):
            self.assertEqual(self.wait_for(name, state="ready")["exits"], [])

    def test_the_status_quotes_the_error_of_a_shell(self):
        self.save({"name": "web", "command": "exec sleep ${NOPE}"})
        self.start("run")
        self.assertRegex(self.wait_for("web", state="crash_loop")["reason"], 'after "/bin/sh: .*NOPE')

    def test_a_service_that_was_removed_during_a_stop_has_not_disappeared(self):
        sections = {"telemetry": {"metrics": {"scrape": {"interval": "1s"}}}}

        def has_series(expression):
            path = "/api/v1/query?query=" + urllib.parse.quote(expression)
            return self.dev.request("GET", path, headers=self.headers, to="trace_query").json["data"]["result"]

        self.save(app("web"), app("extra"), **sections)
        self.start("run", data=self.folder / "data")
        wait_until("it is scraped", lambda: has_series('up{service="extra"}'))
        self.assertEqual(self.dev.stop(), 0)
        self.save(app("web"), **sections)
        self.start("run", data=self.folder / "data")
        wait_until("the collector misses it", lambda: has_series('up{service="extra", instance=""} == 0'),
                   limit=2 * LIMIT_SECONDS)
        self.assertEqual([one for one in self.api("/api/overview")["problems"] if one["service"] == "extra"], [])

    def test_development_warns_of_such_a_command(self):
        self.save(app("web", env={"BIND": "0.0.0.0"}))
        self.start("dev")
        self.assertRegex(self.dev.output(), "web-1 +warning: it listens on all addresses")
        self.assertEqual(self.dev.request("GET", "/web").status, 200)

    def test_clients_cannot_post_where_events_arrive(self):
        routes = [{"path_prefix": "/web", "service": "web"}, {"path_prefix": "/extra", "service": "extra"},
                  {"path": "/publish", "publish": {"topic": "paid", "type": "Paid"}}]
        self.save(app("web", sidecar={"subscribe": "paid=/web/events"}), app("extra"), gateway={"routes": routes},
                  triggers=[{"name": "paid", "topic": "paid", "service": "extra", "path": "/extra/events"}])
        self.start("run", "--output", "text")
        self.assertEqual(self.dev.request("POST", "/publish", "real").status, 202)
        for name in ("web", "extra"):
            self.dev.process.wait_for(f"{name}-1 +got real")
            for path in ("events", "events/", "Events?a=1"):
                self.assertEqual(self.dev.request("POST", f"/{name}/{path}", "forged").status, 404, (name, path))
            self.assertEqual(self.dev.request("POST", f"/{name}/orders", "other").status, 204)
        self.assertNotIn("got forged", self.dev.output())

    def test_an_unset_variable_stops_a_shell_command(self):
        line = "echo started with $NO_SUCH_NAME; exec sleep 600"
        self.save(app("web"), {"name": "worker", "command": line, "health_check": "none"})
        self.start("run", "--output", "text")
        self.dev.process.wait_for("NO_SUCH_NAME: (parameter not set|unbound variable)")
        self.assertNotRegex(self.dev.output(), "worker-1 +started with")

    def test_production_outlasts_a_failure_of_all_services(self):
        crash = self.flag("web.crash")
        self.save(app("web"))
        self.start("run")
        self.wait_for_problem("web", "web is in a crash loop")
        crash.unlink()
        self.wait_for("web", ready=1)
        self.assertEqual(self.dev.request("GET", "/web").status, 200)


class Changes(Project):
    def test_a_running_command_finishes_before_its_new_version_starts(self):
        def save(version, *others):
            command = f"echo begin {version} >>runs; while [ -e hold ]; do sleep 0.05; done; echo end {version} >>runs"
            self.save(script("migrate", command, once=True), app("web"), *others)

        save(1, app("extra"))
        self.start("run", data=self.folder / "data")
        self.assertEqual(self.dev.data.stat().st_mode & 0o777, 0o700)
        self.write("hold", "")
        save(2, app("extra"))
        wait_until("the second run", lambda: self.runs("runs") == 3)
        save(3)
        wait_until("the third waits", lambda: "current run to end" in self.service("migrate")["reason"])
        (self.folder / "hold").unlink()
        wait_until("the third run", lambda: self.runs("runs") == 6)
        self.assertEqual((self.folder / "runs").read_text(), "".join(f"begin {n}\nend {n}\n" for n in (1, 2, 3)))
        wait_until("nothing misses the removed service",
                   lambda: self.api("/api/overview")["summary"].endswith(" healthy"))
        save(3, {"name": "new", "program": "absent"})
        self.wait_for_cause("project/refused", '"absent" was not found')

    def test_dev_only_reports_a_change_and_a_failed_migration_holds_it_back(self):
        def save(migration, mode, **entry):
            self.save(script("migrate", migration, once=True),
                      app("web", depends_on="migrate", env={"MODE": mode}, restart_order="start_first", **entry))

        save("true", "old")
        self.start("dev")
        with self.no_request_fails("/web"):
            save("exit 4", "new")
            self.dev.process.wait_for("run skerry ctl apply to run migrate again")
            self.assertIn("would replace the instances of web", self.ctl("apply", "--dry-run"))
            self.assertEqual(self.service("migrate")["state"], "completed")
            self.assertIn("exited with code 4", self.ctl("apply", code=1))
            self.assertEqual(self.variables()["MODE"], "old")
            save("exit 0", "new")
            self.ctl("apply")
            self.assertEqual(self.variables()["MODE"], "new")

            save("exit 5", "scaled", scale={"min": 0})
            self.assertIn("replace the instances of web", self.ctl("apply", code=1))
            self.assertEqual(self.service("web")["ready"], 1)
            self.assertEqual(self.variables()["MODE"], "new")
            save("true", "scaled", scale={"min": 1})
            self.ctl("apply")
            self.assertEqual(self.variables()["MODE"], "scaled")
            before = self.pids("web")
            save("true", "scaled", scale={"min": 2})
            self.ctl("apply")
            self.assertLess(before, self.pids("web"))
            save("true", "fixed")
            self.ctl("apply")
            self.assertEqual(self.variables()["MODE"], "fixed")
        save("true", "fixed", scale={"min": 0, "idle_timeout": "100ms"})
        self.ctl("apply")
        self.wait_for("web", state="sleeping")
        self.assertEqual(self.variables()["MODE"], "fixed")
        save("true", "fixed", protocol="http2")
        self.assertIn("all instances of web at once", self.ctl("apply"))
        self.assertNotEqual(self.dev.request("GET", "/web").status, 200)
        save("true", "fixed")
        self.ctl("apply")
        self.assertEqual(self.dev.request("GET", "/web").status, 200)

    def test_a_project_needs_no_gateway_section_to_change(self):
        self.write("skerry.yaml", "services: []")
        self.start("dev", "--apply", "auto")
        self.write("skerry.yaml", "services: [{name: job, command: 'true', once: true}]")
        self.dev.process.wait_for("job-1 +completed")
        self.assertNotIn("refused", self.dev.output())

    def test_the_generated_rules_follow_the_services_and_their_objectives(self):
        def ask(path):
            return self.dev.request("GET", "/api/v1/" + path, to="trace_query").json["data"]

        def down():
            return {one["labels"]["service"] for one in ask("alerts")["alerts"]
                    if one["labels"]["alertname"] == "ServiceDown"}

        def silent(name, **slo):
            return script(name, "exec sleep 600", slo={"availability": 99, **slo})

        telemetry = {"alerts": {"evaluation_interval": "1s"}}
        self.save(silent("stays"), silent("leaves"), telemetry=telemetry)
        self.start("dev")
        wait_until("both alerts", lambda: down() == {"stays", "leaves"})
        self.save(silent("stays"), silent("joins"), telemetry=telemetry)
        self.assertNotIn("slo", self.ctl("apply"))
        wait_until("the alerts follow", lambda: down() == {"stays", "joins"})
        self.save(silent("stays", latency="1s"), silent("joins"), telemetry=telemetry)
        self.wait_for_cause("project/pending", "update the objectives")
        self.ctl("apply")
        wait_until("the new rule", lambda: "ServiceSlow" in str(ask("rules")))

    def test_an_added_service_gets_a_certificate(self):
        self.save(platform={"mtls": True})
        self.start("dev")
        self.save({"name": "hello", "program": "hello"}, platform={"mtls": True})
        self.ctl("apply")
        self.assertEqual(self.dev.request("GET", "/hello/world").status, 200)

    def test_watch_works_for_any_language(self):
        (self.folder / "src").mkdir()
        self.save(app("web", watch="src", sidecar=True, unresponsive_timeout=0),
                  script("built", "exec sleep 600", build="echo >>builds", watch_files="*.go"),
                  script("other", "exec sleep 600"))
        self.start("dev", "--watch")
        self.assertRegex(self.dev.output(), "other +its files are not watched")
        web, built, other = (self.pids(name).pop() for name in ("web", "built", "other"))
        self.assertIn("--unhealthy-timeout=0ms", pathlib.Path(f"/proc/{web}/cmdline").read_text())
        self.write("src/views.py", "")
        wait_until("web restarts", lambda: not is_alive(web))
        self.dev.process.wait_for("src/views.py has changed")
        self.write("main.go", "")
        wait_until("built restarts", lambda: not is_alive(built))
        self.assertEqual((self.runs("builds"), self.pids("other")), (2, {other}))


class WholeSaves(Project):
    def save_version(self, text, *services, keys=None, **sections):
        gateway = {"routes": [{"path": "/", "respond": {"body": text}}]} | (keys or {})
        self.save(*services, gateway=gateway, **sections)

    def test_in_development_routes_apply_at_once_unless_a_service_changes_too(self):
        idle = script("idle", "sleep 600")
        self.save_version("one", idle)
        self.start("dev")
        self.save_version("two", idle)
        wait_until("the route", lambda: self.dev.request("GET", "/").body == b"two")
        self.save_version("three", idle, script("extra", "sleep 600"))
        self.wait_for_cause("project/pending", "reload the gateway")
        self.assertEqual(self.dev.request("GET", "/").body, b"two")

    def test_a_save_applies_whole_or_not_at_all(self):
        idle, extra = script("idle", "sleep 600"), script("extra", "sleep 600")
        policies = [{"from": "gateway", "to": "idle", "methods": ["GET"]}]
        whole = {"platform": {"mtls": True}, "policies": policies}
        self.save_version("one", idle, **whole)
        self.start("run", "--apply", "manual")
        for added, sections, cause in (
                (extra | {"instanses": 2}, whole, "instanses"),
                (extra, whole | {"keys": {"max_body_bytes": 5}}, "max_body_bytes changed; restart"),
                (extra, {"platform": {"mtls": True}}, "the policies are missing"),
                (extra, whole | {"policies": [{"from": "gateway", "to": "extra"}]}, "idle has lost its last policy"),
                (extra, whole | {"policies": [{"from": "gateway", "to": "idle"}]}, "has lost a condition")):
            self.save_version("two", idle, added, **sections)
            self.assertIn(cause, self.ctl("apply", code=1))
            self.assertEqual(self.dev.request("GET", "/").body, b"one")
        self.save_version("two", idle, extra, **whole)
        self.wait_for_cause("project/pending", "reload the gateway")
        self.assertEqual(self.dev.request("GET", "/").body, b"one")
        self.assertNotIn("extra", self.ctl("ps"))
        self.ctl("apply")
        self.assertEqual(self.dev.request("GET", "/").body, b"two")
        self.assertIn("extra", self.ctl("ps"))

    def test_a_saved_route_waits_until_the_services_can_follow(self):
        self.save_version("one")
        self.start("run")
        self.save_version("two", script("late", "sleep 600", working_directory="late"))
        self.wait_for_cause("project/refused", "not a directory")
        self.assertEqual(self.dev.request("GET", "/").body, b"one")
        self.save_version("two")
        wait_until("the route has changed", lambda: self.dev.request("GET", "/").body == b"two")


class Lifetimes(Project):
    def test_dependents_wait_for_success_and_policies_end_restarts(self):
        migration = "echo >>migrated; test -e fixed || exit 4; while test -e slow; do sleep 0.02; done"
        self.save(script("migrate", migration, once=True), app("web", depends_on="migrate"),
                  script("never", "echo >>never; exit 1", restart="no"),
                  script("twice", "echo >>twice; exit 1", restart="on-failure:2"),
                  script("flaky", "echo >>flaky; test $(wc -l <flaky) = 2", restart="on-failure"),
                  script("always", "echo >>always"))
        self.start("dev")
        self.wait_for("twice", state="failed")
        self.wait_for("flaky", state="completed")
        wait_until("the default is to restart", lambda: self.runs("always") > 3)
        self.assertEqual([self.runs(name) for name in ("migrated", "never", "twice", "flaky")], [1, 1, 3, 2])
        self.wait_for_problem("migrate", "migrate has failed")
        self.assertEqual(self.problems("flaky"), [])

        self.assertIn("waiting for migrate", self.ctl("restart", "web", code=1))
        self.flag("fixed")
        slow = self.flag("slow")
        self.ctl("start", "migrate", "--no-wait")
        self.wait_for("migrate", state="running")
        self.assertEqual(self.service("web")["instances"], [])
        slow.unlink()
        self.wait_for("web", state="ready")
        self.assertIn("completed", self.ctl("restart", "migrate"))
        self.assertEqual(self.runs("migrated"), 3)


class Environments(Project):
    def check(self, *options):
        done = subprocess.run([EndToEnd.binaries.resolve() / "skerry", "check", *options], cwd=self.folder, text=True,
                              env=clean_environment(), capture_output=True, timeout=LIMIT_SECONDS, check=False)
        return done.stdout + done.stderr

    def test_variables_and_overlays_reach_services_and_the_gateway(self):
        odd = "file:}`id`${HOME}$"
        (self.folder / ".env").write_text(f"ODD='{odd}'\r\nAT=/one\r\nPATH=no\r\nPORT=1\r\nUNUSED=1\r\n", "utf-16")
        self.write("web.env", "A=file\nB=${AT}/b\nPORT=3000\n")
        self.save(app("web", env_file=["web.env", {"path": "none", "required": False}], config={"n": 1, "s": "1"},
                      env=["A=own", "C=${ODD}", "D=${PATH}", "AT", "DEBUG=1"]),
                  script("shell", 'printf %s "${ODD}" >odd', once=True), script("mock", "true"), env_file=".env")
        overlay = ("services: [{name: mock, remove: true}, {name: web, env: {DEBUG: null, V: 1.10}, config: {m: 2}}]\n"
                   "gateway: {routes: [{path_prefix: '${AT}', service: web}]}\n")
        self.write("skerry.live.yaml", overlay)
        self.start("dev", "--overlay", "live")
        got = self.variables("one")
        self.assertEqual([got.get(name) for name in ("A", "B", "C", "D", "AT", "V", "DEBUG", "UNUSED")],
                         ["own", "/one/b", odd, os.environ["PATH"], "/one", "1.10", None, None])
        self.assertEqual(json.loads(got["SKERRY_SERVICE_CONFIG"]), {"n": 1, "s": "1", "m": 2})
        self.assertEqual((self.folder / "odd").read_text(), odd)
        self.assertNotIn("mock", self.ctl("ps"))
        self.write(".env", "AT=/two\nODD=\n")
        self.ctl("apply")
        wait_until("the gateway follows the variable", lambda: self.dev.request("GET", "/two").status == 200)
        self.write("skerry.live.yaml", overlay.replace("${AT}", "/three"))
        wait_until("the gateway follows the overlay", lambda: self.dev.request("GET", "/three").status == 200)

    def test_a_mistake_is_reported_in_the_file_that_holds_it(self):
        self.write("skerry.yaml", "services:\n- {name: a, command: x}\n- {name: b, command: x, port: many}\n")
        self.write("skerry.one.yaml", "services:\n- name: b\n  instances: 0\n")
        self.write("two.yaml", "services: [{name: a, remove: true}]\n")
        output = self.check("--overlay", "one", "--overlay", "two.yaml")
        self.assertIn("skerry.yaml: line 3, column 25: services[1].port", output)
        self.assertIn("skerry.one.yaml: line 3, column 3: services[0].instances", output)
        self.assertIn("skerry.none.yaml", self.check("--overlay", "none"))

    def test_dot_env_is_read_only_on_request(self):
        self.write(".env", "COUNT=0\n")
        self.save(app("web", instances="${COUNT:-1}"))
        self.assertRegex(self.check(), "(?s)is valid.*add the line `env_file: .env`")
        self.save(app("web", instances="${COUNT:-1}"), env_file=".env")
        self.assertIn("instances: expected 1 to", self.check())


if __name__ == "__main__":
    main()
