# SPDX-License-Identifier: Apache-2.0
"""`skerry db` on MySQL and MariaDB, with their own clients."""

import sys

from mysql_server import PROGRAMS, ROOT, MysqlServer

sys.path.append(str(ROOT / "tests/e2e"))
import db_test  # noqa: E402
import running  # noqa: E402


class OnMysql(db_test.Loop):
    KIND = "mysql"

    def test_a_migration_is_redone(self):
        server = self.enterContext(MysqlServer(self.KIND))
        self.prepare(server.url, PROGRAMS[self.KIND][1].parent)
        self.check_server("mariadb-dump", "create table ids (id int primary key); create database other; create table "
                          "other.user_of_notes (id int, foreign key (id) references notes.ids (id));")
        collation = "select default_collation_name from information_schema.schemata where schema_name = 'notes'"
        self.assertRegex(server.rows("notes", collation)[0][0], "^utf8mb4_.*bin$")
        self.assertIn("+00:00!", self.sql("select @@time_zone || '!' as \"zone\";"))
        self.sql("create table kept (id int); create view other.seen as select id from kept;")
        self.assertIn("the view other.seen depends on", self.shell("skerry db reset notes --shared", code=1))


class OnMariadb(OnMysql):
    KIND = "mariadb"


if __name__ == "__main__":
    running.main()
