# SPDX-License-Identifier: Apache-2.0
"""Opens the data that the releases stored with today's platform and shop: data_test.py BIN_DIR."""

from pathlib import Path

import books
import on_events
import running
from on_events import SHOP, kcat
from released import FIRST, FOURTH, SECOND, ctl, restore, start, unpack
from standalone import Standalone

# The archives age, and what they hold must not expire. Metrics cannot be kept for longer than this.
KEEP_TELEMETRY = "telemetry: {traces: {retention: 34y}, logs: {retention: 34y}, metrics: {retention: 34y}}\n"
KEEP_RECORDS_AND_OFFSETS = ("--retention-ms=-1", "--maintenance-interval-ms=86400000")
# Two traces of orders and their span counts, as the first release itself reports them.
TRACES = {"c748e69bafa4979716431445e28ca561": 42, "19f5162662855f5449346831b149317b": 21}


class ShopData:
    """The tests for the data of every release."""

    RELEASE: str
    ORDERS: int

    @classmethod
    def setUpClass(cls) -> None:
        data, cls.manifest = unpack(cls, cls.RELEASE)
        cls.shop = start(cls, *cls.prepare(data))

    @classmethod
    def prepare(cls, data: Path) -> tuple[Path, Path]:
        """Returns the project file and the data directory."""
        project = data.parent / "skerry.yaml"
        project.write_text(SHOP.read_text(encoding="utf-8") + KEEP_TELEMETRY, encoding="utf-8")
        return project, data

    def query(self, path: str) -> running.Answer:
        token = (self.shop.data / "dashboard/token").read_text().strip()
        return self.shop.request("GET", path, headers={"authorization": f"Bearer {token}"}, to="trace_query")

    def test_orders_are_unchanged(self) -> None:
        self.assertEqual(len(self.manifest["orders"]), self.ORDERS)
        for order, expected in self.manifest["orders"].items():
            found = self.shop.request("GET", f"/api/orders/{order}").json
            self.assertEqual({key: found.get(key) for key in expected}, expected, order)

    def test_the_service_databases_agree_and_accept_a_new_order(self) -> None:
        self.assertEqual(self.order().status, 201)
        books.wait_until_they_add_up(self.shop.data)

    def test_registry_keys_and_users_are_unchanged(self) -> None:
        etcd = self.shop.endpoints["etcd"], "--user", "skerry:" + (self.shop.data / "service-token").read_text().strip()
        for key, expected in self.manifest["etcd"].items():
            name, _, value = running.etcdctl(*etcd, "get", "--", key).removesuffix("\n").partition("\n")
            self.assertEqual((name, f"len:{len(value)}" if expected.startswith("len:") else value), (key, expected))
        self.assertIn("order", running.etcdctl(*etcd, "user", "list").split())


class FirstShopData(ShopData, running.EndToEnd):
    RELEASE, ORDERS = FIRST, 15

    def test_traces_are_complete(self) -> None:
        for trace, spans in TRACES.items():
            self.assertEqual(len(self.query(f"/api/traces/{trace}").json["data"][0]["spans"]), spans)


class SecondShopData(ShopData, running.EndToEnd):
    RELEASE, ORDERS = SECOND, 10

    @classmethod
    def prepare(cls, data: Path) -> tuple[Path, Path]:
        # No setting keeps a silence after its end.
        silences = data / "traces/alerts/silences.json"
        silences.write_bytes(silences.read_bytes().replace(b'"endsAt":"202', b'"endsAt":"212'))
        return super().prepare(data)

    def test_configuration_keys_silences_instances_logs_and_metrics_are_found(self) -> None:
        for read in self.manifest["ctl"]:
            with self.subTest(read["arguments"]):
                output = ctl(self.shop, *read["arguments"])
                for text in read["contains"]:
                    self.assertIn(text, output)

    def test_traces_are_found(self) -> None:
        for path, texts in self.manifest["query"].items():
            trace = self.query(path).body.decode()
            for text in texts:
                self.assertIn(text, trace, path)


class FourthShopData(SecondShopData):
    RELEASE = FOURTH


class FourthShopBackup(ShopData, running.EndToEnd):
    RELEASE, ORDERS = FOURTH, 10

    @classmethod
    def prepare(cls, data: Path) -> tuple[Path, Path]:
        return SHOP, restore(data)


class OrdersInFlight(running.EndToEnd):
    """The shop ran without an edition, and was stopped while three sagas waited for the payment service."""

    @classmethod
    def setUpClass(cls) -> None:
        data, cls.manifest = unpack(cls, f"{FOURTH}-in-flight")
        cls.shop = start(cls, on_events.project(data.parent), data)

    test_orders_are_unchanged, ORDERS = ShopData.test_orders_are_unchanged, 3

    def test_the_waiting_orders_end_and_the_books_add_up(self) -> None:
        books.wait_until_they_add_up(self.shop.data, running.LIMIT_SECONDS)
        for order in self.manifest["waiting"]:
            self.assertEqual(self.shop.request("GET", f"/api/orders/{order}").json["status"], "completed")


class FirstBrokerData(Standalone):
    RELEASE = FIRST

    def test_records_and_committed_offsets_are_unchanged(self) -> None:
        data, manifest = unpack(type(self), self.RELEASE)
        address = f"127.0.0.1:{running.free_ports(1)[0]}"
        self.server("kafka", "--data", str(data / "kafka"), *KEEP_RECORDS_AND_OFFSETS, listen=address)
        for group, topics in manifest["kafka"].pop("group").items():
            for topic, consumed in topics.items():
                rest = kcat(address, "-e", "-X", "auto.offset.reset=earliest", "-G", group, topic)
                self.assertEqual(len(rest.splitlines()), manifest["kafka"][topic] - consumed, group)
        for topic, count in manifest["kafka"].items():
            records = kcat(address, "-C", "-e", "-X", "check.crcs=true", "-t", topic, "-o", "beginning")
            self.assertEqual(len(records.splitlines()), count, topic)


class SecondBrokerData(FirstBrokerData):
    RELEASE = SECOND


class FourthBrokerData(FirstBrokerData):
    RELEASE = FOURTH


if __name__ == "__main__":
    running.main()
