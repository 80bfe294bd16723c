# SPDX-License-Identifier: Apache-2.0
"""Planned stops cut no request, whatever the kind of service and the reason; and hung services are restarted."""

import concurrent.futures
import json
import os
import pathlib
import re
import signal
import socket
import sys
import urllib.parse

from projects import Project
from running import LIMIT_SECONDS, ROOT, Answer, Running, free_ports, is_alive, main, request, suspend, wait_until
from standalone import Standalone, binary
from supervision import Json, Supervised, app

QUICK = {"idle_timeout": "300ms", "window": "1s"}
QUICK_CHECK = {"kind": "http", "path": "/health", "interval_ms": 100, "timeout_ms": 1000, "failures": 2}


class Stops(Supervised):
    def setUp(self) -> None:
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(4))

    def wait_for_output(self, pattern: str) -> None:
        wait_until(pattern, lambda: re.search(pattern, self.dev.output()))

    def address(self, name: str) -> str:
        """Where a caller finds the service: an instance, or the activator."""
        return str(next(iter(wait_until("it is registered", lambda: self.dev.instances(name)).values()))["address"])

    def held(self, name: str, base: str, mark: str) -> concurrent.futures.Future[Answer]:
        """A request that has reached the service."""
        answer = self.pool.submit(request, base, "GET", f"/{name}/{mark}/hold")
        self.wait_for_output(f"holding /{name}/{mark}/hold")
        return answer

    def pids(self, name: str) -> set[int]:
        return {instance["pid"] for instance in self.service(name)["instances"] if "pid" in instance}


class Idle(Stops):
    SERVICES = [app("plain", scale=QUICK), app("beside", scale=QUICK, sidecar={"request_timeout": "2m"}),
                {"name": "relay", "program": "e2e-relay", "scale": QUICK, "drain_timeout": "100ms"},
                app("clock", scale={"idle_timeout": "1s", "window": "1s"}),
                app("mailer", scale=QUICK, sidecar={"subscribe": [{"topic": "signups", "path": "/events"}]})]
    ROUTES = [{"path": "/signups", "publish": {"topic": "signups", "type": "user.created"}}]

    def test_a_direct_call_in_flight_keeps_every_kind_of_service_awake(self) -> None:
        names = ("plain", "beside", "relay")
        holds = [self.flag(f"{name}.hold") for name in ("plain", "beside")]
        # Until the calls have arrived.
        for name in names:
            self.post(name, "scale", {"instances": 1})
        urls = {name: "http://" + self.wait_for(name, state="ready")["instances"][0]["registration"]["address"]
                for name in names}
        calls = [self.held(name, urls[name], "idle") for name in ("plain", "beside")]
        relay = urllib.parse.urlsplit(urls["relay"])
        with socket.create_connection((relay.hostname, relay.port), LIMIT_SECONDS) as late:
            late.sendall(b"GET /api/late HTTP/1.1\r\nhost: relay\r\n\r\n")
            # A longer idle timeout than theirs passes.
            self.assertEqual(self.dev.request("GET", "/clock/a").status, 200)
            self.wait_for("clock", desired=0)
            for name in names:
                self.post(name, "scale", {"reset": True})
                self.wait_for(name, desired=1, state="ready")
        for hold in holds:
            hold.unlink()
        self.assertEqual([call.result().status for call in calls], [200, 200])
        for name in ("plain", "beside"):
            self.wait_for(name, desired=0)

    def test_an_event_wakes_a_sidecar_that_subscribes_to_it(self) -> None:
        self.assertEqual(self.dev.request("POST", "/signups", "ada").status, 202)
        self.wait_for_output(r"mailer-1 +got ada")


