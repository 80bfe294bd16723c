# SPDX-License-Identifier: Apache-2.0
"""Runs the two scripts of docs/operate/engines.md on the shop with PostgreSQL and Apache Kafka."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.path += [str(Path(__file__).resolve().parents[2] / folder) for folder in ("e2e", "conformance/kafka")]
import apache_kafka  # noqa: E402
import books  # noqa: E402
import on_events  # noqa: E402
import postgres_server  # noqa: E402
import running  # noqa: E402
from backup_test import skerry  # noqa: E402
from console import ctl  # noqa: E402

PAGE = running.ROOT / "docs/operate/engines.md"
SAVE, RESTORE = re.findall(r"(?s)```sh\n(.*?)```", PAGE.read_text())
# Below the minute after which a saga repeats its command, which would hide a lost event.
SETTLING_SECONDS = 50


class External(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        self.kafka = self.enterContext(apache_kafka.ApacheKafka())
        self.data, self.kafka_data = self.folder / "data", Path(self.kafka.directory, "data")

    def shop(self, server):
        project = on_events.project(self.folder)
        with project.open("a") as file:
            file.write(f'platform: {{database: "{server.url}", kafka: "{self.kafka.address}"}}\n')
        books.SERVERS[self.data] = server
        return running.Running(project, running.EndToEnd.binaries, data=self.data)

    def script(self, text, server):
        path = f"{running.EndToEnd.binaries.resolve()}:{postgres_server.PROGRAMS}:{os.environ['PATH']}"
        variables = {"PATH": path, "DATA": self.data, "DATABASE_URL": server.url, "KAFKA_DATA": self.kafka_data,
                     "BACKUP": self.folder / "backup"}
        return subprocess.run(["sh", "-c", text], env=os.environ | variables, timeout=300, check=False).returncode

    def orders(self, shop, count):
        body = {"user_id": "u1", "items": [{"sku": "SKU-1929", "quantity": 1}]}
        return {shop.request("POST", "/api/orders", body).json["order_id"] for _ in range(count)}

    def payment_commands(self):
        return len(on_events.kcat(self.kafka.address, "-C", "-e", "-t", "shop.payment.commands", "-f", "."))

    def test_the_steps_restore_orders_whose_commands_waited_in_kafka(self):
        with postgres_server.PostgresServer() as server:
            with self.shop(server) as shop:
                on_events.wait_for_copies(shop)
                accepted = self.orders(shop, 10)
                books.wait_until_they_add_up(self.data, SETTLING_SECONDS)
                running.etcdctl(shop.endpoints["etcd"], "put", "key", "value")
                self.assertIn("Kafka and PostgreSQL", skerry("backup", self.folder / "b", "--data", self.data, code=1))
                self.assertNotIn(server.password, (self.data / "stores.json").read_text())
                self.assertNotEqual(self.script(SAVE, server), 0)
                ctl("stop", "payment", "--data", self.data)
                accepted |= self.orders(shop, 10)
                running.wait_until("the commands are in Kafka", lambda: self.payment_commands() >= 20)
            self.assertEqual(len(books.completed(self.data)), 10)
            self.kafka.process.stop()
            self.assertEqual(self.script(SAVE, server), 0)
        first_address = server.url.rpartition("@")[2]
        shutil.rmtree(self.data)
        shutil.rmtree(self.kafka_data)

        with postgres_server.PostgresServer() as server:
            self.assertEqual(self.script(RESTORE, server), 0)
            self.kafka.process.close()
            self.kafka.start()
            self.assertGreaterEqual(self.payment_commands(), 20)
            if server.url.rpartition("@")[2] != first_address:
                with self.shop(server).start().process as refused:
                    self.assertEqual(refused.wait(running.LIMIT_SECONDS), 1)
                self.assertIn("the database of order changes", skerry("confirm", "--data", self.data))
            with self.shop(server) as shop:
                accepted |= self.orders(shop, 5)
                books.wait_until_they_add_up(self.data, SETTLING_SECONDS)
                self.assertEqual(set(books.completed(self.data)), accepted)
                self.assertIn("value", running.etcdctl(shop.endpoints["etcd"], "get", "key"))
                self.assertEqual(on_events.dead_letter_topics(self.kafka.address), [])


if __name__ == "__main__":
    if problem := apache_kafka.problem():
        print(f"SKIPPED: {problem}")
        sys.exit(running.SKIPPED)
    running.main()
