// SPDX-License-Identifier: Apache-2.0
//
// The tree of a flame graph, and where its boxes go. In a comparison, a box is as wide as both sides together, so that
// code that has gone is still seen.
import { matchesSearch, type ProfileFunction, type ProfileReport } from "./profiles";

export interface FlameNode extends ProfileFunction {
  index: number;
  /** The root has 0. */
  depth: number;
  total: number;
  base: number;
  parent: FlameNode | null;
  children: FlameNode[];
}

/** `left` and `width` are shares of the graph's width. */
export interface FlameBox {
  node: FlameNode;
  left: number;
  width: number;
}

/** Narrower boxes appear only after zooming. */
const kNarrowestBox = 0.002;

const weightOf = (node: FlameNode) => node.total + node.base;

export function flameTree(report: Pick<ProfileReport, "flame" | "total" | "base_total">): FlameNode {
  const whole = { name: "all", file: "", line: 0, total: report.total, base: report.base_total ?? 0 };
  const root: FlameNode = { ...whole, index: 0, depth: 0, parent: null, children: [] };
  const open = [root];
  report.flame.nodes.forEach(([depth, which, total, base], at) => {
    const parent = open[depth]!;
    const node = { ...report.flame.functions[which]!, index: at + 1, depth: depth + 1, total, base, parent, children: [] };
    parent.children.push(node);
    open[depth + 1] = node;
  });
  return root;
}

/** Names a node in a way that outlasts new data. */
export function pathOf(node: FlameNode): string[] {
  return node.parent === null ? [] : [...pathOf(node.parent), `${node.name} ${node.file}`];
}

/** Follows the path as far as the tree has it. */
export function nodeAt(root: FlameNode, path: string[]): FlameNode {
  const child = root.children.find(({ name, file }) => `${name} ${file}` === path[0]);
  return child === undefined ? root : nodeAt(child, path.slice(1));
}

/** In preorder. The zoomed node and its callers have the whole width. */
export function layOut(zoomed: FlameNode): FlameBox[] {
  const boxes: FlameBox[] = [];
  for (let node = zoomed.parent; node !== null; node = node.parent) boxes.unshift({ node, left: 0, width: 1 });
  const place = (node: FlameNode, left: number, width: number) => {
    boxes.push({ node, left, width });
    for (const child of node.children) {
      const share = weightOf(child) / (weightOf(zoomed) || 1);
      if (share >= kNarrowestBox) place(child, left, share);
      left += share;
    }
  };
  place(zoomed, 0, 1);
  return boxes;
}

/** The total of the stacks with a matching function. */
export function matchedTotal(node: FlameNode, search: string): number {
  if (node.parent !== null && matchesSearch(node, search)) return node.total;
  return node.children.reduce((sum, child) => sum + matchedTotal(child, search), 0);
}

/** The box that an arrow key leads to: the caller, the widest callee, or the next one in the row. */
export function boxBeside(boxes: FlameBox[], from: FlameNode, key: string): FlameNode {
  if (key === "ArrowUp") return from.parent ?? from;
  if (key === "ArrowDown") return boxes.filter(({ node }) => node.parent === from).sort((a, b) => b.width - a.width)[0]?.node ?? from;
  const row = boxes.map(({ node }) => node).filter(({ depth }) => depth === from.depth);
  return row[row.indexOf(from) + (key === "ArrowLeft" ? -1 : 1)] ?? from;
}

/** The class that colours a box: by how much it has changed, or else by whose code it is. */
export function toneOf(node: FlameNode, isComparison: boolean): string {
  if (isComparison) {
    const change = (node.total - node.base) / (Math.max(node.total, node.base) || 1);
    const strength = Math.abs(change) < 0.1 ? 0 : Math.abs(change) < 0.5 ? 1 : 2;
    return strength === 0 ? "plain" : `${change > 0 ? "more" : "less"}-${strength}`;
  }
  return node.owner === "service" ? "own" : node.owner === "skerry" ? "library" : "plain";
}

/** The last two parts of a name, since a box is often narrow. */
export function shortName(name: string): string {
  return name.replaceAll("(anonymous namespace)::", "").split("::").slice(-2).join("::");
}