class Restarts(Stops):
    SERVICES = [app("pair", instances=2), app("single"), app("called"), app("brief", drain_timeout="200ms"),
                app("overlap", restart_order="start_first"), {"name": "hello", "program": "hello"},
                app("frozen", health_check=QUICK_CHECK, unresponsive_timeout="300ms")]
    ROUTES = [{"path_prefix": "/pair", "service": "pair", "deadline_ms": 60_000}]

    def test_a_command_finishes_the_requests_of_the_gateway_within_their_deadline(self) -> None:
        hold, before = self.flag("pair.hold"), self.pids("pair")
        answers = [self.held("pair", self.dev.endpoints["gateway"], mark) for mark in "abcd"]
        self.post("pair", "restart")
        self.wait_for_output(r"pair-1 +waiting up to 61s for its requests")
        hold.unlink()
        self.assertEqual([answer.result().status for answer in answers], [200] * 4)
        self.wait_for("pair", ready=2, changing=False)
        self.assertFalse(any(map(is_alive, before)))

    def test_a_command_finishes_a_call_that_bypasses_the_gateway(self) -> None:
        hold = self.flag("called.hold")
        answer = self.held("called", "http://" + self.address("called"), "direct")
        self.post("called", "stop")
        self.wait_for_output(r"called-1 +waiting up to")
        hold.unlink()
        self.assertEqual(answer.result().status, 200)
        self.wait_for("called", state="stopped")

    def test_a_program_is_given_the_time_that_the_routes_need(self) -> None:
        (pid,) = self.pids("hello")
        self.assertIn(b"SKERRY_DRAIN_TIMEOUT=61000ms", pathlib.Path(f"/proc/{pid}/environ").read_bytes().split(b"\0"))

    def test_the_drain_timeout_ends_the_wait_and_says_so(self) -> None:
        self.flag("brief.hold")
        answer = self.held("brief", self.dev.endpoints["gateway"], "cut")
        self.ctl("stop", "brief")
        self.wait_for_output(r"brief-1 +still has requests after 200ms")
        self.assertGreaterEqual(answer.result().status, 500)

    def test_requests_wait_while_the_only_instance_is_replaced(self) -> None:
        hang, (old,) = self.flag("single.hang"), self.pids("single")
        self.post("single", "restart")
        wait_until("the old process has ended", lambda: not is_alive(old))
        answer = self.pool.submit(self.dev.request, "GET", "/single/a")
        wait_until("the request is at the gateway", lambda: answer.done()
                   or b"\ngateway_requests_in_flight 1\n" in self.dev.request("GET", "/metrics", to="admin").body)
        hang.unlink()
        self.assertEqual(answer.result().status, 200)

    def test_with_start_first_a_broken_version_leaves_the_old_one_serving(self) -> None:
        crash, (old,) = self.flag("overlap.crash"), self.pids("overlap")
        self.assertIn("the disk is on fire", self.ctl("restart", "overlap", code=1))
        self.assertEqual(self.dev.request("GET", "/overlap/a").json["pid"], old)
        crash.unlink()
        self.assertRegex(self.ctl("restart", "overlap"), r"overlap +ready +1/1")
        self.assertFalse(is_alive(old))
        self.assertEqual(self.dev.request("GET", "/overlap/a").status, 200)

    def test_a_service_whose_instances_are_all_out_of_rotation_is_a_problem(self) -> None:
        (instance,) = (one["id"] for one in self.wait_for("hello", state="ready")["instances"])
        for change, undo in (["drain"], ["undrain"]), (["weight", "0"], ["weight", "default"]):
            self.ctl("instances", change[0], "hello", instance, *change[1:])
            self.wait_for_problem("hello", "hello gets no requests")
            self.ctl("instances", undo[0], "hello", instance, *undo[1:])
            wait_until("the problem is gone", lambda: not self.problems("hello"))

    def test_a_process_that_does_not_respond_is_restarted(self) -> None:
        pid = self.wait_for("frozen", state="ready")["instances"][0]["pid"]
        suspend(pid)
        wait_until("it is killed", lambda: not is_alive(pid))
        self.assertIn("300ms without a response", self.wait_for("frozen", state="ready")["exits"][0]["cause"])


