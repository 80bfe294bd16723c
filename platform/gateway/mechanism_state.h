// SPDX-License-Identifier: Apache-2.0
//
// The live state and the switches of a gateway's mechanisms, as its admin listener serves them.
#pragma once

#include <boost/describe/class.hpp>

#include <map>
#include <string>
#include <vector>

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
BOOST_DESCRIBE_STRUCT(MechanismState, (), (kind, name, state, reason, position, details))

struct MechanismStates {
  std::vector<MechanismState> mechanisms;
};
BOOST_DESCRIBE_STRUCT(MechanismStates, (), (mechanisms))

/// The body of POST /gateway/switch.
struct SwitchRequest {
  std::string kind;
  std::string name;
  std::string position;
};
BOOST_DESCRIBE_STRUCT(SwitchRequest, (), (kind, name, position))

}  // namespace skerry::platform::gateway
