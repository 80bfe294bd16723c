# SPDX-License-Identifier: Apache-2.0
"""The supervisor's view of the services and the commands to it: the API, the overview's problems and `skerry ctl`."""

import fcntl
import json
import os
import pathlib
import re
import signal
import struct
import tempfile
import termios
import threading
import unittest

from running import EndToEnd, Process, is_alive, main, suspend, wait_until
from supervision import Supervised, app

QUICK_CHECK = {"kind": "http", "path": "/health", "interval_ms": 100, "timeout_ms": 1000, "failures": 2}


class Commands(Supervised):
    SERVICES = [
        app("web", working_directory="www", depends_on=["db"], zone="eu-1", tags=["blue"], health_check=QUICK_CHECK),
        app("db"),
        {"name": "worker", "command": 'echo "working on $TASK"; exec sleep 600', "health_check": "none",
         "env": {"TASK": "invoices"}},
        {"name": "hello", "program": "hello", "instances": 2},
    ]
    FILES = ["www/index.html"]

    def pids(self, name: str) -> set[int]:
        return {instance["pid"] for instance in self.service(name)["instances"]}

    def test_a_command_gets_a_port_and_is_reached_through_the_gateway(self) -> None:
        answer = self.dev.request("GET", "/web/a")
        self.assertEqual(answer.json, {"pid": min(self.pids("web")), "folder": str(self.folder / "www")})
        self.assertEqual(self.dev.request("GET", "/db/a").json["folder"], str(self.folder))
        (instance,) = self.service("web")["instances"]
        self.assertEqual((instance["registration"]["zone"], instance["registration"]["tags"]), ("eu-1", ["blue"]))
        self.assertRegex(instance["probe"]["result"], r"^HTTP GET 127.0.0.1:\d+/health passed$")

    def test_a_command_without_a_port_runs_unregistered(self) -> None:
        wait_until("its output", lambda: "working on invoices" in self.service("worker")["instances"][0]["last_lines"])
        self.assertEqual(self.service("worker")["state"], "ready")
        self.assertEqual(self.dev.instances("worker"), {})

    def test_a_service_starts_after_its_dependency_is_ready(self) -> None:
        self.assertRegex(self.dev.output(), r"(?s)\ndb-1 +ready\n.*web-1 +<b>connecting")

    def test_a_failing_health_check_takes_a_command_out_of_the_registry(self) -> None:
        sick = self.flag("www/web.sick")
        self.assertIn("status 503: no database", self.wait_for("web", state="unready", ready=0)["reason"])
        self.assertEqual(self.wait_for_problem("web", "web is not ready")["severity"], "critical")
        wait_until("it has left", lambda: not self.dev.instances("web"))
        sick.unlink()
        self.wait_for("web", state="ready")
        wait_until("it serves again", lambda: self.dev.request("GET", "/web/a").status == 200)

    def test_a_restart_replaces_the_instances_without_failing_a_request(self) -> None:
        before, statuses, done = self.pids("hello"), [], threading.Event()

        def ask() -> None:
            while not done.wait(0.005):
                statuses.append(self.dev.request("GET", "/hello/you").status)

        asker = threading.Thread(target=ask)
        asker.start()
        try:
            self.assertRegex(self.ctl("restart", "hello"), r"hello +ready +2/2")
        finally:
            done.set()
            asker.join()
        self.assertEqual(set(statuses), {200})
        self.assertFalse(any(map(is_alive, before)))
        self.assertEqual(self.service("hello")["restarts"], 0)
        self.assertIn("restarted hello", json.dumps(self.api("/api/changes")))

    def test_scale_stop_and_start(self) -> None:
        scaled = json.loads(self.ctl("scale", "hello", "3", "--json"))
        self.assertEqual((scaled["ready"], scaled["desired_reason"]), (3, "scaled to 3 on request"))
        before = self.pids("hello")
        self.assertRegex(self.ctl("stop", "hello"), r"hello +stopped +0/0")
        self.assertFalse(any(map(is_alive, before)))
        self.assertEqual(self.wait_for_problem("hello", "hello is stopped")["severity"], "warning")
        self.assertRegex(self.ctl("start", "hello"), r"hello +ready +3/3")
        self.assertRegex(self.ctl("scale", "hello", "--reset"), r"hello +ready +2/2")

    def test_mistaken_commands_are_explained(self) -> None:
        self.assertIn("the project file has web, db, worker, hello", self.ctl("restart", "helo", code=1))
        self.assertIn("not in the project file", self.ctl("stop", "gateway", code=1))
        self.assertIn("use stop for none", self.ctl("scale", "hello", "0", code=2))
        self.assertEqual(self.post("hello", "scale").status, 400)

    def test_live_tasks_are_listed(self) -> None:
        name = self.wait_for("hello", state="ready", changing=False)["instances"][1]["name"]
        self.assertGreater(len(self.api(f"/api/project/services/hello/tasks?instance={name}")["tasks"]), 0)

    def test_drains_and_failed_checks_come_from_the_registry(self) -> None:
        self.ctl("instances", "register", "legacy", "old-1", "127.0.0.1:1", "--check", "ttl", "--zone", "eu-2")
        self.ctl("instances", "drain", "legacy", "old-1", "--reason", "kernel upgrade")
        self.ctl("instances", "heartbeat", "legacy", "old-1", "--fail", "out of paper")
        legacy = self.wait_for("legacy", managed=False, state="unready")
        self.assertIn("out of paper", legacy["reason"])
        self.assertEqual(legacy["instances"][0]["registration"]["drain_reason"], "kernel upgrade")
        self.assertIn("kernel upgrade", self.ctl("ps", "legacy"))