class HungAtStart(Stops):
    SERVICES = [app("slow", unresponsive_timeout="100ms")]
    FILES = ["slow.hang"]
    ENVIRONMENT = {"SKERRY_DEV_START_TIMEOUT": "1"}
    UNTIL = "running without"

    def test_a_process_that_never_listens_is_restarted(self) -> None:
        self.wait_for_output(r"slow-1 +was killed after 100ms without a response")


class LongStart(Stops):
    REPORTING = "echo skerry_starting; exec sleep 600"
    SERVICES = [{"name": "moody", "program": "e2e-moody", "env": {"MOOD": "endless"}, "unresponsive_timeout": "5s"},
                {"name": "plain", "command": REPORTING, "unresponsive_timeout": "3s"},
                {"name": "relayed", "command": REPORTING, "sidecar": {"start_timeout": "3s"}},
                {"name": "scaled", "command": REPORTING, "scale": {"start_timeout": "1s", "idle_timeout": "2s"}},
                {"name": "hushed", "command": "exec sleep 600", "sidecar": True,
                 "env": {"SKERRY_SIDECAR_START_TIMEOUT": "500ms"}},
                {"name": "silent", "command": "exec sleep 600", "unresponsive_timeout": "2s"}]
    ENVIRONMENT = {"SKERRY_DEV_START_TIMEOUT": "1"}
    UNTIL = "running without"

    def test_a_migration_is_no_hang_and_a_silent_start_gets_more_time(self) -> None:
        self.addCleanup(self.dev.kill)  # a stop would wait for the migration
        self.dev.request("GET", "/scaled")
        before = {name: self.pids(name) for name in ("moody", "plain", "relayed", "scaled")}
        self.wait_for_output(r"(?s)silent-1 +was killed after 2s .*silent-1 +was killed after 5s ")
        self.wait_for_output(r"(?s)healthy within 500 ms.*healthy within \d{4,} ms")
        for name, pids in before.items():
            self.assertEqual(self.pids(name), pids, name)
            self.assertIn("still working on its start", self.service(name)["instances"][0]["reason"])


class BesideTheOldInstance(Project):
    SERVER = f"{sys.executable} -B {ROOT}/tests/e2e/supervised/app.py"

    def test_a_release_that_reports_progress_outlasts_the_start_timeout(self) -> None:
        for name, work in (("first", ""), ("second", "until [ -e migrated ]; do sleep 0.1; done")):
            self.write(name, f"#!/bin/sh\necho skerry_starting\n{work}\nexec {self.SERVER}\n")
            (self.folder / name).chmod(0o755)
        self.save(app("web", restart_order="start_first", min_healthy_time="0s") | {"command": ["./first"]})
        self.start("run", "--output", "text", SKERRY_DEV_START_TIMEOUT="2")
        self.dev.process.wait_for("web-1 +ready")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            release = pool.submit(self.ctl, "release", "web", str(self.folder / "second"), "--step-duration", "0s")
            self.dev.process.wait_for("web-2 did not pass its health check")
            self.assertRaises(TimeoutError, release.result, 1)
            self.write("migrated", "")
            release.result()

    def test_a_program_that_holds_a_lock_is_pointed_to_stop_first(self) -> None:
        locking = app("web", restart_order="start_first") | {"command": f"exec flock -nF lock {self.SERVER}"}
        self.save(locking)
        self.start("run", "--output", "text")
        self.save(locking | {"env": {"NEW": "1"}})
        self.dev.process.wait_for("web-2 .*set restart_order: stop_first")


class SharedPort(Stops):
    (PORT,) = free_ports(1)
    SERVICES = [app("slow", port=PORT, scale={"max": 1, "start_timeout": "10m"}),
                app("plain", port=PORT, scale={"max": 1}), app("beside", port=PORT, scale={"max": 1}, sidecar=True)]
    FILES = ["slow.hang"]

    def test_the_port_of_a_command_that_does_not_listen_yet_goes_to_no_other(self) -> None:
        answer = self.pool.submit(self.dev.request, "GET", "/slow/a")
        self.wait_for_output(r"slow-1 .*connecting")
        for name in ("plain", "beside"):
            self.post(name, "start")
            wait_until("the port is refused", lambda name=name: answer.done()
                       or re.search(rf"{name}-1 .*the port is in use", self.dev.output()))
        (self.folder / "slow.hang").unlink()
        self.assertEqual({answer.result().json["pid"]}, self.pids("slow"))


