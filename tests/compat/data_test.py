# SPDX-License-Identifier: Apache-2.0
"""Opens the data that the releases stored with today's platform and shop: data_test.py BIN_DIR."""

import subprocess
from pathlib import Path

import books
import running
from on_events import SHOP, kcat
from released import FIRST, SECOND, unpack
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
        cls.shop = running.Running(cls.prepare(data), cls.binaries, data=data).__enter__()

    @classmethod
    def prepare(cls, data: Path) -> Path:
        """Returns the project file."""
        return SHOP

    def test_orders_are_unchanged(self) -> None:
        self.assertEqual(len(self.manifest["orders"]), self.ORDERS)
        for order, expected in self.manifest["orders"].items():
            found = self.shop.request("GET", f"/api/orders/{order}").json
            self.assertEqual({key: found.get(key) for key in expected}, expected, order)

    def test_the_service_databases_agree_and_accept_a_new_order(self) -> None:
        self.assertEqual(self.order().status, 201)
        books.wait_until_they_add_up(self.shop.data)

    def test_registry_keys_and_users_are_unchanged(self) -> None:
        etcd = self.shop.endpoints["etcd"]
        for key, expected in self.manifest["etcd"].items():
            name, _, value = running.etcdctl(etcd, "get", "--", key).removesuffix("\n").partition("\n")
            self.assertEqual((name, f"len:{len(value)}" if expected.startswith("len:") else value), (key, expected))
        self.assertIn("order", running.etcdctl(etcd, "user", "list").split())


class FirstShopData(ShopData, running.EndToEnd):
    RELEASE, ORDERS = FIRST, 15

    def test_traces_are_complete(self) -> None:
        for trace, spans in TRACES.items():
            self.assertEqual(len(self.shop.trace(trace, bool)), spans)


class SecondShopData(ShopData, running.EndToEnd):
    RELEASE, ORDERS = SECOND, 10

    @classmethod
    def prepare(cls, data: Path) -> Path:
        # No setting keeps a silence after its end.
        silences = data / "traces/alerts/silences.json"
        silences.write_bytes(silences.read_bytes().replace(b'"endsAt":"2027-', b'"endsAt":"2127-'))
        project = data.parent / "skerry.yaml"
        project.write_text(SHOP.read_text(encoding="utf-8") + KEEP_TELEMETRY, encoding="utf-8")
        return project

    def test_configuration_keys_silences_instances_logs_and_metrics_are_found(self) -> None:
        for read in self.manifest["ctl"]:
            done = subprocess.run([self.binaries / "skerry", "ctl", *read["arguments"], "--data", self.shop.data],
                                  env=self.shop.environment, capture_output=True, encoding="utf-8",
                                  timeout=running.LIMIT_SECONDS)
            with self.subTest(read["arguments"]):
                self.assertEqual(done.returncode, 0, done.stderr)
                for text in read["contains"]:
                    self.assertIn(text, done.stdout)

    def test_traces_are_found(self) -> None:
        for path, texts in self.manifest["query"].items():
            trace = self.shop.request("GET", path, to="trace_query").body.decode()
            for text in texts:
                self.assertIn(text, trace, path)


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


if __name__ == "__main__":
    running.main()
