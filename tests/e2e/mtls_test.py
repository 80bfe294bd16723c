# SPDX-License-Identifier: Apache-2.0
"""`platform: {mtls: true}`: identities, policies, rotation, and a certificate authority that is away."""

import http.client
import json
import pathlib
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest
from typing import Any

import running
from running import LIMIT_SECONDS, EndToEnd, Running, wait_until

APP = "import http.server as s, os; s.HTTPServer(('127.0.0.1', int(os.environ['PORT'])), s.SimpleHTTPRequestHandler)" \
      ".serve_forever()"
RECORDER = [sys.executable, "-B", str(pathlib.Path(__file__).resolve().parent / "sidecar" / "app.py")]
LAZY = {"name": "lazy", "program": "e2e-lazy", "check": "http"}
ECHO = {"name": "echo", "program": "e2e-lazy", "env": {"LAZY_ECHO": "1"}}
ROUTES = [{"path_prefix": path, "service": service} for path, service in (
    ("/http", "lazy"), ("/grpc", "lazy"), ("/name", "echo"), ("/api", "relay"), ("/skerry.yaml", "files"))]


class Project(Running):
    def __init__(self, folder: pathlib.Path, mtls: object, *services: object, **more: object) -> None:
        names = {service["name"] for service in services}
        routes = [route for route in ROUTES if route["service"] in names]
        (folder / "skerry.yaml").write_text(json.dumps({"platform": {"mtls": mtls}, "gateway": {"routes": routes},
                                                        "services": services} | more))
        super().__init__(folder / "skerry.yaml", EndToEnd.binaries, data=folder / "data")

    def connect(self, service: str, identity: str | None) -> ssl.SSLSocket:
        """A connection from Python's TLS client, which verifies strictly."""
        files = self.data / "mtls/identities" / (identity or service)
        context = ssl.create_default_context(cafile=files / "ca.crt")
        context.verify_flags |= ssl.VERIFY_X509_STRICT
        if identity:
            # The link may move between the two files.
            context.load_cert_chain(*(files.resolve() / name for name in ("tls.crt", "tls.key")))
        return context.wrap_socket(socket.create_connection(self.address(service), LIMIT_SECONDS),
                                   server_hostname=service)

    def address(self, service: str) -> tuple[str, int]:
        (instance,) = self.instances(service).values()
        host, port = instance["address"].split(":")
        return host, int(port)

    def call(self, service: str, identity: str | None, path: str, **headers: str) -> running.Answer:
        connection = http.client.HTTPConnection(service)
        connection.sock = self.connect(service, identity)
        try:
            connection.request("GET", path, headers=headers)
            response = connection.getresponse()
            return running.Answer(response.status, dict(response.getheaders()), response.read())
        finally:
            connection.close()

    def certificate(self, service: str) -> Any:
        with self.connect(service, None) as connection:
            return connection.getpeercert()


