// SPDX-License-Identifier: Apache-2.0
//
// What a chart shows: the JSON of /api/chart and /api/boards, its numbers as text, and its scales.
import { formatClock, formatDay, formatDuration, formatNumber } from "./format";
import type { Period } from "./time_range";

/** Has either `metric` or `query`. */
export interface Panel {
  title?: string;
  metric?: string;
  view?: string;
  by?: string[];
  where?: string[];
  query?: string;
  unit?: string;
}

export interface Board {
  name: string;
  title: string;
  panels: Panel[];
  revision: string;
  error?: string;
}

export interface Metric {
  name: string;
  type: "counter" | "gauge" | "histogram";
  help: string;
  views: string[];
  classic: boolean;
  native: boolean;
}

/** Null is a gap. */
export type Values = (number | null)[];

export interface Bucket {
  lower?: number;
  upper?: number;
  values: Values;
}

export interface Exemplar {
  /** Seconds since the epoch. */
  time: number;
  value: number;
  trace_id: string;
}

export interface Chart {
  from: string;
  to: string;
  start: number;
  step_seconds: number;
  queries: string[];
  view: string;
  unit: string;
  series: { name: string; labels: Record<string, string>; values: Values }[];
  omitted: number;
  buckets: Bucket[];
  exemplars: Exemplar[];
  warnings: string[];
}

/** The parameters of both /api/chart and the Metrics page. */
export function panelParams({ metric = "", view = "", by = [], where = [], query = "", unit = "" }: Panel) {
  return { metric, view, by, where, query, unit };
}

export function panelOf(params: URLSearchParams): Panel {
  const text = (name: string) => params.get(name) || undefined;
  const list = (name: string) => (params.has(name) ? params.getAll(name) : undefined);
  if (params.has("query")) return { query: params.get("query")!, unit: text("unit") };
  return { metric: text("metric"), view: text("view"), by: list("by"), where: list("where"), unit: text("unit") };
}

/** An entry of `where`. After `=`, a `~` would begin a regular expression, so such a value is written as one. */
export function labelIs(label: string, value: string): string {
  return value.startsWith("~") ? `${label}=~${value.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")}` : `${label}=${value}`;
}

/** Whether the line is named after a service, and so has that service's colour. */
export function isServiceLine({ name, labels }: Chart["series"][number]): boolean {
  return name !== "" && (name === labels["job"] || name === labels["service"]);
}

export function titleOf({ title, metric, by, query }: Panel): string {
  return title || (metric === undefined ? (query ?? "") : `${metric}${by?.length ? ` by ${by.join(", ")}` : ""}`);
}

/** The series that hold a metric, for /api/v1/labels. */
export function seriesSelector({ name, classic }: Metric): string {
  return `{__name__=${JSON.stringify(classic ? `${name}_count` : name)}}`;
}

function scaled(value: number, base: number, names: string[]): string {
  const power = Math.min(names.length - 1, Math.max(0, Math.floor(Math.log(value) / Math.log(base) + 1e-9)));
  return `${formatNumber(value / base ** power)}${names[power]}`;
}

export function formatBytes(bytes: number): string {
  return scaled(bytes, 1024, [" B", " KiB", " MiB", " GiB", " TiB"]);
}

export function formatValue(value: number, unit: string): string {
  if (value < 0) return `−${formatValue(-value, unit)}`;
  if (unit === "seconds") return value === 0 ? "0" : formatDuration(value * 1e6);
  if (unit === "time") return value > 8e12 ? String(value) : `${formatDay(value * 1000)} ${formatClock(value * 1000).slice(0, 5)}`;
  if (unit === "bytes" || unit === "bytes/s") return formatBytes(value) + unit.slice(5);
  if (unit === "ratio") return `${formatValue(100 * value, "")} %`;
  const number =
    value > 0 && value < 0.01 ? String(Number(value.toPrecision(2))) : value < 1e4 ? formatNumber(value) : scaled(value, 1000, ["", "k", "M", "G", "T"]);
  return unit === "" || unit.startsWith("/") ? number + unit : `${number} ${unit}`;
}

/** A quantile is known only to within a bucket, so further digits would be made up. */
export function formatEstimate(seconds: number): string {
  return `≈ ${formatDuration(Number((seconds * 1e6).toPrecision(/^1/.test(seconds.toExponential()) ? 2 : 1)))}`;
}

/** Round ticks from zero, or from below the least value, to above the greatest. */
export function ticksOf(values: Iterable<number | null>, unit: string): number[] {
  let [least, most] = [0, 0];
  for (const value of values) [least, most] = [Math.min(least, value ?? 0), Math.max(most, value ?? 0)];
  const span = most - least || (unit === "seconds" || unit === "ratio" ? 0.01 : 1);
  const base = unit.startsWith("bytes") ? 1024 ** Math.max(0, Math.floor(Math.log2(span / 4) / 10)) : 1;
  const decade = base * 10 ** Math.floor(Math.log10(span / 4 / base));
  const step = decade * ([1, 2, 5].find((factor) => factor * decade >= span / 4) ?? 10);
  const [first, last] = [Math.floor(least / step), Math.max(least < 0 ? 0 : 1, Math.ceil((least + span) / step - 1e-9))];
  return Array.from({ length: last - first + 1 }, (_, index) => Number(((first + index) * step).toPrecision(12)));
}

/** Without the empty rows below and above the others. */
export function usedBuckets(buckets: Bucket[]): Bucket[] {
  const used = buckets.map(({ values }) => values.some(Boolean));
  return used.includes(true) ? buckets.slice(used.indexOf(true), used.lastIndexOf(true) + 1) : [];
}

/** Groups what would overlap on a chart of this width. `share` is the position, from 0 to 1. */
export function clustered<T extends { time: string }>(marks: T[], { from, to }: Period, width: number) {
  const kMarkPixels = 14;
  const clusters: { share: number; marks: T[] }[] = [];
  for (const mark of [...marks].sort((a, b) => a.time.localeCompare(b.time))) {
    const share = (Date.parse(mark.time) - from) / (to - from);
    if (!(share >= 0 && share <= 1)) continue;
    const last = clusters.at(-1);
    if (last !== undefined && (share - last.share) * width < kMarkPixels) last.marks.push(mark);
    else clusters.push({ share, marks: [mark] });
  }
  return clusters;
}
