// SPDX-License-Identifier: Apache-2.0
//
// The registry keys that accompany a document; docs/reference/configuration.md describes their values. None of them is
// below kConfigRoot, so programs that list or watch documents do not see them.
#pragma once

#include <fmt/core.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/json.h"
#include "skerry/config/config_key.h"
#include "skerry/config/document.h"
#include "skerry/etcd/types.h"

namespace skerry::config::internal {

inline constexpr std::string_view kReleaseRoot = "/skerry/config-release/";

/// "public/shop/order".
inline std::string name_of(const ConfigKey& key) { return key.path().substr(kConfigRoot.size()); }

inline std::string release_key(const ConfigKey& key) { return std::string(kReleaseRoot) + name_of(key); }
inline std::string history_prefix(const ConfigKey& key) { return "/skerry/config-history/" + name_of(key) + '/'; }
inline std::string content_prefix(const ConfigKey& key) { return "/skerry/config-content/" + name_of(key) + '/'; }
inline std::string schema_prefix(const ConfigKey& key) { return "/skerry/config-schema/" + name_of(key) + '/'; }
inline std::string status_prefix(const ConfigKey& key) { return "/skerry/config-status/" + name_of(key) + '/'; }
inline std::string operator_schema_key(const ConfigKey& key) { return schema_prefix(key).append(kOperatorSchema); }

/// Numbers in keys are padded, so that the keys sort by them.
inline std::string numbered(std::string_view prefix, std::int64_t number) {
  return fmt::format("{}{:016}", prefix, number);
}
inline std::string timeline_prefix(std::int64_t time_ms) { return numbered("/skerry/config-timeline/", time_ms); }

/// Skips the values that are not a T, which a newer version or another program may have written.
template <class T>
std::vector<T> parse_records(const etcd::RangeResult& found) {
  std::vector<T> records;
  for (const etcd::KeyValue& entry : found.key_values) {
    if (Result<T> record = parse_json<T>(entry.value)) records.push_back(*std::move(record));
  }
  return records;
}

}  // namespace skerry::config::internal
