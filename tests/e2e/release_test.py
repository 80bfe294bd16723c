# SPDX-License-Identifier: Apache-2.0
"""`skerry ctl release`, `rollback` and `releases`, with a service whose versions are good or bad (moody/main.cc)."""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import os
import shutil
import sqlite3
import subprocess
import sys
import threading

from projects import Project
from running import ROOT, EndToEnd, main, wait_until

# A busy machine makes no request this slow, but the mood "slow" does.
PATIENT = ("--fast-enough", "1s")
QUICK = (*PATIENT, "--step-duration", "300ms")
# For a release that the test or a fault ends.
ENDLESS = (*PATIENT, "--step-duration", "1h")
MOODY = {"name": "moody", "program": "./moody"}


class Releases(Project):
    def version(self, mood, before=""):
        """A program with this mood."""
        path = self.folder / mood
        path.write_text(f'#!/bin/sh\n{before}\nMOOD={mood} exec {EndToEnd.binaries.resolve()}/e2e-moody "$@"\n')
        path.chmod(0o755)
        return str(path)

    def launch(self, *services, **options):
        shutil.copy(self.version("original"), self.folder / "moody")
        self.save(*services)
        self.start("run", data=self.folder / "data", **options)

    def releases(self, name="moody"):
        return self.api(f"/api/project/services/{name}/releases")

    def states(self, name="moody"):
        return {one["number"]: one["state"] for one in self.releases(name)["releases"]}

    def wait_for_share(self, percent, name="moody"):
        wait_until(f"{percent} %", lambda: self.releases(name)["rollout"]["percent"] == percent)

    def mood(self):
        return self.dev.request("GET", "/moody").body.decode()

    def rows(self, service, query):
        path = self.dev.data / "services" / service / f"{service}.db"
        with contextlib.closing(sqlite3.connect(f"file:{path}?mode=ro", uri=True, timeout=30)) as database:
            return database.execute(query).fetchall()

    @contextlib.contextmanager
    def repeating(self, ask, clients=1):
        """Yields a list, which gets what `ask` has returned."""
        done, answers = threading.Event(), []

        def repeat():
            while not done.wait(0.01):
                answers.append(ask())

        with concurrent.futures.ThreadPoolExecutor(clients) as pool:
            running = [pool.submit(repeat) for _ in range(clients)]
            try:
                yield answers
            finally:
                done.set()
        for client in running:
            client.result()

    def assert_registry_is_as_before(self):
        def is_plain():
            shown = self.ctl("services", "show", "moody", "--json")
            return "weighted" not in shown and {one["registration"]["weight"]
                                                for one in self.service("moody")["instances"]} == {1}

        wait_until("weights and policy are restored", is_plain)


