# SPDX-License-Identifier: Apache-2.0
"""The directories and the user of the manual's systemd unit, below a folder of the test and without systemd."""

import os
import re
import shutil
import subprocess
from pathlib import Path

import running
from running import LIMIT_SECONDS, Process

STATE_DIRECTORIES = ("skerry", "skerry-backups")
# systemd takes one from 61184 to 65519. Only root can act as another user.
USER = 61234 if os.geteuid() == 0 else os.geteuid()
AS_USER = ["setpriv", f"--reuid={USER}", f"--regid={USER}", "--clear-groups"] if os.geteuid() == 0 else []


def give(path: Path) -> None:
    subprocess.run(["chown", "-R", str(USER), path], check=True, timeout=LIMIT_SECONDS)


def usable_programs(folder: Path) -> Path:
    """The built programs, or copies in `folder` if the user cannot reach them."""
    built = running.EndToEnd.binaries.resolve()
    if subprocess.run([*AS_USER, "test", "-x", built / "skerry"], check=False).returncode == 0:
        return built
    (folder / "bin").mkdir()
    subprocess.run(["cp", "-RL", built / "skerry", *built.glob("shop-*"), folder / "bin"], check=True)
    return folder / "bin"


class Unit(running.Running):
    """`skerry run`. `lib` stands for /var/lib."""

    def __init__(self, project: Path, binaries: Path, lib: Path, **variables: str) -> None:
        super().__init__(project, binaries, data=lib / "skerry", environment=variables, command="run")
        self.lib = lib
        for name in ("HOME", "XDG_CACHE_HOME"):
            self.environment.pop(name, None)

    def start(self) -> "Unit":
        """As systemd does, this moves a directory into private/, and changes owners only if the topmost one differs."""
        (self.lib / "private").mkdir(parents=True, exist_ok=True)
        for name in STATE_DIRECTORIES:
            public, private = self.lib / name, self.lib / "private" / name
            if public.is_dir() and not public.is_symlink():
                assert not private.exists(), f"systemd refuses a unit with both {public} and {private}"
                public.rename(private)
            private.mkdir(exist_ok=True)
            if private.stat().st_uid != USER:
                give(private)
            if not public.is_symlink():
                public.symlink_to(f"private/{name}")
        command = [self.binaries / "skerry", "run", self.project, "--ports", "auto", "--data", self.data,
                   "--output", "text"]
        # A change of the user cancels the signal at the parent's death.
        self.process = Process([*AS_USER, *(["--pdeathsig=KILL"] if AS_USER else []), *command], env=self.environment)
        return self

    def follow(self, page: str, heading: str, **variables: str) -> str:
        """Runs the first script below a heading of the manual as the test's own user, apart from `systemctl`."""
        text = (running.ROOT / "docs/operate" / page).read_text().partition(heading + "\n")[2]
        script = re.sub(r"(?m)^(systemctl|export) .*", "", text.partition("```sh\n")[2].partition("```")[0])
        assert "skerry restore" in script and shutil.which("skerry", path=self.binaries), script
        variables["PATH"] = f"{self.binaries}:{os.environ['PATH']}"
        done = subprocess.run(["sh", "-ec", script.replace("/var/lib", str(self.lib))], capture_output=True, text=True,
                              env=self.environment | variables, timeout=LIMIT_SECONDS, check=False)
        assert done.returncode == 0, done
        return done.stdout
