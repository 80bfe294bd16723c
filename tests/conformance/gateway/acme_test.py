# SPDX-License-Identifier: Apache-2.0
"""Certificates from Pebble, Let's Encrypt's test server, which validates the gateway on loopback."""

import contextlib
import datetime
import http.client
import http.server
import json
import secrets
import socket
import ssl
import subprocess
import sys
import threading

import proxies
import running
from standalone import binary

HOST = "shop.test"
ACCOUNT_KEY = secrets.token_urlsafe(32)
DAY = 86400
DNS_COMMAND = """#!{python}
import http.client, json, sys
action, name, value = sys.argv[1:]
print(action, name, file=open({log!r}, "a"))
server = http.client.HTTPConnection("127.0.0.1", {port})
path = "/set-txt" if action == "present" else "/clear-txt"
server.request("POST", path, json.dumps({{"host": name, "value": value}}))
sys.exit(server.getresponse().status != 200)
"""


def state_of(gateway, host=HOST):
    return next(one for one in running.request(gateway.admin, "GET", "/gateway/state").json["mechanisms"]
                if (one["kind"], one["name"]) == ("acme", host))


class Acme(proxies.GatewayCase):
    def setUp(self):
        super().setUp()
        self.https, self.http, self.api, self.management, dns, dns_management = running.free_ports(6)
        self.cert, self.key = self.certificate("pebble")
        self.dns, self.dns_management = f"127.0.0.1:{dns}", dns_management
        self.start("pebble-challtestsrv", "-dns01", self.dns, "-management", f"127.0.0.1:{dns_management}",
                   "-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01=").wait_for_port(dns_management)
        self.roots = ""

    def pebble(self, lifetime=DAY, **more):
        (self.folder / "pebble.json").write_text(json.dumps({"pebble": {
            "listenAddress": f"127.0.0.1:{self.api}", "managementListenAddress": f"127.0.0.1:{self.management}",
            "certificate": self.cert, "privateKey": self.key, "httpPort": self.http, "tlsPort": self.https,
            "certificateValidityPeriod": lifetime, **more}}))
        server = self.start("pebble", "-strict", "-config", "pebble.json", "-dnsserver", self.dns,
                            PEBBLE_VA_NOSLEEP="1", PEBBLE_WFE_NONCEREJECT="25", PEBBLE_AUTHZREUSE="0")
        for port in (self.api, self.management):
            server.wait_for_port(port)
        context = ssl.create_default_context(cafile=self.cert)
        with contextlib.closing(http.client.HTTPSConnection("127.0.0.1", self.management, context=context)) as client:
            client.request("GET", "/roots/0")
            self.roots += client.getresponse().read().decode()
        return server

    def front(self, *options, port=None, listeners=None, tls=None, **acme):
        acme = {"hosts": [HOST], "storage": "acme", "accept_terms": True, "email": "operator@shop.test",
                "directory": f"https://127.0.0.1:{self.api}/dir", "ca": self.cert, "retry_delay": "100ms"} | acme
        path = self.folder / f"gateway-{self.started}.yaml"
        path.write_text(json.dumps({"gateway": {"tls": {"acme": acme} | (tls or {}), "listeners": listeners or {},
                                                "routes": [{"path_prefix": "/", "respond": {"body": "shop"}}]}}))
        return self.server("gateway", str(path), "--drain-delay", "0s", *options,
                           listen=f"127.0.0.1:{self.https if port is None else port}")

    def web(self):
        return {"web": {"address": f"127.0.0.1:{self.http}", "redirect_to_https": True}}

    def serial(self, gateway, host=HOST, newest=ssl.TLSVersion.TLSv1_3):
        """Of the certificate with which the gateway answers a request. None if a client would refuse it."""
        context = ssl.create_default_context(cadata=self.roots)
        context.maximum_version = newest
        with socket.create_connection(("127.0.0.1", proxies.port_of(gateway)), running.LIMIT_SECONDS) as plain:
            try:
                with context.wrap_socket(plain, server_hostname=host) as secure:
                    secure.sendall(f"GET / HTTP/1.0\r\nhost: {host}\r\n\r\n".encode())
                    self.assertIn(b" 200 ", secure.recv(100))
                    return secure.getpeercert()["serialNumber"]
            except (ssl.SSLError, ConnectionError):
                return None

    def until_served(self, gateway, host=HOST, other_than=None):
        return gateway.wait_until(f"a certificate for {host}",
                                  lambda: (found := self.serial(gateway, host)) != other_than and found)

    def until_state(self, gateway, state):
        return gateway.wait_until(state, lambda: (found := state_of(gateway))["state"] == state and found)

    def test_tls_challenge_and_a_restart_while_the_server_is_away(self):
        server = self.pebble(externalAccountBindingRequired=True, externalAccountMACKeys={"id": ACCOUNT_KEY})
        long_name = "a" * 63 + ".shop.test"
        settings = {"hosts": [HOST, long_name], "challenges": ["tls-alpn-01"],
                    "external_account": {"key_id": "id", "hmac_key": ACCOUNT_KEY},
                    "tls": {"hosts": {"names": [long_name], "min_version": "1.3"}}}
        gateway = self.front(**settings)
        serials = [self.until_served(gateway, name) for name in settings["hosts"]]
        self.assertEqual([self.serial(gateway, name, ssl.TLSVersion.TLSv1_2) for name in settings["hosts"]],
                         [serials[0], None])
        self.assertIsNone(self.serial(gateway, "other.test"))
        gateway.wait_until("both are stored", lambda: len(list(self.folder.glob("acme/*/*.test.pem"))) == 2)
        self.assertEqual({file.stat().st_mode & 0o777 for file in self.folder.glob("acme/*/*")}, {0o600})
        gateway.kill()
        server.close()
        gateway = self.front(**settings)
        self.assertEqual([self.serial(gateway, name) for name in settings["hosts"]], serials)
        self.assertEqual(state_of(gateway)["state"], "ok")
        gateway.kill()
        [stored] = self.folder.glob(f"acme/*/{HOST}.pem")
        stored.write_text(stored.read_text().rpartition("-----BEGIN")[0] + "-----BEG")
        gateway = self.front(**settings)
        gateway.wait_until("the damage is logged", lambda: "the file is cut off" in gateway.output())
        self.assertIsNone(self.serial(gateway, HOST))

    def test_falls_back_on_http_and_says_why_both_challenges_fail(self):
        self.pebble()
        gateway = self.front(port=0, retry_delay="1h")
        self.assertRegex(self.until_state(gateway, "failing")["reason"], "tls-alpn-01: .*http-01: .*port 443")
        gateway.stop()
        gateway = self.front(port=0, listeners=self.web(), retry_delay="1h")
        self.until_state(gateway, "failing")
        switch = {"kind": "acme", "name": HOST, "position": "renew"}
        self.assertEqual(running.request(gateway.admin, "POST", "/gateway/switch", switch).status, 200)
        self.until_served(gateway)
        self.until_state(gateway, "ok")
        answer = running.request(f"http://127.0.0.1:{self.http}", "GET", "/a?b", headers={"host": HOST})
        self.assertEqual((answer.status, answer.headers["location"]), (308, f"https://{HOST}/a?b"))

    def dns_command(self, text):
        path = self.folder / "dns-hook"
        path.write_text(text)
        path.chmod(0o700)
        return {"dns_command": path.name, "dns_delay": "0s"}

    def test_a_wildcard_by_dns_serves_each_name_with_its_own_rules(self):
        self.pebble()
        log = self.folder / "dns.log"
        hook = self.dns_command(DNS_COMMAND.format(python=sys.executable, log=str(log), port=self.dns_management))
        rules = [{"names": ["new.shop.test"], "min_version": "1.3"},
                 {"names": ["staff.shop.test"], "client_ca": self.cert}]
        settings = {"hosts": ["*.shop.test", HOST], "tls": {"hosts": rules}, "port": 0, **hook}
        gateway = self.front(**settings)
        wildcard = self.until_served(gateway, "a.shop.test")
        self.assertNotEqual(self.until_served(gateway), wildcard)
        self.assertEqual([self.serial(gateway, name) for name in ("new.shop.test", "a.b.shop.test", "staff.shop.test")],
                         [wildcard, None, None])
        self.assertIsNone(self.serial(gateway, "new.shop.test", ssl.TLSVersion.TLSv1_2))
        self.assertEqual(log.read_text().splitlines(),
                         ["present _acme-challenge.shop.test.", "cleanup _acme-challenge.shop.test."] * 2)
        gateway.wait_until("it is stored", lambda: list(self.folder.glob("acme/*/_.shop.test.pem")))
        gateway.stop()
        # A name whose own order fails keeps the wildcard, and one with its own file keeps that.
        own_cert, own_key = self.certificate("own.shop.test")
        settings |= self.dns_command("#!/bin/sh\nfalse") | {
            "hosts": ["*.shop.test", "b.shop.test"], "tls": {"certificates": [{"cert": own_cert, "key": own_key}]}}
        gateway = self.front(**settings)
        self.assertEqual(self.serial(gateway, "b.shop.test"), wildcard)
        with open(own_cert) as own:
            self.roots = own.read()
        self.assertTrue(self.serial(gateway, "own.shop.test"))

    def test_explain_shows_the_rule_of_a_host_and_takes_any_query(self):
        path = self.folder / "explained.yaml"
        tls = {"cert": self.cert, "key": self.key, "hosts": [{"names": ["staff.test"], "client_ca": self.cert}]}
        path.write_text(json.dumps({"gateway": {"tls": tls, "routes": [{"path_prefix": "/", "url": "http://app"}]}}))
        for url, expected in [("https://staff.test/", "client certificate +required, from .*pebble.crt"),
                              ("http://staff.test/", "refused +this host requires a client certificate"),
                              ('https://shop.test/?q="a"%', '(?s)client certificate +not asked for.*GET /.q="a"%\n')]:
            shown = subprocess.run([binary("skerry"), "gateway", "explain", "-f", str(path), url],
                                   capture_output=True, text=True, check=False)
            self.assertRegex(shown.stdout + shown.stderr, expected)

    def test_says_why_the_dns_command_does_not_work(self):
        self.pebble()
        for number, (script, reason) in enumerate([
                ("#!/bin/sh\necho the token has expired; exit 3", "exited with code 3: the token has expired"),
                ("#!/bin/sh\ntrue", "dns-01: .*check that dns_command publishes"),
                ("#!/no/such/shell", "dns_command present _acme-challenge.shop.test.: .*dns-hook")]):
            gateway = self.front(port=0, storage=f"acme-{number}", retry_delay="1h", **self.dns_command(script))
            self.assertRegex(self.until_state(gateway, "failing")["reason"], reason)
            gateway.stop()

    def test_renews_and_recovers_from_an_outage_that_outlasts_the_certificate(self):
        server = self.pebble(lifetime=12)
        gateway = self.front()
        first = self.until_served(gateway)
        self.until_served(gateway, other_than=first)
        server.close()
        self.assertIn("cannot reach the ACME server", self.until_state(gateway, "failing")["reason"])
        # The new server has forgotten the account.
        self.pebble()
        self.until_served(gateway)
        self.until_state(gateway, "ok")

    def test_a_renewed_certificate_is_kept_although_it_expires_earlier(self):
        server = self.pebble(lifetime=90 * DAY)
        gateway = self.front()
        first = self.until_served(gateway)
        [stored] = gateway.wait_until("it is stored", lambda: list(self.folder.glob(f"acme/*/{HOST}.pem")))
        before = stored.read_text()
        server.close()
        self.pebble(lifetime=45 * DAY)
        running.request(gateway.admin, "POST", "/gateway/switch", {"kind": "acme", "name": HOST, "position": "renew"})
        gateway.wait_until("the new one is stored", lambda: stored.read_text() != before)
        self.assertNotIn(self.serial(gateway), (first, None))

    def assert_shared(self, *options, **acme):
        """The server reaches only the gateway that cannot reach the server."""
        server = self.pebble()
        reached = self.front(*options, ca=self.certificate("other")[0], retry_delay="1ms", **acme)
        ordering = self.front(*options, port=0, **acme | ({"storage": "second"} if options else {}))
        self.assertEqual(self.until_served(reached), self.until_served(ordering))
        self.assertEqual(server.output().count("Issued certificate"), 1)
        return reached

    def test_gateways_share_a_folder(self):
        self.assert_shared()

    def test_gateways_share_through_the_registry_which_sees_no_key(self):
        registry = self.server("etcd", "--data", str(self.folder / "etcd"))
        settings = {"shared_secret": secrets.token_hex(16)}
        gateway = self.assert_shared("--etcd", registry.url, **settings)
        stored = b"".join(file.read_bytes() for file in (self.folder / "etcd").rglob("*") if file.is_file())
        self.assertIn(b"shop.test.pem", stored)
        self.assertNotIn(b"PRIVATE KEY", stored)
        gateway.wait_until("it has a copy", lambda: list(self.folder.glob("acme/*/shop.test.pem")))
        gateway.stop()
        registry.close()
        gateway = self.front("--etcd", registry.url, **settings)
        self.assertTrue(self.serial(gateway))
        self.assertIn("cannot use the storage", self.until_state(gateway, "renewal_failing")["reason"])

    def test_orders_nothing_that_it_could_not_store(self):
        server = self.pebble()
        (self.folder / "acme").write_text("not a folder")
        gateway = self.front()
        self.assertIn("cannot use the storage", self.until_state(gateway, "failing")["reason"])
        self.assertNotIn("/dir", server.output().partition("ACME directory available")[2].partition("\n")[2])
        (self.folder / "acme").unlink()
        self.until_served(gateway)

    def test_keeps_the_pause_that_the_server_asks_for_across_a_restart(self):
        calls = []

        class Limited(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                calls.append(self.path)
                body = json.dumps({"type": "urn:ietf:params:acme:error:rateLimited", "detail": "too many"}).encode()
                self.send_response(429)
                self.send_header("retry-after", "7200")
                self.send_header("content-length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", self.api), Limited))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.cert, self.key)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        for _ in range(2):
            gateway = self.front()
            state = self.until_state(gateway, "failing")
            self.assertIn("too many (rateLimited)", state["reason"])
            next_attempt = datetime.datetime.fromisoformat(state["details"]["next_attempt"])
            pause = next_attempt - datetime.datetime.now(datetime.UTC)
            self.assertGreater(pause, datetime.timedelta(hours=1))
            gateway.wait_until("the failure is stored", lambda: list(self.folder.glob("acme/*/shop.test.failure")))
            gateway.stop()
        self.assertEqual(calls, ["/dir"])


if __name__ == "__main__":
    proxies.main("pebble", "pebble-challtestsrv")
