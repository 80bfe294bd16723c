// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's API for events, work queues, sagas, configuration and the gateway. It shares its logic and its JSON
// with `skerry ctl`, and reaches each part only over the network, when a request needs it.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "platform/dashboard/dashboard_options.h"

namespace skerry::platform {

struct ProjectFile;

/// Returns the consumer groups whose service may be scaled to zero, so that having no member is normal for them.
std::set<std::string> groups_scaled_to_zero(const ProjectFile& project);

/// Adds a group to `options.groups` for each part that the options name. While `has_topics` returns false, looking for
/// problems opens no connection to the broker, which saves its memory.
void add_operation_groups(dashboard::DashboardOptions& options, const std::set<std::string>& scaled_to_zero,
                          const std::string& admin_token = {}, const std::string& service_token = {},
                          const std::function<bool()>& has_topics = nullptr);

}  // namespace skerry::platform
