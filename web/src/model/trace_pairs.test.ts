// SPDX-License-Identifier: Apache-2.0
import { expect, test } from "vitest";
import { traceOf } from "../../test/helpers";
import { buildTrace } from "./trace";
import { ownChange, pairSpans } from "./trace_pairs";

function calls(...children: [operation: string, duration: number][]) {
  const spans = children.map(([operation, duration], at) => ({ id: `c${at}`, parent: "r", operation, start: 100 * at, duration }));
  return buildTrace(traceOf({ id: "r", operation: "root", start: 0, duration: 1000 }, ...spans));
}

test("spans pair up by name and order, and the others keep their place", () => {
  const pairs = pairSpans(calls(["load", 10], ["cache", 5], ["charge", 20]), calls(["auth", 1], ["load", 10], ["charge", 90], ["charge", 30]));
  expect(pairs.map(({ depth, left, right }) => `${depth} ${left?.operation ?? "-"} ${right?.operation ?? "-"}`)).toEqual([
    "0 root root",
    "1 - auth",
    "1 load load",
    "1 cache -",
    "1 charge charge",
    "1 - charge",
  ]);
  expect(pairs.slice(1).map(ownChange)).toEqual([1, 0, -5, 70, 30]);
});
