// SPDX-License-Identifier: Apache-2.0
//
// Two traces as one tree. Spans are a pair if their parents are, and they have the same service and operation and the
// same place among such siblings.
import type { Span, Trace } from "./trace";

export interface SpanPair {
  depth: number;
  /** At least one is set. */
  left: Span | null;
  right: Span | null;
}

function pairUp(lefts: Span[], rights: Span[], depth: number): SpanPair[] {
  const nameOf = ({ service, operation }: Span) => JSON.stringify([service, operation]);
  const waiting = new Map<string, SpanPair[]>();
  const pairs = lefts.map((left): SpanPair => ({ depth, left, right: null }));
  for (const pair of [...pairs].reverse()) {
    const name = nameOf(pair.left!);
    if (!waiting.has(name)) waiting.set(name, []);
    waiting.get(name)!.push(pair);
  }
  // A span that only the right side has follows the one before it there.
  const after = new Map<SpanPair | null, SpanPair[]>([[null, []]]);
  let previous: SpanPair | null = null;
  for (const right of rights) {
    const pair = waiting.get(nameOf(right))?.pop();
    if (pair === undefined) {
      after.get(previous)!.push({ depth, left: null, right });
    } else {
      pair.right = right;
      previous = pair;
      after.set(pair, []);
    }
  }
  return [...after.get(null)!, ...pairs.flatMap((pair) => [pair, ...(after.get(pair) ?? [])])];
}

/** Depth first, without recursion. */
export function pairSpans(left: Trace, right: Trace): SpanPair[] {
  const roots = ({ spans }: Trace) => spans.filter(({ parent }) => parent === null);
  const open = pairUp(roots(left), roots(right), 0).reverse();
  const all: SpanPair[] = [];
  for (let pair = open.pop(); pair !== undefined; pair = open.pop()) {
    all.push(pair);
    for (const child of pairUp(pair.left?.children ?? [], pair.right?.children ?? [], pair.depth + 1).reverse()) open.push(child);
  }
  return all;
}

/** The change in the span's own time, without its children, in microseconds. */
export function ownChange({ left, right }: SpanPair): number {
  return (right?.selfTime ?? 0) - (left?.selfTime ?? 0);
}

/** The attributes whose values differ, as name, left value and right value. */
export function differingTags({ left, right }: SpanPair): [string, string, string][] {
  const tagsOf = (span: Span | null) => new Map([...(span?.processTags ?? []), ...(span?.tags ?? [])].map(({ key, value }) => [key, String(value)]));
  const [ours, theirs] = [tagsOf(left), tagsOf(right)];
  const names = [...new Set([...ours.keys(), ...theirs.keys()])].sort();
  return names.filter((name) => ours.get(name) !== theirs.get(name)).map((name) => [name, ours.get(name) ?? "–", theirs.get(name) ?? "–"]);
}
