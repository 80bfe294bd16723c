# SPDX-License-Identifier: Apache-2.0
"""Runs the conda recipe, without optimisation, and the steps of the dev container."""

import json
import tempfile
import unittest
from pathlib import Path

import roots
from roots import ROOT, run


class Recipes(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.clone = self.folder / "clone"
        run("git", "clone", ROOT, self.clone)

    def test_rattler_build(self) -> None:
        program = roots.tool("rattler-build=0.63") / "bin/rattler-build"
        run("env", "SKERRY_BUILD_TYPE=None", f"RATTLER_CACHE_DIR={self.folder}/cache", program,
            "build", "--recipe", self.clone / "packaging/conda", "--channel", "conda-forge",
            "--output-dir", self.folder / "output", "--package-format", "conda:1")
        self.assertEqual(len(list(self.folder.glob("output/linux-*/skerry-*.conda"))), 1)

    def test_the_steps_of_the_dev_container_give_a_system_that_builds(self) -> None:
        settings = json.loads((self.clone / ".devcontainer/devcontainer.json").read_text())
        with roots.with_micromamba("bookworm") as root:
            # The Dockerfile makes its own user, and micromamba stands for the feature in the settings.
            root.run("userdel", "--remove", "user")
            for line in (self.clone / ".devcontainer/Dockerfile").read_text().replace("\\\n", "").splitlines():
                step, _, rest = line.partition(" ")
                if step == "COPY":
                    *sources, folder = rest.split()
                    root.run("mkdir", "-p", folder)
                    run("cp", *sources, f"{root.path}{folder}", cwd=self.clone)
                elif step == "RUN":
                    root.run("sh", "-c", rest)
                else:
                    self.assertRegex(line, "^(#.*|FROM debian:12)$")
            root.shared[self.clone] = "/workspace"
            root.run("chown", "-R", settings["remoteUser"], "/workspace")
            root.run("su", "-", settings["remoteUser"], "-c",
                     f"cd /workspace && {settings['postCreateCommand']} && ls build/debug/skerry/base/*.a")
