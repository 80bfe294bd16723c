# SPDX-License-Identifier: Apache-2.0
"""Opens the data that 2f632e69 stored for its project "desk" with today's programs: desk_test.py BIN_DIR."""

import contextlib
import json
import shutil
import socket
import sqlite3
import ssl
import urllib.parse

import running
from released import HERE, THIRD, ctl, part_like, start, unpack
from standalone import Standalone, binary


class Desk(running.EndToEnd):
    @classmethod
    def setUpClass(cls) -> None:
        data, cls.manifest = unpack(cls, THIRD)
        shutil.copytree(HERE / THIRD / "desk", data.parent, dirs_exist_ok=True)
        # The archive ages, and no setting prolongs a stored key.
        with contextlib.closing(sqlite3.connect(data / "services/desk/desk.db")) as database, database:
            database.execute("update skerry_idempotency set expires_at = 2 * expires_at")
        cls.shop = start(cls, data.parent / "skerry.yaml", data)

    def assert_as_recorded(self, subject: str) -> None:
        for command, expected in self.manifest[subject].items():
            found = json.loads(ctl(self.shop, *command.split(), "--json"))
            self.assertEqual(part_like(found, expected), expected, command)

    def post(self, key: str, title: str) -> running.Answer:
        return self.shop.request("POST", "/tickets", {"title": title}, {"idempotency-key": key})

    def test_the_current_release_runs_and_can_be_rolled_back(self) -> None:
        self.assert_as_recorded("releases")
        self.assertEqual(self.shop.request("GET", "/banner").body, b"release 2")
        ctl(self.shop, "rollback", "banner")
        running.wait_until("the first release", lambda: self.shop.request("GET", "/banner").body == b"release 1")

    def test_idempotency_keys_give_their_stored_responses(self) -> None:
        self.assertEqual(self.post("first", "lamp").json, [1])
        self.assertEqual(self.post("second", "table").status, 422)
        failed = self.post("failed", "")
        self.assertEqual((failed.status, failed.headers.get("idempotent-replayed")), (503, "true"))
        self.assertEqual(self.post("third", "door").json, [1, 2, 3])
        self.assertEqual(self.shop.request("GET", "/tickets").json, ["lamp open", "chair open", "door open"])

    def test_jobs_keep_their_history_and_pause_and_run_again(self) -> None:
        self.assert_as_recorded("jobs")
        ctl(self.shop, "jobs", "run", "sweep")
        running.wait_until("a second run", lambda: ctl(self.shop, "jobs", "history", "sweep").count("succeeded") == 2)

    def test_profiles_are_unchanged(self) -> None:
        self.assert_as_recorded("profiles")


class SinglePrograms(Standalone):
    def setUp(self) -> None:
        super().setUp()
        self.data, self.manifest = unpack(type(self), THIRD)

    def test_the_migration_files_count_as_applied_and_unchanged(self) -> None:
        desk = self.start(binary("compat-desk"), "--data", str(self.data / "services/desk"), "--migration-status")
        self.assertEqual(desk.wait(), 0, desk.output())
        self.assertRegex(desk.output(), r"(?s)tickets.*state")

    def test_the_gateway_serves_the_stored_acme_certificate(self) -> None:
        # The directory's URL names the folder. Nothing answers there, so no new certificate can come.
        authority = urllib.parse.urlsplit(self.manifest["acme_directory"])
        self.enterContext(socket.create_server((authority.hostname, authority.port), reuse_port=True))
        acme = {"hosts": ["shop.test"], "storage": str(self.data / "acme"), "accept_terms": True,
                "directory": self.manifest["acme_directory"]}
        (self.folder / "gateway.yaml").write_text(json.dumps(
            {"gateway": {"tls": {"acme": acme}, "routes": [{"path_prefix": "/", "respond": {"body": "shop"}}]}}))
        gateway = urllib.parse.urlsplit(self.server("gateway", "gateway.yaml", "--drain-delay", "0s").url)
        # Comparing the certificate, unlike verifying it, does not depend on the clock.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        with (socket.create_connection((gateway.hostname, gateway.port), running.LIMIT_SECONDS) as plain,
              context.wrap_socket(plain, server_hostname="shop.test") as secure):
            self.assertEqual(ssl.DER_cert_to_PEM_cert(secure.getpeercert(True)), self.manifest["certificate"])


if __name__ == "__main__":
    running.main()
