// SPDX-License-Identifier: Apache-2.0
//
// The geometry of a chart over time.

/** Milliseconds since the epoch, and the value; null is a gap. */
export type Point = [time: number, value: number | null];

export interface Frame {
  from: number;
  to: number;
  /** The value at the top edge. */
  top: number;
}

/** Lines are drawn in a square of this size, which the page stretches. */
export const kChartSize = 1000;

/** The smallest of 1, 2, 5, 10, 20 and so on, or of their tenths, that is at least the largest value. */
export function topOf(points: Point[]): number {
  const largest = points.reduce((most, [, value]) => Math.max(most, value ?? 0), 0);
  if (largest <= 0) return 1;
  const decade = 10 ** Math.floor(Math.log10(largest));
  return decade * ([1, 2, 5].find((factor) => factor * decade >= largest) ?? 10);
}

export function xOf(time: number, { from, to }: Frame): number {
  return Math.round(((time - from) / Math.max(1, to - from)) * kChartSize);
}

/** An SVG path. Each run of values starts with a segment of no length, so that a lone value shows as a dot. */
export function pathOf(points: Point[], frame: Frame): string {
  return points
    .map(([time, value], index) => {
      if (value === null) return "";
      const place = `${xOf(time, frame)} ${Math.round(kChartSize * (1 - value / frame.top))}`;
      return (points[index - 1]?.[1] ?? null) === null ? `M${place}h0` : `L${place}`;
    })
    .join("");
}

/** The point that is closest to `time`. */
export function nearest(points: Point[], time: number): Point | undefined {
  let best = points[0];
  for (const point of points) if (Math.abs(point[0] - time) < Math.abs(best![0] - time)) best = point;
  return best;
}
