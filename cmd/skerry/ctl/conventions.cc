// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/conventions.h"

#include <cerrno>
#include <cstdio>

#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {

void add_data_option(CLI::App& command, platform::CtlOptions& options) {
  command.add_option("--data", options.data, "Data directory of `skerry dev`, which holds endpoints.json")
      ->capture_default_str();
}

void add_common_options(CLI::App& command, platform::CtlOptions& options) {
  add_data_option(command, options);
  command.add_flag("--json", options.json, "Print JSON");
}

int finish_ctl(std::string_view command, const Result<>& outcome, const std::string& output) {
  // A reader that has seen enough, such as `head`, is not a failure.
  const bool printed = print_to(stdout, "{}", output) || errno == EPIPE;
  if (!printed) print_to(stderr, "skerry ctl {}: cannot write to standard output\n", command);
  if (outcome) return printed ? 0 : 1;
  print_to(stderr, "skerry ctl {}: {}\n", command, outcome.error().message());
  return outcome.error().code() == Code::kInvalidArgument ? 2 : 1;
}

}  // namespace skerry::cmd
