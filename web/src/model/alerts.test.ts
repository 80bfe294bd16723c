// SPDX-License-Identifier: Apache-2.0
import { expect, test } from "vitest";
import { episodeOf, matcherText, parseMatchers, rangeOfAlert, type Alert } from "./alerts";

test("matchers survive being written and read", () => {
  const matchers = [
    { name: "service", value: "a=b c", isRegex: false, isEqual: true },
    { name: "k8s.pod", value: ' "x"\n', isRegex: false, isEqual: false },
    { name: "severity", value: "critical|warning", isRegex: true, isEqual: false },
  ];
  expect(parseMatchers(matchers.map(matcherText).join("\n\n"))).toEqual(matchers);
  for (const text of ["", "service", 'a="open', "=b"]) expect(parseMatchers(text), text).toBeNull();
});

test("a link finds its episode, although a finer step has moved its start", () => {
  const alerts = ["12:00", "09:01", "06:00"].map((time) => ({ id: "a", since: `2026-03-01T${time}:00Z` }) as Alert);
  expect(episodeOf(alerts, "a", "2026-03-01T09:00:00Z")).toBe(alerts[1]);
  expect(episodeOf(alerts, "a", null)).toBe(alerts[0]);
  expect(episodeOf(alerts, "b", null)).toBeUndefined();
  expect(rangeOfAlert(alerts[0]!, Date.parse("2026-03-01T12:55:00Z"))).toEqual({ since: "3h" });
});
