// SPDX-License-Identifier: Apache-2.0
//
// What `skerry ctl release` and `skerry ctl rollback` ask for.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::platform::release {

inline constexpr std::string_view kStagedPrefix = "incoming.";
inline constexpr double kDefaultRefusalIncrease = 2;
inline constexpr std::chrono::minutes kDefaultSmokeTimeout{1};

// The optional members are sent only when they are set, because an earlier skerry refuses what it does not know.

/// How much worse than the old version a new one may be.
struct Tolerances {
  /// In percentage points.
  double max_error_increase = 1;
  /// A factor, for the median and the 95th percentile.
  double max_slowdown = 2;
  /// A shorter duration is never too slow.
  std::chrono::milliseconds fast_enough{50};
  /// For 4xx, in percentage points. Unset: kDefaultRefusalIncrease, or `max_error_increase` if that is more.
  std::optional<double> max_refusal_increase = {};

  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(Tolerances, (), (max_error_increase, max_slowdown, fast_enough, max_refusal_increase))

struct ReleaseRequest {
  /// A name in the data directory, from stage_program() or stage_folder(), or empty for new settings alone. The API
  /// takes no program, path or variable, so that only someone who can write to that directory can run new code.
  std::string staged = {};
  /// For the list of releases.
  std::string source = {};
  /// Rising percentages. A step of 100 always comes last.
  std::vector<std::uint32_t> steps = {10, 50};
  std::chrono::milliseconds step_duration{30'000};
  /// How much the new version must have handled by the end of the last step.
  std::uint64_t min_requests = 0;
  bool migrates = true;
  Tolerances tolerances = {};
  /// The operations that the new version drops or changes on purpose.
  std::optional<std::vector<std::string>> ignored = {};
  /// Another staged file, which must exit with 0 once the first new instance is ready.
  std::optional<std::string> smoke_test = {};
  std::optional<std::chrono::milliseconds> smoke_timeout = {};
  /// PromQL expressions that must return a series at the end of each step.
  std::optional<std::vector<std::string>> conditions = {};
  /// Whether the old version stays until an operator promotes the new one.
  std::optional<bool> is_manual = {};
  /// From stage_settings().
  std::optional<std::string> settings = {};

  /// Whether it is a rollback on request.
  bool is_return() const { return staged.empty() && !settings; }
  bool ignores(std::string_view operation) const;
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(ReleaseRequest, (),
                      (staged, source, steps, step_duration, min_requests, migrates, tolerances, ignored, smoke_test,
                       smoke_timeout, conditions, is_manual, settings))

struct RollbackRequest {
  /// Unset: the release that the current one has replaced.
  std::optional<std::uint32_t> to = {};
};
BOOST_DESCRIBE_STRUCT(RollbackRequest, (), (to))

/// Copies the program into the data directory, and returns the name of the copy, which the caller removes. Blocks.
Result<std::string> stage_program(const std::filesystem::path& program, const std::filesystem::path& data);

}  // namespace skerry::platform::release
