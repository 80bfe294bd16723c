# SPDX-License-Identifier: Apache-2.0
"""Counts what programs make PostgreSQL do. The benchmark's own statements are left out.

    with database.count(session.processor_seconds) as work:
        place_orders()
    print(work.commits)
"""

import collections
import contextlib
import dataclasses
import re
import time
from collections.abc import Callable, Iterator

from postgres import Postgres

STATEMENTS = r"""select regexp_replace(query, '\s+', ' ', 'g'), sum(calls) from pg_stat_statements
  where query !~* '^(begin|commit|rollback$)' group by 1"""
# The log's lines start with the SQLSTATE, and a statement's further lines with a tab.
FAILED_STATEMENT = re.compile(r"^(?:40001|40P01) STATEMENT: +(.*(?:\n\t.*)*)", re.MULTILINE)
SHOWN_CHARACTERS = 170


@dataclasses.dataclass
class Work:
    seconds: float = 0
    # Of the programs and the database together.
    processor_seconds: float = 0
    # Of transactions that wrote or locked a row. A rollback to a savepoint counts as an abort.
    commits: int = 0
    aborts: int = 0
    # Those that succeeded, even if their transaction did not; without begin, commit and rollback.
    statements: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)
    # Serialization failures and deadlocks, by the statement that reported them.
    failures: collections.Counter[str] = dataclasses.field(default_factory=collections.Counter)

    def print_most_frequent(self, most: int, per: float) -> None:
        for verb, counts in (("ran", self.statements), ("failed", self.failures)):
            for text, count in counts.most_common(most):
                print(f"    {verb:<6} {count / per:>7.2f}  {text[:SHOWN_CHARACTERS]}", flush=True)


class CountingPostgres(Postgres):
    """Flushes every commit, as PostgreSQL does by default."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        super().__init__(stack, "--max-connections=300", "--shared-preload-libraries=pg_stat_statements",
                         "--log-line-prefix=%e ", "--wal-keep-size=2GB")
        self.run("create extension pg_stat_statements; create extension pg_walinspect;"
                 "set pg_stat_statements.track = 'none'")

    def _flush_log(self) -> str:
        """Commits one writing transaction, and returns the position in the write-ahead log after it."""
        return self.run("select pg_logical_emit_message(true, '', ''); select pg_current_wal_flush_lsn()")[-1][0]

    @contextlib.contextmanager
    def count(self, programs_seconds: Callable[[], float] = lambda: 0) -> Iterator[Work]:
        """The result is filled in when the block has ended."""
        work = Work()
        used = programs_seconds() + self.processor_seconds()
        logged, first = len(self.process.output()), self._flush_log()
        self.run("select pg_stat_statements_reset()")
        begun = time.monotonic()
        yield work
        work.seconds = time.monotonic() - begun
        work.statements.update({text: int(calls) for text, calls in self.run(STATEMENTS)})
        last = self._flush_log()
        work.processor_seconds = programs_seconds() + self.processor_seconds() - used
        work.failures.update(" ".join(text.split()) for text in FAILED_STATEMENT.findall(self.process.output(), logged))
        rows = self.run(f"select * from pg_get_wal_stats('{first}', '{last}', true)")
        records = {kind: int(count) for kind, count, *_ in rows}
        work.commits = records["Transaction/COMMIT"] - 1
        work.aborts = records.get("Transaction/ABORT", 0)
