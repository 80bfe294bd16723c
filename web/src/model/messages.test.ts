// SPDX-License-Identifier: Apache-2.0
import { describe, expect, it } from "vitest";
import { describeData, indentJson, readableText } from "./messages";

describe("indentJson", () => {
  it("matches the standard indentation", () => {
    const value = { a: [1, { b: 'x",{:\\' }], empty: {}, none: [], c: null };
    expect(indentJson(JSON.stringify(value))).toBe(JSON.stringify(value, null, 2));
  });

  it("removes needless escapes", () => {
    expect(indentJson('"\\u003c\\n"')).toBe('"<\\n"');
  });

  it("keeps large integers", () => {
    expect(indentJson('{"id": 9007199254740993}')).toBe('{\n  "id": 9007199254740993\n}');
  });
});

describe("data", () => {
  it("shows bytes in pairs and leaves cut JSON as it is", () => {
    expect(readableText({ format: "binary", text: "ff0001", bytes: 3, truncated: false })).toBe("ff 00 01");
    const cut = { format: "json", text: '{"a":"b', bytes: 50_000, truncated: true } as const;
    expect(readableText(cut)).toBe('{"a":"b');
    expect(describeData(cut)).toBe("50,000 bytes of JSON; only the start is shown");
  });
});
