// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/launcher.h"

#include <unistd.h>

#include <csignal>
#include <filesystem>

#include "platform/child/process.h"
#include "platform/hosting/endpoints_file.h"
#include "platform/hosting/this_program.h"
#include "skerry/async/blocking.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/signals.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/disk/internal/replace_file.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/http/client.h"

namespace skerry::platform::simulator {
namespace {

namespace fs = std::filesystem;

constexpr const char* kTarget = "system_simulation";
constexpr int kInterrupted = 130;
constexpr std::size_t kMaxOtlpRequestBytes = std::size_t{64} << 20;

/// Prints the lines for which `shows` returns true.
Task<ProcessExit> run_showing(ProcessOptions options, std::function<bool(std::string_view)> shows = nullptr) {
  const std::unique_ptr<Process> child = co_await Process::start(options);
  co_await child->started();
  while (const std::optional<std::string> line = co_await child->read_line()) {
    if (!shows || shows(*line)) print_to(stdout, "{}\n", *line);
  }
  co_return co_await child->wait();
}

Task<std::string> build_test(std::string preset, bool for_debugger) {
  std::error_code ignored;
  if (!fs::exists("CMakePresets.json", ignored))
    co_return Error::not_found("this folder has no CMakePresets.json; go to your project, or name the test program");
  const std::string cmake = co_await find_executable("cmake", this_environment(), ".");
  const fs::path folder = fs::path("build") / (for_debugger ? "gdb" : preset);
  if (!fs::exists(folder / "build.ninja", ignored)) {
    ProcessOptions configure{cmake, {"--preset", preset, "-B", folder}, {}};
    // With line tables alone, a breakpoint in a coroutine is never hit.
    if (for_debugger)
      configure.arguments.insert(configure.arguments.end(), {"-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_CXX_FLAGS_DEBUG=-g"});
    if (!(co_await run_showing(configure)).clean()) co_return Error::aborted("cmake --preset {} failed", preset);
  }
  const ProcessOptions build{cmake, {"--build", folder, "--target", kTarget}, {}};
  if (!(co_await run_showing(build)).clean()) {
    co_return Error::aborted(
        "{} was not built; correct the errors above, or if the target is unknown, call skerry_add_simulation() in "
        "CMakeLists.txt",
        kTarget);
  }
  co_return (folder / kTarget).string();
}

Task<> send_telemetry(fs::path folder, std::string collector) {
  http::Client client;
  disk::PosixDisk disk;
  for (const std::string& name : co_await blocking([&] { return disk.list(folder); })) {
    std::string request = co_await blocking([&] { return disk.read(folder / name, 0, kMaxOtlpRequestBytes); });
    const std::string url = fmt::format("{}/v1/{}", collector, name.substr(name.find('.') + 1));
    const http::Response response = co_await client.post(url, std::move(request), "application/x-protobuf");
    if (response.status != 200) co_await Error::unavailable("the collector answered {} to {}", response.status, name);
  }
}

Task<> show_dashboard(fs::path scratch, fs::path telemetry) {
  co_await blocking([&] { return disk::internal::replace_file(scratch / "skerry.yaml", "services: []\n"); });
  ProcessOptions options{this_program(), {"dev", scratch / "skerry.yaml", "--ports", "auto"}, {}};
  for (const auto& [name, value] : this_environment()) {
    if (name.starts_with("SKERRY_") || name.starts_with("OTEL_")) options.withheld.push_back(name);
  }
  const std::unique_ptr<Process> platform = co_await Process::start(options);
  co_await platform->started();
  std::string last;
  while (std::optional<std::string> line = co_await platform->read_line()) {
    last = *std::move(line);
    if (!last.starts_with("ready")) continue;
    const Endpoints endpoints = co_await blocking([&] { return read_endpoints(scratch / kDefaultDataDirectory); });
    co_await send_telemetry(telemetry, endpoints.otlp_http);
    print_to(stdout, "The traces and logs of this run are at {} until you press Ctrl-C.\n", endpoints.dashboard);
  }
  co_await Error::unavailable("the dashboard has ended: {}", last);
}

ProcessOptions test_process(const LaunchOptions& options) {
  return {options.program, {"--gtest_filter=" + options.tests}, {{kRequestVariable, to_json(options.request)}}};
}

Task<> build_and_test(LaunchOptions* options, fs::path scratch, int* exit_code) {
  if (options->program.empty()) options->program = co_await build_test(options->preset, options->request.is_debugged);
  if (options->request.is_debugged) {
    *exit_code = 0;
    co_return;
  }
  bool has_simulated = false;
  bool is_invalid = false;
  const ProcessExit exit = co_await run_showing(test_process(*options), [&](std::string_view line) {
    is_invalid |= line == fmt::format("Broken: {}", kValidTest);
    has_simulated |= line.contains(kGreeting);
    return !line.starts_with("Running main() from") && !line.starts_with("[----------]") &&
           !line.starts_with("Note: Google Test");
  });
  if (!has_simulated) {
    co_await Error::not_found("no test that matches '{}' has called sim::explore(); {} {}", options->tests,
                              options->program, exit.to_string());
  }
  if (is_invalid) co_await Error::invalid_argument("a test or its schedule is not valid; see above");
  if (exit.signal != 0) print_to(stderr, "{} {}\n", options->program, exit.to_string());
  *exit_code = exit.clean() ? 0 : 1;
  if (!options->opens_dashboard) co_return;
  std::error_code ignored;
  if (!fs::exists(options->request.telemetry_folder, ignored))
    co_await Error::not_found("the run has left no traces; try --gdb");
  co_await show_dashboard(scratch, options->request.telemetry_folder);
}

Task<> until_signal(SignalSet& signals) { co_await signals.next(); }

Result<int> run_until_interrupted(LaunchOptions& options) {
  SignalSet signals{SIGINT, SIGTERM, SIGHUP};
  std::optional<disk::TemporaryDirectory> scratch;
  if (options.opens_dashboard) {
    std::error_code ignored;
    if (::access(fs::temp_directory_path(ignored).c_str(), W_OK) != 0)
      return fail(
          Error::failed_precondition("the dashboard needs a temporary folder that it can write to; set TMPDIR"));
    options.request.telemetry_folder = scratch.emplace().path() / "telemetry";
  }
  int exit_code = kInterrupted;
  Runtime runtime({.workers = 1});
  Result<> ran = runtime.run([&] {
    return race(build_and_test(&options, scratch ? scratch->path() : fs::path(), &exit_code), until_signal(signals));
  });
  if (!ran) return fail(std::move(ran));
  return exit_code;
}

}  // namespace

Result<int> launch_simulation(LaunchOptions options) {
  Result<int> exit_code = run_until_interrupted(options);
  if (exit_code != 0 || !options.request.is_debugged) return exit_code;
  Result<std::string> gdb = find_executable("gdb", this_environment(), ".");
  if (!gdb) return fail(std::move(gdb));
  ProcessOptions debugger = test_process(options);
  debugger.arguments.insert(debugger.arguments.begin(), {"--quiet", "--args", options.program});
  debugger.program = *gdb;
  print_to(stdout, "Set your breakpoints, and type `run`.\n");
  return fail(replace_this_program(debugger, "gdb"));
}

}  // namespace skerry::platform::simulator
