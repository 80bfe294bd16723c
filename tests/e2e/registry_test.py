# SPDX-License-Identifier: Apache-2.0
"""The shop and its registry by other people's etcdctl, once with the registry inside and once with a real etcd, which
speaks TLS and knows users."""

import os
import shutil
import signal
import subprocess
import sys
import tempfile

import running
from running import etcdctl, free_ports, wait_until

SKIPPED = 77
# The services may do what docs/reference/etcd.md says they need, and no more.
SETUP = ("user add root:secret", "user add shop:apple", "role add services",
         "role grant-permission services readwrite /skerry/services/ --prefix",
         "role grant-permission services read /skerry/config/ --prefix", "user grant-role shop services", "auth enable")


class WithRegistry:
    """What must be so with every registry."""

    KEY = "/skerry/config/public/shop/order"
    CTL_OPTIONS = ()

    def ctl(self, *words):
        return etcdctl(self.shop.endpoints["etcd"], *self.CTL_OPTIONS, *words)

    def test_the_services_stand_in_the_registry(self):
        keys = self.ctl("get", "--prefix", "/skerry/services/public/", "--keys-only").split()
        for service in ("user", "inventory", "payment", "points", "logistics", "order", "gateway"):
            self.assertTrue(any(f"/{service}/" in key for key in keys), keys)

    def test_an_order_goes_its_way(self):
        made = self.order()
        self.assertEqual(made.status, 201, made.body)
        self.assertEqual(self.shop.request("GET", made.headers["location"]).status, 200)

    def test_a_change_of_the_configuration_takes_effect_without_a_restart(self):
        pids = self.shop.pids("order")
        three = [("SKU-0001", 1), ("SKU-0002", 1), ("SKU-0003", 1)]
        first = self.order(items=three)
        self.assertEqual(first.status, 201, f"{first.body}\n{self.shop.output()}")
        self.ctl("put", self.KEY, '{"max_items": 2, "colour": "unknown fields are ignored"}')
        wait_until("three items are too many", lambda: self.order(items=three).status == 400)
        self.ctl("put", self.KEY, '{"max_items": "many"}')
        self.ctl("put", self.KEY, "not json")
        self.assertEqual(self.order(items=three).status, 400, "what is wrong leaves the last good one in force")
        self.assertEqual(self.order(items=three[:2]).status, 201)
        self.ctl("put", self.KEY, '{"mode": "carrier pigeon", "max_items": 3}')
        wait_until("it is told that the mode is not known", lambda: "registry: mode: " in self.shop.output())
        self.assertEqual(self.order(items=three).status, 400, "what is wrong leaves the last good one in force")
        self.ctl("del", self.KEY)
        wait_until("the file's layer is back", lambda: self.order(items=three).status == 201)
        self.assertEqual(self.shop.pids("order"), pids)

    def test_the_callers_of_a_service_follow_its_service_config(self):
        key = "/skerry/config/public/grpc/inventory"
        config = '{"methodConfig": [{"name": [{"service": "shop.InventoryService"}], "maxRequestMessageBytes": 1}]}'
        self.ctl("put", key, config)
        wait_until("no request is small enough", lambda: self.order().status == 503)
        self.ctl("put", key, '{"methodConfig": [{"name": [{"method": "Reserve"}]}]}')
        wait_until("it is told what is wrong", lambda: "name has a method but no service" in self.shop.output())
        self.assertEqual(self.order().status, 503, "what is wrong leaves the last good one in force")
        self.ctl("del", key)
        wait_until("orders go on", lambda: self.order().status == 201)

    def test_a_killed_instance_leaves_and_its_successor_comes(self):
        victim, pid = sorted(self.shop.pids("inventory").items())[0]
        os.kill(pid, signal.SIGKILL)

        def keys():
            return self.ctl("get", "--prefix", "/skerry/services/public/inventory/", "--keys-only").split()

        wait_until("it leaves", lambda: not any(key.endswith("/" + victim) for key in keys()))
        wait_until("two instances again", lambda: len(keys()) == 2)
        self.assertEqual(self.order().status, 201)


class Inside(WithRegistry, running.EndToEnd):
    pass


class RealEtcd(WithRegistry, running.EndToEnd):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory(prefix="skerry-etcd-")
        certificate, key = cls.folder.name + "/etcd.crt", cls.folder.name + "/etcd.key"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2", "-subj", "/CN=etcd",
                        "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out", certificate],
                       check=True, capture_output=True)
        client_port, peer_port = free_ports(2)
        client, peer = f"https://127.0.0.1:{client_port}", f"http://127.0.0.1:{peer_port}"
        cls.etcd = running.Process(
            ["etcd", "--name", "one", "--data-dir", cls.folder.name + "/data", "--listen-client-urls", client,
             "--advertise-client-urls", client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
             "--initial-cluster", "one=" + peer, "--cert-file", certificate, "--key-file", key, "--bcrypt-cost", "4"])
        cls.addClassCleanup(cls.folder.cleanup)
        cls.addClassCleanup(cls.etcd.close)
        trusting = ("--cacert", certificate)
        cls.etcd.wait_until("etcd answers", lambda: healthy(client, trusting))
        for command in SETUP:
            etcdctl(client, *trusting, *command.split())
        cls.CTL_OPTIONS = (*trusting, "--user", "root:secret")
        cls.OPTIONS = ("--etcd", client)
        cls.ENVIRONMENT = {"SKERRY_ETCD_USER": "shop:apple", "SSL_CERT_FILE": certificate}
        super().setUpClass()

    def test_the_shop_uses_the_other_registry(self):
        self.assertEqual(self.shop.endpoints["etcd"], self.OPTIONS[1])


def healthy(endpoint, options):
    try:
        return etcdctl(endpoint, *options, "endpoint", "health") is not None
    except subprocess.CalledProcessError:
        return False


if __name__ == "__main__":
    if not shutil.which("etcd") or not shutil.which("etcdctl"):
        print("etcd and etcdctl are not installed (Debian: etcd-server, etcd-client)")
        sys.exit(SKIPPED)
    running.main()
