# SPDX-License-Identifier: Apache-2.0
"""Native histograms as Prometheus's test scripts write them, and as its API shows them."""

import dataclasses
import math
import re
from collections.abc import Iterator
from typing import Any

CUSTOM_SCHEMA = -53


@dataclasses.dataclass
class Histogram:
    schema: int = 0
    count: float = 0
    sum: float = 0
    zero_threshold: float = 0
    zero_count: float = 0
    positive: dict[int, float] = dataclasses.field(default_factory=dict)
    negative: dict[int, float] = dataclasses.field(default_factory=dict)
    bounds: list[float] = dataclasses.field(default_factory=list)
    is_gauge: bool = False

    def plus(self, other: "Histogram", sign: int) -> "Histogram":
        """The scripts add only histograms of the same or a higher resolution."""
        def added(own: dict[int, float], others: dict[int, float]) -> dict[int, float]:
            result = dict(own)
            for index, count in others.items():
                wider = (index - 1 >> other.schema - self.schema) + 1
                result[wider] = result.get(wider, 0) + sign * count
            return result
        return dataclasses.replace(
            self, count=self.count + sign * other.count, sum=self.sum + sign * other.sum,
            zero_count=self.zero_count + sign * other.zero_count, positive=added(self.positive, other.positive),
            negative=added(self.negative, other.negative))

    def buckets(self) -> Iterator[tuple[int, float, float, float]]:
        """Which ends are closed, the bounds and the count."""
        if self.schema == CUSTOM_SCHEMA:
            edges = [-math.inf, *self.bounds, math.inf]
            yield from ((0 if i else 3, edges[i], edges[i + 1], count) for i, count in self.positive.items())
            return
        width = 2 ** 2.0 ** -self.schema
        yield 3, -self.zero_threshold, self.zero_threshold, self.zero_count
        for index, count in self.positive.items():
            yield 0, max(width ** (index - 1), self.zero_threshold), width ** index, count
        for index, count in self.negative.items():
            yield 1, -width ** index, -max(width ** (index - 1), self.zero_threshold), count

    def as_json(self) -> dict[str, Any]:
        return {"count": self.count, "sum": self.sum, "buckets": [one for one in self.buckets() if one[3] != 0]}


def parse(text: str) -> Histogram:
    """Reads what is between the braces of {{schema:1 count:3 buckets:[1 2]}}."""
    fields = dict(re.findall(r"(\w+):(\[.*?\]|\S+)", text))

    def numbers(key: str) -> list[float]:
        return [float(word) for word in fields.get(key, "").strip("[]").split()]

    def buckets(prefix: str) -> dict[int, float]:
        return dict(enumerate(numbers(prefix + "buckets"), int(fields.get(prefix + "offset", 0))))

    count, total, threshold, zeros = (float(fields.get(key, 0)) for key in ("count", "sum", "z_bucket_w", "z_bucket"))
    return Histogram(int(fields.get("schema", 0)), count, total, threshold, zeros, buckets(""), buckets("n_"),
                     numbers("custom_values"), fields.get("counter_reset_hint") == "gauge")


def from_classic(counts: dict[float, float], total: float) -> Histogram:
    """`counts` has the cumulative count for each upper bound."""
    bounds = sorted(counts)
    below = [0, *(counts[bound] for bound in bounds)]
    return Histogram(CUSTOM_SCHEMA, below[-1], total, positive={i: below[i + 1] - below[i] for i in range(len(bounds))},
                     bounds=[bound for bound in bounds if bound != math.inf])


def numbers_of(histogram: dict[str, Any]) -> dict[str, float]:
    """Gives each number in the API's form of a histogram a name."""
    return {"count": float(histogram["count"]), "sum": float(histogram["sum"])} | {
        f"bucket {ends} {float(lower) + 0.0:.9g} {float(upper):.9g}": float(count)
        for ends, lower, upper, count in histogram.get("buckets", [])}
