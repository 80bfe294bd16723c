// SPDX-License-Identifier: Apache-2.0
//
// InstanceTraits is what a process says about itself when it registers, apart from its name and address. A service
// takes it from its options and variables.
//
//   Result<discovery::InstanceTraits> traits = discovery::parse_traits({.zone = "eu-1a", .tags = "canary,arm"});
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "skerry/discovery/instance.h"

namespace skerry::discovery {

/// The limit for the version, zone, tags and metadata together, which leaves room in the entry for REST paths.
inline constexpr std::size_t kMaxTraitsBytes = 12 * 1024;

struct InstanceTraits {
  std::string version = {};
  std::string zone = {};
  std::uint32_t weight = 1;
  std::vector<std::string> tags = {};
  std::map<std::string, std::string> metadata = {};
  std::optional<HealthCheck> check = std::nullopt;
};

/// The traits as people write them. Each may be empty.
struct TraitTexts {
  std::string version = {};
  std::string zone = {};
  std::string weight = {};
  /// Separated by commas.
  std::string tags = {};
  /// NAME=VALUE separated by commas, or a JSON object.
  std::string metadata = {};
  /// "http", "http:/PATH", "tcp", "grpc", "grpc:SERVICE", "ttl", or a HealthCheck as a JSON object. That object has the
  /// keys of `services[].check`, with durations only in their _ms form: {"kind": "http", "path": "/up", "interval_ms":
  /// 1000}. A check always goes to the instance's own host.
  std::string check = {};
};

/// Fails with INVALID_ARGUMENT that names the option, such as --weight.
Result<InstanceTraits> parse_traits(const TraitTexts& texts);

}  // namespace skerry::discovery
