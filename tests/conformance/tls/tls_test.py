#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The registry's port over TLS and on a Unix domain socket, with curl, OpenSSL's s_client and etcdctl as its clients.

    tls_test.py SKERRY_PROGRAM [TEST ...]
"""

import os
import pathlib
import re
import shutil
import sys
import tempfile
import unittest

from authority import LIMIT_SECONDS, Authority, run

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "support"))
from processes import Process  # noqa: E402

FREE = "127.0.0.1:0"
READY = re.compile(r"ready: registry (\S+), admin http://(\S+)")
PROGRAM = sys.argv.pop(1)


class Registry(Process):
    """`skerry etcd` as a process."""

    def __init__(self, folder, *options, listen=FREE):
        command = [PROGRAM, "etcd", "--data", f"{folder}/data", "--listen", listen, *options]
        super().__init__(command, limit=LIMIT_SECONDS, stderr=None)
        line = self.read_line()
        ready = READY.fullmatch(line)
        assert ready, line
        self.url, self.admin = ready.groups()
        self.address = self.url.split("://")[1]


class TlsTest(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="tls-conformance-")
        self.addCleanup(shutil.rmtree, self.folder)
        self.authority = Authority(self.folder)
        self.certificate, self.key = self.authority.issue("server", "first")

    def registry(self, *options):
        return Registry(self.folder, "--tls-cert", self.certificate, "--tls-key", self.key, *options)

    def s_client(self, registry, *options, text="", check=False):
        return run("openssl", "s_client", "-connect", registry.address, "-CAfile", self.authority.ca,
                   "-verify_return_error", *options, text=text, check=check)

    def test_curl_reads_over_both_versions_of_http(self):
        with self.registry() as registry:
            for option, version in (("--http1.1", "1.1"), ("--http2", "2")):
                answer = run("curl", "-sS", option, "--cacert", self.authority.ca, "-w", " %{http_version}",
                             f"{registry.url}/version")
                self.assertRegex(answer, rf'"etcdserver".* {version}$')
            refused = run("curl", "-sS", f"{registry.url}/version", check=False)
            self.assertIn("certificate", refused)

    def test_curl_needs_a_certificate_where_clients_are_asked_for_one(self):
        certificate, key = self.authority.issue("client", "billing")
        with self.registry("--tls-client-ca", self.authority.ca) as registry:
            command = ["curl", "-sS", "--cacert", self.authority.ca, f"{registry.url}/version"]
            self.assertIn("etcdserver", run(*command, "--cert", certificate, "--key", key))
            self.assertNotIn("etcdserver", run(*command, check=False))

    def test_s_client_finds_safe_settings(self):
        with self.registry() as registry:
            for version in ("-tls1_2", "-tls1_3"):
                report = self.s_client(registry, version, "-alpn", "h2", check=True)
                self.assertIn("Verify return code: 0 (ok)", report)
                self.assertIn("ALPN protocol: h2", report)
                self.assertIn("Compression: NONE", report)
            for options in (["-tls1_1", "-cipher", "ALL:@SECLEVEL=0"], ["-tls1_2", "-cipher", "AES256-GCM-SHA384"],
                            ["-tls1_2", "-cipher", "ECDHE-RSA-AES256-SHA384"], ["-alpn", "ftp"]):
                self.assertRegex(self.s_client(registry, *options), "alert|no protocols available", options)

    def test_s_client_cannot_renegotiate(self):
        with self.registry() as registry:
            report = self.s_client(registry, "-tls1_2", text="R\n")
            self.assertIn("RENEGOTIATING", report)
            self.assertIn("no renegotiation", report)

    def test_s_client_resumes_its_session(self):
        session = f"{self.folder}/session"
        request = "GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
        with self.registry() as registry:
            for version in ("-tls1_2", "-tls1_3"):
                options = [version, "-ign_eof", "-alpn", "http/1.1"]
                self.assertIn("New, ", self.s_client(registry, *options, "-sess_out", session, text=request))
                self.assertIn("Reused, ", self.s_client(registry, *options, "-sess_in", session, text=request))

    def test_the_wrong_protocol_is_told(self):
        with self.registry() as registry:
            self.assertIn("This port speaks TLS", run("curl", "-sS", f"http://{registry.address}/version"))
            refused = run("curl", "-sS", "-k", f"https://{registry.admin}/health", check=False)
            self.assertIn("wrong version number", refused)

    def test_a_new_certificate_is_shown_without_a_restart(self):
        with self.registry() as registry:
            self.assertIn("CN = first", self.s_client(registry))
            certificate, key = self.authority.issue("next", "second")
            os.replace(key, self.key)
            os.replace(certificate, self.certificate)
            registry.wait_until("the new certificate is shown", lambda: "CN = second" in self.s_client(registry))

    def test_etcdctl_speaks_over_mutual_tls(self):
        etcdctl = shutil.which("etcdctl")
        if etcdctl is None:
            print("etcdctl (package etcd-client) is missing: not tested with it")
            return
        certificate, key = self.authority.issue("client", "billing")
        with self.registry("--tls-client-ca", self.authority.ca) as registry:
            command = ["env", "ETCDCTL_API=3", etcdctl, "--endpoints", registry.url, "--cacert", self.authority.ca,
                       "--cert", certificate, "--key", key]
            self.assertEqual(run(*command, "put", "a", "1"), "OK\n")
            self.assertEqual(run(*command, "get", "a"), "a\n1\n")

    def test_curl_reads_from_a_unix_domain_socket(self):
        path = f"{self.folder}/etcd.sock"
        with Registry(self.folder, listen=f"unix:{path}"):
            self.assertIn("etcdserver", run("curl", "-sS", "--unix-socket", path, "http://registry/version"))
        self.assertFalse(os.path.exists(path))


if __name__ == "__main__":
    unittest.main()
