// SPDX-License-Identifier: Apache-2.0
//
// A Component is state that survives a reload, such as counters, a breaker or a key set (see Setup::component). It may
// run a background task, report its state on the admin listener, and have a switch.
#pragma once

#include <vector>

#include "platform/gateway/mechanism_state.h"
#include "skerry/async/task.h"

namespace skerry::platform::gateway {

/// Must be thread-safe.
class Component {
 public:
  virtual ~Component() = default;

  /// Starts when a listening gateway first uses the component, and is cancelled when a reload drops it or the gateway
  /// has stopped. An error is logged. Validating a configuration never calls it.
  virtual Task<> run() { co_return; }
  virtual void report(std::vector<MechanismState>& /*states*/) const {}
  /// Every component is asked. Returns false if the request is not for this one, and fails for an unknown position.
  virtual Result<bool> set_switch(const SwitchRequest& /*request*/) { return false; }
};

}  // namespace skerry::platform::gateway
