#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the test scripts of Prometheus 3 against `skerry collector`.

    replay_scripts.py BINARIES FOLDER

FOLDER is promql/promqltest/testdata in Prometheus's sources. Cases that need an experimental feature which the
collector lacks are counted as left out. Values, buckets, labels, order, failure and whether there are warnings and
infos are checked; the texts of errors and remarks are not.

The scripts start in 1970, which is beyond any retention time, so all times are moved by SHIFT.
"""

import collections
import math
import re
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "e2e"))

import histograms  # noqa: E402
import servers  # noqa: E402
from compare_test import Points, points_of  # noqa: E402
from histograms import Histogram  # noqa: E402
from loading import STALE, Series, load  # noqa: E402

# Each of these scripts is about a feature that Prometheus offers only behind a flag.
LEFT_OUT_SCRIPTS = {"extended_vectors", "fill-modifier", "info", "name_label_dropping", "start_timestamps",
                    "type_and_unit"}
EXPERIMENTAL = re.compile(r"\b(limit_ratio|mad_over_time|ts_of_\w+|min_of|max_of|step|range)\(|"
                          r"(?<!@ )\b(start|end)\(\)", re.IGNORECASE)
# Remarks that the collector does not make. The first is about hints in Prometheus's chunks, which it does not keep.
OTHER_REMARKS = re.compile(r"conflicting counter resets|might not be a counter|sort is ineffective")
# The tolerance of Prometheus's own runner.
TOLERANCE = 1e-6
SERIES = re.compile(r'([\w:]*)\s*(?:\{(?!\{)((?:"(?:\\.|[^"\\])*"|[^"}])*)\})?\s*(.*)')
LABEL = re.compile(r'''(?:(\w+)|"([^"]*)")(?:\s*=\s*["']((?:\\.|[^"'\\])*)["'])?''')
NUMBER = r"[-+]?(?:[\d.]+(?:e[-+]?\d+)?|inf|nan)"
UNIT_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86400, "w": 604800, "y": 31536000, "": 1}
# A multiple of the steps of the subqueries, and a few years ago.
PERIOD = 1001 * 86400
SHIFT = int(time.time()) // PERIOD * PERIOD - PERIOD

Command = tuple[str, list[str]]


def seconds(text: str) -> float:
    return sum(float(count) * UNIT_SECONDS[unit] for count, unit in re.findall(r"([\d.]+)(ms|[smhdwy]|)", text))


def shifted(query: str) -> str:
    """Moves the times in a query by SHIFT, and moves those in its result back."""
    query = re.sub(r"@ *(-?)(\d[\w.]*)", lambda at: f"@ {SHIFT + seconds(at[2]) * (-1 if at[1] else 1)}", query)
    query = re.sub(r"\b(year|month|hour|minute|day\w+)\(\)", r"\1(vector(time()))", query)
    for call in reversed(list(re.finditer(r"\btime(stamp)?\(", query))):
        end = next(end for end in range(call.end(), len(query) + 1)
                   if query.count("(", call.start(), end) == query.count(")", call.start(), end))
        back = f"({query[call.start():end]} - {SHIFT})"
        back = f"round({back}, 0.001)" if call[1] else f"scalar(round(vector({back}), 0.001))"
        query = query[:call.start()] + back + query[end:]
    return query


def expand(text: str) -> Iterator[float | Histogram | None]:
    """Reads values such as "1+2x10 _x3 stale {{count:1}}+{{count:2}}x3"."""
    for word in re.findall(r"(?:\{\{.*?\}\}|\S)+", text):
        if run := re.fullmatch(r"\{\{(.*?)\}\}(?:([-+])\{\{(.*?)\}\})?(?:x(\d+))?", word):
            yield (histogram := histograms.parse(run[1]))
            for _ in range(int(run[4] or 0)):
                if run[2]:
                    histogram = histogram.plus(histograms.parse(run[3]), -1 if run[2] == "-" else 1)
                yield histogram
        elif word.startswith("_"):
            yield from [None] * int(word[2:] or 1)
        elif run := re.fullmatch(rf"({NUMBER})({NUMBER})?x(\d+)", word, re.IGNORECASE):
            value = float(run[1])
            for _ in range(int(run[3]) + 1):
                yield value
                value += float(run[2] or 0)
        else:
            yield STALE if word == "stale" else float(word)


def read_series(line: str, start: float, step: float) -> Series:
    match = SERIES.fullmatch(line) if not re.fullmatch(NUMBER, line.split()[0], re.IGNORECASE) else None
    name, inside, values = match.groups("") if match else ("", "", line)
    labels = {"__name__": name}
    for label in LABEL.finditer(inside):
        labels |= {"__name__": label[2]} if label[3] is None else {label[1] or label[2]: label[3].replace("\\n", "\n")}
    timed = [(round((SHIFT + start + i * step) * 1000), value) for i, value in enumerate(expand(values))]
    return Series({key: value for key, value in labels.items() if value},
                  [(at, value) for at, value in timed if isinstance(value, float)],
                  [(at, value) for at, value in timed if isinstance(value, Histogram)])


def as_native(classic: list[Series]) -> Iterator[Series]:
    """The classic histograms among the series, as native ones with custom buckets."""
    counts: dict[frozenset[tuple[str, str]], dict[int, dict[float, float]]] = collections.defaultdict(dict)
    sums: dict[tuple[frozenset[tuple[str, str]], int], float] = {}
    for series in classic:
        name, _, suffix = series.labels.get("__name__", "").rpartition("_")
        key = frozenset((series.labels | {"__name__": name}).items() - {("le", series.labels.get("le"))})
        for at, value in series.samples:
            if suffix == "sum":
                sums[key, at] = value
            elif suffix == "bucket" and re.fullmatch(NUMBER, series.labels.get("le", ""), re.IGNORECASE):
                counts[key].setdefault(at, {}).setdefault(float(series.labels["le"]), value)
    for key, by_time in counts.items():
        yield Series(dict(key), [], [(at, histograms.from_classic(buckets, sums.get((key, at), 0)))
                                     for at, buckets in sorted(by_time.items())])


def sections(script: str) -> Iterator[list[Command]]:
    """The commands, with their following lines, that share one storage."""
    commands: list[Command] = []
    for line in map(str.strip, [*script.splitlines(), "clear"]):
        if line == "clear":
            yield commands
            commands = []
        elif re.match(r"(load|eval)\w* ", line):
            commands.append((line, []))
        elif line and not line.startswith("#"):
            commands[-1][1].append(line)


def check_remarks(lines: list[str], answer: dict[str, Any]) -> str | None:
    for line in lines:
        wanted = re.match(r"expect (no_)?(warn|info)", line)
        if wanted and not OTHER_REMARKS.search(line):
            remarks = answer.get("warnings" if wanted[2] == "warn" else "infos")
            if bool(remarks) == bool(wanted[1]):
                return f"got {remarks}: {line}"
    return None


def check(command: str, lines: list[str], server: servers.Program) -> str | None:
    """Returns the problem, if there is one."""
    if ranged := re.fullmatch(r"\w+ range from (\S+) to (\S+) step (\S+) (.*)", command):
        start, end, step = map(seconds, ranged.groups()[:3])
        answer = servers.ask(server, "query_range", {"query": shifted(ranged[4]), "start": str(SHIFT + start),
                                                     "end": str(SHIFT + end), "step": str(step)})
    else:
        _, _, _, at, query = command.split(maxsplit=4)
        start, step = seconds(at), 0
        answer = servers.ask(server, "query", {"query": shifted(query), "time": str(SHIFT + start)})
    notes = " ".join([command.split()[0], *(line for line in lines if line.startswith("expect "))])
    if re.search(r"(eval_|expect )fail", notes):
        return None if answer.status in (400, 422) else "expected an error"
    if answer.status != 200:
        return answer.json["error"]
    if text := re.search(r"expect string .(.*).$", notes):
        return None if answer.json["data"]["result"][1] == text[1] else answer.body.decode()
    if matrix := re.search(r"range vector from (\S+) to \S+ step (\S+)", notes):
        start, step = seconds(matrix[1]), seconds(matrix[2])
    expected: Points = {}
    for series in (read_series(line, start, step) for line in lines if not line.startswith("expect ")):
        labels = str(sorted(series.labels.items()))
        expected |= {(at / 1000, labels): value for at, value in series.samples}
        expected |= {(at / 1000, f"{labels} {name}"): number for at, histogram in series.histograms
                     for name, number in histograms.numbers_of(histogram.as_json()).items()}
    points = points_of(answer)
    same_keys = list(points) == list(expected) if "ordered" in notes else points.keys() == expected.keys()
    if same_keys and all(math.isclose(value, expected[key], rel_tol=TOLERANCE) or
                         math.isnan(value) and math.isnan(expected[key]) for key, value in points.items()):
        return check_remarks(lines, answer.json)
    return f"got {points}, expected {expected}"


def replay(commands: list[Command], server: servers.Program) -> Iterator[str]:
    """Yields the outcome of each case."""
    for command, lines in commands:
        if command.startswith("load"):
            loaded = [read_series(line, 0, seconds(command.split()[1])) for line in lines]
            if command.startswith("load_with_nhcb"):
                loaded += list(as_native(loaded))
            if any(series.samples or series.histograms for series in loaded):
                # The last line for a series replaces the earlier ones.
                load({frozenset(series.labels.items()): series for series in loaded}.values(), server.url)
        elif EXPERIMENTAL.search(command):
            yield "left out"
        elif problem := check(command, lines, server):
            print(f"FAILED: {command}\n    {problem[:500]}")
            yield "failed"
        else:
            yield "passed"


def main(binaries: Path, folder: Path) -> int:
    total: collections.Counter[str] = collections.Counter()
    for path in sorted(path for path in folder.glob("*.test") if path.stem not in LEFT_OUT_SCRIPTS):
        outcomes: collections.Counter[str] = collections.Counter()
        for commands in filter(None, sections(path.read_text(encoding="utf-8"))):
            with servers.collector(binaries, retention="10y") as server:
                outcomes.update(replay(commands, server))
        print(f"{path.name}: {dict(outcomes)}")
        total += outcomes
    print(f"{total['passed']} passed, {total['failed']} failed, {total['left out']} left out")
    return 1 if total["failed"] or not total["passed"] else 0


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.exit(main(*map(Path, sys.argv[1:])))
