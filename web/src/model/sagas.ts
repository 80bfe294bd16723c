// SPDX-License-Identifier: Apache-2.0
//
// The JSON of /api/sagas, and the history of one saga.
import type { JaegerTrace } from "./jaeger";
import { tagOf } from "./trace";

export const kSagaStates = ["stuck", "running", "compensating", "completed", "cancelled"] as const;

export interface Saga {
  id: string;
  service: string;
  saga: string;
  version: number;
  state: (typeof kSagaStates)[number];
  reason: string;
  created_ms: number;
  changed_ms: number;
  due_ms?: number;
  /** False if its service has no definition of this version. */
  known: boolean;
}

export interface Step {
  name: string;
  state: string;
  attempts: number;
  due_ms?: number;
  error: string;
  changed_ms: number;
}

export interface SagaDetails extends Saga {
  trace_id: string;
  data: unknown;
  steps: Step[];
}

export interface HistoryEntry {
  ms: number;
  text: string;
  error: string;
  /** The span of an attempt. */
  span?: string;
}

export function hasEnded(saga: Saga): boolean {
  return saga.state === "completed" || saga.state === "cancelled";
}

function attemptsIn(trace: JaegerTrace, saga: SagaDetails): HistoryEntry[] {
  const prefix = `saga ${saga.saga}/`;
  return trace.spans
    .filter((span) => span.operationName.startsWith(prefix) && ["", saga.id].includes(tagOf(span.tags, "saga.id")))
    .map((span) => {
      const name = span.operationName.slice(prefix.length);
      const step = name.replace(/ compensate$/, "");
      return {
        ms: Math.floor(span.startTime / 1000),
        text: `Attempt to ${step === name ? "run" : "compensate"} ${step}`,
        error: tagOf(span.tags, "otel.status_description"),
        span: span.spanID,
      };
    });
}

/** Oldest first. The saga's row keeps only each step's last change, so the attempts come from its trace. */
export function historyOf(saga: SagaDetails, trace: JaegerTrace | null): HistoryEntry[] {
  const attempts = trace === null ? [] : attemptsIn(trace, saga);
  const steps = saga.steps
    .filter((step) => step.changed_ms > 0 && step.state !== "idle")
    .map((step) => ({ ms: step.changed_ms, text: `${step.name}: ${step.state.replaceAll("_", " ")}`, error: "" }));
  const entries = [...attempts, ...steps].sort((a, b) => a.ms - b.ms);
  const rests = saga.state === "stuck" || hasEnded(saga);
  const last = rests ? [{ ms: saga.changed_ms, text: `The saga is ${saga.state}`, error: saga.reason }] : [];
  return [{ ms: saga.created_ms, text: "Started", error: "" }, ...entries, ...last];
}
