// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/profile_command.h"

#include <CLI/CLI.hpp>

#include <cerrno>
#include <cmath>
#include <csignal>
#include <fstream>
#include <system_error>

#include "cmd/skerry/ctl/console_commands.h"
#include "cmd/skerry/ctl/conventions.h"
#include "cmd/skerry/ctl/text_table.h"

#include "skerry/async/runtime.h"
#include "skerry/profile/internal/profile_report.h"

namespace skerry::cmd {
namespace {

std::string profile_amount(std::int64_t value, std::string_view unit) {
  const auto number = static_cast<double>(value);
  if (unit == "nanoseconds") return fmt::format("{:.2f} s", number / 1e9);
  if (unit != "bytes") return std::to_string(value);
  return std::abs(number) < 0x1p20 ? fmt::format("{:.0f} KiB", number / 0x1p10)
                                   : fmt::format("{:.1f} MiB", number / 0x1p20);
}

std::string place_of_function(const profile::TopFunction& function) {
  const auto place = [](const auto& one) {
    return fmt::format("{}:{}", one.file.substr(one.file.rfind('/') + 1), one.line);
  };
  if (function.called_from)
    return fmt::format("from {} at {}", function.called_from->name, place(*function.called_from));
  return function.file.empty() ? "-" : place(function);
}

std::string top_functions_text(const profile::ProfileReport& report) {
  const auto amount = [&](std::int64_t value) { return profile_amount(value, report.unit); };
  std::string text;
  if (report.profiles > 0) {
    text = fmt::format("{}: {}", report.kind, amount(report.total));
    if (report.seconds > 0) text += fmt::format(" in {:.0f} s", report.seconds);
    if (report.base_total) text += fmt::format(", against {} in the base", amount(*report.base_total));
    text += "\n";
  }
  TextTable table({"SELF", report.base_total ? "CHANGE" : "SHARE", "TOTAL", "FUNCTION", "PLACE", "ROUTE"});
  for (const profile::TopFunction& function : report.top) {
    const std::int64_t change = function.self - function.base_self.value_or(0);
    const double share =
        100 * static_cast<double>(function.self) / static_cast<double>(std::max<std::int64_t>(report.total, 1));
    table.add({amount(function.self),
               report.base_total ? (change > 0 ? "+" : "") + amount(change) : fmt::format("{:.1f}%", share),
               amount(function.total), function.name, place_of_function(function),
               function.route.empty() ? "-" : function.route});
  }
  if (!table.empty()) text += table.text();
  // A note may come from a service.
  for (std::string note : report.notes) {
    std::ranges::replace_if(note, [](char c) { return c < ' ' || c > '~'; }, '?');
    text += note + "\n";
  }
  return text;
}

}  // namespace

ProfileCommand::ProfileCommand(CLI::App& app)
    : command_(app.get_subcommand("ctl")->add_subcommand(
          "profile", "List the functions of a service that use the most processor time or memory")) {
  const auto add = [this](const std::string& flag, const char* parameter, const char* help) {
    return command_->add_option(flag, parameters_[parameter], help);
  };
  add("SERVICE", "service", "The service's name")->required();
  add("KIND", "kind", "cpu (the default), heap for memory in use, or allocs for all allocations")
      ->check(CLI::IsMember({"cpu", "heap", "allocs"}));
  CLI::Option* seconds = add("--seconds", "seconds", "How long to sample now; default: 10")->type_name("N");
  add("--since", "since", "Read the stored profiles of this last period, such as 1h")->excludes(seconds);
  add("--from", "from", "Read the stored profiles from this time, in RFC 3339")->excludes(seconds);
  add("--to", "to", "Read the stored profiles up to this time")->excludes(seconds);
  add("--instance", "instance", "Only this instance; default: the first now, or all that are stored");
  CLI::Option* version = add("--release", "version", "Only instances of this version");
  add("--base-release", "base_version", "Compare stored profiles with those of this version")
      ->excludes(seconds)
      ->needs(version);
  command_->add_flag("--base-previous", compares_previous_, "Compare stored profiles with those of the period before")
      ->excludes(seconds);
  add("--route", "route", "Only this route, such as 'GET /orders/{id}'");
  command_->add_flag("--objects", objects_, "Count objects instead of bytes");
  add("--limit", "limit", "Maximum number of functions to show; default: 20")->type_name("N");
  add_dashboard_options(*command_, arguments_);
  CLI::Option* json = command_->add_flag("--json", arguments_.json, "Print JSON");
  command_->add_option("-o,--output", output_, "Write the profile to this file, for `go tool pprof`")->excludes(json);
}

std::string ProfileCommand::target() const {
  http::Query query;
  for (const auto& [name, value] : parameters_) {
    if (!value.empty()) query.add(name, value);
  }
  if (objects_) query.add("objects", "true");
  if (compares_previous_) query.add("base", "previous");
  query.add("format", output_.empty() ? "top" : "pprof");
  const bool is_stored =
      query.get("since") || query.get("from") || query.get("to") || query.get("base") || query.get("base_version");
  return (is_stored ? "/api/profiles?" : "/api/profiles/live?") + query.to_string();
}

Result<std::string> ProfileCommand::output_for(const std::string& body) const {
  if (arguments_.json) return body + "\n";
  if (!output_.empty()) {
    std::ofstream file(output_, std::ios::binary);
    if (file << body << std::flush) return fmt::format("wrote {}\n", output_);
    return fail(Error::failed_precondition("cannot write {}: {}", output_, std::generic_category().message(errno)));
  }
  const Result<profile::ProfileReport> report = parse_json<profile::ProfileReport>(body, {.bytes_max = body.size()});
  if (!report) return fail(Error::failed_precondition("the response is not a profile; check --dashboard"));
  return top_functions_text(*report);
}

std::optional<int> ProfileCommand::run() const {
  if (!command_->parsed()) return std::nullopt;
  std::signal(SIGPIPE, SIG_IGN);
  Runtime runtime({.workers = 1});
  const Result<std::string> body =
      runtime.run([this] { return platform::call_dashboard(arguments_, "GET", target()); });
  const Result<std::string> text = body ? output_for(*body) : body;
  return text ? finish_ctl("profile", {}, *text) : finish_ctl("profile", fail(text.error()), "");
}

}  // namespace skerry::cmd
