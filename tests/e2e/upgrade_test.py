# SPDX-License-Identifier: Apache-2.0
"""`skerry ctl upgrade`: the platform's own program is replaced while requests and services go on."""

import concurrent.futures
import contextlib
import http.client
import json
import os
import pathlib
import shutil
import signal
import threading
import urllib.parse

from projects import Project, script
from running import LIMIT_SECONDS, EndToEnd, free_address, is_alive, main, wait_until
from supervision import app

SERVICES = [script("setup", "echo >> setup.runs", once=True), app("web", depends_on=["setup"]),
            app("extra", scale={"min": 0, "max": 1}), app("paused"), app("relayed", sidecar={}),
            {"name": "hello", "program": "hello"}]


class Upgrade(Project):
    def setUp(self):
        super().setUp()
        self.real = EndToEnd.binaries.resolve() / "skerry"
        self.installed = self.folder / "bin/skerry"
        self.installed.parent.mkdir()
        self.installed.symlink_to(self.real)
        self.save(*SERVICES)
        self.start("run", binaries=self.installed.parent)
        # The commands come from the real program, whatever is installed.
        self.dev.binaries = self.real.parent

    def install(self, text):
        """A version that does something first."""
        self.write("bin/skerry", f'#!/bin/sh\n{text}\nexec {self.real} "$@"\n')
        self.installed.chmod(0o755)

    def processes(self):
        return {name: self.pids(name) for name in ("web", "relayed", "hello")}

    def environment(self):
        return pathlib.Path(f"/proc/{self.dev.process.pid}/environ").read_bytes()

    def gateway_refuses_the_file(self):
        return '"refused"' in json.dumps(self.api("/api/gateway/mechanisms"))

    @contextlib.contextmanager
    def no_client_notices(self):
        """Some clients keep their connections, and repeat nothing."""
        done = threading.Event()
        address = urllib.parse.urlsplit(self.dev.endpoints["gateway"]).netloc

        def ask(method, path):
            statuses = set()
            with contextlib.closing(http.client.HTTPConnection(address, timeout=LIMIT_SECONDS)) as connection:
                while not done.wait(0.002):
                    connection.request(method, path, body="x" if method == "POST" else None)
                    answer = connection.getresponse()
                    answer.read()
                    statuses.add(answer.status)
            return statuses

        with concurrent.futures.ThreadPoolExecutor(2) as pool, self.no_request_fails("/hello/you"):
            clients = [pool.submit(ask, "GET", "/hello/me"), pool.submit(ask, "POST", "/web")]
            try:
                yield
            finally:
                done.set()
        self.assertEqual([client.result() for client in clients], [{200}, {204}])

    def test_requests_and_services_go_on_and_the_new_version_supervises_them(self):
        self.ctl("stop", "paused")
        self.ctl("scale", "hello", "2")
        before, endpoints = self.processes(), (self.dev.data / "endpoints.json").read_text()
        with self.no_client_notices(), concurrent.futures.ThreadPoolExecutor(2) as pool:
            hold = self.flag("web.hold")
            held = pool.submit(self.dev.request, "GET", "/web/hold")
            self.dev.process.wait_for("holding /web/hold")
            self.install("export GENERATION=2")
            upgrade = pool.submit(self.ctl, "upgrade")
            wait_until("it waits for the request", lambda: self.api("/api/project/upgrade")["phase"] == "handing_over")
            self.assertEqual(self.dev.request("GET", "/extra").status, 200)
            self.assertIn("another upgrade", self.ctl("upgrade", code=1))
            hold.unlink()
            self.assertEqual(held.result().status, 200)
            self.assertIn("upgraded from", upgrade.result())
            self.assertIn(b"GENERATION=2", self.environment())
            self.install("export GENERATION=3")
            self.ctl("upgrade")
        self.assertIn(b"GENERATION=3", self.environment())
        self.assertEqual((self.processes(), self.runs("setup.runs")), (before, 1))
        self.assertEqual((self.dev.data / "endpoints.json").read_text(), endpoints)
        self.assertEqual([self.service(name)["state"] for name in ("paused", "setup")], ["stopped", "completed"])
        self.wait_for("hello", ready=2, restarts=0)
        self.dev.request("POST", "/web", "said afterwards")
        self.dev.process.wait_for("got said afterwards")
        os.kill(*before["web"], signal.SIGKILL)
        self.assertIn("signal 9", self.wait_for("web", restarts=1, state="ready")["exits"][0]["cause"])
        self.assertNotIn("SKERRY_HANDOVER", self.variables())
        self.dev.kill()
        wait_until("the services end with the platform",
                   lambda: not any(is_alive(pid) for pids in before.values() for pid in pids))

    def test_further_listeners_go_on_too(self):
        def save(address):
            self.save(app("web"), gateway={"listeners": {"second": {"address": address}},
                                           "routes": [{"path_prefix": "/web", "service": "web"}]})

        self.assertEqual(self.dev.stop(), 0)
        address = free_address()
        save(address)
        self.start("run", binaries=self.installed.parent)
        self.dev.endpoints["gateway"] = "http://" + address
        hold = self.flag("web.hold")
        with concurrent.futures.ThreadPoolExecutor(2) as pool, self.no_request_fails("/web"):
            held = pool.submit(self.dev.request, "GET", "/web/hold")
            self.dev.process.wait_for("holding /web/hold")
            upgrade = pool.submit(self.ctl, "upgrade")
            wait_until("it waits for the request", lambda: self.api("/api/project/upgrade")["phase"] == "handing_over")
            self.assertEqual(self.dev.request("GET", "/web").status, 200)
            hold.unlink()
            self.assertEqual(held.result().status, 200)
            upgrade.result()
        save(free_address())
        wait_until("the gateway has seen the file",
                   lambda: "restart_needed" in json.dumps(self.api("/api/gateway/mechanisms")))
        self.assertIn("listeners has changed", self.ctl("upgrade", code=1))

    def test_a_version_that_cannot_run_leaves_the_old_one_running(self):
        before = self.processes()
        with self.no_client_notices():
            self.install("echo 'unknown key: services'; exit 2")
            self.assertRegex(self.ctl("upgrade", code=1), "exited with code 2: unknown key: services")
            self.wait_for_cause("upgrade/failed", "unknown key")
            self.install(f"sed -i 's/\"gateway\"/\"x-gateway\"/' {self.folder}/skerry.yaml")
            self.assertIn("the gateway section is missing", self.ctl("upgrade", code=1))
            wait_until("the gateway has seen the file", self.gateway_refuses_the_file)
            self.assertIn("the gateway section is missing", self.ctl("upgrade", code=1))
            self.save(*SERVICES)
            wait_until("the gateway has the file again", lambda: not self.gateway_refuses_the_file())
            # This one serves as the stand-in, but cannot open the data.
            self.install(f'[ $$ = {self.dev.process.pid} ] && set -- run "$2" --data /dev/null/data')
            self.assertIn("cannot create the directory /dev/null/data", self.ctl("upgrade", code=1))
        self.assertEqual(self.processes(), before)
        self.assertEqual(self.dev.stop(), 0)

    def test_a_mistake_in_the_project_holds_it_up_and_a_change_is_applied(self):
        before, hold = self.processes(), self.flag("web.hold")
        with concurrent.futures.ThreadPoolExecutor(2) as pool, self.no_request_fails("/hello/you"):
            pool.submit(self.dev.request, "GET", "/web/hold")
            self.dev.process.wait_for("holding /web/hold")
            upgrade = pool.submit(self.ctl, "upgrade")
            wait_until("it waits for the request", lambda: self.api("/api/project/upgrade")["phase"] == "handing_over")
            self.save(*SERVICES, app("typo", instanses=2))
            hold.unlink()
            self.wait_for_cause("upgrade/waiting", "instanses")
            self.save(*(one | {"env": {"X": "b"}} if one["name"] == "web" else one for one in SERVICES))
            upgrade.result()
        wait_until("web has its variable", lambda: self.variables().get("X") == "b")
        self.assertEqual(self.pids("hello"), before["hello"])

    def test_if_neither_version_can_start_the_services_go_on_until_one_can(self):
        before, project = self.processes(), self.folder / "skerry.yaml"
        self.install(f"[ $$ = {self.dev.process.pid} ] && mv {project} {project}.gone")
        with concurrent.futures.ThreadPoolExecutor(1) as pool, self.no_client_notices():
            upgrade = pool.submit(self.ctl, "upgrade", code=1)
            self.dev.process.wait_for("tries again")
            os.rename(f"{project}.gone", project)
            self.assertIn("skerry.yaml", upgrade.result())
        self.assertEqual(self.processes(), before)

    def test_a_sidecar_does_not_start_from_a_file_that_was_refused(self):
        self.assertEqual(self.dev.stop(), 0)
        self.installed.unlink()
        shutil.copy(self.real, self.installed)
        self.save(app("web", sidecar={}))
        self.start("run", binaries=self.installed.parent)
        self.dev.binaries = self.real.parent
        self.install("exit 2")
        self.ctl("upgrade", code=1)
        self.ctl("restart", "web")

    def test_a_stop_in_the_middle_finishes_the_requests(self):
        hold = self.flag("web.hold")
        with concurrent.futures.ThreadPoolExecutor(2) as pool:
            held = pool.submit(self.dev.request, "GET", "/web/hold")
            self.dev.process.wait_for("holding /web/hold")
            self.dev.request("POST", "/api/project/upgrade", {}, self.headers, to="dashboard")
            wait_until("it waits for the request", lambda: self.api("/api/project/upgrade")["phase"] == "handing_over")
            children = self.dev.process.children()
            stopped = pool.submit(self.dev.stop)
            self.dev.process.wait_for(r"stopping \(")
            hold.unlink()
            self.assertEqual((held.result().status, stopped.result()), (200, 0))
        self.assertEqual([pid for pid in children if is_alive(pid)], [])


if __name__ == "__main__":
    main()
