// SPDX-License-Identifier: Apache-2.0
//
// The last version of the project whose services worked. `skerry run` keeps it in the data directory,
// starts from it when the project cannot start, and returns to it when a change has taken a service down. The
// secrets of its `env_file`s are kept only in memory, so a start reads them from those files.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "platform/supervisor/supervisor.h"

namespace skerry::platform {

/// A version is good once the services that it has changed have worked for this long.
inline constexpr std::chrono::seconds kTimeToProveVersion{10};

/// Returns `current` if that can start, or if no other version can. Otherwise returns the last good version, with the
/// reason in `stands_in_because`. Call it outside a task.
Result<DevSettings> or_last_good(Result<DevSettings> current, const DevOptions& options, const Environment& inherited);

/// Whether both have the same routes, guards, policies and open ports. If not, going back could let a caller in.
bool has_same_access(const ProjectFile& one, const ProjectFile& other);

/// Equal for two settings if they come from the same texts and variables. Holds secrets. Blocks.
Result<std::string> version_text_of(const DevSettings& settings);

/// Use only on the supervisor's worker. Its calls must not overlap.
class LastGood {
 public:
  explicit LastGood(Supervisor& supervisor) : supervisor_(supervisor) {}

  /// Takes note of a newly applied version. One that changes the access replaces the kept one, good or not.
  Task<> follow();
  /// Keeps the applied version once it has proved good. If it has taken a service down instead, returns how.
  Task<std::optional<std::string>> look();
  /// The kept version, to stand in for this `reason`. NOT_FOUND if there is none.
  Task<DevSettings> settings(std::string reason) const;
  bool exists() const { return !kept_.empty(); }

 private:
  std::optional<std::string> find_outage() const;

  Supervisor& supervisor_;
  /// The text of the kept version, the same without its secrets, and the services that worked in it.
  std::string kept_;
  std::string stored_;
  std::set<std::string> working_;
  /// The applied version, its text, and the services that run differently than in the kept one.
  std::shared_ptr<const DevSettings> applied_;
  std::string applied_text_;
  std::set<std::string> changed_;
  std::chrono::steady_clock::time_point well_since_;
};

}  // namespace skerry::platform
