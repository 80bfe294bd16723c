// SPDX-License-Identifier: Apache-2.0
import { expect, test } from "vitest";
import { hashOf, internalLink, parseAddress } from "./address";

test("an address keeps any text in its segments and parameters", () => {
  const { page, path, params } = parseAddress(hashOf(["services", "a/b?#ü"], { q: "x&y=?", none: "", on: true }));
  expect([page, path, Object.fromEntries(params)]).toEqual(["services", ["a/b?#ü"], { q: "x&y=?", on: "1" }]);
});

test("a link from the server cannot leave the dashboard", () => {
  expect(["#/logs", "javascript:0", "//other.example"].map(internalLink)).toEqual(["#/logs", undefined, undefined]);
});
