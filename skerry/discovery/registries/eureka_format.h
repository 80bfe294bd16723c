// SPDX-License-Identifier: Apache-2.0
//
// Converts between instances and the JSON of Eureka's REST API. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/discovery/registries/flat_metadata.h"

namespace skerry::discovery {

inline constexpr std::size_t kMaxEurekaReplyBytes = std::size_t{256} << 20;
inline constexpr const char* kOutOfService = "OUT_OF_SERVICE";
/// Eureka stores nothing but instances, so each setting is one of this service, with the metadata "key" and "value".
inline constexpr const char* kEurekaSettingsService = "skerry-settings";

Instance eureka_setting(const std::string& key, const std::string& value);

/// "/apps/APP", and "/apps/APP/ID" for an instance that Skerry has registered.
std::string eureka_path(const std::string& service);
std::string eureka_path(const InstanceName& name);

/// The body that registers an instance, which is persistent or drained if its status says so. Of two registrations,
/// Eureka keeps the one with the later `changed_ms`.
Result<std::string> eureka_registration(const Instance& instance, std::chrono::milliseconds renew_interval,
                                        std::int64_t changed_ms);

struct EurekaEntry {
  /// Need not be valid.
  Instance instance;
  std::string path;
  std::string status;
  /// Changes with each renewal.
  std::string renewed_at;
  std::int64_t changed_ms = 0;
  /// In a delta.
  bool is_deleted = false;
};

/// Parses the answer of /apps/APP/ID.
Result<EurekaEntry> parse_eureka_entry(std::string_view json);

struct EurekaListing {
  std::vector<EurekaEntry> entries;
  /// Of the whole registry, also in a delta.
  std::string checksum;
};

/// Parses the answer of /apps or /apps/delta.
Result<EurekaListing> parse_eureka_listing(std::string_view json);
/// Counts the statuses, as in "DOWN_1_UP_2_".
std::string eureka_checksum(const std::map<std::string, EurekaEntry>& entries);

}  // namespace skerry::discovery
