// SPDX-License-Identifier: Apache-2.0
import { expect, test } from "vitest";
import { matching, noteOf, toneOf, type ProjectService, type Registration } from "./project";

function service(name: string, fields: Partial<ProjectService> = {}, entry: Partial<Registration> = {}) {
  const registration = { address: "127.0.0.1:1", version: "", zone: "", tags: [], ...entry } as Registration;
  const instances = [{ name: `${name}-1`, registration }];
  return { name, managed: true, state: "ready", reason: "", instances, exits: [], ...fields } as ProjectService;
}

test("the note tells the most urgent fact", () => {
  const exits = [{ time: "", instance: "a-1", cause: "exited with code 3", last_lines: [] }];
  expect(noteOf(service("a"))).toBe("");
  expect(noteOf(service("a", { exits }))).toBe("last exit: exited with code 3");
  expect(noteOf(service("a", { exits }, { drained: true }))).toBe("a-1 is drained");
  expect(noteOf(service("a", { exits, reason: "waiting for b" }, { drained: true }))).toBe("waiting for b");
});

test("the filter needs every word, in the name, the state, the zone or a tag", () => {
  const all = [service("order", {}, { zone: "eu-1", tags: ["Blue"] }), service("user", { state: "crash_loop" })];
  const names = (filter: string) => matching(all, filter).map(({ name }) => name);
  expect(names(" ")).toEqual(["order", "user"]);
  expect(names("blue EU")).toEqual(["order"]);
  expect(names("crash loop")).toEqual(["user"]);
  expect(names("user eu-1")).toEqual([]);
});

test("a sleeping service does not look broken", () => {
  expect([toneOf("sleeping"), toneOf("failed")]).toEqual(["quiet", "bad"]);
});
