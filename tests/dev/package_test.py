# SPDX-License-Identifier: Apache-2.0
"""The form of the packages, with a few small files as their content."""

import os
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(sys.argv.pop(1)) / "packaging"))
os.environ["SOURCE_DATE_EPOCH"] = "1"
os.umask(0o022)
if shutil.which("dpkg"):
    import package


@unittest.skipUnless(shutil.which("dpkg"), "packages are made on Debian")  # tidy: allow(skip) they need dpkg
class PackageTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory())) / "root"
        self.root.mkdir()

    def test_everyone_reads_and_only_the_owner_writes(self) -> None:
        file = self.root / "file"
        file.touch()
        for before, after in ((0o600, 0o644), (0o666, 0o644), (0o700, 0o755), (0o777, 0o755)):
            file.chmod(before)
            package.set_modes(self.root)
            self.assertEqual(file.stat().st_mode & 0o7777, after)

    def test_the_dpkg_of_debian_10_knows_the_compression(self) -> None:
        package.write_deb(self.root, "skerry", "1", {"Description": "test"}, self.root.parent)
        (deb,) = self.root.parent.glob("*.deb")
        self.assertRegex(deb.read_bytes(), rb"(?s)control\.tar\.[gx]z.*data\.tar\.[gx]z")


if __name__ == "__main__":
    unittest.main()
