// SPDX-License-Identifier: Apache-2.0
import { describe, expect, test } from "vitest";
import { boxBeside, flameTree, layOut, matchedTotal, nodeAt, pathOf, shortName, toneOf } from "./flame";

type Row = [depth: number, name: string, total: number, base?: number];

function treeOf(...rows: Row[]) {
  const sum = (at: 2 | 3) => rows.reduce((all, row) => all + (row[0] === 0 ? (row[at] ?? 0) : 0), 0);
  const functions = rows.map(([, name]) => ({ name, file: "a.cc", line: 1 }));
  return flameTree({ total: sum(2), base_total: sum(3), flame: { functions, nodes: rows.map(([depth, , total, base], at) => [depth, at, total, base ?? 0]) } });
}

const root = treeOf([0, "main", 1000], [1, "parse", 200], [2, "tiny", 1], [1, "walk", 600], [2, "walk", 300]);
const [parse, walk] = root.children[0]!.children;
const placed = (zoomed: typeof root) => layOut(zoomed).map(({ node, left, width }) => [node.name, left, width]);

describe("a flame graph", () => {
  test("puts callees side by side below their caller, and leaves out what is too narrow", () => {
    expect(placed(root)).toEqual([["all", 0, 1], ["main", 0, 1], ["parse", 0, 0.2], ["walk", 0.2, 0.6], ["walk", 0.2, 0.3]]);
  });

  test("gives a zoomed box and its callers the whole width", () => {
    expect(placed(parse!)).toEqual([["all", 0, 1], ["main", 0, 1], ["parse", 0, 1], ["tiny", 0, 0.005]]);
  });

  test("keeps the zoom in new data, as far as the stack still exists", () => {
    const later = treeOf([0, "main", 5], [1, "new", 1], [1, "walk", 4]);
    expect(nodeAt(later, pathOf(walk!.children[0]!)).total).toBe(4);
    expect(nodeAt(later, pathOf(parse!)).name).toBe("main");
  });

  test("counts a recursive match once", () => {
    expect([matchedTotal(root, " WALK"), matchedTotal(root, "a.cc"), matchedTotal(root, "all"), matchedTotal(root, "")]).toEqual([600, 1000, 0, 0]);
  });

  test("is walked with the arrow keys", () => {
    const step = (from: typeof root, key: string) => boxBeside(layOut(root), from, key);
    expect(step(root.children[0]!, "ArrowDown")).toBe(walk);
    expect(step(walk!, "ArrowLeft")).toBe(parse);
    expect(step(walk!, "ArrowRight")).toBe(walk);
    expect(step(parse!, "ArrowDown")).toBe(parse);
    expect(step(root, "ArrowUp")).toBe(root);
  });

  test("of a comparison also shows what has gone", () => {
    const compared = treeOf([0, "gone", 0, 20], [0, "grown", 30, 20], [0, "same", 15, 15]);
    expect(placed(compared)[1]).toEqual(["gone", 0, 0.2]);
    expect(compared.children.map((node) => toneOf(node, true))).toEqual(["less-2", "more-1", "plain"]);
  });

  test("tells the service's code from the rest", () => {
    expect(["service", "skerry", "library"].map((owner) => toneOf({ ...root, owner }, false))).toEqual(["own", "library", "plain"]);
    expect(shortName("shop::(anonymous namespace)::Cart::add")).toBe("Cart::add");
  });
});
