// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/console_commands.h"

#include <CLI/CLI.hpp>

#include <csignal>

#include "cmd/skerry/ctl/conventions.h"
#include "cmd/skerry/ctl/status_text.h"

#include "platform/dashboard/overview_report.h"
#include "platform/mcp/mcp_tools.h"
#include "skerry/async/runtime.h"
#include "skerry/http/uri.h"

namespace skerry::cmd {
namespace {

constexpr std::size_t kMaxListedChanges = 10'000;
constexpr int kHasProblems = 3;

}  // namespace

void add_dashboard_options(CLI::App& command, platform::DashboardArguments& arguments) {
  add_data_option(command, arguments);
  command.add_option("--dashboard", arguments.dashboard,
                     "URL of the dashboard; default: SKERRY_DASHBOARD, then endpoints.json");
}

ConsoleCommands::ConsoleCommands(CLI::App& app) {
  CLI::App& ctl = *app.get_subcommand("ctl");
  add(ctl, "status", "Say whether the system is healthy, and list its problems, worst first")
      ->add_flag("--check", check_, "Exit with 3 if there is a problem");
  add(ctl, "search", "Find a trace, order, saga or event by its ID, or a service by its name")
      ->add_option("TEXT", word_, "An ID or a name")
      ->required();
  add(ctl, "changes", "List who changed what through the dashboard's API, newest first")
      ->add_option("--limit", limit_, "Maximum number of entries to show")
      ->check(CLI::Range(std::size_t{1}, kMaxListedChanges))
      ->capture_default_str();
  CLI::App* timeline = with_period(
      add(ctl, "timeline", "List releases, restarts, crashes and other changes, however they were made"), "24h");
  timeline->add_option("SERVICE", word_, "Only what concerns this service");
  timeline->add_option("--limit", limit_, "Maximum number of entries to show")
      ->check(CLI::Range(std::size_t{1}, kMaxListedChanges))
      ->capture_default_str();
  CLI::App* top = add(ctl, "top", "Show the processor use, memory and database pool of each instance");
  top->add_option("SERVICE", word_, "Only this service");
  top->add_option("--at", to_, "An earlier time, in RFC 3339");
  with_period(add(ctl, "objectives", "Show how much of each objective's error budget is left"), "30d");
  add(ctl, "get", "Print the data of any dashboard page as JSON")
      ->add_option("PATH", word_, "A path of the dashboard's API, such as /api/map or 'logs?level=error'")
      ->required();
}

CLI::App* ConsoleCommands::add(CLI::App& parent, const char* name, const char* what) {
  CLI::App* command = parent.add_subcommand(name, what);
  add_dashboard_options(*command, arguments_);
  command->add_flag("--json", arguments_.json, "Print JSON");
  command->preparse_callback([this, name](std::size_t) { command_ = name; });
  return command;
}

CLI::App* ConsoleCommands::with_period(CLI::App* command, const char* usual) {
  command->add_option("--since", since_, fmt::format("How far to look back; default: {}", usual));
  command->add_option("--from", from_, "The start of the period instead, in RFC 3339");
  command->add_option("--to", to_, "The end of the period, in RFC 3339; default: now");
  return command;
}

Task<std::string> ConsoleCommands::read_response() const {
  std::string target = "/api/overview";
  if (command_ == "search") target = "/api/search?q=" + http::percent_encode(word_);
  if (command_ == "changes") target = fmt::format("/api/changes?limit={}", limit_);
  const std::string period =
      fmt::format("since={}&from={}&to={}&service={}", http::percent_encode(since_), http::percent_encode(from_),
                  http::percent_encode(to_), http::percent_encode(word_));
  if (command_ == "timeline") target = fmt::format("/api/timeline?{}&limit={}", period, limit_);
  if (command_ == "top") target = "/api/performance/resources?" + period;
  if (command_ == "objectives") target = "/api/objectives?" + period;
  if (command_ == "get") target = platform::api_target_of(word_);
  return platform::call_dashboard(arguments_, "GET", std::move(target));
}

Result<std::string> ConsoleCommands::text_of(const std::string& json) const {
  if (arguments_.json || command_ == "get") return json + "\n";
  const Result<platform::DashboardTarget> dashboard = platform::dashboard_of(arguments_, arguments_.dashboard);
  if (!dashboard) return fail(dashboard.error());
  Result<std::string> text = command_ == "status"       ? overview_text(json, dashboard->url)
                             : command_ == "search"     ? search_text(json, dashboard->url)
                             : command_ == "timeline"   ? timeline_text(json)
                             : command_ == "top"        ? resources_text(json)
                             : command_ == "objectives" ? objectives_text(json)
                                                        : changes_text(json);
  if (text) return text;
  return fail(Error::failed_precondition("{} does not serve the dashboard's API; check --dashboard", dashboard->url));
}

std::optional<int> ConsoleCommands::run() const {
  if (command_.empty()) return std::nullopt;
  // A reader that has seen enough, such as `head`, is not a failure.
  std::signal(SIGPIPE, SIG_IGN);
  Runtime runtime({.workers = 1});
  const Result<std::string> json = runtime.run([this] { return read_response(); });
  const Result<std::string> text = json ? text_of(*json) : json;
  if (!text) return finish_ctl(command_, fail(text.error()), "");
  if (const int code = finish_ctl(command_, {}, *text); code != 0 || !check_) return code;
  const Result<platform::dashboard::Overview> overview = parse_json<platform::dashboard::Overview>(*json);
  return overview && overview->problems.empty() ? 0 : kHasProblems;
}

}  // namespace skerry::cmd
