// SPDX-License-Identifier: Apache-2.0
//
// Where the service map's boxes and arrows lie: callers to the left of what they call. An arrow that passes a column
// takes a lane of its own there, so that it never runs behind a box. Sizes are in pixels.
import type { MapEdge, MapNode, ServiceMap } from "./overview";

export const kNodeWidth = 132;
export const kNodeHeight = 42;
const kColumnGap = 116;
const kRowGap = 22;
const kLaneHeight = 4;
const kLabelInset = 10;
const kMargin = 8;
/** Room above a box for the loop of a service that calls itself. */
const kLoopHeight = 18;
/** How far apart the arrows of two opposite edges run. */
const kReturnOffset = 9;

export interface PlacedNode {
  node: MapNode;
  left: number;
  top: number;
}

export interface PlacedEdge {
  edge: MapEdge;
  /** An SVG path from the caller to the callee. */
  path: string;
  labelX: number;
  labelY: number;
}

export interface MapLayout {
  width: number;
  height: number;
  nodes: PlacedNode[];
  edges: PlacedEdge[];
}

/** A box, or the lane of an arrow that passes. */
interface Slot {
  node: MapNode | null;
  column: number;
  /** Its neighbours in the column before. */
  before: Slot[];
  /** The middle. */
  y: number;
}

type Arrows = Map<string, string[]>;

/** The nodes that arrows lead to from `starts`, each before those that it leads to, except around a loop. */
function inOrder(outgoing: Arrows, starts: string[]): string[] {
  const finished: string[] = [];
  const seen = new Set<string>();
  const visit = (id: string) => {
    if (seen.has(id)) return;
    seen.add(id);
    outgoing.get(id)?.forEach(visit);
    finished.push(id);
  };
  starts.forEach(visit);
  return finished.reverse();
}

/** The arrows that point to the right: all but those that close a loop. Events give way to calls. */
function forwardArrows({ nodes, edges }: ServiceMap): Arrows {
  const ids = nodes.map(({ id }) => id);
  const arrows = (events: boolean): Arrows =>
    new Map(ids.map((id) => [id, edges.filter((edge) => edge.from === id && edge.events === events).map(({ to }) => to)]));
  const [forward, events] = [arrows(false), arrows(true)];
  const called = new Set([...forward.values()].flat());
  const rank = new Map(inOrder(forward, [...ids.filter((id) => !called.has(id)), ...ids]).map((id, index) => [id, index]));
  for (const [id, callees] of forward) forward.set(id, callees.filter((to) => rank.get(to)! > rank.get(id)!));
  // Where events go both ways, the service with the most receivers is the one that leads.
  for (const [id, receivers] of [...events].sort(([, a], [, b]) => b.length - a.length)) {
    for (const to of receivers) if (!inOrder(forward, [to]).includes(id)) forward.get(id)!.push(to);
  }
  return forward;
}

/** Each node's column: one beyond the furthest of those whose arrows point right to it. */
export function columnsOf(map: ServiceMap): Map<string, number> {
  const forward = forwardArrows(map);
  const columns = new Map(map.nodes.map(({ id }) => [id, 0]));
  for (const id of inOrder(forward, [...forward.keys()])) {
    for (const to of forward.get(id)!) columns.set(to, Math.max(columns.get(to)!, columns.get(id)! + 1));
  }
  return columns;
}

function heightOf(slot: Slot): number {
  return slot.node === null ? kLaneHeight : kNodeHeight;
}

function leftOf(slot: Slot): number {
  return kMargin + slot.column * (kNodeWidth + kColumnGap);
}

/** Orders each column by where its arrows come from, and centres it. Returns the height of the highest. */
function stack(slots: Slot[]): number {
  const columns: Slot[][] = [];
  for (const slot of slots) (columns[slot.column] ??= []).push(slot);
  const total = (column: Slot[]) => column.reduce((sum, slot) => sum + heightOf(slot) + kRowGap, -kRowGap);
  const height = Math.max(0, ...columns.map(total));
  const pull = ({ before }: Slot) => before.reduce((sum, { y }) => sum + y, 0) / Math.max(1, before.length);
  for (const column of columns) {
    let top = kMargin + kLoopHeight + (height - total(column)) / 2;
    for (const slot of column.sort((a, b) => pull(a) - pull(b))) {
      slot.y = top + heightOf(slot) / 2;
      top += heightOf(slot) + kRowGap;
    }
  }
  return height;
}

