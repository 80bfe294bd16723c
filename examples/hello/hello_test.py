# SPDX-License-Identifier: Apache-2.0
"""Runs the program `hello` without a platform and looks at all that it gives: its answer, metrics and log lines."""

import json
import pathlib
import subprocess
import sys
import unittest
import urllib.error
import urllib.request

sys.path.append(str(pathlib.Path(__file__).resolve().parents[2] / "tests/support"))
from processes import Process  # noqa: E402

PROGRAM = sys.argv[1]
PATIENCE_SECONDS = 20


class HelloTest(unittest.TestCase):
    def setUp(self):
        self.process = Process([PROGRAM, "--etcd", "none", "--otlp", "none", "--listen", "127.0.0.1:0"],
                               limit=PATIENCE_SECONDS)
        self.addCleanup(self.process.close)
        self.address = self.line("serving")["fields"]["address"]

    def line(self, message):
        """The next log line with this message."""
        while True:
            line = json.loads(self.process.read_line())
            if line["message"] == message:
                return line

    def get(self, path):
        return urllib.request.urlopen(f"http://{self.address}{path}", timeout=PATIENCE_SECONDS)

    def test_a_greeting_is_counted_measured_and_logged_within_its_trace(self):
        with self.get("/hello/world") as response:
            self.assertEqual(response.read(), b"hello world\n")
            trace_id = response.headers["x-trace-id"]
        greeted = self.line("greeted")
        self.assertEqual(greeted["service"], "hello")
        self.assertEqual(greeted["fields"]["name"], "world")
        self.assertRegex(trace_id, "^[0-9a-f]{32}$")
        self.assertEqual(greeted["trace_id"], trace_id)
        with self.get("/metrics") as response:
            metrics = response.read().decode()
        self.assertIn("\nhello_greetings_total 1\n", metrics)
        self.assertIn("\nhello_name_bytes_sum 5\n", metrics)

    def test_it_links_nothing_for_databases_jobs_or_events(self):
        symbols = subprocess.check_output(["nm", "--defined-only", "--demangle", PROGRAM], text=True)
        self.assertTrue("skerry::Service::run" in symbols or "ServiceState::serve" in symbols)
        for part in ("skerry::sql::Database::", "skerry::sql::internal::sqlite", "skerry::schedule::internal::",
                     "skerry::kafka::Consumer::"):
            self.assertFalse(part in symbols, part)

    def test_a_path_that_it_does_not_have_is_an_error_of_the_one_form(self):
        with self.assertRaises(urllib.error.HTTPError) as raised:
            self.get("/nothing")
        with raised.exception as response:
            self.assertEqual(response.code, 404)
            self.assertEqual(json.load(response)["error"]["code"], "NOT_FOUND")

    def test_it_stops_in_order_when_it_is_told_to(self):
        self.assertEqual(self.process.stop(), 0)
        self.line("stopped")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
