# SPDX-License-Identifier: Apache-2.0
"""Measures what a running system holds, and tells steady growth from noise and from caches that fill once."""

import pathlib
import statistics
import urllib.parse

import books
import memory
import running

# Tables of work in progress, which are empty whenever the system has caught up.
WORK_TABLES = ("skerry_outbox", "skerry_scheduled", "skerry_parked", "skerry_attempts", "skerry_held_keys",
               "skerry_retries", "skerry_unsent_dead_letters")
# By the first word of a measure: the rise from one third of the run to the next that still counts as noise.
NOISE = {"memory": 8.0, "descriptors": 6, "threads": 4, "series": 150, "keys": 4, "rows": 3}


def keeps_growing(values: list[float], noise: float) -> bool:
    """Whether the median rises by more than `noise` from the first third to the second, and again to the last."""
    third = len(values) // 3
    first, middle, last = map(statistics.median, (values[:third], values[third:-third], values[-third:]))
    return middle - first > noise and last - middle > noise


def growing(samples: list[dict[str, float]]) -> list[str]:
    """One line for each measure that keeps growing. Needs three samples."""
    series = {name: [sample[name] for sample in samples] for name in samples[0]}
    return [f"{name} keeps growing: {' '.join(f'{value:.0f}' for value in values)}"
            for name, values in series.items() if keeps_growing(values, NOISE[name.split()[0]])]


def of_process(name: str, pid: int) -> dict[str, float]:
    folder = pathlib.Path(f"/proc/{pid}")
    status = dict(line.split(":", 1) for line in (folder / "status").read_text().splitlines())
    # A sanitizer holds on to what has been freed, and reports leaks itself.
    resident = 0 if memory.is_sanitized(folder / "exe") else memory.bytes_of(pid, "RssAnon")
    return {f"memory of {name} in MiB": resident / 2**20,
            f"threads of {name}": int(status["Threads"]),
            f"descriptors of {name}": len(list((folder / "fd").iterdir()))}


def series_at(admin: str) -> int:
    lines = running.request(admin, "GET", "/metrics").body.splitlines()
    return sum(not line.startswith(b"#") for line in lines)


def live_series(query_port: str, jobs: tuple[str, ...]) -> int:
    query = urllib.parse.urlencode({"query": f'count({{job=~"{"|".join(jobs)}"}}) or vector(0)'})
    return int(running.request(query_port, "GET", f"/api/v1/query?{query}").json["data"]["result"][0]["value"][1])


def rows_of(data: pathlib.Path, service: str) -> dict[str, int]:
    tables = books.rows(data, service, "select name from sqlite_master where type = 'table'")
    return {table: books.rows(data, service, f"select count(*) from {table}")[0][0] for (table,) in tables}
