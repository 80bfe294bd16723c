# SPDX-License-Identifier: Apache-2.0
"""The shop on MySQL and MariaDB, with two instances of every service: the books add up although the database is killed
under orders, SKERRY_MYSQL_KILLS times in events mode. In sync mode, the services are killed too."""

import os
import sys

from mysql_server import ROOT, MysqlServer

sys.path.append(str(ROOT / "tests/e2e"))
os.environ.update(SKERRY_CRASH_ORDERS="20", SKERRY_CRASH_ROUNDS="1")
import postgres_test  # noqa: E402
import running  # noqa: E402


class Server:
    KIND = "mysql"

    @classmethod
    def make_server(cls) -> MysqlServer:
        return MysqlServer(cls.KIND)


class EventsOnMysql(Server, postgres_test.Events):
    VICTIMS = ("database",) * int(os.environ.get("SKERRY_MYSQL_KILLS", "3"))


class SyncOnMysql(Server, postgres_test.Sync):
    pass


class EventsOnMariadb(EventsOnMysql):
    KIND = "mariadb"


class SyncOnMariadb(SyncOnMysql):
    KIND = "mariadb"


if __name__ == "__main__":
    running.main()
