// SPDX-License-Identifier: Apache-2.0
//
// What the `skerry ctl` commands that speak the Kafka protocol have in common.
#pragma once

#include <functional>

#include "platform/control/targets.h"
#include "skerry/async/task.h"
#include "skerry/kafka/record.h"

namespace skerry::kafka {
class Admin;
class Producer;
}  // namespace skerry::kafka

namespace skerry::platform {

/// Calls `command` with the broker and the client properties that the options select. Adds the broker's address to the
/// error if it is unreachable. Errors: those of broker_of and of `command`.
Task<> run_on_broker(CtlOptions options, std::function<Task<>(skerry::kafka::ConnectionOptions)> command);

/// Like run_on_broker, with clients whose timeouts suit a person who is waiting.
Task<> run_with_clients(CtlOptions options,
                        std::function<Task<>(skerry::kafka::Producer&, skerry::kafka::Admin&)> command);

}  // namespace skerry::platform
