// SPDX-License-Identifier: Apache-2.0
//
// The Logs page's filters, as an address and as a request, and the JSON of /api/logs.
import { parseTerms, withRepeatedParams } from "./search_terms";

export interface LogLine {
  time: string;
  level: string;
  service: string;
  instance: string;
  trace_id?: string;
  span_id?: string;
  message: string;
  fields: Record<string, unknown>;
  resource: Record<string, unknown>;
}

export interface LogPage {
  lines: LogLine[];
  next_cursor?: string;
  follow_cursor: string;
}

/** An empty value selects all. */
export interface LogQuery {
  service: string;
  instance: string;
  level: string;
  text: string;
  trace: string;
  span: string;
  /** Services that are left out while `service` is empty. */
  hide: string[];
  /** Empty for the lines, "exceptions" or "logql". */
  view: string;
}

export const kLogPageLines = 200;
export const kLogLevels = ["debug", "info", "warning", "error", "fatal"];

export function logQueryOf(params: URLSearchParams): LogQuery {
  const get = (name: string) => params.get(name) ?? "";
  return {
    service: get("service"),
    instance: get("instance"),
    level: get("level"),
    text: get("text"),
    trace: get("trace"),
    span: get("span"),
    hide: params.getAll("hide"),
    view: get("view"),
  };
}

export const kAllLogs = logQueryOf(new URLSearchParams());

export function logsHash(query: Partial<LogQuery>): string {
  return withRepeatedParams("#/logs", { ...kAllLogs, ...query });
}

/** The filters that a search and /api/logs/follow share. `services` are all that have lines. */
export function logFilters(query: LogQuery, services: string[]): Record<string, string | string[]> {
  const { texts, pairs } = parseTerms(query.text);
  const others = services.filter((name) => !query.hide.includes(name));
  // An empty list would select all.
  const shown = others.length > 0 ? others : ["(none)"];
  return {
    service: query.service !== "" || query.hide.length === 0 ? query.service : shown,
    instance: query.instance,
    level: query.level,
    text: texts,
    field: pairs,
    trace_id: query.trace,
    span_id: query.span,
  };
}

export function fieldText(value: unknown): string {
  return typeof value === "string" ? value : JSON.stringify(value);
}

/** Keys that stay the same while newer lines arrive. */
export function keyedLines(lines: LogLine[]): [string, LogLine][] {
  const seen = new Map<string, number>();
  return lines.map((line) => {
    const key = `${line.time} ${line.service} ${line.instance} ${line.message.slice(0, 80)}`;
    seen.set(key, (seen.get(key) ?? 0) + 1);
    return [`${seen.get(key)} ${key}`, line];
  });
}

/** The service that wrote most of a full page within a second or two, so that the others scroll away unread. */
export function floodingService(lines: LogLine[]): string | null {
  const [newest, oldest] = [lines[0], lines.at(-1)];
  if (lines.length < kLogPageLines || newest === undefined || oldest === undefined) return null;
  if (Math.abs(Date.parse(newest.time) - Date.parse(oldest.time)) > 2000) return null;
  const counts = new Map<string, number>();
  for (const { service } of lines) counts.set(service, (counts.get(service) ?? 0) + 1);
  return [...counts].find(([, count]) => count > lines.length / 2)?.[0] ?? null;
}

/** What a closed line shows. A Python traceback has its exception at the end. */
export function previewOf(message: string): string {
  const [before, ...traces] = message.split("Traceback (most recent call last):");
  const exception = traces.at(-1)?.split("\n").find((line) => /^\S/.test(line));
  return exception === undefined ? message : `${before!.trim()} ${exception}`.trim();
}
