// SPDX-License-Identifier: Apache-2.0
//
// Reads SKERRY_CONFIG and SKERRY_PROFILES.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "skerry/config/internal/centre.h"

namespace skerry::config::internal {

struct CentreChoice {
  /// Null for etcd.
  std::shared_ptr<Centre> centre;
  Reader reader;
  /// What decides which documents are read. A copy on disk counts only for the same identity.
  std::string identity = {};
  /// Spring Cloud Bus: "kafka", "amqp" or empty, and its topic or exchange.
  std::string bus = {};
  std::string bus_topic = {};
};

inline bool is_other_centre(std::string_view url) { return !url.empty() && !url.starts_with("etcd:"); }

/// `url` may be empty. Does not use the network.
Result<CentreChoice> choose_centre(std::string_view url, std::string service, ReadVariable environment);

}  // namespace skerry::config::internal
