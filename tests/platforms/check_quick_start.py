# SPDX-License-Identifier: Apache-2.0
"""Types the README's commands into a clone of the last commit, on a bare Debian 12 with micromamba. They use the
default ports."""

import contextlib
import os
import re
import shutil
import signal
import time
import unittest
from collections.abc import Iterator
from pathlib import Path

import roots
from programs import serving
from roots import ROOT, Root, run

CLONE = "root/skerry"
LOCAL_CERTIFICATES = "usr/local/share/ca-certificates"
BUILD_SECONDS = 3600


def readme_steps(readme: Path) -> Iterator[tuple[str, str, str]]:
    """Each command, with the earlier ones of its block that change the shell's state, and the output that is shown."""
    for block in re.findall(r"^```\n(\$ .*?)^```", readme.read_text(), re.MULTILINE | re.DOTALL):
        if "./dev test" in block:  # CI and the other platform checks run these commands
            continue
        state = f"cd /{CLONE}\n"
        for command, shown in re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", block, re.MULTILINE):
            yield state, command, shown.strip()
            state += "".join(f"{part}\n" for part in command.split(" && ") if part.startswith(("cd ", "export ")))


@contextlib.contextmanager
def until_ctrl_c(root: Root, script: str) -> Iterator[None]:
    with serving(root, "bash", "-ec", script, limit=BUILD_SECONDS) as process:
        yield
        os.killpg(process.pid, signal.SIGINT)
        assert process.wait(timeout=60) == 0, f"exit code {process.returncode} after Ctrl-C: {script}"


class QuickStart(unittest.TestCase):
    def test_the_commands_print_what_the_readme_shows(self) -> None:
        with roots.with_micromamba("bookworm") as root, contextlib.ExitStack() as server:
            run("git", "clone", ROOT, root.path / CLONE)
            # So that npm trusts the same servers as on the machine.
            shutil.copytree(f"/{LOCAL_CERTIFICATES}", root.path / LOCAL_CERTIFICATES, dirs_exist_ok=True)
            answers = 0
            for state, command, shown in readme_steps(root.path / CLONE / "README.md"):
                start = time.monotonic()
                if command.startswith("curl "):
                    self.assertIn(shown, root.run("bash", "-ec", state + command))
                    answers += bool(shown)
                else:
                    server.close()
                    if re.search(r"\./dev run |skerry dev ", command):
                        server.enter_context(until_ctrl_c(root, f"{state}exec {command}"))
                    else:
                        root.run("bash", "-ec", state + command)
                print(f"{time.monotonic() - start:6.1f} s  {command}", flush=True)
            self.assertGreaterEqual(answers, 3)
            self.assertTrue((root.path / CLONE / "web/dist/index.html").exists(), "the dashboard's page was not built")
