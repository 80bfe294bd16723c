# SPDX-License-Identifier: Apache-2.0
"""Skerry and PyMySQL write the same tables, on a server at +08:00 that ignores case and allows zero dates."""

import datetime
import os
import subprocess
import unittest
import unittest.mock
import zoneinfo

from drivers_test import MysqlServer, field, running, setUpModule  # noqa: F401

ADOPTED = "time-zone=server&collation=server&zero-dates=null"
IN_UTC = "time-zone=UTC"
ZERO = "0000-00-00 00:00:00"


def utc(*parts):
    return datetime.datetime(*parts, tzinfo=datetime.UTC)


class OnMysql(unittest.TestCase):
    KIND = "mysql"

    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(MysqlServer(cls.KIND, has_tls=False))
        cls.server.rows("mysql", "create database app collate utf8mb4_general_ci")

    def connect(self):
        import pymysql
        self.other = self.enterContext(pymysql.connect(
            unix_socket=f"{self.server.folder}/socket", user="shop", password=self.server.password, database="app",
            autocommit=True)).cursor()

    def restart(self, machine_zone=None):
        self.server.kill()
        with unittest.mock.patch.dict(os.environ, TZ=machine_zone or "UTC"):
            self.server.start(*["--default-time-zone=SYSTEM"] if machine_zone else [])

    def move_to(self, machine_zone):
        self.restart(machine_zone)
        self.connect()
        self.addCleanup(self.restart)

    def pymysql(self, statement, *arguments):
        self.other.execute(statement, arguments or None)
        return (self.other.fetchone() or [None])[0]

    def skerry(self, statement, parameters=ADOPTED, **arguments):
        line = statement + "".join(field(name, value) for name, value in arguments.items())
        done = subprocess.run([running.EndToEnd.binaries / "sql_types_client"], text=True, timeout=60, check=False,
                              input=f"{self.server.url}/app?{parameters}\n{line}", capture_output=True)
        if done.returncode != 0:
            return done.stderr
        answers = set(done.stdout.split("\t")[:-1])
        self.assertEqual(len(answers), 1, answers)
        return answers.pop()

    def test_both_programs_mean_the_same_time(self):
        self.connect()
        self.pymysql("create table visits (who int, made datetime default current_timestamp, expires datetime)")
        now = datetime.datetime.now(datetime.UTC).replace(microsecond=0)
        hour = datetime.timedelta(hours=1)
        local = now.astimezone(datetime.timezone(8 * hour)).replace(tzinfo=None)
        self.pymysql("insert into visits (who, expires) values (1, %s)", local - hour)
        self.assertEqual(self.skerry("!insert into visits (who, expires) values (2, :a)", a=now + hour), "1")
        self.assertLess(self.pymysql("select timestampdiff(minute, min(made), max(made)) from visits"), 5)
        self.assertEqual(self.pymysql("select expires from visits where who = 2"), local + hour)
        valid = "select group_concat(who order by who) from visits where expires > "
        self.assertEqual(self.skerry(valid + "now()"), "2")
        self.assertEqual(self.skerry(valid + ":a", a=now), "2")
        self.assertEqual(self.skerry(valid + "now()", parameters=IN_UTC), "1,2")
        self.assertIn("add time-zone=server", self.skerry(valid + "now()", parameters=""))
        self.assertEqual(self.skerry("select expires from visits where who = 1"),
                         f"{now - hour:%Y-%m-%d %H:%M:%S}.000000Z")

    def test_computed_text_ignores_case(self):
        self.connect()
        self.pymysql("set names utf8mb4 collate utf8mb4_general_ci")
        self.pymysql("create table people (id int, name text)")
        self.pymysql("insert into people values (1, 'Ann')")
        count = "select concat(count(*)) from people where concat(name, cast(id as char)) like '%ann%'"
        self.assertEqual(self.pymysql(count), "1")
        for parameters, found in ((ADOPTED, "1"), (f"{IN_UTC}&collation=utf8mb4_general_ci", "1"), (IN_UTC, "0")):
            self.assertEqual(self.skerry(count, parameters), found, parameters)

    def test_a_zero_date_is_empty(self):
        self.connect()
        self.pymysql(f"create table bills (id int, paid datetime not null default '{ZERO}', due date)")
        self.pymysql("insert into bills (id, due) values (1, '0000-00-00')")
        self.assertEqual(self.skerry("!insert into bills (id) values (2)"), "1")
        self.assertIn("Invalid default", self.skerry("!alter table bills add note text", IN_UTC))
        self.assertEqual(self.skerry("!alter table bills add note text"), "0")
        self.assertEqual(self.skerry("!alter table bills add remark text", f"{IN_UTC}&sql-mode=server"), "0")
        self.assertEqual(self.pymysql("select paid from bills where id = 2"), ZERO)
        self.assertEqual(self.skerry(f"select concat(count(*)) from bills where paid = '{ZERO}'"), "2")
        for column in ("paid", "due"):
            self.assertEqual(self.skerry(f"select {column} from bills where id = 1"), "None")
        self.assertEqual(self.skerry("select paid from bills where id = 1", "time-zone=server"), ZERO)

    def test_the_zone_of_the_servers_machine_is_found(self):
        self.move_to("Asia/Shanghai")
        self.assertEqual(self.skerry("select concat(hour(:a))", a=utc(2026, 7, 1, 4)), "12")
        # China had daylight saving time then.
        self.assertEqual(self.skerry("select concat(hour(:a))", "time-zone=Asia/Shanghai", a=utc(1988, 7, 1, 4)), "13")

    def test_a_named_zone_follows_daylight_saving_time(self):
        self.move_to("Europe/Berlin")
        self.assertIn("name that zone", self.skerry("select 1"))
        self.assertIn("its default zone is another", self.skerry("select 1", "time-zone=Europe/Paris"))
        berlin = "time-zone=Europe/Berlin"
        self.pymysql("create table moments (d datetime, s timestamp null)")
        for moment in (utc(2026, 3, 29, 0, 59), utc(2026, 3, 29, 1), utc(2026, 10, 24, 23, 59), utc(2026, 10, 25, 2)):
            self.pymysql("delete from moments")
            self.assertEqual(self.skerry("!insert into moments values (:a, :a)", berlin, a=moment), "1")
            self.assertEqual(self.pymysql("select d from moments"),
                             moment.astimezone(zoneinfo.ZoneInfo("Europe/Berlin")).replace(tzinfo=None))
            self.assertEqual(self.pymysql("select unix_timestamp(s) from moments"), moment.timestamp())
            self.assertEqual(self.skerry("select d from moments", berlin), f"{moment:%Y-%m-%d %H:%M:%S}.000000Z")
        for unclear, moment in (("2026-10-25 02:30", "2026-10-25 00:30"), ("2026-03-29 02:30", "2026-03-29 01:30")):
            self.assertEqual(self.skerry(f"select timestamp '{unclear}:00'", berlin), f"{moment}:00.000000Z")


class OnMariadb(OnMysql):
    KIND = "mariadb"


if __name__ == "__main__":
    running.main()
