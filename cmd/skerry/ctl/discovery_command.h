// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl services` and `skerry ctl instances` show and change what the registry knows about instances.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "platform/control/targets.h"
#include "skerry/discovery/instance_traits.h"

namespace skerry::cmd {

enum class DiscoveryAction : std::uint8_t {
  kListServices,
  kShowService,
  kBalance,
  kListInstances,
  kShowInstance,
  kRegister,
  kDeregister,
  kDrain,
  kUndrain,
  kWeight,
  kHeartbeat,
  kCheck,
};

/// The fields of a balancing policy that the command line sets. The others keep their values.
struct PolicyChange {
  std::optional<std::string> algorithm;
  std::optional<std::string> hash_key;
  std::optional<std::string> hash_header;
  std::optional<bool> same_zone_first;
  std::optional<std::uint32_t> slow_start_ms;
  std::optional<std::uint32_t> panic_threshold;
};
BOOST_DESCRIBE_STRUCT(PolicyChange, (),
                      (algorithm, hash_key, hash_header, same_zone_first, slow_start_ms, panic_threshold))

struct DiscoveryArguments : platform::CtlOptions {
  DiscoveryAction action = DiscoveryAction::kListServices;
  discovery::InstanceName name{.namespace_ = std::string(discovery::kDefaultNamespace)};
  std::string address;
  std::string admin_address;
  /// What `register` stores. `list` filters by the version, zone and tags; `weight` takes the weight.
  discovery::TraitTexts traits;
  std::optional<std::uint32_t> check_interval_ms;
  std::optional<std::uint32_t> check_timeout_ms;
  /// The reason for a drain, or the problem that a heartbeat reports.
  std::string reason;
  PolicyChange policy;
  bool reset = false;
  /// For `check`: the CAs of instances that are checked over TLS.
  std::string tls_ca;
};

/// Appends to `output`, which must outlive the task. kCheck prints its results itself and runs until cancelled.
Task<> run_discovery_command(DiscoveryArguments arguments, std::string& output);

}  // namespace skerry::cmd
