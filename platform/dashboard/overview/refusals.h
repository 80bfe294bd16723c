// SPDX-License-Identifier: Apache-2.0
//
// A 4xx status is usually the caller's fault. It is a problem when the gateway refuses what used to succeed, as after a
// typo in a route or with a wrong key for tokens. A scanner only adds refusals, and takes no successes away.
#pragma once

#include <optional>
#include <vector>

#include "platform/dashboard/api_group.h"
#include "platform/dashboard/overview/metric_query.h"

namespace skerry::platform::dashboard {

/// The requests of one minute.
struct AnsweredRequests {
  double served = 0;
  double refused = 0;
};

/// Picks minutes that do not overlap from those that end every 15 s. The first of a series cover less than a minute, so
/// it begins with a whole one, or with the longest that refusals have not reached. Pure.
std::vector<AnsweredRequests> whole_minutes(const std::vector<AnsweredRequests>& overlapping);

/// Returns how many were served in a usual minute, if refusals have now taken their place. `earlier` is oldest first.
/// Pure.
std::optional<double> served_before_refusals(AnsweredRequests now, const std::vector<AnsweredRequests>& earlier);

Task<std::optional<Problem>> find_refusals(QueryProxy* query);

}  // namespace skerry::platform::dashboard
