// SPDX-License-Identifier: Apache-2.0
import { describe, expect, test } from "vitest";
import { dotsOf, durationScale, kPlotHeight } from "./plot";
import { outcomeText, requestName, sortSummaries, summariesOf, type RequestSummary, type Summary } from "./summary";

describe("the list", () => {
  const request = (fields: Partial<RequestSummary>) => ({ operation: "work", result: "ok", ...fields }) as RequestSummary;
  const cause = { span_id: "1", service: "order", name: "Charge", error: "payment is down" };

  test("names a trace by its route, or else by its path or its first span", () => {
    expect(requestName(request({ method: "GET", route: "/a/{id}", path: "/a/1" }))).toBe("GET /a/{id}");
    expect(requestName(request({ method: "GET", path: "/a/1" }))).toBe("GET /a/1");
    expect(requestName(request({}))).toBe("work");
  });

  test("gives each trace one outcome, and does not hide a failure behind it", () => {
    expect(outcomeText(request({ result: "refused", outcome: "cancelled", reason: "FAR" }))).toBe("cancelled: FAR");
    expect(outcomeText(request({ result: "failed", cause }))).toBe("failed: payment is down");
    expect(outcomeText(request({ result: "failed", outcome: "completed", cause }))).toBe("completed; failed: payment is down");
    expect(outcomeText(request({ result: "failed", outcome: "stuck", reason: cause.error, cause }))).toBe("stuck: payment is down");
  });

  test("has a trace that is on two pages once", () => {
    const page = { requests: [request({ trace_id: "a", started_at: "1970-01-01T00:00:01.500000000Z" })] };
    expect(summariesOf([page, page]).map(({ startTime }) => startTime)).toEqual([1_500_000]);
  });

  test("is sorted by any figure, the newest first among equals", () => {
    const summary = (id: string, startTime: number, duration: number) => ({ trace_id: id, startTime, duration }) as Summary;
    const all = [summary("a", 1, 5), summary("b", 2, 9), summary("c", 3, 5)];
    const order = (descending: boolean) => sortSummaries(all, { key: "duration", descending }).map(({ trace_id }) => trace_id);
    expect(order(true)).toEqual(["b", "c", "a"]);
    expect(order(false)).toEqual(["c", "a", "b"]);
    expect(all.map(({ trace_id }) => trace_id)).toEqual(["a", "b", "c"]);
  });
});

describe("the plot", () => {
  const summary = (startTime: number, duration: number) => ({ startTime, duration, spans: 3 }) as Summary;

  test("puts time from left to right and longer traces higher, all inside of it", () => {
    const dots = dotsOf([summary(0, 100), summary(50, 1000), summary(100, 1_000_000)]);
    expect(dots.map(({ left }) => left)).toEqual([...dots.map(({ left }) => left)].sort((a, b) => a - b));
    expect(dots[0]!.top).toBeGreaterThan(dots[1]!.top);
    for (const { left, top } of dots) {
      expect(left > 0 && left < 1 && top >= 0 && top <= kPlotHeight).toBe(true);
    }
  });

  test("has round marks around all durations, also for equal ones and for none", () => {
    for (const durations of [[100, 100], [1, 2], [0, 0], [2100, 17_600], [900, 1_260_000]]) {
      const { ticks, top } = durationScale(durations);
      expect(ticks.length).toBeGreaterThanOrEqual(2);
      expect(ticks.length).toBeLessThanOrEqual(9);
      for (const duration of durations) {
        expect(top(duration)).toBeGreaterThanOrEqual(0);
        expect(top(duration)).toBeLessThanOrEqual(kPlotHeight);
      }
    }
  });

  test("of traces of one moment lies in the middle", () => {
    expect(dotsOf([summary(5, 10), summary(5, 20)]).map(({ left }) => left)).toEqual([0.5, 0.5]);
  });
});
