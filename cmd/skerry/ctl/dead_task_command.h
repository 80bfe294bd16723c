// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl dlq tasks`: lists, shows, redrives and discards the dead tasks of work queues, on Kafka or RabbitMQ.
#pragma once

#include <string>

#include "cmd/skerry/ctl/arguments.h"

#include "skerry/async/task.h"

namespace skerry::cmd {

/// Runs the command and appends to `output`, which must outlive the task.
Task<> run_dead_task_command(DeadLetterArguments arguments, std::string& output);

}  // namespace skerry::cmd
