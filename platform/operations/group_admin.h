// SPDX-License-Identifier: Apache-2.0
//
// What `skerry ctl group` and the dashboard do with a consumer group. The clients must outlive the tasks.
#pragma once

#include <cstdint>
#include <string>

#include "skerry/events/internal/group_pause.h"

namespace skerry::platform {

/// Like events::internal::write_pause, but fails with FAILED_PRECONDITION for the workers of a queue.
Task<std::int64_t> request_pause(skerry::kafka::Producer& producer, skerry::kafka::Admin& admin, std::string group,
                                 bool paused);

/// Waits until a member has confirmed the request. Returns false if the group has no member, and fails with
/// FAILED_PRECONDITION if its members do not react.
Task<bool> await_pause(skerry::kafka::Admin& admin, std::string group, std::int64_t request);

}  // namespace skerry::platform
