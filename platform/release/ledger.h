// SPDX-License-Identifier: Apache-2.0
//
// A service's releases on disk: DATA/releases/SERVICE/NUMBER/PROGRAM, and releases.json, whose replacement makes each
// change take effect. A folder that the file does not list is left over from a crash. For a released folder,
// see stored_folder.h.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/release/release_status.h"
#include "platform/release/traffic_shift.h"
#include "platform/supervisor/launch_plan.h"

namespace skerry::platform::release {

/// Of the releases that were replaced, and of those that were rolled back, so many each are kept.
inline constexpr std::size_t kKeptReleases = 5;

/// The content of releases.json.
struct Ledger {
  /// Becomes 2 with the first folder or setting, which an earlier skerry must refuse rather than ignore.
  std::uint32_t format = 1;
  ServiceReleases status = {};
  /// See ProgramVersion::replaces.
  std::string replaces = {};
  /// The checksum of the project file's program when the latest rollout began.
  std::string own_sha256 = {};
  /// Set while the registry may hold weights of a rollout.
  std::optional<ShiftRecord> shift = {};
  /// The variables of the releases as written, by number. They are not in `status`, which the API shows.
  std::optional<std::map<std::string, Environment>> variables = {};

  Environment variables_of(std::uint32_t number) const;
  /// Makes it the newest release.
  void add(Release release, const Environment& settings);
  /// Null if there is none.
  Release* find(std::uint32_t number);
  const Release* current() const;
  /// The release that the current one has replaced.
  const Release* previous() const;
  bool has_content(std::string_view sha256) const;
  std::uint32_t next_number() const { return status.releases.empty() ? 1 : status.releases.front().number + 1; }
  /// Ends the rollout: it has succeeded if the reason is empty. Forgets the releases that are no longer kept.
  void conclude(const std::string& reason);
};
BOOST_DESCRIBE_STRUCT(Ledger, (), (format, status, replaces, own_sha256, shift, variables))

/// The file that the project names. The checksum is empty if it cannot be read.
struct OwnProgram {
  std::string path;
  std::string sha256;
};

/// What the supervisor is to run for this release.
ProgramVersion version_of(const std::filesystem::path& data, const Ledger& ledger, const Release& release,
                          const OwnProgram& own);

/// The program that a service's releases replace, under another path than the ledger knows.
struct MovedProgram {
  std::string service;
  /// Its releasable_program().
  std::string name;
  OwnProgram own;
};

struct ProgramChanges {
  std::vector<MovedProgram> moved;
  /// A sentence for each current release that would not run.
  std::vector<std::string> dropped;
};

// The functions below block.

/// Compares the project's programs with the ledgers. Leaves out what is missing or damaged, which fails a start anyway.
ProgramChanges compare_programs(const DevSettings& settings);

/// The releases that may have migrated the database, oldest first.
struct ReleasePlans {
  /// Those before the current one that were rolled back.
  std::vector<LaunchPlan> earlier = {};
  /// What `skerry run` would carry out, and then each later release.
  std::vector<LaunchPlan> from_current = {};
};
Result<ReleasePlans> plans_of_releases(const std::filesystem::path& data, const LaunchPlan& plan);

/// INVALID_ARGUMENT if this machine cannot run the file.
Result<> check_runs_here(const std::filesystem::path& program);

/// DATA/releases/SERVICE
std::filesystem::path home_of(const std::filesystem::path& data, const std::string& service);
std::filesystem::path stored_program(const std::filesystem::path& data, const std::string& service,
                                     const Release& release);
/// Copies the program into the folder of `release.number`, and fills in the checksum. INVALID_ARGUMENT if this machine
/// cannot run it. With `release.is_folder`, `program` is what store_folder() takes.
Result<> store_program(const std::filesystem::path& data, const std::string& service,
                       const std::filesystem::path& program, Release& release);
/// Makes the program's folder read-only, unless the program has already written there.
Result<> protect_program(const std::filesystem::path& program);
/// The folders of the service's releases in which a program has left files.
std::vector<std::string> folders_with_data(const std::filesystem::path& data, const std::string& service);
/// The same for released folders: one such file of each. It reads them all.
std::vector<std::string> files_written_in_folders(const std::filesystem::path& data, const std::string& service);
/// Also removes the releases that it does not list, except where a program has left files.
Result<> write_ledger(const std::filesystem::path& data, const Ledger& ledger);
void remove_unlisted_programs(const std::filesystem::path& data, const Ledger& ledger);
/// Of all services. Fails for a damaged one, because the service would otherwise fall back to an old program.
Result<std::vector<Ledger>> read_ledgers(const std::filesystem::path& data);

}  // namespace skerry::platform::release
