// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/ctl_command.h"

#include <csignal>
#include <cstdio>

#include "cmd/skerry/ctl/config_command.h"
#include "cmd/skerry/ctl/conventions.h"
#include "cmd/skerry/ctl/dead_letter_command.h"
#include "cmd/skerry/ctl/dead_task_command.h"
#include "cmd/skerry/ctl/saga_command.h"

#include "skerry/async/runtime.h"
#include "skerry/base/check.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {

int run_ctl(const CtlArguments& arguments) {
  // The reader of the output may close the pipe early.
  std::signal(SIGPIPE, SIG_IGN);
  Runtime runtime({.workers = 1});
  std::string output;
  if (const auto analyze = arguments.analyze()) {
    const Result<> outcome = runtime.run([&] { return run_analyze_command(*analyze, output); });
    return finish_ctl("analyze", outcome, output);
  }
  if (const auto gateway = arguments.gateway()) {
    const Result<> outcome = runtime.run([&] { return run_gateway_command(*gateway, output); });
    return finish_ctl("gateway", outcome, output);
  }
  if (const auto logs = arguments.logs()) {
    return finish_ctl("logs", runtime.run([&] { return run_logs_command(*logs); }), output);
  }
  if (const auto query = arguments.query()) {
    const Result<> outcome = runtime.run([&] { return run_query_command(*query, output); });
    return finish_ctl("query", outcome, output);
  }
  if (const auto deletion = arguments.delete_series()) {
    const Result<> outcome = runtime.run([&] { return run_delete_series_command(*deletion, output); });
    return finish_ctl("delete-series", outcome, output);
  }
  if (const auto dead_letters = arguments.dead_letters()) {
    const auto command = dead_letters->tasks ? run_dead_task_command : run_dead_letter_command;
    const Result<> outcome = runtime.run([&] { return command(*dead_letters, output); });
    return finish_ctl("dlq", outcome, output);
  }
  if (const auto waiting = arguments.waiting()) {
    const Result<> outcome = runtime.run([&] { return run_waiting_command(*waiting, output); });
    return finish_ctl(place_name(waiting->place), outcome, output);
  }
  if (const auto group = arguments.group()) {
    const Result<> outcome = runtime.run([&] { return run_group_command(*group, output); });
    return finish_ctl("group", outcome, output);
  }
  if (const auto behind = arguments.catch_up()) {
    const Result<> outcome = runtime.run([&] { return run_catch_up_command(*behind, output); });
    return finish_ctl("catch-up", outcome, output);
  }
  if (const auto replay = arguments.replay()) {
    const Result<> outcome = runtime.run([&] { return run_replay_command(*replay, output); });
    return finish_ctl("replay", outcome, output);
  }
  if (const auto schemas = arguments.schemas()) {
    const Result<> outcome = runtime.run([&] { return run_schemas_command(*schemas, output); });
    return finish_ctl("schemas", outcome, output);
  }
  if (const auto config = arguments.config()) {
    const Result<> outcome = runtime.run([&] { return run_config_command(*config, output); });
    return finish_ctl("config", outcome, output);
  }
  if (const auto discovery = arguments.services_or_instances()) {
    const Result<> outcome = runtime.run([&] { return run_discovery_command(*discovery, output); });
    return finish_ctl(discovery->action <= DiscoveryAction::kBalance ? "services" : "instances", outcome, output);
  }
  if (const auto keys = arguments.keys()) {
    const Result<> outcome = runtime.run([&] { return run_keys_command(*keys, output); });
    return finish_ctl("keys", outcome, output);
  }
  if (const auto jobs = arguments.jobs()) {
    const Result<> outcome = runtime.run([&] { return run_jobs_command(*jobs, output); });
    return finish_ctl("jobs", outcome, output);
  }
  const auto sagas = arguments.sagas();
  SKERRY_CHECK(sagas.has_value(), "run_ctl requires a parsed ctl subcommand");
  const Result<> outcome = runtime.run([&] { return run_saga_command(*sagas, output); });
  return finish_ctl("saga", outcome, output);
}

}  // namespace skerry::cmd