class Faults(Supervised):
    SERVICES = [app("fine", health_check=QUICK_CHECK), app("broken"), app("hanging"), app("late", depends_on="broken"),
                app("gone", working_directory="home")]
    FILES = ["broken.crash", "hanging.hang", "home/data"]
    ENVIRONMENT = {"SKERRY_DEV_START_TIMEOUT": "3"}
    UNTIL = "running without"

    def test_a_crash_loop_is_shown_first_with_its_cause_and_holds_up_its_dependents(self) -> None:
        broken = self.wait_for("broken", state="crash_loop")
        self.assertGreaterEqual(broken["restarts"], 3)
        self.assertEqual(broken["exits"][0]["last_lines"][-1], "error: the disk is on fire")
        problem = self.wait_for_problem("broken", "broken is in a crash loop")
        self.assertEqual((problem["severity"], problem["link"]), ("critical", "#/services/broken"))
        self.assertIn('exited with code 3, after "error: the disk is on fire"', problem["cause"])
        self.assertEqual(self.api("/api/project/services")["services"][0]["name"], "broken")
        self.assertRegex(self.ctl("ps"), r"^SERVICE.*\nbroken +crash loop +0/1 ")
        self.assertIn("the disk is on fire", self.ctl("restart", "broken", code=1))
        self.wait_for("late", state="waiting", reason="waiting for broken", instances=[])

        (self.folder / "broken.crash").unlink()
        self.ctl("restart", "broken", "--no-wait")
        self.wait_for("late", state="ready")
        wait_until("no problem is left", lambda: not self.problems("broken"))

    def test_a_service_that_hangs_at_its_start_is_a_problem(self) -> None:
        self.assertIn("did not pass its health check within 3 s", self.wait_for("hanging", state="stuck")["reason"])
        self.wait_for_problem("hanging", "hanging hangs at its start")
        self.assertIn("connecting</b> to the database", self.ctl("ps", "hanging"))

    def test_a_service_whose_files_are_gone_is_a_problem(self) -> None:
        pid = self.wait_for("gone", state="ready")["instances"][0]["pid"]
        (self.folder / "home").rename(self.folder / "away")
        os.kill(pid, signal.SIGKILL)
        self.assertIn("cannot enter the working", self.wait_for_problem("gone", "gone is in a crash loop")["cause"])
        (self.folder / "away").rename(self.folder / "home")
        self.post("gone", "restart")
        self.wait_for("gone", state="ready")

    def test_a_frozen_service_is_a_problem_and_is_left_alone(self) -> None:
        pid = self.wait_for("fine", state="ready")["instances"][0]["pid"]
        suspend(pid)
        try:
            self.assertIn("suspended", self.wait_for_problem("fine", "fine does not respond")["cause"])
        finally:
            os.kill(pid, signal.SIGCONT)
        self.assertEqual(self.wait_for("fine", state="ready")["instances"][0]["pid"], pid)