class Good(Releases):
    def test_a_single_instance_is_migrated_replaced_and_rolled_back_without_a_failed_request(self):
        self.launch(MOODY)
        with self.no_request_fails("/moody"):
            shown = self.ctl("release", "moody", self.version("migrating"), *QUICK)
            self.assertRegex(shown, r"(?s)running the migrations.* 10%.* 50%.* all requests.*release 2 is current")
            self.assertEqual((self.mood(), len(self.pids("moody"))), ("migrating", 1))
            self.assertEqual(self.rows("moody", "select count(*) from more"), [(0,)])
            self.assertRegex(self.ctl("releases"), r"moody +2 +current .*migrating\s+moody +1 +replaced")
            self.assert_registry_is_as_before()
            self.ctl("rollback", "moody")
            self.assertEqual((self.mood(), self.states()), ("original", {1: "current", 2: "rolled_back"}))
            self.assertIn("no earlier release", self.ctl("rollback", "moody", code=1))
            self.ctl("rollback", "moody", "--to", "2")
        (self.folder / "migrating").unlink()
        self.assertEqual(self.dev.stop(), 0)
        self.start("run", data=self.dev.data)
        self.assertEqual(self.mood(), "migrating")
        self.assertEqual(self.service("moody")["instances"][0]["registration"]["version"], "r2")
        shutil.copy(self.version("copied"), self.folder / "moody")
        self.wait_for_cause("release/ignored/moody", "skerry ctl release moody")

    def test_the_share_holds_with_several_instances_and_callers_until_an_operator_aborts(self):
        self.launch(MOODY | {"instances": 3})
        before = self.pids("moody")
        self.ctl("release", "moody", self.version("new"), "--steps", "20", "--no-wait", *ENDLESS)
        self.wait_for_share(20)
        wait_until("the gateway knows the weights", lambda: self.mood() == "new")
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            moods = collections.Counter(pool.map(lambda _: self.mood(), range(400)))
        self.assertAlmostEqual(moods["new"], 80, delta=12)
        self.assertIn("another release", self.ctl("release", "moody", self.version("other"), code=1))
        self.assertIn("a release of moody is under way", self.ctl("upgrade", code=1))
        self.save(MOODY | {"instances": 3, "env": {"A": "b"}})
        self.wait_for_cause("project/refused", "a release of moody is under way")
        self.save(MOODY | {"instances": 3})
        with self.no_request_fails("/moody"):
            self.ctl("rollback", "moody")
            self.assertEqual(self.pids("moody"), before)
            self.assert_registry_is_as_before()
            self.ctl("release", "moody", self.version("new"), *QUICK)
        self.assertEqual([one["registration"]["version"] for one in self.service("moody")["instances"]], ["r3"] * 3)

    def test_a_program_that_was_overwritten_in_place_is_saved_from_its_process(self):
        shutil.copy(EndToEnd.binaries / "hello", self.folder / "hello")
        self.save({"name": "hello", "program": "./hello"})
        self.start("run", data=self.folder / "data")
        os.replace(self.version("broken", '[ "$1" = --help ] || exit 3'), self.folder / "hello")
        self.ctl("release", "hello", str(self.folder / "hello"), "--no-migrate", code=1)
        self.assertEqual(self.dev.stop(), 0)
        self.start("run", data=self.dev.data)
        self.assertEqual(self.dev.request("GET", "/hello/you").body, b"hello you\n")

    def test_a_command_that_sleeps_is_released_with_or_without_a_sidecar(self):
        for name in ("server", "next"):
            (self.folder / name).write_text(
                f'#!/bin/sh\nFILE={name} exec {sys.executable} -B {ROOT}/tests/e2e/supervised/app.py\n')
            (self.folder / name).chmod(0o755)
        self.launch({"name": "web", "command": "./server --flag", "scale": {"min": 0, "max": 1}},
                    {"name": "extra", "command": ["./server"], "sidecar": {}})
        self.assertIn("unverified: it has handled nothing, so only crashes and health checks count",
                      self.ctl("release", "web", self.folder / "next", *QUICK))
        with self.no_request_fails("/extra"):
            self.ctl("release", "extra", self.folder / "next", *QUICK)
        self.assertEqual([self.variables(name)["FILE"] for name in ("web", "extra")], ["next", "next"])


