// SPDX-License-Identifier: Apache-2.0
//
// librdkafka reads certificates and passwords once, when a client is created. This watch tells the client's owner when
// to replace it: the files have changed, and a broker has accepted what they now hold.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/kafka/record.h"

namespace skerry::kafka::internal {

/// Returns a value that changes with the credentials, or nullopt if none comes from a file. Call it before creating the
/// client.
Task<std::optional<std::size_t>> credentials_version(ConnectionOptions connection);

/// Starts a task that calls `renew` after each change from `version`, again if it fails, and ends once `closed` is set.
void watch_credentials(ConnectionOptions connection, std::optional<std::size_t> version, std::shared_ptr<Event> closed,
                       std::function<Task<>()> renew);

}  // namespace skerry::kafka::internal
