# SPDX-License-Identifier: Apache-2.0
"""Today's `skerry` accepts the released project files: project_files_test.py BIN_DIR.

The files name servers that do not exist, so they are read by commands that only validate or print.
"""

import re
import subprocess
import textwrap
from pathlib import Path

import running
from released import FIRST, SECOND, THIRD
from standalone import Standalone, binary, environment

SAMPLES = SECOND / "guide_samples.yaml"
SECRET = "0123456789abcdef" * 2
VARIABLES = dict.fromkeys(("CLIENT_SECRET", "COOKIE_SECRET", "DATABASE_PASSWORD", "KAFKA_USER", "SECRET",
                           "SHOP_ADMIN_PASSWORD", "SHOP_DATABASE_PASSWORD"), SECRET) | {
    "JAEGER_OTLP": "http://127.0.0.1:1", "MTLS": "true", "REDIS_URL": "redis://127.0.0.1:1",
    "SLACK_WEBHOOK_URL": "http://127.0.0.1:1"}
# Where a sample that starts with this key belongs.
PARENTS = (dict.fromkeys(("access_log", "auth", "proxy_protocol", "tls"), ("gateway",))
           | dict.fromkeys(("cors", "request_headers"), ("gateway", "defaults")))
# What a sample refers to and leaves out.
RESTS = {
    "dev.md, sample 1": "  - {name: order, program: order}\n",
    "mtls.md, sample 2": "platform: {mtls: true}\nservices:\n"
                              + "".join(f"  - {{name: {name}, program: x}}\n" for name in ("user", "order", "payment")),
    "observability/alerts.md, sample 3": "    receivers: [{name: team}, {name: pager}]\n",
}


class ProjectFiles(Standalone):
    def setUp(self) -> None:
        super().setUp()
        self.environment = environment(**VARIABLES, SKERRY_ETCD=self.server("etcd", "--data", "etcd").url)
        self.certificate("shop")
        self.certificate("api")
        certificate = Path(self.certificate("tls")[0]).read_text()
        (self.folder / "secrets").mkdir()
        files = dict.fromkeys(("legacy.token", "search-password.txt", "secrets/kafka", "secrets/token"), SECRET)
        files |= dict.fromkeys(("ca.crt", "search-ca.pem", "secrets/ca.pem"), certificate)
        files["operator.bcrypt"] = "$2b$10$" + "." * 53
        for name, text in files.items():
            (self.folder / name).write_text(text)

    def accepts(self, text: str, *command: str, **variables: str) -> str:
        (self.folder / "skerry.yaml").write_text(text)
        done = subprocess.run([binary("skerry"), *command, "skerry.yaml"], cwd=self.folder, text=True,
                              env=self.environment | variables, capture_output=True, timeout=running.LIMIT_SECONDS)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("unknown", done.stderr)
        return done.stdout

    def read(self, text: str) -> None:
        sections = re.findall(r"(?m)^(\w+):", text)
        if "gateway" in sections:
            identity = {"SKERRY_IDENTITY": str(self.folder)} if "mtls:" in text else {}
            self.accepts(text, "gateway", "check", **identity)
        if "telemetry" in sections:
            self.accepts(text, "rules", "print")
        # No release deploys two versions of a service on one SQLite file.
        if "release_of:" in text and "platform" not in sections:
            text += "platform: {database: 'postgres://db/shop'}\n"
        manifests = self.accepts(text, "deploy", "--image", "registry.example/{name}:1")
        for broker in re.findall(r"b-\d:9096", text):
            self.assertRegex(manifests, rf"SKERRY_KAFKA\W+value: .*{broker}")

    def test_whole_files_are_accepted(self) -> None:
        for path in sorted({*FIRST.rglob("*.yaml"), *SECOND.rglob("*.yaml"), *THIRD.glob("new/*/*.yaml")} - {SAMPLES}):
            with self.subTest(str(path)):
                self.read(path.read_text())

    def test_the_samples_of_the_guides_are_accepted(self) -> None:
        for sample in re.split(r"(?m)^--- # docs/", SAMPLES.read_text())[1:]:
            name, _, text = sample.partition("\n")
            for parent in reversed(PARENTS.get(text.partition(":")[0], ())):
                text = f"{parent}:\n{textwrap.indent(text, '  ')}"
            with self.subTest(name):
                self.read(text.replace("file:/run/", "file:") + RESTS.get(name, ""))


if __name__ == "__main__":
    running.main()