class Bad(Releases):
    def test_a_version_that_cannot_start_fails_no_request(self):
        self.launch(MOODY)
        with self.no_request_fails("/moody"):
            shown = self.ctl("release", "moody", self.version("misspelt"), *ENDLESS, code=1)
            self.assertRegex(shown, r"(?s)tabel.*rolled back: its migrations exited with code 1")
            dying = self.version("dying", '[ $# = 0 ] && echo "error: no licence" && exit 3')
            self.assertRegex(self.ctl("release", "moody", dying, *ENDLESS, code=1), "exited with code 3.*no licence")
            self.assertIn("registers as hello", self.ctl("release", "moody", EndToEnd.binaries / "hello", code=1))
            self.assertIn("9999 were asked for",
                          self.ctl("release", "moody", self.version("fine"), *QUICK, "--steps", "100",
                                   "--min-requests", "9999", code=1))
        self.assertEqual((self.mood(), len(self.pids("moody"))), ("original", 1))
        self.wait_for_cause("release/rolled-back/moody", "9999 were asked for")

    def test_a_version_that_crashes_fails_or_is_slow_is_rolled_back(self):
        self.launch(MOODY)
        before = self.pids("moody")
        for mood, reason in (("crashing", "exited with code 7"), ("failing", "GET /moody failed"),
                             ("slow", "GET /moody took more than 1000 ms")):
            with self.repeating(lambda: self.dev.request("GET", "/moody").status, clients=6) as statuses:
                shown = self.ctl("release", "moody", self.version(mood), *ENDLESS, code=1)
            self.assertIn(reason, shown)
            self.assertLessEqual(sum(status != 200 for status in statuses), len(statuses) / 8 * (mood == "failing"))
            self.assertEqual(self.pids("moody"), before)
            self.assert_registry_is_as_before()

    def test_a_version_that_callers_cannot_reach_is_rolled_back(self):
        self.launch(MOODY)
        hidden = self.version("hidden", "export SKERRY_WEIGHT=0")
        with self.repeating(self.mood, clients=6) as moods:
            shown = self.ctl("release", "moody", hidden, *PATIENT, "--steps", "90", "--step-duration", "3s", code=1)
        self.assertIn("no request has reached it", shown)
        self.assertEqual(set(moods), {"original"})

    def test_a_consumer_is_judged_by_its_events_and_loses_none(self):
        self.launch(MOODY, {"name": "listener", "program": "./moody", "env": {"LISTENS": "1"}})
        keys = itertools.count()

        def publish():
            key = str(next(keys))
            self.assertLess(self.dev.request("POST", "/moody", {"key": key}).status, 300)
            return key

        with self.repeating(publish) as published:
            wait_until("events arrive", lambda: len(self.rows("listener", "select 1 from seen")) > 100)
            shown = self.ctl("release", "listener", self.version("failing"), "--steps", "100", *ENDLESS, code=1)
            self.assertIn("events of notes failed", shown)
            self.ctl("release", "listener", self.version("new"), *QUICK)
            wait_until("the new version works", lambda: self.rows("listener", "select 1 from seen where mood = 'new'"))
        wait_until("each event has taken effect once",
                   lambda: sorted(key for key, in self.rows("listener", "select key from seen")) == sorted(published))

    def test_a_backup_from_the_middle_of_a_release_restores_the_old_version_and_its_balancing(self):
        self.launch(MOODY)
        self.ctl("release", "moody", self.version("good"), *ENDLESS, "--no-wait")
        self.wait_for_share(10)
        self.assertIn("weighted", self.ctl("services", "show", "moody", "--json"))
        skerry = [EndToEnd.binaries / "skerry"]
        subprocess.run([*skerry, "backup", self.folder / "saved", "--data", self.dev.data], check=True)
        self.dev.stop()
        subprocess.run([*skerry, "restore", self.folder / "saved", "--data", self.folder / "restored"], check=True)
        self.start("run", data=self.folder / "restored")
        self.assertEqual((self.states(), self.mood()), ({1: "current", 2: "rolled_back"}, "original"))
        self.assert_registry_is_as_before()

    def test_a_crash_of_the_platform_returns_to_the_old_version(self):
        self.launch(MOODY)
        for percent in (10, 100):
            self.ctl("release", "moody", self.version("new"), "--steps", str(percent), "--no-wait", *ENDLESS)
            self.wait_for_share(percent)
            self.dev.kill()
            self.start("run", data=self.dev.data)
            self.assertEqual((self.mood(), self.releases()["rollout"]["phase"]), ("original", "rolled_back"))
            self.assert_registry_is_as_before()
        self.ctl("release", "moody", self.version("new"), *QUICK)
        self.assertEqual(self.states(), {1: "replaced", 2: "rolled_back", 3: "rolled_back", 4: "current"})

    def test_what_cannot_work_is_refused_and_changes_nothing(self):
        self.launch(MOODY, {"name": "extra", "command": "sleep 1000", "health_check": "none"})
        (self.folder / "notes.txt").write_text("remember the milk")
        good = self.version("new")
        unlinked = self.version("unlinked", "echo 'libx.so: cannot open shared object file'; exit 127")
        for service, program, cause in (("moody", self.folder / "notes.txt", "neither a Linux executable"),
                                        ("moody", self.folder / "missing", "No such file"),
                                        ("moody", unlinked, "libx.so"), ("nobody", good, "there is no service"),
                                        ("extra", good, "path of a program")):
            self.assertIn(cause, self.ctl("release", service, program, code=1))
        shutil.copy(good, self.folder / "moody")
        self.assertIn("none to return to", self.ctl("release", "moody", good, code=1))
        self.assertIn("rising", self.ctl("release", "moody", good, "--steps", "50,10", code=2))
        for staged in (good, "../new"):
            answer = self.dev.request("POST", "/api/project/services/moody/releases", {"staged": staged}, self.headers,
                                      to="dashboard")
            self.assertEqual(answer.status, 400, answer.body)
        self.assertEqual(json.loads(self.ctl("releases", "--json")), {"services": []})
        self.assertEqual([*self.dev.data.glob("incoming.*"), *self.dev.data.glob("releases/*/*")], [])


if __name__ == "__main__":
    main()
