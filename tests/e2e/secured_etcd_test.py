# SPDX-License-Identifier: Apache-2.0
"""A service, the gateway, `skerry dev` and `skerry ctl` against a real etcd that requires client certificates."""

import shutil
import subprocess
import sys

import running
from running import etcdctl, free_ports, wait_until
from standalone import Standalone, binary


class SecuredEtcd(Standalone):
    def setUp(self) -> None:
        super().setUp()
        self.ca, server_key = self.certificate("etcd")
        self.cert, self.key = self.certificate("client")
        client_port, peer_port = free_ports(2)
        self.url, peer = f"https://127.0.0.1:{client_port}", f"http://127.0.0.1:{peer_port}"
        self.start("etcd", "--name", "one", "--listen-client-urls", self.url, "--advertise-client-urls", self.url,
                   "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                   "--initial-cluster", f"one={peer}", "--cert-file", self.ca, "--key-file", server_key,
                   "--client-cert-auth", "--trusted-ca-file", self.cert, "--bcrypt-cost", "4",
                   "--heartbeat-interval", "20", "--election-timeout", "200").wait_for("ready to serve client")
        wait_until("etcd answers", self.healthy)
        self.options = ("--etcd", self.url, "--etcd-ca", self.ca, "--etcd-cert", self.cert, "--etcd-key", self.key)

    def ctl(self, command: str) -> str:
        return etcdctl(self.url, "--cacert", self.ca, "--cert", self.cert, "--key", self.key, *command.split())

    def healthy(self) -> bool:
        try:
            self.ctl("endpoint health")
        except subprocess.CalledProcessError:
            return False
        return True

    def test_a_plaintext_service_and_gateway_connect_with_a_client_certificate(self) -> None:
        self.service(*self.options)
        gateway = self.server("gateway", self.project(), SKERRY_ETCD=self.url, SKERRY_ETCD_CA=self.ca,
                              SKERRY_ETCD_CERT=self.cert, SKERRY_ETCD_KEY=self.key)
        wait_until("the gateway finds the service", lambda: gateway.get("/name").body == b"lazy")
        self.start(binary("e2e-lazy"), "--etcd", self.url, "--etcd-ca", self.ca).wait_for("not registered")

    def test_the_tls_options_are_the_fallback(self) -> None:
        self.service("--etcd", self.url, "--tls-ca", self.ca, "--tls-cert", self.cert, "--tls-key", self.key)
        self.service("--etcd", self.url, "--tls-ca", self.ca, "--etcd-cert", self.cert, "--etcd-key", self.key)

    def test_dev_and_ctl_connect_with_a_client_certificate(self) -> None:
        with running.Running(self.project(), running.EndToEnd.binaries, self.options) as dev:
            self.assertEqual(dev.request("GET", "/name").body, b"lazy")
            self.assertIn("/lazy/", self.ctl("get --prefix --keys-only /skerry/services/"))
            ctl = self.start(binary("skerry"), "ctl", "saga", "list", "--service", "lazy", *self.options)
            ctl.wait_for("has no sagas")

    def test_the_gateway_fails_when_the_registry_refuses_it(self) -> None:
        for command in ("user add root:secret", "user add guest:apple", "auth enable"):
            self.ctl(command)
        for user, reason in (("root:hunter2", "authentication failed"), ("guest:apple", "permission denied")):
            gateway = self.start(binary("skerry"), "gateway", self.project(), "--listen", "127.0.0.1:0",
                                 "--etcd", self.url, "--tls-ca", self.ca, "--tls-cert", self.cert,
                                 "--tls-key", self.key, SKERRY_ETCD_USER=user)
            self.assertEqual(gateway.wait(), 1, gateway.output())
            self.assertIn(reason, gateway.output())
            self.assertNotIn(user, gateway.output())
            # Only a registry that is too slow to answer lets the gateway announce itself first.
            if "unreachable" not in gateway.output():
                self.assertNotIn("ready:", gateway.output())

    def test_a_changed_password_stops_neither_a_running_service_nor_the_gateway(self) -> None:
        def change_password(old: str, new: str) -> None:
            subprocess.run(["etcdctl", "--endpoints", self.url, "--cacert", self.ca, "--cert", self.cert,
                            "--key", self.key, "--user", f"root:{old}", "user", "passwd", "root",
                            "--interactive=false"], input=new + "\n", text=True, check=True, capture_output=True)

        for command in ("user add root:old", "auth enable"):
            self.ctl(command)
        service = self.service(*self.options, SKERRY_ETCD_USER="root:old")
        gateway = self.server("gateway", self.project(), *self.options, SKERRY_ETCD_USER="root:old")
        change_password("old", "new")
        # Registering again needs a new login.
        self.ctl("--user root:new del --prefix /skerry/services/")
        service.wait_for("no longer accepts the password")
        change_password("new", "old")
        service.wait_for(r'(?s)no longer accepts.*"registered"')
        wait_until("the gateway finds the service", lambda: gateway.get("/name").body == b"lazy")

    def test_a_service_outlasts_a_moment_without_permission_to_register(self) -> None:
        for command in ("user add root:secret", "user add lazy:apple", "role add all", "user grant-role lazy all",
                        "role grant-permission all readwrite /skerry/ --prefix", "auth enable"):
            self.ctl(command)
        service = self.service(*self.options, SKERRY_ETCD_USER="lazy:apple")
        for command in ("role grant-permission all read /skerry/ --prefix", "del --prefix /skerry/services/"):
            self.ctl("--user root:secret " + command)
        service.wait_for("not registered.*permission denied")
        self.ctl("--user root:secret role grant-permission all readwrite /skerry/ --prefix")
        service.wait_for(r'(?s)permission denied.*"registered"')

    def test_a_gateway_and_a_service_outlast_a_reconnect_without_permission_to_read(self) -> None:
        etcd = self.server("etcd", "--data", "embedded", listen=f"127.0.0.1:{free_ports(1)[0]}")
        grant = "--user root:secret role grant-permission all {} /skerry/ --prefix"
        for command in ("user add root:secret", "user add lazy:apple", "role add all", "user grant-role lazy all",
                        "auth enable", grant.format("readwrite")):
            etcdctl(etcd.url, *command.split())
        login = {"SKERRY_ETCD_USER": "lazy:apple"}
        service = self.service("--etcd", etcd.url, **login)
        gateway = self.server("gateway", self.project(), "--etcd", etcd.url, **login)
        wait_until("the gateway finds the service", lambda: gateway.get("/name").body == b"lazy")
        etcdctl(etcd.url, *grant.format("write").split())
        etcd.kill()
        etcd.wait()
        self.server("etcd", "--data", "embedded", listen=etcd.url.removeprefix("http://"))
        gateway.wait_for("lost the permission to read.*/skerry/services/")
        service.wait_for("lost the permission to read")
        self.assertEqual(gateway.get("/name").body, b"lazy")
        etcdctl(etcd.url, *grant.format("readwrite").split())
        service.kill()
        service.wait()
        self.service("--etcd", etcd.url, **login)
        wait_until("the gateway finds the new instance", lambda: gateway.get("/name").body == b"lazy")


if __name__ == "__main__":
    if not shutil.which("etcd") or not shutil.which("etcdctl"):
        print("etcd and etcdctl are not installed (Debian: etcd-server, etcd-client)")
        sys.exit(running.SKIPPED)
    running.main()
