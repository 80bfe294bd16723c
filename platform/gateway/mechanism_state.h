// SPDX-License-Identifier: Apache-2.0
//
// The live state and the switches of a gateway's mechanisms, as its admin listener serves them.
#pragma once

#include <map>
#include <string>

namespace skerry::platform::gateway {

/// One entry of GET /gateway/state.
struct MechanismState {
  /// Such as "breaker".
  std::string kind;
  /// What it applies to: a route's id, a service, an instance.
  std::string name;
  /// Such as "open", and why.
  std::string state;
  std::string reason = {};
  /// The position of its switch, such as "on" or "off". Empty if it has none.
  std::string position = {};
  std::map<std::string, std::string> details = {};
};

/// The body of POST /gateway/switch.
struct SwitchRequest {
  std::string kind;
  std::string name;
  std::string position;
};

}  // namespace skerry::platform::gateway
