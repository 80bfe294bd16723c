# SPDX-License-Identifier: Apache-2.0
"""The evidence on which `skerry ctl release` keeps or rejects a version, and the gates that an operator adds.

tests/conformance/release/verdicts_test.py tries all of BAD.
"""

import contextlib
import http.client
import itertools
import json
import shutil
import sys

import release_test
from release_test import ENDLESS, MOODY, PATIENT, QUICK
from running import LIMIT_SECONDS, ROOT, main, wait_until

LISTENER = {"name": "listener", "program": "./moody", "env": {"LISTENS": "1"}}
PLAIN = {"name": "web", "command": ["./server"], "health_check": "http:/health"}
WITH_SIDECAR = PLAIN | {"name": "extra", "sidecar": {}}
HALF = ("--steps", "50", *ENDLESS)
ALONE = ("--steps", "100", *PATIENT, "--step-duration", "2s")
# By kind: the service, its mood or fault, the options, and what the error says. The last one damages the database.
BAD = {
    "all 500": ("moody", "failing", ENDLESS, "GET /moody failed"),
    "one route 500": ("moody", "careless", HALF, "GET /moody/checkout failed"),
    "one route 403": ("moody", "refusing", HALF, "GET /moody/checkout got a 4xx status"),
    "slow": ("moody", "slow", HALF, "GET /moody took more than 1000 ms"),
    "crashing": ("moody", "crashing", ENDLESS, "exited with code 7"),
    "failing migration": ("moody", "misspelt", ENDLESS, "its migrations exited with code 1"),
    "lost route": ("moody", "forgetful", HALF, "GET /moody/checkout has vanished"),
    "lost route behind a sidecar": ("extra", "/checkout 404", HALF, "got a 4xx status"),
    "plain command 500": ("web", "/web 500", ENDLESS, "gateway route /web failed"),
    "failing consumer": ("listener", "failing", ("--steps", "100", *ENDLESS), "events of notes failed"),
    "deaf consumer": ("listener", "deaf", ALONE, r"handled no events of notes for \d+ s, although \d+ are waiting"),
    "hanging consumer": ("listener", "hanging", ALONE, "handled no events of notes|events of notes failed"),
    "migration breaks both": ("moody", "breaking", HALF, "both versions are broken since the migrations: GET "
                                                         "/moody/checkout failed.*undoes no migration"),
}


