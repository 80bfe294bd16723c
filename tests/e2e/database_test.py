# SPDX-License-Identifier: Apache-2.0
"""The option --database, and consumer groups whose instances disagree about it."""

import signal

import running
from postgres_server import PostgresServer
from projects import Project
from running import wait_until
from standalone import Program, Standalone, binary


def has_partitions(program: Program) -> bool:
    admin = program.wait_for(r'"admin":"([^"]+)"')[1]
    try:
        return b"kafka_consumergroup_lag{" in running.request(f"http://{admin}", "GET", "/metrics").body
    except ConnectionError:
        return False


class Groups(Standalone):
    def setUp(self) -> None:
        super().setUp()
        self.broker = self.server("kafka", "--data", "broker").url.removeprefix("http://")

    def points(self, database: str, *options: str) -> Program:
        return self.start(binary("shop-points"), "--kafka", self.broker, "--database", database, *options)

    def test_a_group_has_one_database_at_a_time(self) -> None:
        first = self.points("old.db")
        wait_until("the first instance consumes", lambda: has_partitions(first))
        second, refused = self.points("old.db"), self.points("new.db")
        unchecked = self.points("own.db", "--kafka-property", "skerry.check.database=false")
        wait_until("the others consume", lambda: has_partitions(second) and has_partitions(unchecked))
        self.assertEqual(refused.wait(), 1)
        self.assertIn("has a running member that uses a different database", refused.output())
        self.assertEqual([program.stop() for program in (first, second, unchecked)], [0, 0, 0])
        moved = self.points("new.db")
        wait_until("the group has moved to the new database", lambda: has_partitions(moved))

    def test_instances_share_a_group_on_one_postgres_but_not_on_two(self) -> None:
        shared, other = (self.enterContext(PostgresServer()) for _ in range(2))
        first, second = self.points(shared.url), self.points(shared.url)
        wait_until("both instances consume", lambda: has_partitions(first) and has_partitions(second))
        refused = self.points(other.url)
        self.assertEqual(refused.wait(), 1)
        self.assertIn("has a running member that uses a different database", refused.output())
        self.assertEqual([program.stop() for program in (first, second)], [0, 0])

    def test_one_of_two_instances_that_start_together_stays(self) -> None:
        both = [self.points("a.db"), self.points("b.db")]
        (refused,) = wait_until("one exits", lambda: [one for one in both if one.poll() is not None])
        self.assertIn("different database", refused.output())
        both.remove(refused)
        wait_until("the other consumes", lambda: has_partitions(both[0]))


class Urls(Standalone):
    def test_errors_name_the_option_and_never_the_password(self) -> None:
        server = self.enterContext(PostgresServer())
        for url, code in ((server.url.replace("@", "x@"), "UNAUTHENTICATED"), (server.url + "x", "NOT_FOUND"),
                          (server.url.replace("@", "%zz@"), "INVALID_ARGUMENT"),
                          (server.url.replace("postgres:", "oracle:"), "INVALID_ARGUMENT")):
            with self.subTest(code):
                program = self.start(binary("shop-points"), SKERRY_DATABASE=url)
                self.assertEqual(program.wait(), 1)
                self.assertIn(f"{code}: --database", program.output())
                self.assertNotIn(server.password, program.output())

    def test_only_postgres_needs_libpq(self) -> None:
        (self.folder / "libpq.so.5").write_text("not a library")
        self.assertEqual(self.service(LD_LIBRARY_PATH=str(self.folder)).get("/name").status, 200)
        program = self.start(binary("shop-points"), SKERRY_DATABASE=f"postgres:///shop?host={self.folder}",
                             LD_LIBRARY_PATH=str(self.folder))
        self.assertEqual(program.wait(), 1)
        self.assertIn("install libpq5", program.output())

    def test_the_project_file_takes_only_urls(self) -> None:
        for key in ("database", "redis", "amqp"):
            (self.folder / "skerry.yaml").write_text(f'platform: {{{key}: "user:secret@127.0.0.1"}}')
            program = self.start(binary("skerry"), "dev", "skerry.yaml", "--ports", "auto")
            self.assertNotEqual(program.wait(), 0)
            self.assertIn(f"platform.{key}: expected a URL", program.output())
            self.assertNotIn("secret", program.output())


class LateDatabase(Project):
    def test_skerry_run_shows_the_cause_and_the_service_follows_the_database(self) -> None:
        server = self.enterContext(PostgresServer())
        server.process.stop(signal.SIGINT)
        server.process.close()
        self.save({"name": "user", "program": "shop-user"}, platform={"database": server.url})
        self.start("run")
        self.assertIn("UNAVAILABLE: --database", self.wait_for("user", state="crash_loop")["reason"])
        server.start()
        self.wait_for("user", state="ready")


if __name__ == "__main__":
    running.main()
