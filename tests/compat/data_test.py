# SPDX-License-Identifier: Apache-2.0
"""Opens the data that the release stored with today's platform and shop: data_test.py BIN_DIR."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path

import books
import running
from on_events import SHOP, kcat
from standalone import Standalone

ARCHIVE = Path(__file__).resolve().parent / "data-9174211.tar.zst"
# Two traces of orders and their span counts, as the release itself reports them.
TRACES = {"c748e69bafa4979716431445e28ca561": 42, "19f5162662855f5449346831b149317b": 21}


def unpack(test: type[unittest.TestCase]) -> tuple[Path, dict]:
    """The data directory and the manifest, valid until the test class ends."""
    folder = Path(test.enterClassContext(tempfile.TemporaryDirectory()))
    subprocess.run(["tar", "--zstd", "-xf", ARCHIVE, "-C", folder], check=True)
    return folder / "data", json.loads((folder / "manifest.json").read_text(encoding="utf-8"))


class ReleasedShopData(running.EndToEnd):
    @classmethod
    def setUpClass(cls) -> None:
        data, cls.manifest = unpack(cls)
        cls.shop = running.Running(SHOP, cls.binaries, data=data).__enter__()

    def test_orders_are_unchanged(self) -> None:
        self.assertEqual(len(self.manifest["orders"]), 15)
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

    def test_traces_are_complete(self) -> None:
        for trace, spans in TRACES.items():
            self.assertEqual(len(self.shop.trace(trace, bool)), spans)


class ReleasedBrokerData(Standalone):
    def test_records_and_committed_offsets_are_unchanged(self) -> None:
        data, manifest = unpack(type(self))
        address = f"127.0.0.1:{running.free_ports(1)[0]}"
        # The archive ages, so retention is off, and the offsets are read before the broker gets to expire them.
        self.server("kafka", "--data", str(data / "kafka"), "--retention-ms=-1", listen=address)
        for group, topics in manifest["kafka"].pop("group").items():
            for topic, consumed in topics.items():
                rest = kcat(address, "-e", "-X", "auto.offset.reset=earliest", "-G", group, topic)
                self.assertEqual(len(rest.splitlines()), manifest["kafka"][topic] - consumed, group)
        for topic, count in manifest["kafka"].items():
            records = kcat(address, "-C", "-e", "-X", "check.crcs=true", "-t", topic, "-o", "beginning")
            self.assertEqual(len(records.splitlines()), count, topic)


if __name__ == "__main__":
    running.main()
