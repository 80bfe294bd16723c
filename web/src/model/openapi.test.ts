// SPDX-License-Identifier: Apache-2.0
import { execFileSync } from "node:child_process";
import { describe, expect, test } from "vitest";
import { operationsOf, sampleBody, schemaRows } from "./openapi";
import { callOf, commandOf, indented } from "./trial_call";

const ref = (name: string) => ({ $ref: `#/components/schemas/${name}` });
const documentOf = (schemas: object) => ({
  paths: {
    "/books/{name}": {
      parameters: [{ name: "name", in: "path", required: true }],
      put: {
        parameters: [{ name: "q", in: "query" }, { name: "X-Key", in: "header" }],
        requestBody: { content: { "application/json": { schema: ref("Book") } } },
      },
    },
  },
  components: { schemas },
});
const library = documentOf({
  Book: {
    required: ["pages"],
    properties: {
      id: { type: "string", readOnly: true },
      pages: { type: "string", format: "int64" },
      tags: { type: "array", items: { enum: ["new", "old"] } },
      sequel: { allOf: [ref("Book")], description: "The next one." },
    },
  },
});
const operation = operationsOf(library)[0]!;

describe("an OpenAPI document", () => {
  test("gives a sample body and the rows of a recursive schema", () => {
    expect(JSON.parse(sampleBody(library, operation))).toEqual({ pages: "1", tags: ["new"], sequel: {} });
    expect(schemaRows(library, ref("Book")).rows.slice(1)).toEqual([
      { depth: 0, name: "pages", type: "string (int64)", required: true, description: "" },
      { depth: 0, name: "tags", type: "array of new | old", required: false, description: "" },
      { depth: 0, name: "sequel", type: "object", required: false, description: "The next one." },
    ]);
  });

  test("may be malformed, circular or enormous", () => {
    for (const broken of [null, [], { paths: 1 }, { paths: { "/a": 2 } }]) expect(operationsOf(broken)).toEqual([]);
    expect(operationsOf({ paths: { "/a": { get: { parameters: [3], responses: { 200: [] } } } } })).toHaveLength(1);
    const wide = (next: string) => ({ properties: Object.fromEntries([..."abcdefghij"].map((name) => [name, ref(next)])) });
    const levels = Object.fromEntries([..."012345678"].map((level) => [level, wide(`${Number(level) + 1}`)]));
    const shapes = [ref("Book"), { type: "array", items: ref("Book") }, { allOf: Array(9).fill(ref("Book")) }, wide("0")];
    for (const Book of shapes) {
      const document = documentOf({ ...levels, Book });
      expect(sampleBody(document, operationsOf(document)[0]!).length).toBeLessThan(100_000);
      expect(schemaRows(document, ref("Book")).rows.length).toBeLessThan(1000);
    }
  });
});

describe("a trial call", () => {
  const form = { method: "PUT", path: operation.path, values: ["a/b ü", "1&2", "k"], headers: "A: b: c\r\n\n", body: "" };

  test("puts each value in its place", () => {
    expect(callOf(form, operation.parameters)).toEqual({
      call: {
        method: "PUT",
        path: "/books/a%2Fb%20%C3%BC?q=1%262",
        headers: [{ name: "X-Key", value: "k" }, { name: "A", value: "b: c" }],
        body: "",
      },
      problem: "",
    });
  });

  test("says what is missing", () => {
    expect(callOf({ ...form, values: [] }, operation.parameters).problem).toBe("Enter a value for name.");
    expect(callOf({ ...form, headers: "token" }, []).problem).toContain("Name: value");
    expect(callOf({ ...form, path: "books" }, []).problem).toContain("start with /");
  });

  test("reaches curl unchanged through a shell", () => {
    const body = "@it's $HOME `x` \"\n\\";
    const call = { instance: "", method: "PUT", path: "/a?b=1&c=$d", headers: [{ name: "A", value: "b'c" }], body, grpc: false };
    const script = `curl() { printf '%s\\0' "$@"; }; ${commandOf(call, "http://127.0.0.1:1")}`;
    expect(execFileSync("sh", ["-c", script], { encoding: "utf8" }).split("\0")).toEqual(
      ["-i", "-X", "PUT", "http://127.0.0.1:1/a?b=1&c=$d", "-H", "A: b'c", "--data-raw", body, ""],
    );
  });

  test("has its response indented without a change of values", () => {
    expect(indented('{"a":[9007199254740993,"x,\\" {"],"b":{}}')).toBe(
      '{\n  "a": [\n    9007199254740993,\n    "x,\\" {"\n  ],\n  "b": {}\n}',
    );
    expect(indented("not, JSON")).toBe("not, JSON");
  });
});
