# SPDX-License-Identifier: Apache-2.0
"""Runs the example's gateway program with the commands of `skerry gateway`."""

import http.client
import pathlib
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1] / "tests/support"))
from processes import Process, wait_until  # noqa: E402

PROGRAM, SKERRY = sys.argv[1:3]
PROJECT = (HERE / "skerry.yaml").read_text()


class OwnGateway(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.file = self.folder / "skerry.yaml"
        self.file.write_text(PROJECT)

    def command(self, *words):
        done = subprocess.run([*words, "--etcd", "none"], cwd=self.folder, capture_output=True, text=True, timeout=60,
                              check=False)
        return done.returncode, done.stdout + done.stderr

    def test_the_stage_follows_its_settings_while_the_gateway_runs(self):
        gateway = Process([PROGRAM, str(self.file), "--etcd", "none", "--otlp", "none", "--listen", "127.0.0.1:0"],
                          self.folder / "log")
        self.addCleanup(gateway.close)
        address = gateway.wait_for(r"gateway http://([\d.:]+),")[1]

        def ask(build):
            connection = http.client.HTTPConnection(address, timeout=20)
            self.addCleanup(connection.close)
            connection.request("GET", "/api", headers={"x-app-build": build})
            response = connection.getresponse()
            return response.status, response.headers["x-minimum-build"]

        self.assertEqual([ask("412"), ask("411"), ask("new")], [(200, "412"), (403, None), (403, None)])
        self.file.write_text(PROJECT.replace("412", "0"))
        gateway.wait_for("stages.app_build: minimum: expected the oldest build")
        self.assertEqual(ask("412"), (200, "412"))
        self.file.write_text(PROJECT.replace("412", "500"))
        wait_until("the new minimum applies", lambda: ask("412") == (403, None))

    def test_only_the_program_with_the_stage_accepts_the_file(self):
        self.assertEqual(self.command(PROGRAM, "check", "skerry.yaml"), (0, "skerry.yaml is valid: 1 route\n"))
        code, output = self.command(SKERRY, "gateway", "check", "skerry.yaml")
        self.assertEqual(code, 2)
        self.assertIn('this program has no stage "app_build"', output)

    def test_explain_takes_a_request_in_one_word_or_two(self):
        for words in (["POST", "https://shop.example/api/1"], ["post https://shop.example/api/1"]):
            code, output = self.command(PROGRAM, "explain", *words, "-H", "X-App-Build: 7")
            self.assertEqual(code, 0, output)
            self.assertRegex(output, r"^POST https://shop.example/api/1 takes the route /api\n(?s:.*)own stages")
        for words, advice in ((["api"], "expected a request such as"), (["/", "-H", "x"], "expected 'Name: value'"),
                              (["/", "--from", "x"], "expected an IP address"), (["/", "-f", "none"], "none")):
            code, output = self.command(PROGRAM, "explain", *words)
            self.assertEqual(code, 2, output)
            self.assertIn(advice, output)

    def test_explain_shows_references_instead_of_their_values(self):
        (self.folder / "secret").write_text("hunter2")
        self.file.write_text("""gateway: {routes: [{path: /, url: 'http://a.example',
            rewrite: {path: '/v1?k=${file:secret}'}, request_headers: {set: {x-a: 'is ${file:secret}'}}}]}""")
        code, output = self.command(SKERRY, "gateway", "explain", "/")
        self.assertEqual((code, output.count("${file:secret}"), output.count("hunter2")), (0, 2, 0), output)


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
