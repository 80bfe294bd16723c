// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl outbox`: lists the unsent events in a service's database, and discards those that Kafka never accepts.
#pragma once

#include <CLI/App.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "cmd/skerry/ctl/targets.h"

#include "platform/operations/listing.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

struct OutboxArguments : CtlOptions {
  std::string service;
  /// As the service's --database. Empty: its file under `data`.
  std::string database;
  std::size_t limit = platform::kDefaultListed;
  /// The events to discard. Empty: list.
  std::vector<std::int64_t> ids;
};

/// `arguments` must outlive the parser.
CLI::App* add_outbox_command(CLI::App& ctl, OutboxArguments& arguments);

/// Runs the command and appends to `output`, which must outlive the task.
Task<> run_outbox_command(OutboxArguments arguments, std::string& output);

}  // namespace skerry::cmd