class Recovery(Supervised):
    SERVICES = [app("fine"), app("broken", restart_order="start_first")]
    FILES = ["broken.crash"]
    UNTIL = "running without"

    def test_a_restart_succeeds_just_after_a_crash_loop_has_ended(self) -> None:
        self.wait_for("broken", state="crash_loop")
        (self.folder / "broken.crash").unlink()
        self.wait_for("broken", ready=1)
        self.assertRegex(self.ctl("restart", "broken"), r"\nbroken +ready +1/1 ")


class Shutdown(Supervised):
    SCRIPT = "trap 'echo leaving; {}echo left; exit' TERM; echo armed; sleep 600 & wait"
    SERVICES = [{"name": "base", "command": SCRIPT.format(""), "health_check": "none"},
                {"name": "top", "command": SCRIPT.format("sleep 0.2; "), "health_check": "none", "depends_on": "base"}]

    def test_a_service_stops_before_its_dependency(self) -> None:
        wait_until("both handle the signal", lambda: self.dev.output().count(" armed") == 2)
        self.assertEqual(self.dev.stop(), 0)
        wait_until("the last line", lambda: "stopped" in self.dev.lines)
        self.assertRegex(self.dev.output(), r"(?s)top-1 +left\n.*base-1 +leaving\n")


class OnATerminal(unittest.TestCase):
    RECORD = {"time": "2026-01-02T03:04:05.678901Z", "level": "error", "message": "the payment was declined " * 5,
              "trace_id": "4bf92f3577b34da6a3ce929d0e0e4736", "fields": {"order_id": "o-17"}}

    def test_the_log_fits_100_columns_with_colors_and_local_times(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "record").write_text(json.dumps(self.RECORD) + "\n")
        (folder / "skerry.yaml").write_text("services: [{name: a, command: cat record; sleep 600, health_check: none}]")
        master, terminal = os.openpty()
        self.addCleanup(os.close, master)
        fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", 40, 100, 0, 0))
        os.set_blocking(master, False)
        shown = bytearray()

        def has_shown_all() -> bool:
            try:
                shown.extend(os.read(master, 65536))
            except BlockingIOError:
                pass
            return b"stops)" in shown and b"trace=" in shown

        assert EndToEnd.binaries is not None
        command = [str(EndToEnd.binaries / "skerry"), "dev", str(folder / "skerry.yaml"), "--ports", "auto"]
        environment = {"TZ": "NPT-5:45", "TERM": "xterm", "PATH": os.environ["PATH"]}
        with Process(command, stdout=terminal, stderr=terminal, env=environment):
            os.close(terminal)
            wait_until("the record and the ready line", has_shown_all)
        self.assertIn("\x1b[31m08:49:05.678 ERROR", shown.decode())
        text = re.sub("\x1b\\[\\d+m", "", shown.decode())
        self.assertIn("times are in NPT (UTC+05:45)", text)
        self.assertLessEqual(max(map(len, text.splitlines())), 100)
        self.assertIn(" ".join(str(self.RECORD["message"]).split()), " ".join(text.split()))


if __name__ == "__main__":
    main()
