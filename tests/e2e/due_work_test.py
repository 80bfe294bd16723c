# SPDX-License-Identifier: Apache-2.0
"""A service that scales to zero wakes for the work in its database."""

import contextlib
import sqlite3

import running
from projects import Project
from running import wait_until
from standalone import binary


class DueWork(Project):
    def run_ledger(self, **variables):
        scale = {"idle_timeout": "1s", "window": "1s", "lag": {"topic": "ledger", "interval": "200ms"}}
        self.save({"name": "ledger", "program": binary("e2e-ledger"), "scale": scale, "env": variables},
                  gateway={"routes": [{"path_prefix": "/api", "service": "ledger"}]})
        self.start("run", data=self.folder / "data")

    def sql(self, statement):
        path = self.folder / "data/services/ledger/ledger.db"
        with contextlib.closing(sqlite3.connect(path, timeout=running.LIMIT_SECONDS, isolation_level=None)) as database:
            return database.execute(statement).fetchall()

    def schedule(self, text, delay_ms):
        self.assertEqual(self.dev.request("POST", f"/api/entries/key/{text}?delay={delay_ms}").status, 200)
        self.wait_for("ledger", state="sleeping", instances=[])

    def wait_until_booked(self, text):
        wait_until("the event is handled", lambda: self.sql("select text from booked") == [(text,)])
        self.wait_for("ledger", state="sleeping", instances=[])

    def test_it_sleeps_until_a_scheduled_event_is_due(self):
        self.run_ledger()
        self.schedule("soon", 8_000)
        self.wait_until_booked("soon")

    def test_it_wakes_for_what_was_added_while_it_fell_asleep(self):
        self.run_ledger(LEDGER_PARTING="late")
        self.schedule("tomorrow", 86_400_000)
        self.wait_until_booked("late")

    def test_it_finds_what_fell_due_while_the_platform_was_stopped(self):
        self.run_ledger()
        self.schedule("tomorrow", 86_400_000)
        self.dev.process.stop()
        self.sql("update skerry_scheduled set due_at = 0")
        self.start("run", data=self.folder / "data")
        self.wait_until_booked("tomorrow")


class Clinic(Project):
    def setUp(self):
        super().setUp()
        scale = {"idle_timeout": "1s", "window": "1s",
                 "lag": {"topic": "visits", "group": "visits.workers", "interval": "200ms"}}
        self.save({"name": "clinic", "program": binary("e2e-clinic"), "scale": scale,
                   "env": {"CLINIC_QUEUE": "visits"}},
                  gateway={"routes": [{"path_prefix": "/api", "service": "clinic"}]})
        self.start("run", data=self.folder / "data")

    def test_it_stays_awake_for_a_delayed_task(self):
        self.assertEqual(self.dev.request("POST", "/api/tasks/Ada?delay=6").status, 202)
        # The clinic is ill, so the task fails for good.
        self.dev.process.wait_for("task set aside")
        self.wait_for("clinic", state="sleeping", instances=[])

    def test_it_stays_awake_for_a_stuck_saga(self):
        self.assertEqual(self.dev.request("POST", "/api/sagas/Ada").status, 202)
        self.dev.process.wait_for("saga is stuck")
        admin = wait_until("it is registered", lambda: self.service("clinic")["instances"][0]["registration"])
        answer = running.request("http://" + admin["admin_address"], "GET", "/debug/due")
        self.assertEqual(answer.json, {"due_in_ms": 0})


if __name__ == "__main__":
    running.main()
