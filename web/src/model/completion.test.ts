// SPDX-License-Identifier: Apache-2.0
import { expect, test } from "vitest";
import { completed, placeOf, ranked } from "./completion";

// ^ is the cursor.
function at(marked: string): string {
  return Object.values(placeOf(marked.replace("^", ""), marked.indexOf("^"))).join("/");
}

function complete(marked: string, word: string): string {
  const [text, cursor] = [marked.replace("^", ""), marked.indexOf("^")];
  const [result, after] = completed(text, cursor, placeOf(text, cursor), word);
  return `${result.slice(0, after)}^${result.slice(after)}`;
}

test("the place of the cursor decides what is offered", () => {
  expect(at("sum(rate(http_se^))")).toBe("expression/http_se//");
  expect(at('up{job="a{b,", ins^')).toBe("label/ins/up/");
  expect(at('a{x="1"} / b{y="2", job=~"web|or^')).toBe("value/or/b/job");
  expect(at('sum by (job, ^) (rate(calls_total{a="b"}[5m]))')).toBe("label//calls_total/");
  expect(at("rate(a[$__^")).toBe("window/$__//");
  for (const text of ["a > 0.^", 'label_replace(a, "b^', "a # note^", 'a{b="c"^']) expect(at(text), text).toBe("nothing///");
});

test("a word comes with what must follow it, once", () => {
  expect(complete("sum(ra^)", "rate")).toBe("sum(rate(^)");
  expect(complete("up{j^}", "job")).toBe('up{job="^}');
  expect(complete('up{job="^"}', 'a"b')).toBe('up{job="a\\"b"^}');
  expect(complete("sum by (^) (up)", "count")).toBe("sum by (count^) (up)");
});

test("unusual names are quoted, and a value in a regular expression matches itself", () => {
  expect(complete("sum(dot^)", "dotted.metric")).toBe('sum({"dotted.metric"}^)');
  expect(complete("up{k8^}", "k8s.pod")).toBe('up{"k8s.pod"="^}');
  expect(complete('up{path=~"a|^"}', "C:\\x.y")).toBe(String.raw`up{path=~"a|C:\\\\x\\.y"^}`);
  expect(complete('up{a=~"b", path="^"}', "x.y")).toBe('up{a=~"b", path="x.y"^}');
});

test("words that start with the prefix come first", () => {
  expect(ranked(["irate", "rate", "sum"], "RA", 5)).toEqual(["rate", "irate"]);
  expect(ranked(["sum"], "sum", 5)).toEqual([]);
});
