// SPDX-License-Identifier: Apache-2.0
import { expect, it } from "vitest";
import { partsOf, reachOf, type DocumentStatus, type Follower } from "./config";

it("completes short document names like skerry ctl", () => {
  expect(partsOf(" order ")).toEqual(["public", "default", "order"]);
  expect(partsOf("shop/order")).toEqual(["public", "shop", "order"]);
  expect(partsOf("prod/shop/order")).toEqual(["prod", "shop", "order"]);
  for (const wrong of ["", "a//b", "a/b/c/d"]) expect(partsOf(wrong)).toBeNull();
});

it("tells which version an instance has", () => {
  const gray = { version: 3, instances: [], tags: [], percent: 50, rollback: { enabled: true } };
  const status: DocumentStatus = { version: 2, revision: 7, release_revision: 9, gray, instances: [] };
  const follower: Follower = {
    ...{ instance: "a-1", service: "a", tags: [], gray_version: 0, requests: 0, errors: 0 },
    ...{ version: 2, revision: 7, release_revision: 9 },
  };
  expect(reachOf(status, follower)).toBe("current");
  expect(reachOf(status, { ...follower, version: 3 })).toBe("gray");
  expect(reachOf(status, { ...follower, release_revision: 8 })).toBe("pending");
  expect(reachOf(status, { ...follower, rejected: { version: 3, reason: "no" } })).toBe("rejected");
});
