# SPDX-License-Identifier: Apache-2.0
"""Which requests for a version the CMake package accepts, and which commit the build records."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

BUILD, VERSION = sys.argv[1:3]
ROOT = Path(__file__).resolve().parents[2]


def run(*command: str | Path) -> str:
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(done.stdout)
    return done.stdout


class PackageVersionTest(unittest.TestCase):
    """The version file is the real one. The package is an empty one, so that nothing has to be built."""

    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.package = self.folder / "package"
        self.package.mkdir()
        shutil.copy(Path(BUILD, "package/skerryConfigVersion.cmake"), self.package)
        (self.package / "skerryConfig.cmake").write_text('message("found Skerry ${skerry_VERSION}")\n')

    def configure(self, listing: str) -> str:
        (self.folder / "CMakeLists.txt").write_text(listing)
        return run("cmake", "-S", self.folder, "-B", self.folder / "output", "-GNinja", f"-Dskerry_DIR={self.package}")

    def test_the_recipe_names_this_version(self) -> None:
        self.assertIn(f"  version: {VERSION}\n", (ROOT / "packaging/conda/recipe.yaml").read_text())

    def test_it_accepts_earlier_versions_and_refuses_later_ones(self) -> None:
        for request, is_found in (("0.1", True), ("0.3.0", True), (f"{VERSION} EXACT", True), ("0.1...99", True),
                                  ("0.3.0 EXACT", False), ("0.1.0...<0.2", False), ("99", False)):
            output = self.configure("cmake_minimum_required(VERSION 4.4)\nproject(demo NONE)\n"
                                    f"find_package(skerry {request} CONFIG QUIET NO_DEFAULT_PATH)\n")
            self.assertEqual("found Skerry" in output, is_found, request)


class CommitTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.source = self.folder / "source"
        self.output = self.folder / "commit.cc"
        (self.source / "cmake").mkdir(parents=True)
        # In sources from git archive, the placeholder has been replaced.
        script = (ROOT / "cmake/write_commit.cmake").read_text().splitlines()
        lines = ['set(commit "$Format:%H$")' if line.startswith("set(commit ") else line for line in script]
        (self.source / "cmake/write_commit.cmake").write_text("\n".join(lines) + "\n")
        shutil.copy(ROOT / ".gitattributes", self.source)

    def commit(self, repository: Path) -> str:
        git = ("git", "-C", repository, "-c", "user.name=test", "-c", "user.email=test@example.com")
        run(*git, "init")
        run(*git, "add", ".")
        run(*git, "commit", "--allow-empty", "-m", "change")
        return run(*git, "rev-parse", "HEAD")[:12]

    def recorded(self, source: Path, *environment: str) -> str:
        run("env", *environment, str(shutil.which("cmake")), f"-DSOURCE={source}", f"-DOUTPUT={self.output}", "-P",
            source / "cmake/write_commit.cmake")
        return self.output.read_text().split('"')[-2]

    def test_the_file_changes_only_with_the_commit(self) -> None:
        self.assertEqual(self.commit(self.source), self.recorded(self.source))
        os.utime(self.output, (1, 1))
        self.recorded(self.source)
        self.assertEqual(self.output.stat().st_mtime, 1)
        self.assertEqual(self.commit(self.source), self.recorded(self.source))

    def test_an_archive_knows_its_commit(self) -> None:
        commit = self.commit(self.source)
        run("git", "-C", self.source, "archive", "--prefix=unpacked/", "-o", self.folder / "source.tar", "HEAD")
        run("tar", "-C", self.folder, "-xf", self.folder / "source.tar")
        self.assertEqual(self.recorded(self.folder / "unpacked"), commit)

    def test_a_copy_in_another_repository_has_no_commit(self) -> None:
        self.commit(self.folder)
        self.assertEqual(self.recorded(self.source), "")

    def test_git_need_not_be_installed(self) -> None:
        self.commit(self.source)
        self.assertEqual(self.recorded(self.source, f"PATH={self.folder}"), "")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
