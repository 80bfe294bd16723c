// SPDX-License-Identifier: Apache-2.0
import { expect, test } from "vitest";
import { clustered, formatEstimate, formatValue, isServiceLine, labelIs, ticksOf, usedBuckets } from "./chart";

test("values are written with their unit", () => {
  const cases: [number, string, string][] = [
    [0.25, "seconds", "250 ms"],
    [3 * 2 ** 20, "bytes", "3 MiB"],
    [0, "bytes/s", "0 B/s"],
    [0.0144, "ratio", "1.44 %"],
    [-1_250_000, "", "−1.25M"],
    [0.00042, "/s", "0.00042/s"],
    [7, "orders", "7 orders"],
  ];
  for (const [value, unit, text] of cases) expect(formatValue(value, unit)).toBe(text);
});

test("an estimate has no more digits than a bucket can give", () => {
  expect([0.731, 0.0149, 2.485].map(formatEstimate)).toEqual(["≈ 700 ms", "≈ 15 ms", "≈ 2 s"]);
});

test("ticks are round, include zero and cover the values", () => {
  expect(ticksOf([0.3, null, 0.07], "")).toEqual([0, 0.1, 0.2, 0.3]);
  expect(ticksOf([-3, 12], "")).toEqual([-5, 0, 5, 10, 15]);
  expect(ticksOf([-3], "")).toEqual([-3, -2, -1, 0]);
  expect(ticksOf([], "")).toEqual([0, 0.5, 1]);
  expect(ticksOf([35 * 2 ** 20], "bytes").map((tick) => tick / 2 ** 20)).toEqual([0, 10, 20, 30, 40]);
});

test("a heat map keeps the empty rows between the others", () => {
  const rows = [[0], [1], [null], [2], [0]].map((values, upper) => ({ upper, values }));
  expect(usedBuckets(rows).map(({ upper }) => upper)).toEqual([1, 2, 3]);
});

test("marks that would overlap become one, and those outside the period go", () => {
  const marks = [500, 105, 100, 2000].map((time) => ({ time: new Date(time).toISOString() }));
  const found = clustered(marks, { from: 0, to: 1000 }, 1000);
  expect(found.map(({ share, marks }) => [share, marks.length])).toEqual([
    [0.1, 2],
    [0.5, 1],
  ]);
});

test("a value that begins with a tilde is matched as it is", () => {
  expect(labelIs("path", "/a.b")).toBe("path=/a.b");
  expect(labelIs("path", "~x")).toBe("path=~~x");
  expect(labelIs("path", "~/a.b(c)|[d]\\")).toBe("path=~~/a\\.b\\(c\\)\\|\\[d\\]\\\\");
});

test("only a line that is named after a service is a service's line", () => {
  const line = (name: string, labels: Record<string, string>) => isServiceLine({ name, labels, values: [] });
  expect([line("order", { job: "order" }), line("order", { service: "order" })]).toEqual([true, true]);
  expect([line("order-1", { job: "order", instance: "order-1" }), line("", {})]).toEqual([false, false]);
});
