# SPDX-License-Identifier: Apache-2.0
"""A service around a library with a thread of its own, a slow load and a lock on its data (engine/main.cc)."""

import concurrent.futures
import gzip
import http.client
import pathlib
import re
import sys

import running
from projects import Project
from running import wait_until
from standalone import Standalone, binary


class Alone(Standalone):
    def launch(self, **variables):
        (self.folder / "index").write_text("first")
        address, admin = running.free_address(), running.free_address()
        self.engine = self.start(binary("e2e-engine"), "--listen", address, "--admin", admin,
                                 ENGINE_FOLDER=str(self.folder), **variables)
        self.engine.url, self.engine.admin = f"http://{address}", f"http://{admin}"
        self.engine.wait_for("still loading" if (self.folder / "slow").exists() else '"serving"')

    def admin(self, path, method="GET"):
        return running.request(self.engine.admin, method, path)

    def test_it_stops_gracefully_whatever_its_libraries_do_with_signals(self):
        self.launch()
        self.assertEqual(self.engine.get("/engine/child").body, b"true")
        self.assertEqual(self.engine.get("/take-sigterm").status, 204)
        self.assertEqual(self.engine.stop(), 0)
        self.assertIn('"stopped"', self.engine.output())

    def test_it_is_alive_but_not_ready_while_it_loads_and_can_be_stopped(self):
        (self.folder / "slow").touch()
        self.launch()
        self.engine.wait_for(r"still loading index \(50 %\).*skerry_starting")
        self.assertEqual((self.admin("/health").status, self.admin("/ready").status), (200, 503))
        self.assertEqual(self.engine.stop(), 0)
        self.assertNotIn('"serving"', self.engine.output())

    def test_an_operator_replaces_the_index_and_a_damaged_one_changes_nothing(self):
        self.launch()
        (self.folder / "index").write_text("")
        self.assertIn(b"the index is damaged", self.admin("/resources/index/reload", "POST").body)
        self.engine.wait_for("cannot load a resource.*damaged")
        self.assertIn(b'skerry_resource_stale{resource="index"} 1', self.admin("/metrics").body)
        (self.folder / "index").write_text("second")
        (self.folder / "slow").touch()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            reloaded = pool.submit(self.admin, "/resources/index/reload", "POST")
            wait_until("it loads", lambda: self.admin("/resources/index").json["loading"])
            self.assertEqual(self.engine.get("/engine").body, b"first")
            (self.folder / "slow").unlink()
        self.assertEqual(reloaded.result().json, {"version": 2, "loading": False, "percent": 100, "error": ""})
        self.assertEqual(self.engine.get("/engine").body, b"second")

    def test_a_reload_goes_on_when_the_operator_hangs_up(self):
        self.launch()
        (self.folder / "slow").touch()
        connection = http.client.HTTPConnection(self.engine.admin.removeprefix("http://"))
        connection.request("POST", "/resources/index/reload")
        wait_until("it loads", lambda: self.admin("/resources/index").json["loading"])
        connection.close()
        wait_until("the request has ended", lambda: self.admin("/debug/tasks").body.count(b'"http request"') == 1)
        (self.folder / "slow").unlink()
        wait_until("it is loaded", lambda: self.admin("/resources/index").json["version"] == 2)

    def test_python_loads_a_service_as_a_library(self):
        library = binary("libe2e-guest.so")
        if re.search(b"__asan_report|__tsan_read", pathlib.Path(library).read_bytes()):
            self.skipTest("a sanitizer's runtime must be in the program")
        address = running.free_address()
        script = f"""from ctypes import *
square = CFUNCTYPE(c_int, c_int)(lambda n: n * n)
print("ended with", CDLL({library!r}).serve_until_asked(b{address!r}, square))"""
        host = self.start(sys.executable, "-c", script)
        host.wait_for('"serving"')
        self.assertEqual(running.request(f"http://{address}", "GET", "/square/12").json, 144)
        running.request(f"http://{address}", "POST", "/stop")
        self.assertEqual(host.wait(), 0)
        self.assertIn("ended with 0", host.output())

    def test_a_profile_gives_the_work_of_a_pool_to_its_route(self):
        self.launch()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            profile = pool.submit(self.admin, "/debug/pprof/profile?seconds=2")
            while not profile.done():
                self.engine.get("/engine/crunch")
        self.assertIn(b"GET /engine/crunch", gzip.decompress(profile.result().body))


