// SPDX-License-Identifier: Apache-2.0
import { describe, expect, test } from "vitest";
import { parseAddress } from "./address";
import { floodingService, kAllLogs, keyedLines, kLogPageLines, logFilters, logQueryOf, logsHash, previewOf, type LogLine } from "./logs";
import { pairTerm, parseTerms, splitAtWords } from "./search_terms";

describe("a search box", () => {
  test("takes words, phrases and pairs", () => {
    expect(parseTerms(' timeout "a=b c" http.route=/a?b=c note="gift wrap" x= "open')).toEqual({
      texts: ["timeout", "a=b c", "x=", "open"],
      pairs: ["http.route=/a?b=c", "note=gift wrap"],
    });
  });

  test("reads the terms that the page writes into it", () => {
    for (const value of ["a", "a b", "", "a=b"]) expect(parseTerms(pairTerm("k", value)!).pairs).toEqual([`k=${value}`]);
    expect([pairTerm("k", '"'), pairTerm("a b", "c")]).toEqual([null, null]);
  });

  test("has its words marked literally", () => {
    expect(splitAtWords("a (B.) bx", ["(b."])).toEqual(["a ", "(B.", ") bx"]);
  });
});

describe("logs", () => {
  const line = (service: string, milliseconds: number) =>
    ({ service, time: new Date(milliseconds).toISOString(), instance: "", message: "m" }) as LogLine;

  test("have an address for every filter", () => {
    const query = { ...kAllLogs, service: "a&b", level: "error", text: 'x="y z"', hide: ["c,d", "e"] };
    expect(logQueryOf(parseAddress(logsHash(query)).params)).toEqual(query);
    expect(logsHash({})).toBe("#/logs");
  });

  test("hide a service by asking for the others, even if there are none", () => {
    expect(logFilters({ ...kAllLogs, hide: ["a"] }, ["a", "b"])["service"]).toEqual(["b"]);
    expect(logFilters({ ...kAllLogs, hide: ["a"] }, ["a"])["service"]).toHaveLength(1);
  });

  test("have different keys for equal lines", () => {
    expect(new Set(keyedLines([line("a", 0), line("a", 0)]).map(([key]) => key)).size).toBe(2);
  });

  test("name a service that fills a page in a moment", () => {
    const page = (stepMs: number) => Array.from({ length: kLogPageLines }, (_, at) => line(at % 4 ? "a" : "b", at * stepMs));
    expect([floodingService(page(1)), floodingService(page(100)), floodingService(page(1).slice(1))]).toEqual(["a", null, null]);
  });
});

test("a closed traceback shows its exception", () => {
  const trace = 'Traceback (most recent call last):\n  File "app.py", line 3\n    pay()\nKeyError: 7\n';
  expect(previewOf(trace)).toBe("KeyError: 7");
  expect(previewOf(`cannot pay\n${trace}`)).toBe("cannot pay KeyError: 7");
  expect(previewOf("one\ntwo")).toBe("one\ntwo");
});
