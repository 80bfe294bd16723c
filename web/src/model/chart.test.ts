// SPDX-License-Identifier: Apache-2.0
import { expect, test } from "vitest";
import { pathOf, topOf, type Point } from "./chart";

test("a chart's scale ends at a round number", () => {
  expect([0, 0.3, 1, 13, 51].map((value) => topOf([[0, value]]))).toEqual([1, 0.5, 1, 20, 100]);
});

test("a chart's line has a gap where a value is missing", () => {
  const points: Point[] = [[0, 0], [1, 10], [2, null], [4, 5]];
  expect(pathOf(points, { from: 0, to: 4, top: 10 })).toBe("M0 1000h0L250 0M1000 500h0");
});
