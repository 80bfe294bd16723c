# SPDX-License-Identifier: Apache-2.0
"""Recurring jobs in processes that are killed, stopped and replaced, and through `skerry ctl` and the dashboard."""

import signal
import subprocess

import chromium
import operating
import running
from operating import Json
from postgres_server import PostgresServer
from running import wait_until
from standalone import Program, Standalone, binary


def admin(program: Program, method: str, path: str) -> Json:
    answer = running.request(program.admin, method, f"/debug/jobs/{path}")
    assert answer.status == 200, answer.body
    return answer.json


class Instances(Standalone):
    database: tuple[str, ...] = ()

    def instance(self, name: str, *options: str) -> Program:
        program = self.start(binary("e2e-jobs"), "--instance", name, "--data", str(self.folder / "data"), *options,
                             *self.database)
        match = program.wait_for(r'"address":"([^"]+)","admin":"([^"]+)"')
        program.url, program.admin = f"http://{match[1]}", f"http://{match[2]}"
        return program

    def wait_for_ticks(self, program: Program, count: int) -> None:
        before = len(program.get("/ticks").json)
        program.wait_until("more ticks", lambda: len(program.get("/ticks").json) >= before + count)

    def take_over(self, by: signal.Signals, outcome: str) -> Program:
        first = self.instance("first", "--ticks", "@yearly")
        admin(first, "POST", "slow/run")
        first.wait_for("slow has begun")
        others = [self.instance(name, "--ticks", "@yearly") for name in ("second", "third")]
        first.send_signal(by)
        others[0].wait_until("the run has ended", lambda: admin(others[0], "GET", "slow")["job"].get("last"))
        again, cut = admin(others[0], "GET", "slow")["runs"]
        self.assertEqual((cut["state"], cut["attempt"], cut["instance"]), (outcome, 1, "first"))
        self.assertEqual((again["state"], again["attempt"], again["id"]), ("succeeded", 2, cut["id"]))
        self.assertEqual([other.stop() for other in others], [0, 0])
        self.assertEqual(sum(other.output().count("slow has begun") for other in others), 1)
        return first

    def test_the_run_of_a_killed_instance_runs_again_once_elsewhere(self) -> None:
        self.take_over(signal.SIGKILL, "lost")

    def test_on_postgres_a_frozen_instance_loses_its_run_and_cancels_it(self) -> None:
        self.database = ("--database", self.enterContext(PostgresServer()).url)
        frozen = self.take_over(signal.SIGSTOP, "lost")
        frozen.send_signal(signal.SIGCONT)
        frozen.wait_for("job failed")
        self.assertEqual([run["state"] for run in admin(frozen, "GET", "slow")["runs"]], ["succeeded", "lost"])

    def test_on_postgres_jobs_continue_after_a_crash_of_the_database(self) -> None:
        server = self.enterContext(PostgresServer())
        self.database = ("--database", server.url)
        program, _ = self.instance("a"), self.instance("b")
        server.kill()
        program.wait_for("cannot schedule a job")
        server.start()
        program.wait_until("the database is back", lambda: program.get("/ticks").status == 200)
        self.wait_for_ticks(program, 2)

    def test_a_stopping_instance_hands_its_run_on(self) -> None:
        self.take_over(signal.SIGTERM, "interrupted")

    def test_each_run_starts_on_one_of_three_instances(self) -> None:
        programs = [self.instance(name) for name in "abc"]
        self.wait_for_ticks(programs[0], 4)
        ticks = programs[0].get("/ticks").json
        self.assertEqual(len(ticks), len(set(ticks)), ticks)

    def test_the_schedule_of_a_withdrawn_version_ends_with_it(self) -> None:
        old = self.instance("old")
        new = self.instance("new", "--ticks", "@yearly")
        self.assertEqual(admin(old, "GET", "tick")["job"]["schedule"], "@yearly")
        new.kill()
        self.wait_for_ticks(old, 2)

    def test_the_admin_port_refuses_web_pages_and_bad_requests(self) -> None:
        program = self.instance("only")
        for method, path, headers, status in [("POST", "tick/pause", {"origin": "http://localhost:1"}, 403),
                                              ("POST", "tock/run", {}, 404), ("GET", "tick?limit=0", {}, 400)]:
            answer = running.request(program.admin, method, f"/debug/jobs/{path}", headers=headers)
            self.assertEqual(answer.status, status, answer.body)
        self.assertFalse(admin(program, "GET", "tick")["job"]["paused"])

    def test_a_missing_time_zone_database_stops_the_start(self) -> None:
        program = self.start(binary("e2e-jobs"), TZDIR=str(self.folder / "missing"))
        self.assertEqual(program.wait(), 2)
        self.assertRegex(program.output(), 'job "digest": the time zone "Asia/Shanghai" .* install the package tzdata')


