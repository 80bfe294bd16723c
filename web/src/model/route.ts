// SPDX-License-Identifier: Apache-2.0
//
// What the page shows is in the address behind the #, so that every view has a link: #/services, #/traces?service=order,
// #/trace/{id}?span={id}, #/trace/{id}/events?event={key}, #/trace/{id}/logs?span={id}.
import { normalizeDuration } from "./format";

export interface Query {
  /** Empty means all services. */
  service: string;
  operation: string;
  /** As the API takes it ("5ms"), or empty. */
  minDuration: string;
  limit: number;
  /** Only traces with a failed span, whatever came of it. */
  errorsOnly: boolean;
  /** Words and key=value pairs (search_terms.ts). */
  text: string;
  /** "failed", "4xx", "404" and so on, or empty. */
  status: string;
  /** Also traces that did not start with a user's request. */
  internal: boolean;
}

/** How a trace is shown, with what is open in it; the latter may be empty. */
export type TraceView = { name: "waterfall" | "logs"; span: string } | { name: "events"; event: string };

export type Route =
  | { page: "services" }
  | { page: "traces"; query: Query }
  | { page: "trace"; id: string; view: TraceView }
  | { page: "unknown"; hash: string };

export const kLimits = [20, 50, 100, 200] as const;

export const kDefaultQuery: Query = {
  service: "",
  operation: "",
  minDuration: "",
  limit: 20,
  errorsOnly: false,
  text: "",
  status: "",
  internal: false,
};

function queryOf(params: URLSearchParams): Query {
  const limit = Number(params.get("limit"));
  const service = params.get("service") ?? "";
  return {
    service,
    operation: service === "" ? "" : (params.get("operation") ?? ""),
    minDuration: normalizeDuration(params.get("minDuration") ?? "") ?? "",
    limit: (kLimits as readonly number[]).includes(limit) ? limit : kDefaultQuery.limit,
    errorsOnly: params.get("errors") === "1",
    text: params.get("text") ?? "",
    status: params.get("status") ?? "",
    internal: params.get("internal") === "1",
  };
}

export function parseRoute(hash: string): Route {
  const [path = "", search = ""] = hash.replace(/^#/, "").split(/\?(.*)/s);
  const parts = path.split("/").filter((part) => part !== "");
  const params = new URLSearchParams(search);
  if (parts.length === 0 || (parts.length === 1 && parts[0] === "services")) return { page: "services" };
  if (parts.length === 1 && parts[0] === "traces") return { page: "traces", query: queryOf(params) };
  if (parts[0] === "trace") {
    const id = traceIdOf(decode(parts[1] ?? ""));
    const view = traceViewOf(parts.slice(2), params);
    if (id !== null && view !== null) return { page: "trace", id, view };
  }
  return { page: "unknown", hash };
}

function traceViewOf(parts: string[], params: URLSearchParams): TraceView | null {
  if (parts.length === 0) return { name: "waterfall", span: params.get("span") ?? "" };
  if (parts.length === 1 && parts[0] === "events") return { name: "events", event: params.get("event") ?? "" };
  if (parts.length === 1 && parts[0] === "logs") return { name: "logs", span: params.get("span") ?? "" };
  return null;
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export function tracesHash(query: Query): string {
  const params = new URLSearchParams();
  if (query.service !== "") params.set("service", query.service);
  if (query.service !== "" && query.operation !== "") params.set("operation", query.operation);
  if (query.minDuration !== "") params.set("minDuration", query.minDuration);
  if (query.limit !== kDefaultQuery.limit) params.set("limit", String(query.limit));
  if (query.errorsOnly) params.set("errors", "1");
  if (query.text !== "") params.set("text", query.text);
  if (query.status !== "") params.set("status", query.status);
  if (query.internal) params.set("internal", "1");
  const search = params.toString();
  return search === "" ? "#/traces" : `#/traces?${search}`;
}

export function traceHash(id: string, span = ""): string {
  return `#/trace/${id}${span === "" ? "" : `?span=${encodeURIComponent(span)}`}`;
}

/** The trace's log lines; with `span`, only those of that span. */
export function traceLogsHash(id: string, span = ""): string {
  return `#/trace/${id}/logs${span === "" ? "" : `?span=${encodeURIComponent(span)}`}`;
}

/** The trace's view of events; `event` is a key of the graph, or empty. */
export function eventsHash(id: string, event = ""): string {
  return `#/trace/${id}/events${event === "" ? "" : `?event=${encodeURIComponent(event)}`}`;
}

/**
 * The trace id in what somebody pasted: the id itself, also in capitals or with dashes as a UUID, a whole traceparent
 * header, or a response line "x-trace-id: ...". Null if there is none.
 */
export function traceIdOf(pasted: string): string | null {
  const value = pasted.trim().toLowerCase().replace(/^[a-z-]+:\s*/, "");
  const traceparent = /^[0-9a-f]{2}-([0-9a-f]{32})-[0-9a-f]{16}-[0-9a-f]{2}/.exec(value);
  const id = traceparent?.[1] ?? value.replaceAll("-", "");
  return /^[0-9a-f]{1,32}$/.test(id) && !/^0+$/.test(id) ? id : null;
}
