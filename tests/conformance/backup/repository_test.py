# SPDX-License-Identifier: Apache-2.0
"""Measures how much a backup of a large database with few changes sends to a restic repository, and restores the shop
in its synchronous mode from one. SKERRY_BACKUP_MEGABYTES is the size of the database."""

import os
import random
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "e2e"))
import restic_test  # noqa: E402
import running  # noqa: E402

MEGABYTES = int(os.environ.get("SKERRY_BACKUP_MEGABYTES", "0"))
ROW_BYTES = 1000
ROUNDS = 5
NEW_ROWS = 600
CHANGED_ROWS = 3
# Two percent of a gigabyte. The short run only shows that most of its 100 MB stay.
GOAL_BYTES = 20_000_000 if MEGABYTES else 40_000_000


class Deduplication(restic_test.WithRepository):
    def bytes_sent(self):
        self.back_up("--keep", "1")
        before = set(self.repository.rglob("*"))
        self.send("--keep", "2")
        return sum(path.stat().st_size for path in set(self.repository.rglob("*")) - before if path.is_file())

    def test_few_changes_send_under_two_percent_of_a_gigabyte(self):
        database = self.database("a.db")
        database.execute("create table orders (id integer primary key, body blob)")
        # Random bytes, so that compression saves nothing.
        insert = ("with recursive n(i) as (select 1 union all select i + 1 from n where i < ?) "
                  f"insert into orders (body) select randomblob({ROW_BYTES}) from n")
        rows = max(MEGABYTES, 100) * 1_000_000 // ROW_BYTES
        database.execute(insert, (rows,))
        database.execute("pragma wal_checkpoint(truncate)")
        size = (self.service / "a.db").stat().st_size
        self.assertGreater(self.bytes_sent(), rows * ROW_BYTES)

        def measure(changed):
            database.execute(insert, (NEW_ROWS,))
            for row in random.sample(range(1, rows), changed):
                database.execute("update orders set body = randomblob(?) where id = ?", (ROW_BYTES, row))
            begun = time.monotonic()
            sent = self.bytes_sent()
            print(f"{NEW_ROWS} new and {changed} changed rows in {size / 1e6:.0f} MB: sent {sent / 1e6:.1f} MB, "
                  f"{sent / size:.2%}, in {time.monotonic() - begun:.0f} s", flush=True)
            return sent

        # Each repository cuts its chunks at other places, so a single backup varies widely.
        self.assertLess(sum(measure(CHANGED_ROWS) for _ in range(ROUNDS)) / ROUNDS, GOAL_BYTES)
        if MEGABYTES:
            measure(100)
        self.fetch()
        self.assertEqual((self.restored / "services/a/a.db").stat().st_size,
                         (self.taken()[-1] / "data/services/a/a.db").stat().st_size)


class SynchronousShop(restic_test.LostMachine):
    MODE = "sync"


if __name__ == "__main__":
    running.main()
