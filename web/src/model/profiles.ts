// SPDX-License-Identifier: Apache-2.0
//
// What the Profiles page asks for, and how it writes amounts. The reports are those of /api/profiles.
import { hashOf, withParams, type Params } from "./address";
import { formatDuration } from "./format";
import { rangeParams, type TimeRange } from "./time_range";

export interface ProfileFunction {
  name: string;
  file: string;
  line: number;
  /** "service", "skerry" or "library". */
  owner?: string;
}

export interface TopFunction extends ProfileFunction {
  self: number;
  total: number;
  base_self?: number | null;
  base_total?: number | null;
  route: string;
  called_from?: ProfileFunction | null;
}

export interface ProfileReport {
  kind: string;
  unit: string;
  total: number;
  base_total?: number | null;
  seconds: number;
  notes: string[];
  routes: { route: string; total: number }[];
  top: TopFunction[];
  /** In preorder: the depth, the function's index, the total and the base's total. */
  flame: { functions: ProfileFunction[]; nodes: [number, number, number, number][] };
  profiles: number;
  instances: string[];
  versions: string[];
  id?: string | null;
}

export const kProfileKinds: Record<string, string> = { cpu: "Processor time", heap: "Memory in use", allocs: "Memory allocated" };

export interface ProfileQuery {
  service: string;
  kind: string;
  objects: boolean;
  instance: string;
  version: string;
  route: string;
  /** Compare with the range before, or with this version. */
  previous: boolean;
  base_version: string;
  /** The id of a profile that was taken on request. Without one, the stored profiles are shown. */
  taken: string;
}

export function profileQueryOf(params: URLSearchParams): ProfileQuery {
  const text = (name: string) => params.get(name) ?? "";
  const kind = Object.hasOwn(kProfileKinds, text("kind")) ? text("kind") : "cpu";
  return {
    service: text("service"),
    kind,
    objects: kind !== "cpu" && text("objects") === "1",
    instance: text("instance"),
    version: text("version"),
    route: text("route"),
    previous: text("previous") === "1",
    base_version: text("version") === "" || text("version") === text("base_version") ? "" : text("base_version"),
    taken: text("taken"),
  };
}

export function profilesHash(query: ProfileQuery): string {
  return hashOf(["profiles"], { ...query });
}

export function profilePath(query: ProfileQuery, range: TimeRange, more: Params = {}): string {
  const { service, kind, instance, version, route, base_version } = query;
  const view = { route, objects: query.objects && "true", ...more };
  if (query.taken !== "") return withParams("/api/profiles/live", { id: query.taken, ...view });
  const base = query.previous && "previous";
  return withParams("/api/profiles", { service, kind, instance, version, base, base_version, ...view, ...rangeParams(range) });
}

export function formatAmount(value: number, unit: string): string {
  if (value === 0) return "0";
  if (unit === "nanoseconds") return formatDuration(value / 1000);
  if (unit !== "bytes") return value.toLocaleString("en");
  const step = Math.min(4, Math.max(0, Math.floor(Math.log2(value * 1.03) / 10)));
  return `${Number((value / 1024 ** step).toPrecision(3))} ${["B", "KiB", "MiB", "GiB", "TiB"][step]}`;
}

export function formatChange(value: number, base: number, unit: string): string {
  return value === base ? "0" : `${value > base ? "+" : "−"}${formatAmount(Math.abs(value - base), unit)}`;
}

export function formatShare(part: number, whole: number): string {
  return `${(whole > 0 ? (100 * part) / whole : 0).toFixed(1)}%`;
}

/** "cart.cc:31", or with its folders. Empty if the program has no line tables. */
export function placeOf({ file, line }: ProfileFunction, whole = false): string {
  return file === "" ? "" : `${whole ? file : file.slice(file.lastIndexOf("/") + 1)}${line > 0 ? `:${line}` : ""}`;
}

export function matchesSearch({ name, file }: ProfileFunction, search: string): boolean {
  const wanted = search.trim().toLowerCase();
  return wanted !== "" && (name.toLowerCase().includes(wanted) || file.toLowerCase().includes(wanted));
}