class Shutdown(Stops):
    SERVICES = [app("woken", scale={"idle_timeout": "1h"}, drain_timeout="2m"), app("routed")]
    ROUTES = [{"path_prefix": "/routed", "service": "routed", "deadline_ms": 120_000}]

    def test_calls_through_the_gateway_and_the_activator_end_normally(self) -> None:
        holds = [self.flag("routed.hold"), self.flag("woken.hold")]
        routed = self.held("routed", self.dev.endpoints["gateway"], "last")
        relayed = self.held("woken", "http://" + self.address("woken"), "last")
        self.dev.process.terminate()
        self.wait_for_output("stopping")
        holds[0].unlink()
        self.assertEqual(routed.result().status, 200)
        self.wait_for_output(r"woken-1 +waiting up to")
        holds[1].unlink()
        self.assertEqual(relayed.result().status, 200)
        self.assertEqual(self.dev.process.wait(LIMIT_SECONDS), 0)


class OwnProject(Standalone):
    def run_dev(self, *services: Json, options: tuple[str, ...] = ()) -> Running:
        routes = [{"path_prefix": "/" + service["name"], "service": service["name"]} for service in services]
        project = self.folder / "skerry.yaml"
        project.write_text(json.dumps({"gateway": {"routes": routes}, "services": services}))
        return self.enterContext(Running(project, pathlib.Path(binary("skerry")).parent, options, self.folder / "data"))

    def test_a_restart_reads_the_files_of_secrets_again(self) -> None:
        token, properties = self.folder / "token", self.folder / "kafka.properties"
        token.write_text("old")
        properties.write_text("client.id=old")
        dev = self.run_dev(app("single", env={"TOKEN": "${file:token}"}, restart_on_secret_change=False),
                           options=("--kafka-config", str(properties)))

        def variables_after_restart() -> str:
            dev.request("POST", "/api/project/services/single/restart", {}, to="dashboard")
            path = "/api/project/services/single"
            wait_until("it is replaced", lambda: not dev.request("GET", path, to="dashboard").json["changing"])
            return pathlib.Path(f"/proc/{dev.request('GET', '/single/a').json['pid']}/environ").read_text()

        def asks_for_restart() -> bool:
            return b"single has outdated secrets" in dev.request("GET", "/api/overview", to="dashboard").body

        self.assertFalse(asks_for_restart())
        token.write_text("new")
        wait_until("the change is a problem", asks_for_restart)
        properties.write_text("client.id=new")
        found = variables_after_restart()
        self.assertEqual(("TOKEN=new" in found, "client.id=new" in found), (True, True))
        wait_until("the problem is gone", lambda: not asks_for_restart())
        token.unlink()
        self.assertTrue("TOKEN=new" in variables_after_restart())
        wait_until("the warning", lambda: "restarting with the previous secrets" in dev.output())

    def test_the_supervisor_answers_while_a_restart_waits_for_the_file_of_a_secret(self) -> None:
        token = self.folder / "token"
        token.write_text("old")
        dev = self.run_dev(app("single", env={"TOKEN": "${file:token}"}, restart_on_secret_change=False))
        path = "/api/project/services/single"
        os.mkfifo(self.folder / "pipe")
        (self.folder / "pipe").replace(token)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            restart = pool.submit(dev.request, "POST", path + "/restart", {}, to="dashboard")
            # Opening waits for the reader, which then waits for the end of the pipe.
            with token.open("w") as pipe:
                self.assertEqual(dev.request("GET", path, to="dashboard").json["ready"], 1)
                pipe.write("new")
            self.assertEqual(restart.result().status, 200)

    def test_a_service_follows_the_file_of_its_secret_unless_told_not_to(self) -> None:
        token, hold = self.folder / "token", self.folder / "follows.hold"
        token.write_text("old")
        hold.touch()
        env = {"TOKEN": "${file:token}"}
        etcd = self.server("etcd")
        dev = self.run_dev(app("stays", env=env, restart_on_secret_change=False), app("other"),
                           app("follows", env=env), options=("--etcd", etcd.url))

        def pids() -> list[int]:
            return [dev.request("GET", f"/{name}/a").json["pid"] for name in ("stays", "other", "follows")]

        before = pids()
        token.unlink()
        wait_until("the warning", lambda: "services keep their previous secrets" in dev.output())
        self.assertEqual(pids(), before)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            held = pool.submit(dev.request, "GET", "/follows/a/hold")
            wait_until("the request has arrived", lambda: "holding /follows/a/hold" in dev.output())
            token.write_text("new")
            wait_until("it drains", lambda: re.search("follows-1 +waiting up to", dev.output()))
            hold.unlink()
            self.assertEqual(held.result().status, 200)
        after = pids()
        self.assertEqual(after[:2], before[:2])
        self.assertTrue("TOKEN=new" in pathlib.Path(f"/proc/{after[2]}/environ").read_text())
        etcd.kill()
        etcd.wait()
        token.write_text("newer")
        wait_until("the restart waits", lambda: "the registry does not answer, so their restart waits" in dev.output())
        self.assertEqual(pids(), after)

    def test_after_a_crash_a_port_does_not_lead_to_its_former_service(self) -> None:
        (port,) = free_ports(1)
        self.run_dev(app("former", port=port)).kill()
        dev = self.run_dev(app("former"), app("heir", port=port))
        self.assertEqual(len(dev.instances("former")), 1)
        heir = dev.request("GET", "/heir/a").json["pid"]
        self.assertNotIn(heir, {dev.request("GET", "/former/a").json["pid"] for _ in range(20)})

    def run_hello(self, *options: str, **entry: object) -> Running:
        return self.run_dev({"name": "hello", "program": "hello", **entry}, options=options)

    def kill_hello(self, dev: Running) -> None:
        (pid,) = dev.pids("hello").values()
        os.kill(pid, signal.SIGKILL)
        wait_until("the exit is noticed", lambda: "restarting in" in dev.output())

    def test_a_program_that_takes_the_port_of_a_killed_instance_gets_none_of_its_calls(self) -> None:
        dev = self.run_hello()
        ((victim, entry),) = dev.instances("hello").items()
        self.kill_hello(dev)
        with socket.create_server(("127.0.0.1", int(entry["address"].rpartition(":")[2]))) as heir:
            wait_until("there is a successor", lambda: set(dev.instances("hello")) - {victim})
            self.assertNotIn(victim, dev.instances("hello"))
            wait_until("it answers", lambda: dev.request("GET", "/hello/ada").status == 200)
            self.assertEqual({dev.request("GET", "/hello/ada").status for _ in range(20)}, {200})
            heir.setblocking(False)
            self.assertRaises(BlockingIOError, heir.accept)

    def test_the_port_of_a_killed_instance_is_reserved_while_the_registry_is_down(self) -> None:
        etcd = self.server("etcd")
        dev = self.run_hello("--etcd", etcd.url)
        (entry,) = dev.instances("hello").values()
        etcd.kill()
        etcd.wait()
        self.kill_hello(dev)
        wait_until("there is a successor", lambda: len(re.findall("hello-1 .*serving", dev.output())) > 1)
        address = ("127.0.0.1", int(entry["address"].rpartition(":")[2]))
        with socket.socket() as other:
            self.assertRaises(OSError, other.bind, address)
        self.assertRaises(ConnectionRefusedError, socket.create_connection, address)

    def test_the_successor_of_a_killed_instance_gets_its_fixed_port(self) -> None:
        (port,) = free_ports(1)
        dev = self.run_hello(env={"SKERRY_LISTEN": f"127.0.0.1:{port}"})
        self.kill_hello(dev)
        wait_until("it answers", lambda: dev.request("GET", "/hello/ada").status == 200)
        self.assertEqual(dev.output().count("restarting in"), 1)

    def test_while_the_registry_is_down_a_command_is_woken_and_a_program_says_why_it_is_not(self) -> None:
        etcd = self.server("etcd")
        program = {"name": "hello", "program": "hello", "scale": {"start_timeout": "5s"}}
        dev = self.run_dev(app("plain", scale=QUICK), program, options=("--etcd", etcd.url))
        wait_until("both activators are known", lambda: dev.instances("plain") and dev.instances("hello"))
        suspend(etcd.pid)
        self.addCleanup(os.kill, etcd.pid, signal.SIGCONT)
        self.assertEqual(dev.request("GET", "/plain/a").status, 200)
        cause = b"the registry does not answer"
        wait_until("the error has the cause", lambda: cause in dev.request("GET", "/hello/ada").body)
        self.assertEqual(dev.request("GET", "/plain/a").status, 200)
        os.kill(etcd.pid, signal.SIGCONT)
        wait_until("the program is woken", lambda: dev.request("GET", "/hello/ada").status == 200)
        path = "/api/project/services/plain"
        wait_until("the command sleeps again", lambda: not dev.request("GET", path, to="dashboard").json["instances"])
        self.assertEqual(dev.request("GET", "/plain/a").status, 200)

    def test_a_restart_keeps_the_old_instance_while_no_new_one_could_register(self) -> None:
        etcd = self.server("etcd")
        dev = self.run_dev(app("single"), options=("--etcd", etcd.url))
        pid = dev.request("GET", "/single/a").json["pid"]
        etcd.kill()
        etcd.wait()
        refused = dev.request("POST", "/api/project/services/single/restart", {}, to="dashboard")
        self.assertEqual(refused.status, 409)
        self.assertIn("the registry does not answer", refused.error["message"])
        self.assertEqual(dev.request("GET", "/single/a").json["pid"], pid)

    def test_a_restart_keeps_the_old_instance_while_the_registry_is_full(self) -> None:
        etcd = self.server("etcd", "--quota-backend-bytes", "100000")
        dev = self.run_dev(app("single"), options=("--etcd", etcd.url))
        entry = {"key": "AAAA", "value": "A" * 80_000}
        wait_until("it is full", lambda: request(etcd.url, "POST", "/v3/kv/put", entry).status != 200)
        wait_until("the alarm is raised", lambda: etcd.get("/health").status == 503)
        refused = dev.request("POST", "/api/project/services/single/restart", {}, to="dashboard")
        self.assertEqual(refused.status, 409)
        self.assertIn("the registry refuses writes", refused.error["message"])
        self.assertEqual(dev.request("GET", "/single/a").status, 200)


class WithoutSupervisor(Standalone):
    def test_a_gateway_waits_for_the_longest_deadline_unless_told_otherwise(self) -> None:
        project = self.folder / "skerry.yaml"
        project.write_text(json.dumps({"gateway": {"routes": [{"path": "/a", "service": "a", "deadline_ms": 40_000}]}}))
        etcd = self.server("etcd")
        for options, expected in ((), 41_000), (("--drain-timeout", "2s"), 2000):
            gateway = self.server("gateway", str(project), "--etcd", etcd.url, *options)
            self.assertEqual(gateway.stop(), 0)
            self.assertIn(f'"drain_timeout_ms":{expected}', gateway.output())

    def test_an_invalid_drain_timeout_is_refused(self) -> None:
        for command in [binary("e2e-lazy")], [binary("skerry"), "gateway", self.project(), "--listen", "127.0.0.1:0"]:
            program = self.start(*command, SKERRY_DRAIN_TIMEOUT="soon")
            self.assertEqual(program.wait(), 2)
            self.assertIn("expected a duration such as 30s", program.output())


if __name__ == "__main__":
    main()
