// SPDX-License-Identifier: Apache-2.0
//
// One line of the list of traces: the JSON of /api/requests, and the words for it.
import type { Query } from "./route";
import { parseTerms, withRepeatedParams } from "./search_terms";
import { rangeParams, type TimeRange } from "./time_range";

export interface NotableSpan {
  span_id: string;
  service: string;
  name: string;
  error?: string;
}

export interface RequestSummary {
  trace_id: string;
  started_at: string;
  duration_us: number;
  response_time_us: number;
  internal: boolean;
  service: string;
  operation: string;
  method?: string;
  route?: string;
  path?: string;
  status?: number;
  grpc_status?: string;
  result: "ok" | "refused" | "failed";
  outcome?: string;
  reason?: string;
  cause?: NotableSpan;
  order_id?: string;
  saga_id?: string;
  spans: number;
  failed_spans: number;
  incomplete: boolean;
  /** Most spans first. */
  services: { service: string; spans: number }[];
  retry_count: number;
  retries: NotableSpan[];
  compensations: NotableSpan[];
}

export interface RequestPage {
  requests: RequestSummary[];
  next_cursor?: string;
  searched_back_to?: string;
}

export interface Summary extends RequestSummary {
  /** Microseconds since the epoch, and microseconds. */
  startTime: number;
  duration: number;
}

export type SortKey = "startTime" | "duration" | "spans";

export interface Order {
  key: SortKey;
  descending: boolean;
}

export const kNewestFirst: Order = { key: "startTime", descending: true };

export function requestsPath(query: Query, range: TimeRange): string {
  const { texts, pairs } = parseTerms(query.text);
  return withRepeatedParams("/api/requests", {
    internal: query.internal ? "true" : "",
    service: query.service,
    operation: query.operation,
    min_duration: query.minDuration,
    errors: query.errorsOnly ? "true" : "",
    status: query.status,
    text: texts,
    attribute: pairs,
    ...rangeParams(range),
    limit: String(query.limit),
  });
}

/** Each trace once, even if spans that arrived between two pages have moved it. */
export function summariesOf(pages: RequestPage[]): Summary[] {
  const byId = new Map(pages.flatMap(({ requests }) => requests).map((request) => [request.trace_id, request]));
  return [...byId.values()].map((request) => ({
    ...request,
    startTime: Date.parse(request.started_at) * 1000,
    duration: request.duration_us,
  }));
}

/** "POST /api/orders/{id}/cancel", or the first span's name. */
export function requestName({ method, route, path, operation }: RequestSummary): string {
  const target = route ?? path;
  return method !== undefined && target !== undefined ? `${method} ${target}` : operation || "(no name)";
}

/** "409", "NOT_FOUND", or empty. */
export function statusWord({ status, grpc_status }: RequestSummary): string {
  return grpc_status ?? String(status ?? "");
}

/** "cancelled: ADDRESS_NOT_SERVED", "failed: payment is down", "ok". */
export function outcomeText({ result, outcome, reason, cause }: RequestSummary): string {
  const withReason = (word: string, why: string | undefined) => (why === undefined ? word : `${word}: ${why}`);
  if (outcome === undefined) return withReason(result, cause?.error);
  if (result !== "failed" || reason === cause?.error && reason !== undefined) return withReason(outcome, reason);
  return `${withReason(outcome, reason)}; ${withReason(result, cause?.error)}`;
}

export const kResultTones = { ok: "good", refused: "warn", failed: "bad" } as const;

/** A sorted copy; equal ones are in the order of their start, newest first. */
export function sortSummaries(summaries: Summary[], order: Order): Summary[] {
  const sign = order.descending ? -1 : 1;
  return [...summaries].sort((a, b) => sign * (a[order.key] - b[order.key]) || b.startTime - a.startTime);
}
