# SPDX-License-Identifier: Apache-2.0
"""The manual's unit under systemd, with both versions of cgroups. It runs in an emulated machine without a network, so
that this machine's own cgroups stay as they are. SKERRY_PROGRAM names another build of skerry."""

import os
import re
import shutil
import tempfile
import unittest
from pathlib import Path

from programs import Process
from roots import ROOT, run

TOOLS = ("sh", "systemctl", "systemd-analyze", "sleep", "grep", "sed", "find", "xargs", "head", "tail")
SYSTEMD = "/usr/lib/systemd/systemd"
TO_CONSOLE = "[Service]\nStandardOutput=tty\n"
UNITS = {"sysinit.target": "[Unit]\n",
         "skerry.service.d/check.conf": TO_CONSOLE + "WatchdogSec=15\nWatchdogSignal=SIGKILL\n",
         "check.service": "[Unit]\nFailureAction=poweroff-immediate\n" + TO_CONSOLE + "ExecStart=/usr/bin/sh /guest\n"}
GUEST_SECONDS = 600


def kernel() -> Path:
    """Debian's kernel for clouds needs no modules for ext4 on NVMe."""
    folder = ROOT / "build/roots/kernel"
    if not list(folder.glob("boot/vmlinuz-*")):
        folder.mkdir(parents=True, exist_ok=True)
        package = re.findall(r"Depends: (\S+)", run("apt-cache", "depends", "linux-image-cloud-amd64"))[0]
        run("sh", "-c", 'cd "$1" && apt-get download "$2" && dpkg-deb --extract "$2"_*.deb .', "sh", folder, package)
    return next(folder.glob("boot/vmlinuz-*"))


def fill(root: Path) -> None:
    def place(path: str) -> Path:
        target = root / path.lstrip("/")
        target.parent.mkdir(parents=True, exist_ok=True)
        return target

    for folder in ("proc", "sys", "dev", "run", "tmp", "var/tmp", "var/lib", "opt/todo"):
        place(folder).mkdir()
    place("bin").symlink_to("usr/bin")
    programs = [SYSTEMD, *map(str, Path(SYSTEMD).parent.glob("systemd-executor")), *(f"/usr/bin/{t}" for t in TOOLS)]
    skerry = os.environ.get("SKERRY_PROGRAM", ROOT / "build/lto/bin/skerry")
    run("strip", "-o", place("usr/bin/skerry"), skerry)
    for path in {*programs, *re.findall(r"(/\S+) \(0x", run("ldd", skerry, *programs)), "/etc/os-release"}:
        shutil.copy(path, place(path))
    shutil.copy(ROOT / "tests/platforms/systemd_guest.sh", place("guest"))
    unit = re.findall(r"(?s)```ini\n(.*?)```", (ROOT / "docs/operate/one-server.md").read_text())[0]
    for name, text in (UNITS | {"skerry.service": unit}).items():
        place("etc/systemd/system/" + name).write_text(text)
    place("etc/machine-id").write_text("1" * 32)


class Systemd(unittest.TestCase):
    def boot(self, *options: str, override: str = "") -> None:
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        fill(folder / "root")
        (folder / "root/etc/systemd/system/skerry.service.d/override.conf").write_text("[Service]\n" + override)
        run("mkfs.ext4", "-q", "-d", folder / "root", folder / "disk", "4G")
        line = f"root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet panic=-1 init={SYSTEMD} systemd.unit=check.service"
        with Process(["qemu-system-x86_64", "-accel", "tcg", "-m", "1G", "-nic", "none", "-nographic", "-no-reboot",
                      "-drive", f"file={folder / 'disk'},format=raw,if=none,id=root,cache=unsafe",
                      "-device", "nvme,drive=root,serial=1", "-kernel", kernel(),
                      "-append", " ".join([line, *options])], limit=GUEST_SECONDS) as machine:
            machine.wait_for("the guest has passed")

    def test_cgroups_version_2(self) -> None:
        self.boot()

    def test_cgroups_version_1_as_root(self) -> None:
        self.boot("systemd.unified_cgroup_hierarchy=0", "SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1",
                  override="DynamicUser=no\n")