class OnThePlatform(Project):
    def version(self, name, before=""):
        (self.folder / name).mkdir()
        (self.folder / name / "index").write_text(name)
        path = self.folder / name / "engine"
        path.write_text(f'#!/bin/sh\n{before}\nENGINE_FOLDER={path.parent} exec {binary("e2e-engine")} "$@"\n')
        path.chmod(0o755)
        return str(path)

    def launch(self, before="", environment=None, **entry):
        self.save({"name": "engine", "program": self.version("first", before), **entry},
                  gateway={"routes": [{"path_prefix": "/engine", "service": "engine"}]})
        self.start("run", data=self.folder / "data", **(environment or {}))

    def registrations(self):
        return [one["registration"] for one in self.service("engine")["instances"] if one.get("registration")]

    def answers(self):
        return {(one.status, one.body.decode()) for one in (self.dev.request("GET", "/engine") for _ in range(30))}

    def test_an_instance_gets_requests_only_while_it_is_ready(self):
        self.launch(instances=2)
        before = self.pids("engine")
        (self.folder / "first/cold").touch()
        with self.no_request_fails("/engine"), concurrent.futures.ThreadPoolExecutor(1) as pool:
            restart = pool.submit(self.ctl, "restart", "engine")
            wait_until("the new instance has registered", lambda: len(self.registrations()) == 3)
            answers = self.answers()
            (self.folder / "first/cold").unlink()
            self.assertEqual(answers, {(200, "first")})
            restart.result()
            wait_until("both are replaced", lambda: not before & self.pids("engine"))
        url = "http://" + self.registrations()[0]["address"]
        for state, weights in (("no", [0, 1]), ("yes", [1, 1])):
            running.request(url, "GET", f"/warm/{state}")
            wait_until(state, lambda weights=weights: [one["weight"] for one in self.registrations()] == weights)
            wait_until("only ready instances answer", lambda: self.answers() == {(200, "first")})

    def test_an_instance_that_becomes_ready_during_a_release_gets_its_share(self):
        self.launch()
        url = "http://" + self.registrations()[0]["address"]
        running.request(url, "GET", "/warm/no")
        wait_until("it has no weight", lambda: self.registrations()[0]["weight"] == 0)
        self.ctl("release", "engine", self.version("second"), "--step-duration", "1h", "--no-wait")
        self.dev.process.wait_for("gets 10% of the requests")
        running.request(url, "GET", "/warm/yes")
        wait_until("nine to one", lambda: [one["weight"] for one in self.registrations()] == [1000, 111])

    def test_a_release_waits_for_a_slow_program_with_flags_of_its_own(self):
        self.launch(environment={"SKERRY_DEV_START_TIMEOUT": "1"}, start_timeout="10m")
        slow = self.version("second", '[ "$1" = --help ] && echo "  Flags from main.cc:" && exit 1; sleep 2')
        self.ctl("release", "engine", slow, "--step-duration", "0s")
        self.assertEqual(self.answers(), {(200, "second")})

    def test_a_restart_waits_for_a_load_that_makes_progress(self):
        self.launch(start_timeout="8s")
        (self.folder / "first/slow").touch()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            restart = pool.submit(self.ctl, "restart", "engine")
            wait_until("the limit has passed", lambda: self.dev.output().count("still loading") >= 2)
            (self.folder / "first/slow").unlink()
            restart.result()

    def test_a_service_that_cannot_run_twice_is_released_and_rolled_back(self):
        lock = f"exec 9>{self.folder}/lock; flock -n 9 || {{ touch {self.folder}/ran-twice; exit 1; }}"
        self.launch(lock, restart_order="stop_first")
        with self.no_request_fails("/engine"):
            shown = self.ctl("release", "engine", self.version("second", lock), "--step-duration", "0s")
        self.assertRegex(shown, "(?s)stopping release 1 before release 2 starts.*release 2 is current")
        damaged = self.version("third", lock)
        (self.folder / "third/index").write_text("")
        self.assertIn("the index is damaged", self.ctl("release", "engine", damaged, code=1))
        self.assertEqual(self.answers(), {(200, "second")})
        self.ctl("rollback", "engine")
        self.assertEqual(self.answers(), {(200, "first")})
        self.assertFalse((self.folder / "ran-twice").exists())


if __name__ == "__main__":
    running.main()
