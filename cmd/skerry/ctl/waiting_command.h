// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl outbox`, `scheduled` and `retries`: list, show, discard and send the events in a service's database.
// `outbox` also covers the tasks of work queues.
#pragma once

#include <CLI/App.hpp>

#include <string>
#include <vector>

#include "platform/control/targets.h"
#include "skerry/events/internal/waiting_events.h"

namespace skerry::cmd {

struct WaitingArguments : platform::CtlOptions {
  events::internal::WaitingPlace place = events::internal::WaitingPlace::kOutbox;
  /// "list", "show", "discard" or "send". Empty if another command was given.
  std::string action;
  std::string service;
  /// As the service's --database. Empty: its file under `data`.
  std::string database;
  events::internal::WaitingFilter filter;
  std::vector<std::string> ids;
  bool all = false;
  /// For the outbox: tasks instead of events. The ID of a task implies it.
  bool tasks = false;
};

/// `arguments` must outlive the parser.
void add_waiting_commands(CLI::App& ctl, WaitingArguments& arguments);

/// Runs the command and appends to `output`, which must outlive the task.
Task<> run_waiting_command(WaitingArguments arguments, std::string& output);

}  // namespace skerry::cmd