function loopAt(edge: MapEdge, slot: Slot): PlacedEdge {
  const [x, y] = [leftOf(slot) + kNodeWidth / 4, slot.y - kNodeHeight / 2];
  const path = `M${x} ${y}C${x} ${y - kLoopHeight} ${x + 24} ${y - kLoopHeight} ${x + 24} ${y}`;
  return { edge, path, labelX: x + 96, labelY: y - 5 };
}

/** `way` runs from left to right. */
function arrowAlong(edge: MapEdge, way: Slot[], backwards: boolean, offset: number): PlacedEdge {
  const points = way.flatMap((slot) => [leftOf(slot), leftOf(slot) + kNodeWidth].map((x) => [x, slot.y + offset] as const));
  const run = points.slice(1, -1);
  // Arrows fan out, so their labels have the most room at their right end.
  const [labelX, labelY] = run.at(-1)!;
  if (backwards) run.reverse();
  const path = run.map(([x, y], index) => {
    const [lastX, lastY] = run[index - 1] ?? [];
    if (lastX === undefined) return `M${x} ${y}`;
    return `C${(lastX + x) / 2} ${lastY} ${(lastX + x) / 2} ${y} ${x} ${y}`;
  });
  return { edge, path: path.join(""), labelX: labelX - kLabelInset, labelY: labelY + (offset > 0 ? 14 : -6) };
}

export function layOut(map: ServiceMap): MapLayout {
  const columns = columnsOf(map);
  const boxes = new Map(map.nodes.map((node): [string, Slot] => [node.id, { node, column: columns.get(node.id)!, before: [], y: 0 }]));
  const slots = [...boxes.values()];
  // All edges between two nodes share one way.
  const ways = new Map<string, { way: Slot[]; edges: number }>();
  const routed = map.edges.map((edge) => {
    const [from, to] = [boxes.get(edge.from)!, boxes.get(edge.to)!];
    const [left, right] = from.column <= to.column ? [from, to] : [to, from];
    const key = JSON.stringify([left.node!.id, right.node!.id]);
    if (!ways.has(key)) {
      const way = [left];
      for (let column = left.column + 1; column <= right.column; column += 1) {
        const slot = column === right.column ? right : { node: null, column, before: [], y: 0 };
        if (slot !== right) slots.push(slot);
        slot.before.push(way.at(-1)!);
        way.push(slot);
      }
      ways.set(key, { way, edges: 0 });
    }
    const shared = ways.get(key)!;
    return { edge, way: shared.way, backwards: left !== from, offset: kReturnOffset * shared.edges++ };
  });
  const height = stack(slots) + kLoopHeight + 2 * kMargin;
  const edges = routed.map(({ edge, way, backwards, offset }) =>
    way.length === 1 ? loopAt(edge, way[0]!) : arrowAlong(edge, way, backwards, offset),
  );
  separateLabels(edges);
  return {
    width: Math.max(0, ...slots.map(leftOf)) + kNodeWidth + kMargin,
    height,
    nodes: [...boxes.values()].map((slot) => ({ node: slot.node!, left: leftOf(slot), top: slot.y - kNodeHeight / 2 })),
    edges,
  };
}

/** Moves a label down where several arrows end at one box. */
function separateLabels(edges: PlacedEdge[]): void {
  const lineHeight = 13;
  const lowest = new Map<number, number>();
  for (const placed of [...edges].sort((a, b) => a.labelY - b.labelY)) {
    placed.labelY = Math.max(placed.labelY, (lowest.get(placed.labelX) ?? -Infinity) + lineHeight);
    lowest.set(placed.labelX, placed.labelY);
  }
}

/** At most `limit` nodes and the edges between them: first those with trouble, then the busiest. */
export function busiestPart(map: ServiceMap, limit: number): ServiceMap {
  const weights = new Map<string, number>();
  for (const { from, to, rate, error_rate, cycle } of map.edges) {
    const weight = rate + (error_rate > 0 || cycle ? 1e9 : 0);
    for (const id of [from, to]) weights.set(id, (weights.get(id) ?? 0) + weight);
  }
  const ranked = [...map.nodes].sort((a, b) => (weights.get(b.id) ?? 0) - (weights.get(a.id) ?? 0));
  const kept = new Set(ranked.slice(0, limit).map(({ id }) => id));
  return {
    nodes: map.nodes.filter(({ id }) => kept.has(id)),
    edges: map.edges.filter(({ from, to }) => kept.has(from) && kept.has(to)),
  };
}
