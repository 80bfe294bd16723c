// SPDX-License-Identifier: Apache-2.0
//
// Removes the faults and the users that a failure does not need. Pure.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "platform/simulator_engine/faults/schedule.h"

namespace skerry::platform::simulator {

/// For each fault at a moment, by place_of(): the user behind each occurrence of that moment, or -1.
using Passages = std::map<std::string, std::vector<int>>;
inline std::string place_of(const Fault& fault) { return fault.service + ":" + fault.moment; }

struct Failing {
  Schedule schedule;
  Passages passages = {};
};

/// Returns the first of the schedules that fails in the same way, if any.
using FirstFailing = std::function<std::optional<Failing>(const std::vector<Schedule>&)>;

Failing shrink_faults(Failing failing, const FirstFailing& first_failing);
/// `users` is the number of all. Each fault stays with the user whom it struck.
Failing shrink_users(Failing failing, int users, const FirstFailing& first_failing);

}  // namespace skerry::platform::simulator
