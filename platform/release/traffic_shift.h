// SPDX-License-Identifier: Apache-2.0
//
// Divides a service's requests between two versions by the weights in the registry, which the gateway and all other
// callers follow. The registry outlasts a crash, so whatever is changed there is written down first.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "skerry/discovery/registry.h"

namespace skerry::platform::release {

/// What undo_shift() has to put back.
struct ShiftRecord {
  bool has_changed_policy = false;
  std::optional<discovery::BalancingPolicy> policy = {};
  /// By instance id: the weight that an operator had set, or zero.
  std::map<std::string, std::uint32_t> weights = {};
};
BOOST_DESCRIBE_STRUCT(ShiftRecord, (), (has_changed_policy, policy, weights))

/// The weights of an old and of a new instance. Neither is zero, so that each version can stand in for the other.
std::pair<std::uint32_t, std::uint32_t> weights_for(std::uint32_t percent, std::size_t old_instances,
                                                    std::size_t new_instances);

class TrafficShift {
 public:
  /// Stores the record.
  using Save = std::function<Task<>(ShiftRecord)>;

  /// `own_weight` is what the instances register.
  TrafficShift(std::shared_ptr<discovery::Registry> registry, std::string service, std::uint32_t own_weight, Save save);

  /// Makes the callers follow the weights exactly. The usual policies would favour a new instance for being idle.
  Task<> begin();
  /// `is_new` has the ids of the instances that serve. Those that an operator has taken out of rotation stay out.
  Task<> set(std::uint32_t percent, std::map<std::string, bool> is_new);

 private:
  const std::shared_ptr<discovery::Registry> registry_;
  const std::string service_;
  const std::uint32_t own_weight_;
  const Save save_;
  ShiftRecord record_;
  /// The weights that operators had set at the beginning.
  std::map<std::string, std::uint32_t> overrides_;
  /// Zero for an instance that is out of rotation.
  std::map<std::string, std::uint32_t> written_;
};

/// May be repeated.
Task<> undo_shift(std::shared_ptr<discovery::Registry> registry, std::string service, ShiftRecord record);

}  // namespace skerry::platform::release
