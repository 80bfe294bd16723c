// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/simulate/simulate_command.h"

#include <sched.h>

#include "platform/simulator_engine/launcher.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/quantity.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/text.h"

namespace skerry::cmd {
namespace {

constexpr std::uint64_t kRandomSeeds = 1'000'000'000;
constexpr std::int64_t kLargestSeed = std::int64_t{1} << 52;
constexpr unsigned kMaxSimulationJobs = 256;

std::uint32_t usable_cores() {
  cpu_set_t cores;
  return ::sched_getaffinity(0, sizeof cores, &cores) == 0 ? static_cast<std::uint32_t>(CPU_COUNT(&cores)) : 1;
}

}  // namespace

SimulateCommand::SimulateCommand(CLI::App& app)
    : command_(app.add_subcommand("simulate", "Run a project's services through crashes and network faults")) {
  auto* program = command_->add_option("PROGRAM", program_,
                                       "A test program to run, in place of building the target system_simulation");
  command_->add_option("--preset", preset_, "The CMake preset to build with; default: debug")->excludes(program);
  auto* replay = command_->add_option("--replay", replay_, "Repeat one run, as a failure names it: TEST=SCHEDULE");
  command_
      ->add_option("--time", time_, "How long to search, for all tests together; default: 1m, unless --seeds is given")
      ->excludes(replay);
  command_->add_option("--seeds", request_.seeds, "How many seeds each test runs")
      ->check(CLI::Range(std::int64_t{1}, kLargestSeed).description(""))
      ->excludes(replay);
  command_->add_option("--first-seed", request_.first_seed, "Default: 1 with --seeds, and otherwise a random one")
      ->check(CLI::Range(std::int64_t{0}, kLargestSeed).description(""))
      ->excludes(replay);
  command_->add_option("--jobs", request_.jobs, "Runs at once; default: one for each core")
      ->check(CLI::Range(1U, kMaxSimulationJobs).description(""));
  command_->add_option("--test", tests_, "Only the tests that match this GoogleTest filter")->excludes(replay);
  command_->add_flag("--no-keep", keeps_nothing_, "Do not keep a failing schedule as a regression test");
  command_->add_flag("--verbose", request_.is_verbose,
                     "Print the whole story of a run, and every state that was reached");
  auto* gdb = command_->add_flag("--gdb", request_.is_debugged, "Repeat the run in gdb, which stops at the failure")
                  ->needs(replay);
  command_->add_flag("--dashboard", opens_dashboard_, "Show the traces and logs of the run in a dashboard")
      ->needs(replay)
      ->excludes(gdb);
}

Result<> SimulateCommand::complete_request() {
  request_.keeps_failures = !keeps_nothing_;
  if (!program_.empty()) request_.command += program_.contains(' ') ? " '" + program_ + "'" : " " + program_;
  if (command_->count("--preset") > 0) request_.command += " --preset " + preset_;
  if (!request_.jobs) request_.jobs = usable_cores();
  if (command_->count("--replay") > 0) {
    std::string_view rest = trim(replay_);
    tests_ = take_until(rest, '=');
    request_.replay = rest;
    if (!tests_.empty() && !rest.empty()) return {};
    return fail(Error::invalid_argument("--replay: expected TEST=SCHEDULE as a failure prints it, got '{}'", replay_));
  }
  if (!request_.first_seed)
    request_.first_seed = request_.seeds ? 1 : static_cast<std::int64_t>(random_below(kRandomSeeds));
  if (time_.empty() && request_.seeds) return {};
  const std::optional<std::chrono::milliseconds> time = parse_flag_duration(time_.empty() ? "1m" : time_);
  if (!time || time->count() <= 0 || *time > std::chrono::days(365))
    return fail(Error::invalid_argument("--time: expected a duration such as 30s or 8h, got '{}'", time_));
  request_.time_ms = time->count();
  return {};
}

Result<int> SimulateCommand::simulate() {
  if (Result<> completed = complete_request(); !completed) return fail(std::move(completed));
  return platform::simulator::launch_simulation({program_, preset_, tests_, request_, opens_dashboard_});
}

std::optional<int> SimulateCommand::run() {
  if (!command_->parsed()) return std::nullopt;
  const Result<int> exit_code = simulate();
  if (!exit_code) print_to(stderr, "skerry simulate: {}\n", exit_code.error().message());
  return exit_code.value_or(2);
}

}  // namespace skerry::cmd
