# SPDX-License-Identifier: Apache-2.0
"""What a service starts with when the registry is down or holds a document that it rejects."""

import json
import subprocess

import running
from standalone import Program, Standalone, binary, environment

ORDER = {"user_id": "u", "items": [{"sku": sku, "quantity": 1} for sku in ("A", "B", "C")]}


class Start(Standalone):
    def setUp(self) -> None:
        super().setUp()
        self.address = f"127.0.0.1:{running.free_ports(1)[0]}"

    def registry(self) -> Program:
        return self.server("etcd", "--data", "etcd", listen=self.address)

    def publish(self, **document: int) -> None:
        subprocess.run([binary("skerry"), "ctl", "config", "put", "shop/order", "-", "--etcd", self.address],
                       input=json.dumps(document), text=True, capture_output=True, check=True, env=environment())

    def order(self, data: str, *options: str) -> Program:
        return self.start(binary("shop-order"), "--data", data, "--etcd", self.address, "--workers", "1", *options)

    def assert_limit(self, order: Program, limit: int) -> None:
        url = "http://" + order.wait_for(r'"address":"([^"]+)"')[1]
        self.assertIn(f"at most {limit} ", running.request(url, "POST", "/api/orders", ORDER).body.decode() + " ")
        self.assertEqual(running.request(url, "GET", "/health").headers["skerry-service"], "order")

    def test_the_last_accepted_version_outlasts_a_rejected_one_and_an_outage(self) -> None:
        registry = self.registry()
        self.publish(max_items=1)
        self.publish(max_items=2, downstream_timeout_ms=90_000)
        first = self.order("a")
        self.assert_limit(first, 1)
        first.close()
        registry.close()

        restarted, new = self.order("a"), self.order("b")
        self.assert_limit(restarted, 1)
        new.wait_for("waiting for a usable configuration")
        self.assertNotIn('"address"', new.output())
        self.registry()
        self.assert_limit(new, 1)

    def test_a_service_that_waits_for_its_configuration_can_be_stopped(self) -> None:
        waiting = self.order("a")
        waiting.wait_for("waiting for a usable configuration")
        self.assertEqual(waiting.stop(), 0)

    def test_set_keeps_the_other_fields_and_put_names_those_that_it_removes(self) -> None:
        self.registry()

        def config(*words: str, text: str = "") -> subprocess.CompletedProcess[str]:
            return subprocess.run([binary("skerry"), "ctl", "config", *words, "--etcd", self.address], input=text,
                                  text=True, capture_output=True, check=True, env=environment())

        config("set", "runtime/order", "request_timeout_ms=2000")
        config("set", "runtime/order", "log_level=debug")
        self.assertEqual(json.loads(config("get", "runtime/order").stdout),
                         {"request_timeout_ms": 2000, "log_level": "debug"})
        replaced = config("put", "runtime/order", "-", text='{"log_level": "info"}')
        self.assertIn("removes request_timeout_ms;", replaced.stderr)

    def test_a_rollback_looks_past_a_change_of_keys(self) -> None:
        self.registry()

        def config(*words: str, keys: str = "", text: str = "") -> str:
            return subprocess.run([binary("skerry"), "ctl", "config", *words, "--etcd", self.address], input=text,
                                  text=True, capture_output=True, check=True,
                                  env=environment() | {"SKERRY_SECRET_KEYS": keys, "P": "secret"}).stdout

        old, new = (subprocess.check_output([binary("skerry"), "ctl", "config", "keygen"], text=True).strip()
                    for _ in range(2))
        for number in (1, 2):
            config("put", "shop/mail", "-", keys=old, text=json.dumps({"number": number, "password": "${secret:P}"}))
        config("reencrypt", keys=f"{new},{old}")
        config("rollback", "shop/mail", keys=f"{new},{old}")
        self.assertEqual(json.loads(config("get", "shop/mail", "--decrypt", keys=new)),
                         {"number": 1, "password": "secret"})


if __name__ == "__main__":
    running.main()