class Operations(operating.Operating):
    PROJECT = "tests/e2e/jobs/skerry.yaml"

    def text(self, *words: str, code: int = 0) -> str:
        command = [binary("skerry"), "ctl", "jobs", *words, "--data", str(self.shop.data)]
        result = subprocess.run(command, text=True, capture_output=True, timeout=running.LIMIT_SECONDS,
                                env=self.shop.environment)
        self.assertEqual(result.returncode, code, result)
        return result.stdout + result.stderr

    def test_ctl_lists_pauses_and_runs(self) -> None:
        self.assertEqual([job["name"] for job in self.ctl("jobs", "list")["jobs"]], ["digest", "slow", "tick"])
        self.assertRegex(self.text(), r"jobs +digest +0 7 \* FEB MON#5 +Asia/Shanghai +idle +2044-02-28T23:00:00Z")
        self.assertEqual(self.text("pause", "slow"), "jobs slow: paused\n")
        self.assertEqual(self.text("run", "slow", "--service", "jobs"), "jobs slow: run requested\n")
        self.assertIn("already running", self.text("run", "slow", code=1))
        wait_until("it runs", lambda: "running" in self.text("history", "slow"))
        self.assertFalse(self.ctl("jobs", "resume", "slow")["paused"])
        wait_until("two ticks", lambda: "raise --limit" in self.text("history", "tick", "--limit", "1"))
        self.assertIn("digest, slow, tick", self.text("pause", "tock", code=1))

    def test_the_dashboard_reports_a_failure_and_logs_changes(self) -> None:
        self.assertEqual([job["name"] for job in self.get("jobs")["jobs"]], ["digest", "slow", "tick"])
        self.post("jobs/jobs/digest/run", {})
        self.assertEqual(self.problem("jobs/failed/jobs/digest")["cause"], "UNAVAILABLE: the mail server is down")
        (run,) = self.get("jobs/jobs/digest")["runs"]
        self.assertEqual((run["state"], run["manual"]), ("failed", True))
        self.shop.trace(run["trace_id"], lambda spans: any(span["operationName"] == "job digest" for span in spans))
        self.assertTrue(self.post("jobs/jobs/digest/pause", {})["paused"])
        wait_until("the problem is gone", lambda: "jobs/failed/jobs/digest" not in self.problems())
        self.assertFalse(self.post("jobs/jobs/digest/resume", {})["paused"])
        self.assertEqual([change["what"] for change in self.get("changes")["changes"][:3]],
                         [f"{done} the job digest in jobs" for done in ("resumed", "paused", "requested a run of")])
        self.assertIn("#/jobs/jobs/digest", str(self.get("search?q=digest")))
        self.assertIn('no job "tock"', self.get("jobs/jobs/tock", 404))
        self.assertIn("limit", self.get("jobs/jobs/tick?limit=0", 400))
        answer = self.shop.request("POST", "/api/jobs/jobs/tick/pause", {}, {"origin": "http://localhost:1"},
                                   to="dashboard")
        self.assertEqual(answer.status, 403, answer.body)

    def test_the_page_shows_and_pauses_a_job(self) -> None:
        program = chromium.program()
        if program is None:
            self.skipTest("there is no Chromium: SKERRY_CHROMIUM, or chromium on the path")
        page = self.enterContext(chromium.Browser(program)).open(f"{self.shop.endpoints['dashboard']}/#/jobs")
        self.addCleanup(page.close)
        for selector, text in [('a[href="#/jobs/jobs/tick"]', "Job tick"),
                               ('button[aria-label="Pause tick"]', "not made up for"),
                               ("dialog[open] button[type=submit]", "The job is paused."),
                               ('button[aria-label="Resume tick"]', "The job continues")]:
            page.tab_to(selector)
            page.press("Enter")
            page.wait_for_text(text, "main")
        page.wait_for_text("succeeded", '[aria-label="Runs"]')
        self.assertEqual(page.problems, [])


class Scaled(operating.Operating):
    PROJECT = "tests/e2e/jobs/scaled.yaml"

    def test_only_the_service_with_jobs_stays_awake(self) -> None:
        wait_until("it has started", lambda: self.get("jobs")["jobs"])
        wait_until("it runs beyond the idle timeout", lambda: len(self.get("jobs/jobs/tick")["runs"]) > 3)

        def services() -> dict[str, Json]:
            return {one["name"]: one for one in self.ctl("ps")["services"]}

        # Each program runs once at the start, to report its due work.
        wait_until("the service without jobs sleeps", lambda: not services()["hello"]["instances"])
        self.assertIn("recurring jobs", services()["jobs"]["desired_reason"])
        self.assertTrue(services()["jobs"]["instances"])


if __name__ == "__main__":
    running.main()
