// SPDX-License-Identifier: Apache-2.0
//
// The value types of skerry/base/model.h and skerry/sql/types.h; include one of those. They are in skerry::sql because
// programs declare operators for them there, which argument-dependent lookup has to find.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "skerry/base/internal/decimal.h"
#include "skerry/base/internal/type_mapping.h"

namespace skerry::sql {

/// For timestamptz, timestamp (taken as UTC) and date columns. SQLite sorts the years 0 to 9999. min() and max() are
/// -infinity and infinity. Every other time point of the system clock works too, and is rounded down.
using Timestamp = std::chrono::sys_time<std::chrono::microseconds>;

/// Binary data, as opposed to text.
struct Blob {
  std::string bytes;
  friend bool operator==(const Blob&, const Blob&) = default;
};

struct Uuid {
  std::array<std::uint8_t, 16> bytes = {};

  /// Returns a version 4 UUID. Like the IDs of skerry/base/ids.h, it is not suitable as a secret.
  static Uuid random();
  /// Returns a version 7 UUID, which sorts by the time of its creation, to the microsecond. Not a secret either.
  static Uuid v7();
  /// Parses the form with four hyphens, in either case. Fails with INVALID_ARGUMENT.
  static Result<Uuid> parse(std::string_view text);
  std::string to_string() const;
  friend auto operator<=>(const Uuid&, const Uuid&) = default;
};

}  // namespace skerry::sql

namespace skerry::internal {

template <>
struct StandardMapping<sql::Blob> {
  static constexpr std::string_view kFormat = "byte";
  static std::string encode(const sql::Blob& blob);
  static Result<sql::Blob> decode(std::string_view text);
};

template <>
struct StandardMapping<sql::Uuid> {
  static constexpr std::string_view kFormat = "uuid";
  static std::string encode(const sql::Uuid& id) { return id.to_string(); }
  static Result<sql::Uuid> decode(std::string_view text);
};

inline std::size_t hash_of(const sql::Blob& blob) { return std::hash<std::string>()(blob.bytes); }
std::size_t hash_of(const sql::Uuid& id);

}  // namespace skerry::internal
