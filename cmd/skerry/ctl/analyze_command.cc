// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/analyze_command.h"

#include <CLI/CLI.hpp>

#include <chrono>
#include <utility>

#include "cmd/skerry/ctl/analyze_text.h"
#include "cmd/skerry/ctl/conventions.h"

#include "skerry/base/clock.h"
#include "skerry/base/json.h"
#include "skerry/http/client.h"
#include "skerry/http/response_error.h"
#include "skerry/http/uri.h"

namespace skerry::cmd {
namespace {

constexpr std::chrono::minutes kAnalysisTimeout{2};

Task<std::string> fetch_analysis(http::Headers headers, std::string url) {
  http::Client client({.headers = std::move(headers), .total_timeout = kAnalysisTimeout});
  http::Response response = co_await http::error_for_status(co_await client.get(std::move(url)));
  co_return co_await response.body.read_all(kMaxJsonBytes);
}

}  // namespace

CLI::App* add_analyze_command(CLI::App& ctl, AnalyzeArguments& arguments) {
  CLI::App* analyze = ctl.add_subcommand("analyze", "Analyze traces, releases and anomalies");
  analyze->require_subcommand(1);
  const auto add = [&](const char* name, const char* what) {
    CLI::App* command = analyze->add_subcommand(name, what);
    add_common_options(*command, arguments);
    command->add_option("--collector", arguments.collector,
                        "URL of the collector's query port; default: endpoints.json");
    command->preparse_callback([&arguments, name](std::size_t) { arguments.analysis = name; });
    return command;
  };
  const auto option = [&](CLI::App* command, const char* name, const char* parameter, const std::string& what) {
    return command->add_option(name, arguments.parameters[parameter], what);
  };
  const std::string times = ": 12:04, 10m (ago), or RFC 3339";
  CLI::App* operations = add("operations", "Show the rate, errors and duration of each operation");
  option(operations, "SERVICE", "service", "Only this service");
  for (CLI::App* command : {operations, add("graph", "Show which services call which")}) {
    option(command, "--at", "time", "The end of the window" + times + "; default: now");
    option(command, "--window", "window", "The length of the window; default: 5m");
  }
  option(add("critical-path", "Show what a trace spent its time waiting for"), "TRACE", "trace", "The trace's ID")
      ->required();
  option(add("releases", "List the versions of a service"), "SERVICE", "service", "The service")->required();
  CLI::App* compare = add("compare", "Show what differs between two releases");
  option(compare, "BASELINE", "baseline", "SERVICE or SERVICE@VERSION; alone, a service's two latest versions")
      ->required();
  option(compare, "CANDIDATE", "candidate", "SERVICE or SERVICE@VERSION");
  option(compare, "--operation", "operation", "Only traces with this operation");
  option(compare, "--since", "start", "Only spans after this time" + times);
  option(compare, "--until", "end", "Only spans before this time" + times);
  CLI::App* anomalies = add("anomalies", "Rank the metrics and log patterns that changed at some time");
  option(anomalies, "SERVICE", "service", "Only this service");
  option(anomalies, "--at", "time", "The middle of the window" + times + "; default: now");
  option(anomalies, "--window", "window", "The length of the window; default: 2m");
  option(anomalies, "--baseline", "baseline", "How much earlier time to compare with; default: 30 windows");
  option(anomalies, "--limit", "limit", "Maximum number of entries to show; default: 20");
  return analyze;
}

Task<> run_analyze_command(AnalyzeArguments arguments, std::string& output) {
  std::map<std::string, std::string>& parameters = arguments.parameters;
  if (arguments.analysis == "compare" && parameters["candidate"].empty())
    parameters["service"].swap(parameters["baseline"]);
  http::Query query;
  for (auto& [name, value] : parameters) {
    if (value.empty()) continue;
    if (name == "time" || name == "start" || name == "end") value = co_await analysis_time(value, system_now());
    query.add(name, value);
  }
  const std::string collector = co_await platform::collector_of(arguments, arguments.collector);
  Result<std::string> json =
      co_await fetch_analysis(platform::collector_headers(arguments, arguments.collector),
                              collector + "/api/analysis/" + arguments.analysis + "?" + query.to_string())
          .result();
  if (!json) co_await Error(json.error()).annotate("the collector");
  if (arguments.json) {
    output += *json + "\n";
  } else {
    output += co_await analysis_text(arguments.analysis, *json);
  }
}

}  // namespace skerry::cmd