class Policies(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.project = cls.enterClassContext(Project(
            cls.folder, True, LAZY, ECHO, {"name": "relay", "program": "e2e-relay", "scale": {"min": 0}},
            {"name": "files", "command": ["python3", "-c", APP], "sidecar": True},
            {"name": "other", "command": RECORDER, "sidecar": True},
            {"name": "vault", "command": RECORDER, "sidecar": {"subscribe": [{"topic": "notes", "path": "/event"}]}},
            policies=[{"from": "lazy", "to": "echo", "path_prefix": "/name", "methods": "GET"},
                      {"from": "gateway", "to": ["lazy", "files", "vault"]}]))

    def test_calls_by_name_are_encrypted_without_any_change_to_the_programs(self) -> None:
        self.assertEqual(self.project.request("GET", "/http").body, b"echo")
        self.assertEqual(self.project.request("GET", "/api/ask").status, 200)
        self.assertIn(b"hello from", self.project.request("GET", "/api/say").body)
        self.assertIn(b"policies", self.project.request("GET", "/skerry.yaml").body)

    def test_each_service_has_a_spiffe_id(self) -> None:
        for service in ("echo", "files"):
            self.assertEqual(self.project.certificate(service)["subjectAltName"],
                             (("DNS", service), ("URI", f"spiffe://skerry.local/service/{service}")))

    def test_a_caller_without_a_certificate_gets_nothing(self) -> None:
        for service in ("echo", "files"):
            with self.assertRaises((OSError, http.client.HTTPException)):
                self.project.call(service, None, "/name")
            plain = running.request("http://{}:{}".format(*self.project.address(service)), "GET", "/name")
            self.assertEqual((plain.status, b"TLS" in plain.body), (400, True), plain.body)

    def test_a_policy_limits_callers_and_paths(self) -> None:
        self.assertEqual(self.project.call("echo", "lazy", "/name").body, b"echo")
        self.assertEqual(self.project.call("echo", "lazy", "/config").status, 403)
        for path in ("/skerry.yaml", "/metrics", "/grpc.health.v1.Health/../skerry.yaml", "/grpc.health.v1.Health/x"):
            self.assertEqual(self.project.call("files", "lazy", path).status, 403, path)
        refused = self.project.request("GET", "/name")
        self.assertEqual(refused.status, 403)
        self.assertIn("no policy allows spiffe://skerry.local/service/gateway to call GET /name",
                      refused.error["message"])
        # A missing policy between two services is not the client's fault, so only the log has the cause.
        passed_on = self.project.request("GET", "/grpc")
        self.assertEqual(passed_on.status, 500)
        self.assertNotIn("policy", passed_on.error["message"])
        wait_until("the cause is logged",
                   lambda: "service/lazy to call POST /skerry.testing.EchoService/Echo" in self.project.output())
        self.assertEqual(self.project.call("echo", "relay", "/ready").status, 200)

    def test_an_event_arrives_under_any_source_from_a_service_that_may_not_call(self) -> None:
        api = self.project.call("other", "gateway", "/").json["api"]
        event = {"ce-specversion": "1.0", "ce-type": "note", "ce-source": "gateway"}
        self.assertEqual(running.request(api, "POST", "/call/vault/event", {}, event | {"ce-id": "call"}).status, 403)
        self.assertEqual(running.request(api, "POST", "/publish/notes", {}, event | {"ce-id": "event"}).status, 202)
        [received] = wait_until("the event arrives", lambda: self.project.call("vault", "gateway", "/events").json)
        self.assertEqual((received["headers"]["ce-id"], received["headers"]["ce-source"]), ("event", "gateway"))

    def test_a_header_cannot_change_the_method_that_a_policy_allows(self) -> None:
        self.assertEqual(self.project.call("echo", "lazy", "/name", x_http_method_override="DELETE").status, 403)

    def test_the_authority_stays_valid_if_the_clock_is_set_back_by_a_time_zone(self) -> None:
        authority = self.project.data / "mtls/authority/ca.crt"
        subprocess.run(["openssl", "verify", "-attime", str(int(authority.stat().st_mtime) - 14 * 3600), "-CAfile",
                        authority, authority], check=True, capture_output=True)

    def test_keys_are_for_the_owner_alone(self) -> None:
        for key in ("authority/ca.key", "identities/echo/tls.key"):
            self.assertEqual((self.project.data / "mtls" / key).stat().st_mode & 0o077, 0)

    def test_a_standalone_gateway_needs_an_identity(self) -> None:
        def check(**variables: str) -> subprocess.CompletedProcess[str]:
            return subprocess.run([EndToEnd.binaries / "skerry", "gateway", "check", self.folder / "skerry.yaml"],
                                  env=variables, capture_output=True, text=True, check=False)

        self.assertIn("set SKERRY_IDENTITY", check().stderr)
        self.assertEqual(check(SKERRY_IDENTITY=str(self.project.data / "mtls/identities/gateway")).returncode, 0)


class Authority(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_certificates_rotate_and_an_outage_gives_a_reason_until_the_authority_is_back(self) -> None:
        project = self.enterContext(Project(self.folder, {"certificate_lifetime": "15s"}, LAZY, ECHO))
        first = project.certificate("echo")["serialNumber"]

        def rotated() -> bool:
            self.assertEqual(project.request("GET", "/grpc").body, b"by grpc")
            return project.certificate("echo")["serialNumber"] != first

        wait_until("echo presents a new certificate", rotated)

        def problems() -> str:
            return project.request("GET", "/api/overview", to="dashboard").body.decode()

        def has_expired() -> bool:
            try:
                return not project.certificate("echo")
            except ssl.SSLCertVerificationError as error:
                return "expired" in str(error)

        (project.data / "mtls/authority").rename(self.folder / "away")
        wait_until("the outage is a problem", lambda: "ca.crt" in problems())
        wait_until("the outage is logged", lambda: "cannot renew certificates" in project.output())
        wait_until("the certificate expires", has_expired)
        # Open connections go on; lazy has none for HTTP yet.
        self.assertEqual(project.request("GET", "/grpc").body, b"by grpc")
        refused = project.request("GET", "/http")
        self.assertEqual(refused.status, 503)
        self.assertNotIn("certificate", refused.error["message"])
        wait_until("the cause is logged", lambda: "the certificate of echo expired on" in project.output())
        (self.folder / "away").rename(project.data / "mtls/authority")
        wait_until("calls work again", lambda: project.request("GET", "/http").body == b"echo")
        wait_until("the problem is gone", lambda: "ca.crt" not in problems())

    def test_an_own_authority_signs_and_may_be_away_at_a_restart(self) -> None:
        project = Project(self.folder, {"authority": "ca"}, ECHO).start()
        self.assertEqual(project.process.wait(LIMIT_SECONDS), 1)
        project.__exit__()
        self.assertIn("cannot issue a certificate for echo", project.output())
        (self.folder / "ca").mkdir()
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=Own CA", "-addext",
                        "keyUsage=critical,keyCertSign", "-keyout", "ca/ca.key", "-out", "ca/ca.crt"], cwd=self.folder,
                       check=True, capture_output=True)
        for _ in range(2):
            with Project(self.folder, {"authority": "ca"}, ECHO) as project:
                self.assertEqual(project.request("GET", "/name").body, b"echo")
                self.assertIn("Own CA", str(project.certificate("echo")["issuer"]))
            (self.folder / "ca/ca.key").unlink(missing_ok=True)
        self.assertIn("cannot renew certificates", project.output())


if __name__ == "__main__":
    running.main()
