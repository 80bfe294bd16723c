// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/alerting_commands.h"

#include <CLI/CLI.hpp>

#include <cerrno>
#include <csignal>
#include <cstdio>

#include "cmd/skerry/ctl/conventions.h"

#include "skerry/async/runtime.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {

AlertingCommands::AlertingCommands(CLI::App& app) { add_alerts_and_silences(*app.get_subcommand("ctl")); }

void AlertingCommands::add_alerts_and_silences(CLI::App& ctl) {
  const auto add = [this](CLI::App& parent, const char* name, const char* what) {
    CLI::App* command = parent.add_subcommand(name, what);
    add_common_options(*command, arguments_);
    command->add_option("--collector", arguments_.collector,
                        "URL of the collector's query port; default: endpoints.json");
    return command;
  };
  const auto add_matchers = [this](CLI::App& command) {
    return command.add_option("MATCHER", arguments_.words, "Such as service=order, or 'severity=~critical|warning'");
  };
  alerts_ = add(ctl, "alerts", "List the firing alerts");
  add_matchers(*alerts_);
  alerts_->add_flag("--details", arguments_.details, "Show the labels, traces, logs and configuration changes");
  silences_ = add(ctl, "silences", "List, add and expire silences of alerts");
  silences_->require_subcommand(0, 1);
  CLI::App* list = add(*silences_, "list", "List the silences");
  add_matchers(*list);
  list->add_flag("--expired", arguments_.expired, "Include expired silences");
  CLI::App* create = add(*silences_, "add", "Silence the alerts that match, and print the ID of the silence");
  add_matchers(*create)->required();
  create->add_option("--duration", arguments_.duration, "How long the silence lasts")->capture_default_str();
  create->add_option("--comment", arguments_.comment, "The reason for the silence")->required();
  create->add_option("--author", arguments_.author, "Who is responsible; default: USER");
  add(*silences_, "expire", "End silences")->add_option("ID", arguments_.words, "As `list` shows it")->required();
}

std::optional<int> AlertingCommands::run() const {
  if (!alerts_->parsed() && !silences_->parsed()) return std::nullopt;
  auto* command = alerts_->parsed() ? list_alerts : list_silences;
  if (silences_->got_subcommand("add")) command = add_silence;
  if (silences_->got_subcommand("expire")) command = expire_silences;
  // A reader that has seen enough, such as `head`, is not a failure.
  std::signal(SIGPIPE, SIG_IGN);
  Runtime runtime({.workers = 1});
  const Result<std::string> output = runtime.run([&] { return command(arguments_); });
  if (output) return print_to(stdout, "{}", *output) || errno == EPIPE ? 0 : 1;
  print_to(stderr, "skerry ctl {}: {}\n", alerts_->parsed() ? "alerts" : "silences", output.error().message());
  return output.error().code() == Code::kInvalidArgument ? 2 : 1;
}

}  // namespace skerry::cmd
