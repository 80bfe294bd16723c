# SPDX-License-Identifier: Apache-2.0
"""The static libraries' sources come from a mirror that may lack the installed version."""

import contextlib
import io
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(sys.argv.pop(1)) / "packaging"))
import static_libraries  # noqa: E402


class DownloadTest(unittest.TestCase):
    def download(self, name, installed, listed, present):
        def apt(*words, cwd=None):
            if "madison" in words:
                return "".join(f"{name} | {version} | http://mirror/debian stable/main Sources\n" for version in listed)
            if "source" in words and words[-1].split("=")[1] not in present:
                raise SystemExit("404 Not Found")
            return ""

        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.multiple(static_libraries, run=apt, debian_repositories=list))
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        return static_libraries.Sources(folder).download(name, installed, folder)

    def test_the_installed_version_comes_first(self):
        both = ["15.20-0", "15.18-0"]
        self.assertEqual(self.download("postgresql-15", "15.18-0", both, both), "15.18-0")
        self.assertEqual(self.output.getvalue(), "")

    def test_libpq_falls_back_to_another_minor_version_with_a_warning(self):
        self.assertEqual(self.download("postgresql-15", "15.20-0", ["15.20-0", "15.18-0"], ["15.18-0"]), "15.18-0")
        self.assertIn("warning", self.output.getvalue())

    def test_other_libraries_accept_only_another_debian_revision(self):
        listed = ["10.1.1-1", "9.1.0-3", "9.1.0-2"]
        self.assertEqual(self.download("fmtlib", "9.1.0-2", listed, ["10.1.1-1", "9.1.0-3"]), "9.1.0-3")
        with self.assertRaisesRegex(SystemExit, "no source that fits the installed fmtlib 9.1.0-2"):
            self.download("fmtlib", "9.1.0-2", listed, ["10.1.1-1"])


if __name__ == "__main__":
    unittest.main()
