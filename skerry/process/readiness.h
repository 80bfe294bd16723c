// SPDX-License-Identifier: Apache-2.0
//
// Readiness is a set of named conditions that must all be true before a process should receive requests. /ready reports
// its state.
//
//   Readiness readiness;
//   Live<bool> registered = readiness.add("registered");
//   registered.set(true);
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/async/task.h"

namespace skerry {

/// Thread-safe.
class Readiness {
 public:
  /// Adds a condition that is false until the returned handle is set to true.
  Live<bool> add(std::string name);
  /// Adds a condition that follows an existing value.
  void add(std::string name, Live<bool> condition);

  /// Makes the process permanently unready, regardless of the conditions.
  void stop();

  struct State {
    bool ready = false;
    bool stopping = false;
    std::vector<std::pair<std::string, bool>> conditions;
    /// Returns the body of /ready, such as {"ready":false,"conditions":{"registered":false}}.
    std::string json() const;
  };
  State state() const;

  /// Calls `report` with State::ready now and whenever that may have changed, until cancelled. Includes conditions that
  /// are added later. This object must outlive the task.
  Task<> follow(std::function<void(bool ready)> report) const;

 private:
  mutable std::mutex mutex_;
  bool stopping_ = false;
  std::vector<std::pair<std::string, Live<bool>>> conditions_;
  // Set by add() and stop() to wake follow(); the value has no meaning.
  Live<bool> changed_{false};
};

}  // namespace skerry
