# SPDX-License-Identifier: Apache-2.0
"""Sends the same samples to several servers by Prometheus's remote write protocol."""

import bisect
import dataclasses
import math
import struct
from collections.abc import Iterable, Iterator, Sequence

import running
from histograms import Histogram

# Stands for the stale marker, whose bits Python's floats would not preserve.
STALE = -math.ulp(0)
STALE_BYTES = struct.pack("<Q", 0x7FF0000000000002)
# Samples are sent in slices of time, roughly as they would arrive in production.
SLICE_MS = 3600 * 1000
MAX_REQUEST_BYTES = 2 << 20
HEADERS = {"content-type": "application/x-protobuf", "content-encoding": "snappy",
           "x-prometheus-remote-write-version": "0.1.0"}


@dataclasses.dataclass
class Series:
    labels: dict[str, str]
    samples: list[tuple[int, float]]
    histograms: list[tuple[int, Histogram]] = dataclasses.field(default_factory=list)


def varint(number: int) -> bytes:
    out = bytearray()
    while number > 0x7F:
        out.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes([*out, number])


def field(number: int, content: bytes) -> bytes:
    return varint(number << 3 | 2) + varint(len(content)) + content


def double(number: int, value: float) -> bytes:
    return varint(number << 3 | 1) + struct.pack("<d", value)


def signed(number: int, value: int) -> bytes:
    return varint(number << 3) + varint(value << 1 ^ value >> 63)


def histogram_message(time: int, histogram: Histogram) -> bytes:
    """With counts as floats, and a span for each bucket."""
    out = double(2, histogram.count) + double(3, histogram.sum) + signed(4, histogram.schema)
    out += double(5, histogram.zero_threshold) + double(7, histogram.zero_count)
    for first, buckets in ((8, histogram.negative), (11, histogram.positive)):
        following = 0
        for index, count in sorted(buckets.items()):
            out += field(first, signed(1, index - following) + b"\x10\x01") + double(first + 2, count)
            following = index + 1
    out += bytes([14 << 3, 3 if histogram.is_gauge else 0, 15 << 3]) + varint(time)
    return out + b"".join(double(16, bound) for bound in histogram.bounds)


def snappy_block(content: bytes) -> bytes:
    """A valid block that consists of one literal."""
    return varint(len(content)) + b"\xfc" + struct.pack("<I", len(content) - 1) + content


def write_requests(all_series: Sequence[Series]) -> Iterator[bytes]:
    heads = [b"".join(field(1, field(1, name.encode()) + field(2, value.encode()))
                      for name, value in sorted(series.labels.items())) for series in all_series]
    times = sorted({time for series in all_series for time, _ in [*series.samples, *series.histograms]})
    # The bytes of a Sample message before and after its value.
    around = {time: (bytes([0x12, 10 + len(varint(time)), 0x09]), b"\x10" + varint(time)) for time in times}
    pack = struct.Struct("<d").pack
    for start in range(times[0], times[-1] + 1, SLICE_MS):
        request = bytearray()
        for head, series in zip(heads, all_series, strict=True):
            first, end = (bisect.bisect_left(series.samples, (edge,)) for edge in (start, start + SLICE_MS))
            samples = [(STALE_BYTES if value == STALE else pack(value)).join(around[time])
                       for time, value in series.samples[first:end]]
            if series.histograms:
                # A message lists its floats and its histograms separately, so each sample gets one of its own.
                timed = [*zip((time for time, _ in series.samples[first:end]), samples, strict=True),
                         *((time, field(4, histogram_message(time, histogram)))
                           for time, histogram in series.histograms if start <= time < start + SLICE_MS)]
                request += b"".join(field(1, head + sample) for _, sample in sorted(timed))
                samples = []
            if samples:
                request += field(1, head + b"".join(samples))
            if len(request) > MAX_REQUEST_BYTES:
                yield snappy_block(bytes(request))
                request.clear()
        if request:
            yield snappy_block(bytes(request))


def load(all_series: Iterable[Series], *urls: str) -> str:
    """Returns the size of the data, in words."""
    listed = list(all_series)
    for body in write_requests(listed):
        for url in urls:
            answer = running.request(url, "POST", "/api/v1/write", body, HEADERS)
            assert answer.status in (200, 204), f"{url} answered {answer.status}: {answer.body[:500]!r}"
    return f"{len(listed):,} series with {sum(len(series.samples) for series in listed):,} samples"
