// SPDX-License-Identifier: Apache-2.0
import { expect, test } from "vitest";
import { parseAddress } from "./address";
import { formatAmount, formatChange, placeOf, profilePath, profileQueryOf, profilesHash } from "./profiles";

const queryOf = (search: string) => profileQueryOf(new URLSearchParams(search));

test("the address keeps the whole query", () => {
  const query = queryOf("service=a%26b&kind=heap&objects=1&route=GET+/x/{id}&version=2&base_version=1");
  expect(profileQueryOf(parseAddress(profilesHash(query)).params)).toEqual(query);
  expect(queryOf("kind=constructor&objects=1&base_version=1")).toEqual(queryOf(""));
});

test("stored profiles are asked for with their range, and a taken one by its id", () => {
  const range = { since: "1h" };
  expect(profilePath(queryOf("service=cart&previous=1"), range)).toBe("/api/profiles?service=cart&kind=cpu&base=previous&since=1h");
  expect(profilePath(queryOf("service=cart&kind=heap&objects=1&taken=ab"), range, { format: "pprof" })).toBe(
    "/api/profiles/live?id=ab&objects=true&format=pprof",
  );
});

test("amounts have their units", () => {
  expect([1, 1023, 1536, 5 * 2 ** 30].map((bytes) => formatAmount(bytes, "bytes"))).toEqual(["1 B", "0.999 KiB", "1.5 KiB", "5 GiB"]);
  expect([formatChange(1200, 200, "count"), formatChange(0, 2048, "bytes"), formatChange(1, 1, "bytes")]).toEqual(["+1,000", "−2 KiB", "0"]);
  expect(placeOf({ name: "f", file: "shop/cart.cc", line: 31 })).toBe("cart.cc:31");
});
