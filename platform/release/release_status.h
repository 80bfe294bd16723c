// SPDX-License-Identifier: Apache-2.0
//
// The releases of a service, as the dashboard's API reports them (docs/reference/dashboard-api.md) and as they are
// stored. Times are in RFC 3339 format.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "skerry/base/json.h"

namespace skerry::platform::release {

enum class ReleaseState : std::uint8_t { kOnTrial, kCurrent, kReplaced, kRolledBack };
BOOST_DESCRIBE_ENUM(ReleaseState, kOnTrial, kCurrent, kReplaced, kRolledBack)

/// A program or a folder that is kept under a number, with its settings.
struct Release {
  std::uint32_t number = 0;
  ReleaseState state = ReleaseState::kOnTrial;
  /// Its name in the folder of its number. Empty for an original that is not saved, such as an interpreter.
  std::string file = {};
  std::string sha256 = {};
  /// Whether it is the program that the project file names, saved by the first release.
  bool is_original = false;
  /// The release that it has replaced, or zero.
  std::uint32_t follows = 0;
  /// The path that it was released from.
  std::string source = {};
  std::string time = {};
  std::string actor = {};
  /// Why it was rolled back.
  std::string reason = {};
  /// Set if `file` is the listing of a folder.
  std::optional<bool> is_folder = {};
  /// The names of its variables, if it has any.
  std::optional<std::vector<std::string>> variables = {};

  /// Whether it is no more than what the project file says.
  bool is_plain() const { return is_original && !variables; }
};
BOOST_DESCRIBE_STRUCT(Release, (),
                      (number, state, file, sha256, is_original, follows, source, time, actor, reason, is_folder,
                       variables))

/// What one version has handled during a rollout: requests, events, tasks and runs of jobs.
struct Figures {
  std::uint64_t count = 0;
  std::uint64_t errors = 0;
  /// Estimated from histograms; zero if nothing was timed.
  double p50_ms = 0;
  double p95_ms = 0;
};
BOOST_DESCRIBE_STRUCT(Figures, (), (count, errors, p50_ms, p95_ms))

enum class Phase : std::uint8_t { kMigrating, kStarting, kShifting, kRollingBack, kPromoted, kRolledBack };
BOOST_DESCRIBE_ENUM(Phase, kMigrating, kStarting, kShifting, kRollingBack, kPromoted, kRolledBack)

struct RolloutNote {
  std::string time;
  std::string text = {};
};
BOOST_DESCRIBE_STRUCT(RolloutNote, (), (time, text))

/// The move from one release to another.
struct RolloutStatus {
  std::string id;
  std::uint32_t from = 0;
  std::uint32_t to = 0;
  Phase phase = Phase::kStarting;
  /// The share of the requests that `to` gets.
  std::uint32_t percent = 0;
  Figures old_version = {};
  Figures new_version = {};
  /// Why it was rolled back, and whether an operator asked for that.
  std::string reason = {};
  bool was_aborted = false;
  /// The output of the process that failed.
  std::vector<std::string> last_lines = {};
  /// Oldest first.
  std::vector<RolloutNote> notes = {};
  /// Set while it waits for `skerry ctl promote`.
  std::optional<bool> awaits_promotion = {};
  /// Why nothing shows that `to` works, although it was promoted.
  std::optional<std::string> unverified = {};
  /// Why `from` does not work after the rollback. If `to` serves in its place, that counts as promoted.
  std::optional<std::string> rollback_failure = {};

  bool has_ended() const { return phase == Phase::kPromoted || phase == Phase::kRolledBack; }
};
BOOST_DESCRIBE_STRUCT(RolloutStatus, (),
                      (id, from, to, phase, percent, old_version, new_version, reason, was_aborted, last_lines, notes,
                       awaits_promotion, unverified, rollback_failure))

struct ServiceReleases {
  std::string service;
  /// Newest first.
  std::vector<Release> releases = {};
  /// The latest one.
  std::optional<RolloutStatus> rollout = {};
  /// Set if the service runs none of them. It is not stored.
  std::optional<bool> is_unused = {};
};
BOOST_DESCRIBE_STRUCT(ServiceReleases, (), (service, releases, rollout, is_unused))

struct AllReleases {
  std::vector<ServiceReleases> services;
};
BOOST_DESCRIBE_STRUCT(AllReleases, (), (services))

}  // namespace skerry::platform::release
