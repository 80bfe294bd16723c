# SPDX-License-Identifier: Apache-2.0
"""Reads a folder with expressions.jsonl and series.py, a script that prints matching samples as OpenMetrics text."""

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from loading import Series
from running import Process

LABEL = re.compile(r'(\w+)=("(?:\\.|[^"\\])*")')
STEP_SECONDS = 30


def expressions(folder: Path) -> list[str]:
    lines = (folder / "expressions.jsonl").read_text(encoding="utf-8").splitlines()
    return [json.loads(line)["expr"] for line in lines if line.strip()]


def generate(folder: Path, start_ms: int, seconds: int) -> Iterator[Series]:
    command = [sys.executable, "-B", str(folder / "series.py"), str(folder / "expressions.jsonl"),
               f"--start={start_ms // 1000}", f"--hours={seconds / 3600}", f"--step={STEP_SECONDS}"]
    samples: dict[str, list[tuple[int, float]]] = {}
    with Process(command, stdout=subprocess.PIPE, stderr=None) as script:
        for line in map(bytes.decode, script.stdout or ()):
            if not line.startswith("#"):
                series, value, time = line.rsplit(" ", 2)
                samples.setdefault(series, []).append((int(time) * 1000 + start_ms % 1000, float(value)))
        assert script.wait() == 0, "series.py failed"
    for series, points in samples.items():
        name, _, labels = series.partition("{")
        # Prometheus 2.42 and 3 extrapolate differently if a counter starts slightly above zero inside a range.
        yield Series({"__name__": name} | {key: json.loads(value) for key, value in LABEL.findall(labels)},
                     [(start_ms - STEP_SECONDS * 1000, 0), *points])
