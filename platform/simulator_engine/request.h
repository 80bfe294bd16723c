// SPDX-License-Identifier: Apache-2.0
//
// What `skerry simulate` asks of a test program. It travels as JSON in a variable.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "skerry/base/json.h"

namespace skerry::platform::simulator {

inline constexpr const char* kRequestVariable = "SKERRY_SIMULATE";
/// A test prints it when it has taken the request.
inline constexpr const char* kGreeting = "Starting the simulated system of";
/// What a mistake in the test itself breaks.
inline constexpr const char* kValidTest = "the test is valid";

struct Request {
  /// For all tests together.
  std::optional<std::int64_t> time_ms = {};
  std::optional<std::int64_t> seeds = {};
  std::optional<std::int64_t> first_seed = {};
  std::optional<std::uint32_t> jobs = {};
  bool keeps_failures = false;
  bool is_verbose = false;
  /// Followed by --replay, it repeats a run of this program.
  std::string command = "skerry simulate";
  /// A schedule. The rest applies only with it.
  std::string replay = {};
  /// Runs in the test's own process, and raises SIGTRAP at the failure.
  bool is_debugged = false;
  /// Gets the spans and log records as OTLP requests, in files that end with .traces and .logs.
  std::string telemetry_folder = {};
};
BOOST_DESCRIBE_STRUCT(Request, (),
                      (time_ms, seeds, first_seed, jobs, keeps_failures, is_verbose, command, replay, is_debugged,
                       telemetry_folder))

}  // namespace skerry::platform::simulator
