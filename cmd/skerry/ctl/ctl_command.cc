// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/ctl_command.h"

#include <cerrno>
#include <csignal>
#include <cstdio>

#include "cmd/skerry/ctl/config_command.h"
#include "cmd/skerry/ctl/dead_letter_command.h"
#include "cmd/skerry/ctl/saga_command.h"

#include "skerry/async/runtime.h"
#include "skerry/base/check.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {
namespace {

int finish(std::string_view command, const Result<>& outcome, const std::string& output) {
  // A reader that has seen enough, such as `head`, is not a failure.
  const bool printed = print_to(stdout, "{}", output) || errno == EPIPE;
  if (!printed) print_to(stderr, "skerry ctl {}: cannot write to standard output\n", command);
  if (outcome) return printed ? 0 : 1;
  print_to(stderr, "skerry ctl {}: {}\n", command, outcome.error().message());
  return outcome.error().code() == Code::kInvalidArgument ? 2 : 1;
}

}  // namespace

int run_ctl(const CtlArguments& arguments) {
  // The reader of the output may close the pipe early.
  std::signal(SIGPIPE, SIG_IGN);
  Runtime runtime({.workers = 1});
  std::string output;
  if (const auto analyze = arguments.analyze()) {
    const Result<> outcome = runtime.run([&] { return run_analyze_command(*analyze, output); });
    return finish("analyze", outcome, output);
  }
  if (const auto gateway = arguments.gateway()) {
    const Result<> outcome = runtime.run([&] { return run_gateway_command(*gateway, output); });
    return finish("gateway", outcome, output);
  }
  if (const auto logs = arguments.logs()) {
    return finish("logs", runtime.run([&] { return run_logs_command(*logs); }), output);
  }
  if (const auto query = arguments.query()) {
    const Result<> outcome = runtime.run([&] { return run_query_command(*query, output); });
    return finish("query", outcome, output);
  }
  if (const auto dead_letters = arguments.dead_letters()) {
    const Result<> outcome = runtime.run([&] { return run_dead_letter_command(*dead_letters, output); });
    return finish("dlq", outcome, output);
  }
  if (const auto replay = arguments.replay()) {
    const Result<> outcome = runtime.run([&] { return run_replay_command(*replay, output); });
    return finish("replay", outcome, output);
  }
  if (const auto schemas = arguments.schemas()) {
    const Result<> outcome = runtime.run([&] { return run_schemas_command(*schemas, output); });
    return finish("schemas", outcome, output);
  }
  if (const auto config = arguments.config()) {
    const Result<> outcome = runtime.run([&] { return run_config_command(*config, output); });
    return finish("config", outcome, output);
  }
  if (const auto discovery = arguments.services_or_instances()) {
    const Result<> outcome = runtime.run([&] { return run_discovery_command(*discovery, output); });
    return finish(discovery->action <= DiscoveryAction::kBalance ? "services" : "instances", outcome, output);
  }
  if (const auto keys = arguments.keys()) {
    const Result<> outcome = runtime.run([&] { return run_keys_command(*keys, output); });
    return finish("keys", outcome, output);
  }
  const auto sagas = arguments.sagas();
  SKERRY_CHECK(sagas.has_value(), "run_ctl requires a parsed ctl subcommand");
  const Result<> outcome = runtime.run([&] { return run_saga_command(*sagas, output); });
  return finish("saga", outcome, output);
}

}  // namespace skerry::cmd
