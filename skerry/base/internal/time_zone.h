// SPDX-License-Identifier: Apache-2.0
//
// A time zone's offsets from UTC, read from a TZif file (RFC 8536). The standard library of GCC 12 has no zones, and
// glibc has one for the whole process. Times are seconds since 1970.
#pragma once

#include <cstdint>
#include <filesystem>
#include <limits>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::internal {

class TimeZone {
 public:
  /// A stretch of time with one offset. `end` is not part of it.
  struct Period {
    std::int64_t begin = std::numeric_limits<std::int64_t>::min();
    std::int64_t end = std::numeric_limits<std::int64_t>::max();
    std::int64_t offset = 0;
    std::int64_t previous_offset = 0;
  };

  /// TZDIR, or else /usr/share/zoneinfo.
  static std::filesystem::path system_database();
  /// Reads a file, except for "UTC" and offsets such as "+08:00".
  static Result<TimeZone> load(std::string_view name, const std::filesystem::path& database = system_database());
  static Result<TimeZone> parse(std::string_view tzif);

  const Period& period_at(std::int64_t time) const;

 private:
  explicit TimeZone(std::int64_t offset) : periods_{{.offset = offset, .previous_offset = offset}} {}
  void add_change(std::int64_t time, std::int64_t offset);
  /// Adds the changes that a rule such as "CET-1CEST,M3.5.0,M10.5.0/3" makes after a time. False if it is malformed.
  bool add_rule(std::string_view rule, std::int64_t after);

  std::vector<Period> periods_;
};

}  // namespace skerry::internal
