#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Evaluates expressions in `skerry collector` and in Prometheus on the same samples, and compares every value.

    compare_test.py BINARIES [FOLDER]

Without FOLDER, it uses expressions.txt. FOLDER has other expressions (see public_series.py).

Ranges include their left edge in Prometheus 2, but not in Prometheus 3 or Skerry. So that no sample lies on an edge,
samples are at a quarter past a second, queries at half past, and the steps of subqueries at whole seconds.
"""

import collections
import math
import re
import sys
import time
from collections.abc import Callable
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "e2e"))

import histograms  # noqa: E402
import own_series  # noqa: E402
import public_series  # noqa: E402
import running  # noqa: E402
import servers  # noqa: E402
from loading import load  # noqa: E402

RELATIVE_TOLERANCE = 1e-9
# Differences of nearly equal numbers keep the rounding errors of their operands.
ABSOLUTE_TOLERANCE = 1e-14
OWN_SECONDS = 3600
PUBLIC_SECONDS = 3 * 3600
# Functions that Prometheus 2.42 does not have.
NEWER_FUNCTIONS = {"histogram_quantiles", "sort_by_label", "sort_by_label_desc",
                   "double_exponential_smoothing", "first_over_time", "histogram_avg", "histogram_stddev",
                   "histogram_stdvar"}

Points = dict[tuple[float, str], float]
Request = tuple[str, dict[str, str]]


def points_of(answer: running.Answer) -> Points:
    """The values by time and labels. A histogram has several."""
    if answer.status != 200:
        return {}
    data = answer.json["data"]
    result = [{"metric": {}, "value": data["result"]}] if data["resultType"] == "scalar" else data["result"]
    points: Points = {}
    for series in result:
        labels = str(sorted(series["metric"].items()))
        for at, value in series.get("values", [series["value"]] if "value" in series else []):
            points[at, labels] = float(value)
        for at, histogram in series.get("histograms", [series["histogram"]] if "histogram" in series else []):
            points |= {(at, f"{labels} {name}"): number for name, number in histograms.numbers_of(histogram).items()}
    return points


def same(a: float, b: float) -> bool:
    return math.isclose(a, b, rel_tol=RELATIVE_TOLERANCE, abs_tol=ABSOLUTE_TOLERANCE) or math.isnan(a) and math.isnan(b)


def difference(ours: Points, theirs: Points) -> str | None:
    for key in sorted(ours.keys() | theirs.keys()):
        if key not in ours or key not in theirs or not same(ours[key], theirs[key]):
            return f"at {key}: {ours.get(key)} here, {theirs.get(key)} in Prometheus"
    return None


def without_labels(points: Points) -> Points:
    """Identifies each value by its rank at its time."""
    ranks: collections.Counter[float] = collections.Counter()
    ranked = {}
    for (at, _), value in sorted(points.items(), key=lambda point: (math.isnan(point[1]), point[1])):
        ranks[at] += 1
        ranked[at, f"rank {ranks[at]}"] = value
    return ranked


def judge(expression: str, ours: running.Answer, theirs: running.Answer) -> tuple[str, str]:
    """Returns the outcome, and the details of a difference."""
    if ours.status != theirs.status:
        return "different", f"{ours.status} {ours.body[:300]!r} here, {theirs.status} {theirs.body[:300]!r} there"
    if ours.status != 200:
        return "error", ""
    if ours.json["data"]["resultType"] != theirs.json["data"]["resultType"]:
        return "different", "the types of the results differ"
    our_points, their_points = points_of(ours), points_of(theirs)
    if (found := difference(our_points, their_points)) is None:
        is_sorted = expression.startswith("sort") and ours.json["data"]["resultType"] == "vector"
        if is_sorted and not all(map(same, our_points.values(), their_points.values())):
            return "different", "the order differs"
        return ("equal" if our_points else "empty"), ""
    # PromQL does not define which of several equal values topk and bottomk choose.
    if re.search(r"\b(top|bottom)k\b", expression) and not difference(*map(without_labels, (our_points, their_points))):
        return "tie", ""
    return "different", found


def requests_for(expression: str, start: int, seconds: int) -> list[Request]:
    first, last = start + seconds // 3 + 0.5, start + seconds + 0.5
    return [("query", {"query": expression, "time": str(first + 611)}),
            ("query", {"query": expression, "time": str(last - 60)}),
            ("query_range", {"query": expression, "start": str(first), "end": str(last + 400), "step": "127"})]


def compare(expressions: list[str], evaluate: Callable[[str], list[tuple[str, str, int]]]) -> dict[str, str]:
    """Prints the differences and a summary. Returns the most significant outcome of each expression."""
    significance = ["different", "tie", "equal", "error", "empty"]
    outcomes, values = {}, 0
    queries: collections.Counter[str] = collections.Counter()
    for expression in expressions:
        results = evaluate(expression)
        queries.update(outcome for outcome, _, _ in results)
        values += sum(count for _, _, count in results)
        outcomes[expression], details, _ = min(results, key=lambda result: significance.index(result[0]))
        if details:
            print(f"DIFFERENT: {' '.join(expression.split())}\n    {details}")
    for title, counts in (("expressions", collections.Counter(outcomes.values())), ("queries", queries)):
        print(f"{counts.total()} {title}: {counts['equal']} equal and not empty, {counts['tie']} equal except for ties "
              f"in topk or bottomk, {counts['empty']} empty in both, {counts['error']} rejected by both, "
              f"{counts['different']} different")
    print(f"{values:,} values compared")
    return outcomes


def own_expressions() -> dict[str, str]:
    """The expected outcome of each expression."""
    text = (HERE / "expressions.txt").read_text(encoding="utf-8")
    engine = running.ROOT / "platform/collector/metrics/promql"
    sources = "".join(path.read_text() for path in engine.glob("*functions.cc"))
    functions = set(re.findall(r'^ +\{"(\w+)", "', sources, re.MULTILINE))
    uncovered = functions - set(re.findall(r"(\w+)\(", text))
    assert uncovered == NEWER_FUNCTIONS, f"expressions.txt does not use {uncovered - NEWER_FUNCTIONS}"
    lines = re.findall(r"^(?:(empty|error): )?([^#\n].*)", text, re.MULTILINE)
    return {expression: outcome or "equal" for outcome, expression in lines}


def main(binaries: Path, folder: Path | None = None) -> int:
    seconds = PUBLIC_SECONDS if folder else OWN_SECONDS
    start = int(time.time()) // 3600 * 3600 - seconds
    start_ms = start * 1000 + 250
    expected = {} if folder else own_expressions()
    with servers.prometheus() as prometheus, servers.collector(binaries) as collector:
        def evaluate(expression: str) -> list[tuple[str, str, int]]:
            pairs = [(servers.ask(collector, *request), servers.ask(prometheus, *request))
                     for request in requests_for(expression, start, seconds)]
            return [(*judge(expression, ours, theirs), len(points_of(theirs))) for ours, theirs in pairs]

        series = public_series.generate(folder, start_ms, seconds) if folder else own_series.generate(start_ms, seconds)
        print(f"loaded {load(series, collector.url, prometheus.url)}")
        outcomes = compare(public_series.expressions(folder) if folder else list(expected), evaluate)
    unexpected = [expression for expression, outcome in expected.items() if outcomes[expression] != outcome]
    for expression in unexpected:
        print(f"expected {expected[expression]}, got {outcomes[expression]}: {expression}")
    return 1 if unexpected or "different" in outcomes.values() else 0


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    sys.exit(main(*map(Path, sys.argv[1:])))
