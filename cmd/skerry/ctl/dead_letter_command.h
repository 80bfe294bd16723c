// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl dlq`. Uses only the Kafka protocol, so it works with the embedded broker and with any other.
#pragma once

#include <string>

#include "cmd/skerry/ctl/arguments.h"

#include "skerry/async/task.h"

namespace skerry::cmd {

/// Runs the command and appends to `output` incrementally, so work done before a failure is still reported. Errors:
/// those of broker_of, kafka::Admin and events::DeadLetters; NOT_FOUND if an id is given but the topic and group have
/// no queue. `output` must outlive the task.
Task<> run_dead_letter_command(DeadLetterArguments arguments, std::string& output);

}  // namespace skerry::cmd
