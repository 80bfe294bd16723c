# SPDX-License-Identifier: Apache-2.0
"""Releases the shop's services under steady orders, upgrades the platform in between, and audits the books.

SKERRY_RELEASES is the number of good releases, and of bad ones. No order may fail, and no other request unless a
release has failed it itself.
"""

import os
import subprocess
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "e2e"))
import buyers  # noqa: E402
import on_events  # noqa: E402
import running  # noqa: E402

RELEASES = int(os.environ.get("SKERRY_RELEASES", "1"))
SERVICES = ("order", "inventory", "payment", "points", "logistics", "user")
# What each bad version of payment does before it becomes the real program, and what the rollback says.
BAD = (('[ "$SKERRY_INSTANCE" ] && { (sleep 2; kill -9 $$) & }', "signal 9"),
       ('exec {binaries}/shop-payment-faulty "$@"', " failed "),
       ("export SKERRY_SERVICE_CONFIG='{\"processing_time_ms\": 1100}'", "took more than"),
       ('[ "$SKERRY_INSTANCE" ] && exit 3', "exited with code 3"))
UPGRADE_EVERY = 5


class Releases(buyers.Buyers):
    PLACED = "accepted"

    @classmethod
    def setUpClass(cls):
        pass

    @classmethod
    def tearDownClass(cls):
        pass

    def is_passing(self, answer):
        return False

    def order(self, *arguments):
        """At a pace at which money and stock last."""
        self.done.wait(0.4)
        return super().order(*arguments)

    def be_refused(self, user, sku):
        """These two read their accounts instead."""
        while not self.done.wait(0.02):
            self.reads.append(self.shop.request("GET", f"/api/accounts/{user}").status)

    def ctl(self, *words, code=0):
        done = subprocess.run([self.binaries / "skerry", "ctl", *words, "--data", self.shop.data], text=True,
                              env=self.shop.environment, capture_output=True, timeout=600, check=False)
        print(done.stdout, done.stderr, sep="", end="", flush=True)
        self.assertEqual(done.returncode, code, self.shop.output()[-5000:])
        return done.stderr

    def release(self, service, before, *options, code=0):
        program = self.folder / "new"
        binaries = self.binaries.resolve()
        before = before.replace("{binaries}", str(binaries))
        program.write_text(f'#!/bin/sh\n{before}\nexec {binaries}/shop-{service} "$@"\n')
        return self.ctl("release", service, program, "--fast-enough", "1s", *options, code=code)

    def project(self):
        return on_events.project(self.folder)

    def warm_up(self):
        on_events.wait_for_copies(self.shop)

    def test_no_order_fails_and_the_books_add_up(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        self.reads = []
        with running.Running(self.project(), self.binaries) as self.shop:
            self.warm_up()
            with self.buying():
                for number in range(RELEASES):
                    self.wait_for_purchases(3)
                    self.release(SERVICES[number % len(SERVICES)], "", "--step-duration", "500ms")
                    if number % UPGRADE_EVERY == 0:
                        self.ctl("upgrade")
                    self.assertEqual(set(self.reads), {200})
                    before, reason = BAD[number % len(BAD)]
                    steps = ("--steps", "100" if "SERVICE_CONFIG" in before else "10", "--step-duration", "2m")
                    self.assertIn(reason, self.release("payment", before, *steps, code=1))
                    if "faulty" in before:
                        print(f"the failing version has failed {self.reads.count(500)} reads", flush=True)
                        self.reads[:] = [status for status in self.reads if status != 500]
            self.assertEqual(set(self.reads), {200})
            self.check_orders(limit=120)
            self.assertEqual(on_events.dead_letter_topics(self.shop.endpoints["kafka"]), [])
            print(f"{self.purchases()} purchases and {len(self.reads)} reads")


class SynchronousReleases(Releases):
    """Here an order waits for payment, so it suffers from a bad version until that is found out."""

    PLACED = "completed"
    is_bad = False

    def project(self):
        return on_events.SHOP

    def warm_up(self):
        pass

    def is_passing(self, answer):
        return self.is_bad and answer.status >= 500

    def release(self, service, before, *options, code=0):
        self.is_bad = code != 0
        said = super().release(service, before, *options, code=code)
        self.wait_for_purchases(3)
        self.is_bad = False
        return said


if __name__ == "__main__":
    if RELEASES == 1:
        del SynchronousReleases
    running.main()
