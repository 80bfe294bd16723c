// SPDX-License-Identifier: Apache-2.0
import { describe, expect, test } from "vitest";
import { busiestPart, columnsOf, kNodeHeight, layOut } from "./map_layout";
import type { ServiceMap } from "./overview";

/** "a>b" is a call, "a>b!" one that fails, and "a~b" an event. */
function mapOf(...calls: string[]): ServiceMap {
  const edges = calls.map((call) => {
    const [from, to] = call.replace("!", "").split(/[>~]/) as [string, string];
    return { from, to, events: call.includes("~"), rate: 1, error_rate: call.endsWith("!") ? 1 : 0, cycle: false };
  });
  const names = [...new Set(edges.flatMap(({ from, to }) => [from, to]))];
  return { nodes: names.map((id) => ({ id, name: id, kind: "service", rate: 1, error_rate: 0 })), edges };
}

describe("the service map", () => {
  test("puts a service to the right of its furthest caller", () => {
    expect(Object.fromEntries(columnsOf(mapOf("a>c", "a>b", "b>c")))).toEqual({ a: 0, b: 1, c: 2 });
  });

  test("lets events give way to calls, and puts the service with the most receivers first", () => {
    expect(Object.fromEntries(columnsOf(mapOf("g>a", "g>o", "a~o", "o>a")))).toEqual({ g: 0, o: 1, a: 2 });
    const choreography = mapOf("g>a", "g>b", "g>o", "a~o", "b~o", "o~a", "o~b");
    expect(Object.fromEntries(columnsOf(choreography))).toEqual({ g: 0, o: 1, a: 2, b: 2 });
  });

  test("draws cycles, also one without an entry and a service that calls itself", () => {
    const { edges } = layOut(mapOf("a>b", "b>c", "c>a", "c>c"));
    expect(edges).toHaveLength(4);
    for (const { path } of edges) expect(path).toMatch(/^M[\d. ]+(C[\d. ]+)+$/);
  });

  test("keeps the boxes of 200 services apart and inside the picture", () => {
    const calls = Array.from({ length: 199 }, (_, index) => `s${index >> 3}>s${index + 1}`);
    const { nodes, height } = layOut(mapOf(...calls, "s0>s150", "s150>s1"));
    for (const one of nodes) {
      expect(one.top >= 0 && one.top + kNodeHeight <= height).toBe(true);
      expect(nodes.filter(({ left, top }) => left === one.left && Math.abs(top - one.top) < kNodeHeight)).toEqual([one]);
    }
  });

  test("keeps failing calls when it shows only a part", () => {
    expect(busiestPart(mapOf("a>b", "a>c", "a>d", "x>y!"), 2).edges.map(({ to }) => to)).toEqual(["y"]);
  });
});
