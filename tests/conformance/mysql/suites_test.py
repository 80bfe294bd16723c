# SPDX-License-Identifier: Apache-2.0
"""The suites that run on SQLite and PostgreSQL, given the URL of MySQL or MariaDB, and this folder's own cases."""

import os
import subprocess
import sys
import unittest

from mysql_server import ROOT, MysqlServer

sys.path.append(str(ROOT / "tests/e2e"))
import running  # noqa: E402

# The cases of this folder test the same with MySQL's syntax.
OTHER_DIALECT = (
    # RETURNING, partial indexes, VALUES as a table, WITH before INSERT, and a backslash in a string.
    "QueryTest.exactly_one_commits_no_write*", "SqlModels.*patch*", "QueryTest.a_unique_violation*",
    "QueryTest.a_list_is_not_taken*", "QueryTest.a_timeout_stops*", "MigrationSetTest.compiled_files*",
    # The server computes the whole result of a stream first, and these are endless.
    "QueryTest.a_stream_passes*", "QueryTest.*an_endless_stream", "QueryTest.a_cancelled_stream*",
    # A migration is not rolled back, has other settings, and has no ledger of an earlier release.
    "MigrationSetTest.a_failed_file*", "MigrationSetTest.temporary_tables*", "MigrationSetTest.a_released_ledger*")
# The other cases of these suites need only a server.
ONLY_POSTGRES = ("SubscriberOnPostgres.handler_that_loses*", "SagasOnPostgres.saga_continues*",
                 "SagasOnPostgres.leases_follow*")


class OnMysql(unittest.TestCase):
    KIND = "mysql"
    server: MysqlServer

    @classmethod
    def setUpClass(cls) -> None:
        cls.server = cls.enterClassContext(MysqlServer(cls.KIND, has_binary_log=True))

    def run_suite(self, program: str, cases: str, **variables: str) -> None:
        done = subprocess.run(
            [running.EndToEnd.binaries / program, "--gtest_brief=1",
             f"--gtest_filter={cases}-{':'.join(OTHER_DIALECT + ONLY_POSTGRES)}"],
            env=os.environ | {"SKERRY_TEST_ENGINE": self.server.url} | variables, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, text=True, errors="replace", timeout=900, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertRegex(done.stdout, r"PASSED  \] [1-9]")

    def test_engine(self) -> None:
        with MysqlServer("mariadb", has_tls=False) as second:
            self.run_suite("mysql_conformance", "*", SKERRY_SECOND_SERVER=second.url)

    def test_sql(self) -> None:
        self.run_suite("sql_test", "QueryTest.*:MigrationSetTest.*")
        self.run_suite("sql_models_test", "*")
        self.run_suite("sql_check_test", "*")

    def test_durable_work(self) -> None:
        self.run_suite("durable_test", "Durable.*")

    def test_events(self) -> None:
        self.run_suite("events_test", "InboxTest.*:OrderingGuardTest.*:Outbox*:Subscriber*:BusTest.*")

    def test_sagas(self) -> None:
        self.run_suite("saga_test", "Runner*:SagaAdmin.*:SagaBarrier.*:SagaCrash.*:SagaGuide.*:SagaTable.*:Sagas*")

    def test_jobs(self) -> None:
        self.run_suite("schedule_test", "SchedulerTest.*")

    def test_queues(self) -> None:
        self.run_suite("queue_test", "QueueOutbox.*")

    def test_idempotency(self) -> None:
        self.run_suite("idempotency_test", "Idempotent.*")

    def test_own_tables_with_the_settings_of_a_shared_database(self) -> None:
        modes = ("ALLOW_INVALID_DATES,NO_AUTO_VALUE_ON_ZERO,NO_UNSIGNED_SUBTRACTION,PAD_CHAR_TO_FULL_LENGTH,"
                 "REAL_AS_FLOAT")
        url = f"{self.server.url}?time-zone=server&collation=utf8mb4_general_ci&zero-dates=null&sql-mode={modes}"
        for program, cases in (("sql_test", "MigrationSetTest.*"), ("durable_test", "Durable.*"),
                               ("events_test", "InboxTest.*:OrderingGuardTest.*:Outbox*"),
                               ("saga_test", "SagaBarrier.*:SagaTable.*:Sagas*"), ("schedule_test", "SchedulerTest.*"),
                               ("queue_test", "QueueOutbox.*"), ("idempotency_test", "Idempotent.*")):
            with self.subTest(program):
                self.run_suite(program, cases, SKERRY_TEST_ENGINE=url)

    def test_ctl_outbox(self) -> None:
        self.run_suite("cmd_ctl_test", "EventsOnBroker.an_operator_discards*:WaitingTasks.*")


class OnMariadb(OnMysql):
    KIND = "mariadb"


if __name__ == "__main__":
    running.main()
