# SPDX-License-Identifier: Apache-2.0
"""Backs up the shop at random moments under steady orders, then starts each backup and audits its books.

SKERRY_BACKUPS is the number of backups. A quarter of them, rounded down, are of the shop in its synchronous mode.
"""

import os
import random
import re
import sys
import tempfile
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "e2e"))
import books  # noqa: E402
import buyers  # noqa: E402
import on_events  # noqa: E402
import running  # noqa: E402
from backup_test import skerry  # noqa: E402

BACKUPS = int(os.environ.get("SKERRY_BACKUPS", "1"))
MAX_PURCHASES_BETWEEN = 12
# Below the minute after which a saga repeats its command, which would hide a lost event.
SETTLING_SECONDS = 50


class Moments(buyers.SteadyBuyers):
    def take(self, backups):
        """The backup, and the orders that were acknowledged before it."""
        self.wait_for_purchases(random.randint(1, MAX_PURCHASES_BETWEEN))
        acknowledged = {location.rsplit("/", 1)[1] for location in list(self.kept.values())}
        output = skerry("backup", backups, "--data", self.shop.data)
        print(output, end="", flush=True)
        return re.search(r"verified (\S+) \(registry, broker, 6 databases", output)[1], acknowledged

    def audit(self, project, backup, acknowledged):
        restored = running.Running(project, self.binaries)
        skerry("restore", backup, "--data", restored.data)
        print(f"{backup}: {len(acknowledged)} purchases, {len(books.problems(restored.data))} open entries", flush=True)
        with restored:
            books.wait_until_they_add_up(restored.data, SETTLING_SECONDS)
            self.assertEqual(acknowledged - set(books.completed(restored.data)), set())
            self.assertEqual(on_events.dead_letter_topics(restored.endpoints["kafka"]), [])

    def test_the_books_of_every_backup_add_up(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="skerry-e2e-")))
        for project, count in ((on_events.project(folder), BACKUPS - BACKUPS // 4), (on_events.SHOP, BACKUPS // 4)):
            if count == 0:
                continue
            self.setUp()
            with running.Running(project, self.binaries) as self.shop:
                on_events.wait_for_copies(self.shop)
                with self.buying():
                    taken = [self.take(folder / "backups") for _ in range(count)]
                self.check_orders()
            for backup, acknowledged in taken:
                self.audit(project, backup, acknowledged)


if __name__ == "__main__":
    running.main()