class Trials(release_test.Releases):
    def script(self, name, text):
        (self.folder / name).write_text(f"#!/bin/sh\n{text}\n")
        (self.folder / name).chmod(0o755)
        return str(self.folder / name)

    def server(self, name, fault=""):
        return self.script(name, f"FAULT='{fault}' exec {sys.executable} -B {ROOT}/tests/e2e/supervised/app.py")

    def launch(self, *services, **sections):
        self.server("server")
        shutil.copy(self.version("original"), self.folder / "moody")
        self.save(*services, **sections)
        self.start("run", data=self.folder / "data")

    def release(self, service, variant, *options, code=0):
        program = self.server("next", variant) if service in ("web", "extra") else self.version(variant or "new")
        return self.ctl("release", service, program, *options, code=code, limit=3 * LIMIT_SECONDS)

    @contextlib.contextmanager
    def load(self, *services):
        """One request in five is a checkout. Yields the statuses."""
        turns, self.published = itertools.count(), []

        def ask():
            turn = next(turns)
            service = services[turn // 5 % len(services)]
            if service != "listener":
                return self.dev.request("GET", f"/{service}" + "/checkout" * (turn % 5 == 0)).status
            if turn % 5 != 0:
                return 200
            status = self.dev.request("POST", "/moody", {"key": str(turn)}).status
            self.published.append(str(turn))
            return 200 if status < 300 else status

        with self.repeating(ask, clients=3) as statuses:
            wait_until("there is traffic", lambda: len(statuses) > 100)
            yield statuses

    def assert_fails(self, kind):
        service, variant, options, cause = BAD[kind]
        with self.load(service):
            error = self.release(service, variant, *options, code=1).splitlines()[-1]
        print(f"{kind}: {error}", flush=True)
        self.assertRegex(error, cause)
        self.assertEqual(self.releases(service)["releases"][0]["state"], "rolled_back")

    def assert_each_event_takes_effect(self):
        wait_until("the listener has caught up", lambda: set(self.published) <= {
            key for key, in self.rows("listener", "select key from seen")})


class Evidence(Trials):
    def test_a_version_whose_answers_break_off_fails(self):
        self.launch(PLAIN)

        def ask():
            with contextlib.suppress(http.client.IncompleteRead, ConnectionError):
                self.dev.request("GET", "/web")
            return 200

        with self.repeating(ask, clients=3) as statuses:
            wait_until("there is traffic", lambda: len(statuses) > 100)
            self.assertIn("gateway route /web failed", self.release("web", "/web 206", *ENDLESS, code=1))

    def test_a_lost_route_fails_unless_it_was_dropped_on_purpose(self):
        self.launch(MOODY)
        self.assert_fails("lost route")
        with self.load("moody"):
            self.release("moody", "forgetful", *ALONE, "--ignore", "GET /moody/checkout")

    def test_a_consumer_that_consumes_nothing_fails(self):
        self.launch(MOODY, LISTENER)
        self.assert_fails("deaf consumer")
        self.assert_each_event_takes_effect()

    def test_a_migration_that_breaks_both_versions_fails_and_its_repair_passes(self):
        self.launch(MOODY)
        self.assert_fails("migration breaks both")
        with self.load("moody"):
            self.release("moody", "repairing", *ALONE)
        self.assertEqual(self.dev.request("GET", "/moody/checkout").status, 200)

    def test_a_migration_at_the_start_is_found_to_have_broken_the_old_version_too(self):
        self.launch(MOODY | {"restart_order": "stop_first"})
        with self.load("moody"):
            shown = self.release("moody", "breaking", *ENDLESS, code=1)
        self.assertRegex(shown.splitlines()[-1], "release 1 stays current, but is broken too: GET /moody/checkout fail")

    def test_a_plain_command_is_judged_by_the_gateway_and_unverified_without_work(self):
        self.launch(PLAIN)
        shown = self.release("web", "", *QUICK)
        self.assertRegex(shown, "(?s)replaces ./server in the command.*release 2 is current, but unverified")
        self.assertIn("unverified", self.ctl("releases"))
        self.assert_fails("plain command 500")
        with self.load("web"):
            self.assertNotIn("unverified", self.release("web", "", *QUICK))
        self.assertNotIn("unverified", self.releases("web")["rollout"])

    def test_a_launcher_is_not_replaced_by_the_program_that_it_should_launch(self):
        (self.folder / "venv/bin").mkdir(parents=True)
        (self.folder / "venv/pyvenv.cfg").touch()
        self.server("venv/bin/serve")
        self.launch(PLAIN | {"command": "venv/bin/serve app:app"})
        self.assertIn("venv/bin/serve only launches", self.release("web", "", *QUICK, code=1))
        self.ctl("release", "web", self.server("serve"), *QUICK)

    def test_an_abort_fails_and_records_what_serves_if_the_old_version_does_not_start(self):
        self.launch(PLAIN | {"restart_order": "start_first"})
        self.release("web", "", "--steps", "100", "--no-wait", *ENDLESS)
        self.wait_for_share(100, "web")
        self.script("server", "exit 3")
        self.assertIn("release 1 does not start, so release 2 goes on serving", self.ctl("rollback", "web", code=1))
        self.assertEqual(self.states("web"), {1: "replaced", 2: "current"})
        self.wait_for_cause("release/not-back/web", "does not start")
        self.assertEqual(self.dev.stop(), 0)
        self.start("run", data=self.dev.data)
        self.assertEqual(self.dev.request("GET", "/web").status, 200)


class Gates(Trials):
    def test_a_smoke_test_calls_the_new_version_before_it_gets_its_share(self):
        self.launch(MOODY)
        smoke = ("--smoke-test", self.script("smoke", 'curl -fsS "$SKERRY_RELEASE_URL/moody/checkout"'))
        before = self.pids("moody")
        for steps in ("10", "100"):
            shown = self.release("moody", "careless", *QUICK, *smoke, "--steps", steps, code=1)
            self.assertRegex(shown, "(?s)error: 500.*its smoke test exited with code 22")
            self.assertNotIn(" gets ", shown)
        slow = ("--smoke-test", self.script("slow", "sleep 1000"), "--smoke-timeout", "1s")
        self.assertIn("did not end within 1000 ms", self.release("moody", "", *QUICK, *slow, code=1))
        self.write("notes.txt", "remember the milk")
        self.assertIn("moody is unchanged: the smoke test cannot run",
                      self.release("moody", "", "--smoke-test", self.folder / "notes.txt", code=1))
        self.assertEqual(self.pids("moody"), before)
        self.assertNotIn("unverified", self.release("moody", "", *QUICK, *smoke))
        wait_until("nothing staged is left", lambda: not any(self.dev.data.glob("incoming.*")))

    def test_a_condition_must_hold_and_no_data_is_no_success(self):
        self.launch(MOODY, telemetry={"metrics": {"scrape": {"interval": "1s"}}})
        for condition, cause in (("up ==", "parse error"), ("up == bool 1", "bool"), ("1", "instant vector"),
                                 ('up{job!="a>b"}', "must compare")):
            shown = self.release("moody", "", "--require", condition, code=1)
            self.assertRegex(shown, "moody is unchanged: cannot use the condition .*" + cause)
        holds = ("--require", 'up{job="moody", version="$version"} == 1')
        for condition in ("up == 7", "misspelt_total < 1"):
            shown = self.release("moody", "", *QUICK, "--require", condition, *holds, code=1)
            self.assertIn(f"the condition {condition} is false, or has no data", shown)
        self.release("moody", "", *PATIENT, "--steps", "100", "--step-duration", "8s", *holds)

    def test_a_manual_release_waits_beside_the_old_version_and_is_still_watched(self):
        self.launch(MOODY)
        self.assertIn("no release of moody is under way", self.ctl("promote", "moody", code=1))
        for mood in ("careless", "new"):
            self.release("moody", mood, *QUICK, "--manual", "--no-wait")
            wait_until("it waits", lambda: self.releases()["rollout"].get("awaits_promotion"))
            self.assertIn("waits at 50% for skerry ctl promote moody", self.ctl("releases"))
            self.assertEqual(len(self.pids("moody")), 2)
            if mood == "careless":
                with self.load("moody"):
                    wait_until("it is rolled back", lambda: self.states()[2] == "rolled_back")
        with self.no_request_fails("/moody"):
            self.assertEqual(json.loads(self.ctl("promote", "moody", "--json"))["rollout"]["phase"], "promoted")
        self.assertEqual(self.mood(), "new")
        self.release("moody", "other", "--no-wait", *ENDLESS)
        self.assertIn("does not wait for a promotion", self.ctl("promote", "moody", code=1))


if __name__ == "__main__":
    main()
