// SPDX-License-Identifier: Apache-2.0
//
// /api/requests for the mock's traces. It knows only what the page's tests need; tests/e2e/explore_test.py has the real one.
import type { JaegerTrace } from "../../src/model/jaeger";
import type { RequestSummary } from "../../src/model/summary";
import { buildTrace, tagOf } from "../../src/model/trace";

export function requestOf(source: JaegerTrace): RequestSummary {
  const trace = buildTrace(source);
  const root = trace.root!;
  const status = Number(tagOf(root.tags, "http.response.status_code")) || undefined;
  return {
    trace_id: trace.id,
    started_at: new Date(trace.startTime / 1000).toISOString(),
    duration_us: trace.duration,
    response_time_us: root.duration,
    internal: root.kind !== "server",
    service: root.service,
    operation: root.operation,
    status,
    result: status === 409 ? "refused" : "ok",
    spans: trace.spans.length,
    failed_spans: trace.errors,
    incomplete: trace.orphans > 0,
    services: trace.services.map(({ service, spans }) => ({ service, spans })),
    retry_count: 0,
    retries: [],
    compensations: [],
  };
}

function microsecondsOf(duration: string): number {
  const units: Record<string, number> = { ns: 0.001, us: 1, µs: 1, ms: 1000, s: 1e6, m: 6e7, h: 3.6e9 };
  let sum = 0;
  for (const [, amount, unit] of duration.matchAll(/([\d.]+)(ns|us|µs|ms|s|m|h)/g)) sum += Number(amount) * units[unit!]!;
  return sum;
}

export function searchRequests(traces: JaegerTrace[], params: URLSearchParams): object {
  const allows = (name: string, value: string | undefined) => !params.has(name) || params.get(name) === value;
  const shortest = microsecondsOf(params.get("min_duration") ?? "");
  const found = traces
    .filter(({ spans, processes }) =>
      spans.some(
        (span) => allows("service", processes[span.processID]?.serviceName) && allows("operation", span.operationName) && span.duration >= shortest,
      ),
    )
    .map(requestOf)
    .filter((one) => (params.has("internal") || !one.internal) && (!params.has("errors") || one.failed_spans > 0) && !params.has("id"))
    .sort((a, b) => b.started_at.localeCompare(a.started_at));
  const start = Number(params.get("cursor"));
  const end = start + Number(params.get("limit") ?? 50);
  return { requests: found.slice(start, end), next_cursor: end < found.length ? String(end) : undefined };
}
