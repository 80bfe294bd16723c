# SPDX-License-Identifier: Apache-2.0
"""Instances of the shop of 0.3.0 and of today share their databases and consumer groups, under orders and kills,
through a release and its rollback, and the books add up: side_by_side_test.py BINARIES.

The older shop is built from this repository's history, without optimisation, into build/peers. If
SKERRY_RELEASED_PROGRAMS names a folder with its programs, those are used instead.
"""

import os
import random
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import books
import buyers
import on_events
import running
from postgres_server import PostgresServer
from released import FOURTH

OLD_SOURCE = running.ROOT / "build/peers" / FOURTH
OLD = Path(os.environ.get("SKERRY_RELEASED_PROGRAMS", OLD_SOURCE / "build/quick/bin")).resolve()
SERVICES = ("order", "inventory", "payment", "points", "logistics", "user")
SEED = int(os.environ.get("SKERRY_CRASH_SEED", random.randrange(1_000_000)))
LIMIT_SECONDS = 300


def run(*command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert done.returncode == 0, f"{' '.join(map(str, command))}\n{done.stdout}"
    return done.stdout


def build_old_shop():
    if "SKERRY_RELEASED_PROGRAMS" in os.environ:
        return
    if not (OLD_SOURCE / "CMakeLists.txt").exists():
        OLD_SOURCE.mkdir(parents=True, exist_ok=True)
        run("git", "-C", running.ROOT, "archive", "--output", OLD_SOURCE / "source.tar", FOURTH)
        shutil.unpack_archive(OLD_SOURCE / "source.tar", OLD_SOURCE)
    run("cmake", "-S", OLD_SOURCE, "--preset", "quick", "-DSKERRY_BUILD_TESTS=OFF")
    run("ninja", "-C", OLD.parent, f"-j{len(os.sched_getaffinity(0))}", "shop", "skerry")


class OnSqlite(buyers.Buyers):
    PLACED = "accepted"
    server = None

    @classmethod
    def setUpClass(cls):
        build_old_shop()
        folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        cls.PROJECT = on_events.project(folder, instances=2)
        text = cls.PROJECT.read_text().replace("program: shop-", "program: ./mixed-")
        cls.PROJECT.write_text(text + (f'platform: {{database: "{cls.server.url}"}}\n' if cls.server else ""))
        for service in SERVICES:
            mixed = folder / f"mixed-{service}"
            mixed.write_text(f'#!/bin/sh\ncase "$SKERRY_INSTANCE" in {service}-[13]-*) '
                             f'exec {OLD}/shop-{service} "$@";; esac\n'
                             f'exec {cls.binaries.resolve()}/shop-{service} "$@"\n')
            mixed.chmod(0o755)
            new = folder / f"new-{service}"
            new.write_text(f'#!/bin/sh\nexec {cls.binaries.resolve()}/shop-{service} "$@"\n')
            new.chmod(0o755)
        super().setUpClass()
        if cls.server:
            books.SERVERS[cls.shop.data] = cls.server
        on_events.wait_for_copies(cls.shop)

    def order(self, *arguments):
        """At a pace at which money and stock last."""
        self.done.wait(0.4)
        return super().order(*arguments)

    def be_refused(self, user, sku):
        while not self.done.wait(1):
            self.answered(f"an order of {user}", lambda: self.order(user, [(sku, 1)]), 201)

    def ctl(self, *words):
        done = subprocess.run([self.binaries / "skerry", "ctl", *words, "--data", self.shop.data], text=True,
                              env=self.shop.environment, capture_output=True, timeout=LIMIT_SECONDS, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def versions(self, service):
        """The process ids of the ready instances, by whether they are old."""
        ready = self.shop.instances(service)
        try:
            return {Path(f"/proc/{pid}/exe").readlink().is_relative_to(OLD): pid
                    for name, pid in self.shop.pids(service).items() if name in ready}
        except FileNotFoundError:
            return {}

    def wait_for_both(self, service):
        def both():
            found = self.versions(service)
            return found if len(found) == 2 else None

        return running.wait_until(f"both versions of {service} run", both, LIMIT_SECONDS)

    def kill_each(self, chance):
        victims = [(service, is_old) for service in SERVICES for is_old in (False, True)]
        for service, is_old in chance.sample(victims, len(victims)):
            self.wait_for_purchases(chance.randint(1, 8))
            os.kill(self.wait_for_both(service)[is_old], 9)

    def test_the_books_add_up(self):
        print(f"\nSKERRY_CRASH_SEED={SEED}", flush=True)
        chance = random.Random(SEED)
        with self.buying():
            self.kill_each(chance)
            for service in SERVICES:
                self.wait_for_both(service)
                self.ctl("release", service, self.PROJECT.parent / f"new-{service}", "--step-duration", "0s")
                self.wait_for_purchases(3)
                self.assertEqual(list(self.versions(service)), [False])
            for service in SERVICES:
                self.ctl("rollback", service)
                self.wait_for_purchases(3)
            self.kill_each(chance)
        self.check_orders(LIMIT_SECONDS)
        self.assertEqual(on_events.dead_letter_topics(self.shop.endpoints["kafka"]), [])
        print(f"{self.purchases()} purchases, {4 * len(SERVICES)} kills", flush=True)


class OnPostgres(OnSqlite):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(PostgresServer())
        super().setUpClass()


if __name__ == "__main__":
    if not os.environ.get("SKERRY_COMPAT_BUILDS"):
        print("the older shop takes minutes to build; run ./dev conformance compat, or set SKERRY_COMPAT_BUILDS=1")
        sys.exit(running.SKIPPED)
    running.main()
