# SPDX-License-Identifier: Apache-2.0
"""The speed and the memory of `skerry simulate` for the shop, with 20 orders in each run and two runs at once."""

import argparse
import re
import resource
import subprocess
import time
from pathlib import Path

from targets import Figure, figure, write_figures

JOBS = 2


def processor_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def search(programs: Path, mode: str, seeds: int) -> tuple[float, float, float]:
    """The processor seconds of a run and of a simulated second, and the real time of a run."""
    command = [str(programs / "skerry"), "simulate", str(programs / "shop_simulation_test"), "--test", f"Shop.{mode}",
               "--seeds", str(seeds), "--jobs", str(JOBS), "--no-keep"]
    before, begun = processor_seconds(), time.monotonic()
    done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    used, lasted = processor_seconds() - before, time.monotonic() - begun
    totals = re.search(r"^(\d+) runs passed, (\d+) simulated seconds", done.stdout, re.MULTILINE)
    if done.returncode != 0 or totals is None:
        raise SystemExit(done.stdout)
    return used / int(totals[1]), used / int(totals[2]), lasted / int(totals[1])


def measure(programs: Path, mode: str, seeds: int) -> list[Figure]:
    per_run, per_second, lasted = search(programs, mode, seeds)
    on_postgres = search(programs, f"{mode}_on_postgres", seeds)[0]
    return [figure(f"{mode}: 100 simulated seconds", "processor seconds", [100 * per_second], 1),
            figure(f"{mode}: 1,000 seeds", "s", [1000 * lasted], 60),
            figure(f"{mode}: a run on PostgreSQL against one on SQLite", "times", [on_postgres / per_run], 3)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path)
    parser.add_argument("--seeds", type=int, default=300)
    options = parser.parse_args()
    figures = [one for mode in ("by_calls", "by_events") for one in measure(options.programs, mode, options.seeds)]
    # An upper bound: the runs, the booted system and the test share most of their pages.
    largest = resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss * 1024 / 1e6
    figures.append(figure("memory, at most", "MB", [largest * (JOBS + 2)], 500))
    write_figures("simulation", figures)


if __name__ == "__main__":
    main()
