// SPDX-License-Identifier: Apache-2.0
#include "skerry/simulator/internal/entry.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <limits>

#include "platform/simulator_engine/search/search.h"
#include "platform/simulator_engine/search/story.h"
#include "skerry/async/crash_report.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/process/options.h"
#include "skerry/sim/internal/seed_range.h"

namespace skerry::sim {
BOOST_DESCRIBE_STRUCT(Report, (),
                      (broken, text, schedule, faults, trace_hash, runs, simulated_ms, reached, never_ran, remarks))
}

namespace skerry::platform::simulator {
namespace {

sim::Report report_of(const Outcome& outcome) {
  sim::Report report{.broken = outcome.broken, .remarks = {outcome.remarks.begin(), outcome.remarks.end()}};
  report.text = outcome_text(outcome, false) + limits_text(report, true);
  return report;
}
sim::Report report_of(const Error& error) { return report_of(Outcome{kValidTest, std::string(error.message())}); }

Result<> apply_command(SearchSettings& settings) {
  sim::SearchOptions& options = settings.options;
  const sim::SeedRange range = sim::seeds_to_run(options.seeds);
  settings.is_shortened = range.end - range.first < options.seeds;
  options.seeds = range.end - range.first;
  if (process_variable("SKERRY_SEED")) options.first_seed = range.first;
  const std::optional<std::string> text = process_variable(kRequestVariable);
  if (!text) return {};
  Result<Request> request = parse_json<Request>(*text);
  if (!request) return fail(std::move(request).error().annotate(kRequestVariable));
  if (request->time_ms) {
    options.time = Millis(*request->time_ms / std::max(settings.test.tests_to_run, 1));
    options.seeds = std::numeric_limits<std::uint64_t>::max();
  }
  if (request->seeds) options.seeds = static_cast<std::uint64_t>(*request->seeds);
  if (request->first_seed) options.first_seed = static_cast<std::uint64_t>(*request->first_seed);
  if (!request->replay.empty()) options.replay = request->replay;
  options.jobs = request->jobs.value_or(options.jobs);
  settings.request = *std::move(request);
  settings.shows_progress = true;
  print_to(stdout, "{} {}\n", kGreeting, settings.test.name);
  return {};
}

void stop_in_debugger(const Outcome& outcome) {
  print_to(stdout, "{}", outcome_text(outcome, false));
  if (!outcome.broken.empty()) std::raise(SIGTRAP);
}

[[noreturn]] void boot_and_search(const Blueprint& blueprint, const SearchSettings& settings,
                                  const std::function<void(const sim::Report&)>& deliver) {
  for (const char* name : kMachineVariables)
    ::unsetenv(name);  // NOLINT(concurrency-mt-unsafe): the process has one thread
  RunningSystem system(blueprint);
  Stage::Listeners& listeners = system.stage().listeners();
  std::vector<StoryLine> story;
  if (settings.request.is_debugged) {
    listeners.on_line = [](const StoryLine& line) { print_to(stdout, "{}", line_text(line)); };
    listeners.on_end = stop_in_debugger;
  } else {
    report_crashes();
    ::alarm(static_cast<unsigned>(blueprint.options.run_timeout.count()));
    listeners.on_line = [&](const StoryLine& line) {
      if (line.weight >= Weight::kTrouble) story.push_back(line);
    };
    listeners.on_end = [&](Outcome outcome) {
      outcome.story = std::move(story);
      deliver(report_of(outcome));
    };
  }
  system.boot();
  ::alarm(0);
  const Result<sim::Report> report = Search(system, settings).run();
  deliver(report ? *report : report_of(report.error()));
  std::fflush(nullptr);
  ::_exit(0);
}

}  // namespace
}  // namespace skerry::platform::simulator

namespace skerry::internal {

sim::Report search_system(const sim::SystemParts& parts, const sim::SearchOptions& options, const SimulatedTest& test) {
  using namespace platform::simulator;
  SearchSettings settings{options, test};
  if (const Result<> applied = test.follows_command ? apply_command(settings) : Result<>(); !applied)
    return report_of(applied.error());
  if (settings.options.jobs == 0) return report_of(Error::invalid_argument("a search needs at least one job"));
  if (Worker::current() != nullptr) return report_of(Error::invalid_argument("call explore() outside of any task"));
  const Result<Blueprint> blueprint = make_blueprint(parts);
  if (!blueprint) return report_of(blueprint.error());
  if (settings.request.is_debugged)
    boot_and_search(*blueprint, settings, [](const sim::Report& report) { print_to(stdout, "{}", report.text); });
  const auto process = Fork::start(false, [&](const Fork::Send& send) {
    boot_and_search(*blueprint, settings, [&](sim::Report report) {
      report.text = telemetry::bounded_text(report.text, report.text.size());
      send(to_json(report));
    });
  });
  if (!process) return report_of(process.error());
  const Fork::Ended ended = (*process)->wait();
  return parse_json<sim::Report>(ended.sent, {.bytes_max = ended.sent.size()})
      .value_or(report_of(
          platform::simulator::Outcome{kNoCrash, fmt::format("The process that starts the system {}.", ended.how)}));
}

void report_failed_expectation(const std::string& text) {
  platform::simulator::RunningSystem::current()->note_failed_expectation(text);
}

}  // namespace skerry::internal
