# SPDX-License-Identifier: Apache-2.0
"""The shop on PostgreSQL, with two instances of every service: the books add up although services, the broker and the
database are killed. The variables of events_crash_test.py apply."""

import concurrent.futures
import pathlib
import tempfile

import books
import buyers
import crash_test
import events_crash_test
import on_events
import running
from postgres_server import PostgresServer


class OnPostgres(buyers.Buyers):
    MODE = "events"
    server: PostgresServer

    @classmethod
    def make_server(cls) -> PostgresServer:
        return PostgresServer()

    @classmethod
    def setUpClass(cls) -> None:
        cls.server = cls.enterClassContext(cls.make_server())
        folder = cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-"))
        cls.PROJECT = on_events.project(folder, instances=2)
        text = cls.PROJECT.read_text().replace("mode: events", f"mode: {cls.MODE}")
        cls.PROJECT.write_text(text + f'platform: {{database: "{cls.server.url}"}}\n')
        super().setUpClass()
        books.SERVERS[cls.shop.data] = cls.server

    def tearDown(self) -> None:
        self.assertNotIn(self.server.password, self.shop.output())
        self.assertEqual(list(pathlib.Path(self.shop.data, "services").rglob("*.db")), [])

    def is_passing(self, answer: running.Answer) -> bool:
        """UNKNOWN: the database died in a commit."""
        return super().is_passing(answer) or (answer.status == 500 and answer.error["code"] == "UNKNOWN")

    def kill_one(self, service: str) -> None:
        if service == "database":
            self.server.kill()
            self.server.start()
        else:
            super().kill_one(service)


class Events(events_crash_test.Crash, OnPostgres):
    VICTIMS = (*events_crash_test.Crash.VICTIMS, "database")


class Sync(crash_test.Crash, OnPostgres):
    MODE = "sync"
    VICTIMS = ("payment", "inventory", "database", "points", "logistics", "user", "order")

    def test_instances_do_not_oversell(self) -> None:
        stocks = books.seed("products.jsonl", "sku", "stock")
        prices = books.seed("products.jsonl", "sku", "price_cents")
        sku = min((sku for sku in stocks if 1 < stocks[sku] < 8), key=prices.get)
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            answers = list(pool.map(lambda n: self.order(f"u{n}", [(sku, 1)]), range(10, 22)))
        sold = [answer for answer in answers if answer.status == 201]
        books.wait_until_they_add_up(self.shop.data)
        self.assertIn(len(sold), range(1, stocks[sku] + 1))
        self.assertEqual(self.stock(sku), stocks[sku] - len(sold))


if __name__ == "__main__":
    running.main()
