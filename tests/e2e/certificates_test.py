# SPDX-License-Identifier: Apache-2.0
"""The TLS options of standalone programs, and what they report about their certificates."""

import json
import os
import pathlib
import shutil
import ssl
import subprocess
import sys
import urllib.request

import running
from running import LIMIT_SECONDS, wait_until
from standalone import Program, Standalone, binary, environment

APP = [sys.executable, "-B", str(pathlib.Path(__file__).resolve().parent / "sidecar" / "app.py")]


class Certificates(Standalone):
    def gateway_file(self, **tls: object) -> str:
        file = self.folder / "skerry.yaml"
        file.write_text(json.dumps({"gateway": {
            "tls": tls, "routes": [{"path_prefix": "/", "respond": {"status": 200, "body": "inside"}}]}}))
        return str(file)

    def check(self, *words: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([binary("skerry"), "gateway", "check", *words], text=True, capture_output=True,
                              timeout=LIMIT_SECONDS, env=environment(), check=False)

    def openssl(self, words: str) -> None:
        subprocess.run(["openssl", *words.split()], cwd=self.folder, check=True, capture_output=True)

    def named_certificate(self, name: str, extension: str) -> tuple[str, str]:
        self.openssl(f"req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN={name} "
                     f"-addext {extension} -keyout {name}.key -out {name}.crt")
        return str(self.folder / f"{name}.crt"), str(self.folder / f"{name}.key")

    @staticmethod
    def admits(gateway: Program, authority: str, client: tuple[str, str] | None = None) -> bool:
        context = ssl.create_default_context(cafile=authority)
        if client:
            context.load_cert_chain(*client)
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                             urllib.request.HTTPSHandler(context=context))
        try:
            with opener.open(gateway.url.replace("http:", "https:"), timeout=LIMIT_SECONDS) as response:
                return response.read() == b"inside"
        except OSError:
            return False

    @staticmethod
    def metric(program: Program, name: str, file: str) -> float:
        lines = running.request(program.admin, "GET", "/metrics").body.decode().splitlines()
        return sum(float(line.split()[-1]) for line in lines if line.startswith(f'{name}{{file="{file}"}}'))

    def test_flags_and_the_file_together_keep_client_authentication(self) -> None:
        (cert, key), (other, other_key), client = (self.certificate(name) for name in ("a", "b", "client"))
        for keys, flags, served in (
                ({}, ["--tls-client-ca", client[0]], cert),
                ({"client_ca": other, "client_cert_optional": True}, ["--tls-client-ca", client[0]], cert),
                ({"client_ca": client[0]}, ["--tls-cert", other, "--tls-key", other_key], other)):
            gateway = self.server("gateway", self.gateway_file(cert=cert, key=key, **keys), *flags)
            self.assertTrue(self.admits(gateway, served, client), flags)
            self.assertFalse(self.admits(gateway, served), flags)
        lone = self.start(binary("skerry"), "gateway", self.gateway_file(cert=cert, key=key), "--listen", "127.0.0.1:0",
                          "--tls-key", key)
        self.assertEqual(lone.wait(), 2)
        self.assertIn("must be given together", lone.output())

    def test_an_identity_does_not_drop_a_client_authority_in_silence(self) -> None:
        cert, _ = self.certificate("app")
        sidecar = self.start(binary("skerry"), "sidecar", "--service", "app", "--tls-client-ca", cert, "--", *APP,
                             SKERRY_IDENTITY=str(self.folder))
        self.assertEqual(sidecar.wait(), 2)
        self.assertIn("--tls-client-ca; remove", sidecar.output())

    def test_the_check_and_the_log_warn_about_bad_certificates(self) -> None:
        cert, key = self.certificate("a")
        self.assertEqual(self.check(self.gateway_file(cert=cert, key=key)).stderr, "")
        self.openssl("x509 -in a.crt -signkey a.key -days -1 -out old.crt")
        lone, lone_key = self.named_certificate("lone", "authorityInfoAccess=caIssuers;URI:http://ca.test/issuer")
        file = self.gateway_file(cert="old.crt", key=key, certificates=[{"cert": lone, "key": lone_key}])
        checked = self.check(file)
        self.assertEqual(checked.returncode, 0)
        self.assertRegex(checked.stderr, r"^warning: .*lone.crt comes without its issuer.*\n"
                                         r"warning: .*old.crt expired on .*\n$")
        self.server("gateway", file).wait_for("old.crt expired on")

    def test_servers_and_services_report_their_files_without_any_connection(self) -> None:
        cert, key = self.certificate("app")
        flags = ("--tls-cert", cert, "--tls-key", key)
        sidecar = self.start(binary("skerry"), "sidecar", "--service", "app", *flags, "--", *APP)
        programs = [self.server("etcd", "--data", str(self.folder / "etcd"), *flags), sidecar]
        sidecar.admin = "http://" + sidecar.wait_for(r'"admin":"([^"]+)"')[1]

        def all_report(name: str, least: float) -> bool:
            return all(self.metric(program, name, cert) >= least for program in programs)

        expiry = os.path.getmtime(cert) + 24 * 3600
        wait_until("the expiry is exported", lambda: all_report("tls_certificate_expiry_timestamp_seconds", expiry))
        os.remove(key)
        wait_until("the failure is counted", lambda: all_report("tls_reload_failures_total", 1))
        for program in programs:
            program.wait_for(f"cannot read {key}")

    def test_a_health_check_accepts_a_certificate_for_the_name_of_the_service(self) -> None:
        cert, key = self.named_certificate("app", "subjectAltName=DNS:app")
        identity = self.folder / "identity"
        identity.mkdir()
        for source, name in ((cert, "tls.crt"), (key, "tls.key"), (cert, "ca.crt")):
            shutil.copy(source, identity / name)
        for served, trusted in (({"SKERRY_TLS_CERT": cert, "SKERRY_TLS_KEY": key}, ["--tls-ca", cert]),
                                ({"SKERRY_IDENTITY": str(identity)}, [])):
            etcd = self.server("etcd", "--data", str(self.folder / f"etcd-{self.started}")).url
            self.start(binary("skerry"), "sidecar", "--service", "app", "--etcd", etcd, "--", *APP, **served)
            checker = self.start(binary("skerry"), "ctl", "instances", "check", "--etcd", etcd, *trusted, **served)
            self.assertEqual(checker.wait_for(r"/ready (\w+)")[1], "passed", checker.output())


if __name__ == "__main__":
    running.main()
