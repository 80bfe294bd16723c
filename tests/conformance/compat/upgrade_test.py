# SPDX-License-Identifier: Apache-2.0
"""A running system of 0.3.0 upgrades its platform and then releases today's services and rolls one back, under
orders. No request fails, and the books add up: upgrade_test.py BINARIES."""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

import buyers
import on_events
import running
from released import FOURTH
from side_by_side_test import OLD, SERVICES, build_old_shop, run


class Upgrade(buyers.Buyers):
    MODE, PLACED, EDITION = "events", "accepted", "edition: 2027\n"

    @classmethod
    def setUpClass(cls):
        build_old_shop()

    @classmethod
    def tearDownClass(cls):
        pass

    def is_passing(self, answer):
        return False

    def order(self, *arguments):
        """At a pace at which money and stock last."""
        self.done.wait(0.2)
        return super().order(*arguments)

    def be_refused(self, user, sku):
        while not self.done.wait(0.02):
            self.reads.append(self.shop.request("GET", f"/api/accounts/{user}").status)

    def ctl(self, *words):
        done = subprocess.run([self.binaries / "skerry", "ctl", *words, "--data", self.shop.data], text=True,
                              env=self.shop.environment, capture_output=True, timeout=600, check=False)
        self.assertEqual(done.returncode, 0, f"{done}\n{self.shop.output()[-5000:]}")
        self.wait_for_purchases(3)
        return done.stdout

    def test_no_request_fails(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        old, new = OLD, self.binaries.resolve()
        project = run("git", "-C", running.ROOT, "show", f"{FOURTH}:examples/shop/skerry.yaml")
        project = project.replace("mode: sync", f"mode: {self.MODE}").replace("edition: 2027\n", self.EDITION)
        (folder / "skerry.yaml").write_text(project.replace("program: shop-", f"program: {old}/shop-"))
        (folder / "skerry").symlink_to(old / "skerry")
        self.reads = []
        with running.Running(folder / "skerry.yaml", folder, ("--output", "text"), command="run") as self.shop:
            if self.MODE == "events":
                on_events.wait_for_copies(self.shop)
            with self.buying():
                self.wait_for_purchases(3)
                (folder / "skerry").unlink()
                (folder / "skerry").symlink_to(new / "skerry")
                print(self.ctl("upgrade"))
                self.assertEqual(os.readlink(f"/proc/{self.shop.process.pid}/exe"), str(new / "skerry"))
                for service in SERVICES:
                    self.ctl("release", service, new / f"shop-{service}", "--step-duration", "1s",
                             "--fast-enough", "5s")
                self.ctl("rollback", "order")
            self.assertEqual(set(self.reads), {200})
            self.check_orders(limit=120)
            print(f"{self.MODE}: {self.purchases()} purchases and {len(self.reads)} reads")


class SynchronousUpgradeWithoutEdition(Upgrade):
    MODE, PLACED, EDITION = "sync", "completed", ""


if __name__ == "__main__":
    if not os.environ.get("SKERRY_COMPAT_BUILDS"):
        print("the older shop takes minutes to build; run ./dev conformance compat, or set SKERRY_COMPAT_BUILDS=1")
        sys.exit(running.SKIPPED)
    running.main()
