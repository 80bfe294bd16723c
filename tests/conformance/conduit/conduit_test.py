# SPDX-License-Identifier: Apache-2.0
"""schemathesis and two generated clients use examples/conduit, knowing only the gateway's OpenAPI document."""

import os
import pathlib
import re
import secrets
import shutil
import subprocess
import sys
import tempfile
import unittest

from conduit import ENGINES, NODE_PROGRAMS, started
from running import ROOT, SKIPPED, EndToEnd, main

HERE = pathlib.Path(__file__).resolve().parent
PYTHON_PEERS = ROOT / "build/peers/conduit"
OPERATIONS = 19


class Conduit(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.systems = {engine: cls.enterClassContext(started(EndToEnd.binaries, engine)) for engine in ENGINES}
        cls.document = cls.systems["sqlite"].request("GET", "/openapi.json")

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-conduit-")))
        (self.folder / "openapi.json").write_bytes(self.document.body)

    def run_program(self, *command: str | pathlib.Path) -> str:
        paths = {"PYTHONPATH": str(PYTHON_PEERS), "PATH": f"{PYTHON_PEERS}/bin:{os.environ['PATH']}"}
        done = subprocess.run(command, cwd=self.folder, env=os.environ | paths, text=True, capture_output=True,
                              timeout=600, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def assert_does_every_operation(self, *client: str) -> None:
        """The client prints the method and the path of each request that succeeds."""
        paths = self.document.json["paths"]
        operations = {f"{method.upper()} {path}" for path in paths for method in paths[path]}
        self.assertEqual(len(operations), OPERATIONS)

        def operation_of(line: str) -> str:
            matches = (name for name in operations if re.fullmatch(re.sub(r"{\w+}", "[^/]+", name), line))
            return line if line in operations else next(matches)

        for engine, dev in self.systems.items():
            with self.subTest(engine):
                lines = self.run_program(*client, dev.endpoints["gateway"]).splitlines()
                self.assertEqual(set(map(operation_of, lines)), operations)

    def test_generated_python_client(self) -> None:
        shutil.copy(HERE / "client.py", self.folder)
        self.run_program("openapi-python-client", "generate", "--path=openapi.json", "--meta=none",
                         "--output-path=generated", "--fail-on-warning")
        self.run_program("mypy", "--strict", "--disallow-any-expr", "--follow-imports=silent", "client.py")
        self.assert_does_every_operation("python3", "client.py")

    def test_generated_typescript_client(self) -> None:
        shutil.copy(HERE / "client.mts", self.folder)
        (self.folder / "node_modules").symlink_to(NODE_PROGRAMS.parent)
        self.run_program(NODE_PROGRAMS / "openapi-typescript", "openapi.json", "--output", "api.ts",
                         "--default-non-nullable=false")
        self.run_program(NODE_PROGRAMS / "tsc", "--strict", "--skipLibCheck", "--module", "nodenext", "client.mts")
        self.assert_does_every_operation("node", "client.mjs")

    def test_schemathesis_finds_no_failure(self) -> None:
        for engine, dev in self.systems.items():
            with self.subTest(engine):
                user = {"username": "fuzzer", "email": "fuzzer@example.com", "password": secrets.token_hex(12)}
                token = dev.request("POST", "/api/users", {"user": user}).json["user"]["token"]
                print(self.run_program("schemathesis", "--config-file", HERE / "schemathesis.toml", "run",
                                       dev.endpoints["gateway"] + "/openapi.json",
                                       "--header", f"Authorization: Token {token}"))


if __name__ == "__main__":
    if not (PYTHON_PEERS.is_dir() and NODE_PROGRAMS.is_dir()):
        print("skipped: schemathesis or the generators are missing; ./dev conformance conduit fetches them")
        sys.exit(SKIPPED)
    main()
