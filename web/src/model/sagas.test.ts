// SPDX-License-Identifier: Apache-2.0
import { expect, it } from "vitest";
import type { JaegerSpan } from "./jaeger";
import { historyOf, type SagaDetails } from "./sagas";

const saga: SagaDetails = {
  ...{ id: "o1", service: "order", saga: "order", version: 1, known: true, trace_id: "ab", data: {} },
  ...{ state: "cancelled", reason: "no stock", created_ms: 10, changed_ms: 50 },
  steps: [
    { name: "pay", state: "compensated", attempts: 1, error: "", changed_ms: 45 },
    { name: "ship", state: "idle", attempts: 0, error: "", changed_ms: 0 },
  ],
};

function span(operationName: string, ms: number, id: string, error = ""): JaegerSpan {
  const tags = [
    { key: "saga.id", value: id },
    { key: "otel.status_description", value: error },
  ];
  const rest = { traceID: "ab", spanID: String(ms), references: [], logs: [], processID: "p", warnings: [] };
  return { ...rest, operationName, startTime: ms * 1000, duration: 1, tags };
}

it("merges the attempts in the trace with the steps, and leaves out other sagas", () => {
  const spans = [
    span("saga order/pay compensate", 40, "o1"),
    span("saga order/pay", 20, "o1", "timeout"),
    span("saga order/pay", 21, "o2"),
  ];
  const history = historyOf(saga, { traceID: "ab", spans, processes: {}, warnings: [] });
  expect(history.map((entry) => `${entry.text}|${entry.error}`)).toEqual([
    "Started|",
    "Attempt to run pay|timeout",
    "Attempt to compensate pay|",
    "pay: compensated|",
    "The saga is cancelled|no stock",
  ]);
  expect(historyOf(saga, null)).toHaveLength(3);
});
