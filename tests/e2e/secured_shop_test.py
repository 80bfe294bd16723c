# SPDX-License-Identifier: Apache-2.0
"""The shop with logins, API keys, limits and a canary: examples/shop/secured.yaml."""

import json
import os
import secrets
import signal
import subprocess

import running
from running import wait_until

ADMIN_PASSWORD = secrets.token_hex(8)


class SecuredShop(running.EndToEnd):
    PROJECT = "examples/shop/secured.yaml"
    ENVIRONMENT = {"SHOP_ADMIN_PASSWORD": ADMIN_PASSWORD}

    @classmethod
    def log_in(cls, user: str, password: str) -> running.Answer:
        return cls.shop.request("POST", "/api/login", {"user_id": user, "password": password})

    @classmethod
    def bearer(cls, user: str, password: str) -> dict[str, str]:
        return {"authorization": "Bearer " + cls.log_in(user, password).json["access_token"]}

    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.admin = cls.bearer("admin", ADMIN_PASSWORD)
        wait_until("the gateway has the keys",
                   lambda: cls.shop.request("GET", "/api/users/u1", None, cls.admin).status == 200)
        for user in ("u1", "u2"):
            cls.shop.request("PUT", f"/api/users/{user}/password", {"password": f"secret of {user}"}, cls.admin)
        cls.u1, cls.u2 = cls.bearer("u1", "secret of u1"), cls.bearer("u2", "secret of u2")

    def status(self, line: str, headers: dict[str, str] | None = None, body: object = None) -> int:
        return self.shop.request(*line.split(), body, headers).status

    def keys(self, *words: str, code: int = 0) -> str:
        result = subprocess.run([self.binaries / "skerry", "ctl", "keys", *words, "--data", self.shop.data], text=True,
                                capture_output=True, timeout=running.LIMIT_SECONDS, env=self.shop.environment)
        self.assertEqual(result.returncode, code, result)
        return result.stdout

    def test_only_the_right_password_signs_in(self) -> None:
        for user, password in (("u1", "secret of u2"), ("u3", ""), ("unknown", ADMIN_PASSWORD)):
            answer = self.log_in(user, password)
            self.assertEqual((answer.status, answer.error["message"]), (401, "wrong user ID or password"))
        change = {"password": "a new secret", "current_password": "secret of u2"}
        self.assertEqual(self.status("PUT /api/users/u2/password", self.u1, change), 403)
        self.assertEqual(self.status("PUT /api/users/u1/password", self.u1, change), 401)
        self.assertEqual(self.status("PUT /api/users/u2/password", self.u2, change), 204)
        self.assertEqual([self.log_in("u2", password).status for password in change.values()], [200, 401])
        self.assertNotRegex(self.shop.output(), f"secret of|eyJ|{ADMIN_PASSWORD}")

    def test_a_buyer_cannot_place_read_or_cancel_the_orders_of_another(self) -> None:
        forged = {"x-skerry-auth-subject": "u1", "x-skerry-auth-roles": "admin", "connection": "x-skerry-auth-subject"}
        key = {"idempotency-key": "first"}
        placed = self.order("u1", headers=self.u1 | key)
        self.assertEqual(placed.status, 201, placed.body)
        order = placed.json["order_id"]
        self.assertEqual(self.order("u1", headers=self.u1 | key).json["order_id"], order)
        self.assertEqual(self.order("u2", headers=self.u2 | key).json["user_id"], "u2")
        self.assert_error(self.order("u1", headers=forged), 401, "UNAUTHENTICATED")
        self.assert_error(self.order("u1", headers=self.u2 | forged | key), 403, "PERMISSION_DENIED")
        for path in ("payments", "shipments", "points/orders"):
            self.assertEqual([self.status(f"GET /api/{path}/{order}", who) for who in (self.u2, self.admin)],
                             [403, 200])
        for line in (f"GET /api/orders/{order}", f"POST /api/orders/{order}/cancel"):
            self.assertEqual([self.status(line, who) for who in (self.u2 | forged, self.u1)], [404, 200])

    def test_a_buyer_reaches_only_their_own_data(self) -> None:
        self.assertEqual(self.status("GET /api/products"), 200)
        for kind in ("users", "accounts", "points"):
            self.assertEqual([self.status(f"GET /api/{kind}/u1", who) for who in ({}, self.u2, self.u1, self.admin)],
                             [401, 403, 200, 200])
            for path in ("u2/../u1", "u2%2F..%2Fu1", "u2/%2e%2e/u1", "u2?user_id=u1", "u2?userId=u1", "u1/", "%751"):
                self.assertNotIn(b'"u1"', self.shop.request("GET", f"/api/{kind}/{path}", None, self.u2).body, path)
        for line in ("PUT /api/users/u1", "POST /api/points", "POST /api/shipments", "PUT /api/products/SKU-0002"):
            self.assertEqual(self.status(line, self.u2, {}), 403, line)

    def test_api_keys_are_issued_and_revoked_while_the_gateway_runs(self) -> None:
        def change_price(key: str) -> int:
            return self.status("PUT /api/products/SKU-0002", {"x-api-key": key}, {"price_cents": 500})

        reader = self.keys("issue", "reader").strip()
        issued = json.loads(self.keys("issue", "supplier", "--scope", "products:write", "--days", "2", "--json"))
        wait_until("the key works", lambda: change_price(issued["key"]) == 200)
        self.assertEqual(change_price(reader), 403)
        self.assertRegex(self.keys("list"), rf"{issued['id']} +supplier +products:write")
        [record] = json.loads(self.keys("list", "supplier", "--json"))
        self.assertEqual(record["expires_at"] - record["created_at"], 2 * 24 * 3600)
        stored = running.etcdctl(self.shop.endpoints["etcd"], "get", "--prefix", "/skerry/api-keys/")
        self.assertIn(record["sha256"], stored)
        self.assertNotIn(issued["key"][-64:], stored + self.shop.output())
        self.keys("revoke", issued["id"])
        wait_until("the key is refused", lambda: change_price(issued["key"]) == 401)
        self.assertEqual(change_price(reader), 403)
        self.keys("revoke", issued["id"], code=1)

    def test_each_buyer_has_a_rate_limit_of_their_own(self) -> None:
        self.shop.request("PUT", "/api/users/u4/password", {"password": "secret of u4"}, self.admin)
        buyer = self.bearer("u4", "secret of u4")
        self.assertEqual({self.status("GET /api/orders/none", buyer) for _ in range(60)}, {404})
        answers = (self.shop.request("GET", "/api/orders/none", None, buyer) for _ in range(1000))
        refused = next(answer for answer in answers if answer.status != 404)
        self.assert_error(refused, 429, "RESOURCE_EXHAUSTED")
        self.assertIn("retry-after", refused.headers)
        self.assertEqual({self.status("GET /api/orders/none", self.u1) for _ in range(10)}, {404})

    def test_the_canary_keeps_its_visitors_until_it_is_rolled_back(self) -> None:
        [canary] = self.shop.instances("inventory-canary").values()

        def served() -> int:
            lines = running.request("http://" + canary["admin_address"], "GET", "/metrics").body.splitlines()
            return sum(int(line.split()[-1]) for line in lines if b"_count{" in line and b'"/api/products"' in line)

        def reaching_the_canary(visits: list[dict[str, str]]) -> int:
            before = served()
            self.assertEqual({self.status("GET /api/products", headers) for headers in visits}, {200})
            return served() - before

        tester = {"x-canary": "always"}
        visitors = [{"cookie": f"release=visitor-{number}"} for number in range(60)]
        self.assertEqual(reaching_the_canary([tester] * 5), 5)
        chosen = [visitor for visitor in visitors if reaching_the_canary([visitor])]
        self.assertIn(len(chosen), range(2, 13))
        self.assertEqual(reaching_the_canary(chosen), len(chosen))
        self.assertEqual(self.status("PUT /api/products/SKU-0001", self.admin, {"price_cents": 1234}), 200)
        self.assertIn(b":1234", self.shop.request("GET", "/api/products", None, tester).body)
        subprocess.run([self.binaries / "skerry", "ctl", "gateway", "disable", "split", "catalogue", "--data",
                        self.shop.data], check=True, capture_output=True, env=self.shop.environment)
        self.assertEqual(reaching_the_canary([tester, *chosen]), 0)

    def test_the_signing_key_survives_a_crash(self) -> None:
        before = self.shop.request("GET", "/.well-known/jwks.json").json["keys"]
        [pid] = self.shop.pids("user").values()
        os.kill(pid, signal.SIGKILL)
        self.assertEqual(self.status("GET /api/accounts/u1", self.u1), 200)
        after = wait_until("the service is back",
                           lambda: self.shop.request("GET", "/.well-known/jwks.json").json.get("keys"))
        self.assertEqual(after, before)


if __name__ == "__main__":
    running.main()
