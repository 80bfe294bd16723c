// SPDX-License-Identifier: Apache-2.0
//
// What `skerry ctl release --ssh` and `skerry ctl receive` tell each other. A command is a line of JSON on standard
// input, followed by the bytes of its files. So the server's shell sees none of the user's words. The answer is lines
// that begin with the prefixes below; a login script may print others.
#pragma once

#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/release/release_request.h"
#include "platform/release/release_settings.h"
#include "platform/release/release_status.h"

namespace skerry::platform::release {

/// A line of progress; a file of released folders that need not be sent; and the Reply, which comes last.
inline constexpr std::string_view kNotePrefix = "skerry-note ";
inline constexpr std::string_view kObjectPrefix = "skerry-has ";
inline constexpr std::string_view kReplyPrefix = "skerry-reply ";

enum class HostAction : std::uint8_t { kLook, kRelease, kRollback, kPromote };
BOOST_DESCRIBE_ENUM(HostAction, kLook, kRelease, kRollback, kPromote)

struct SentFile {
  std::string name;
  std::uint64_t bytes = 0;
};
BOOST_DESCRIBE_STRUCT(SentFile, (), (name, bytes))

/// Repeating a command does no harm.
struct HostCommand {
  HostAction action = HostAction::kLook;
  std::string service = {};
  std::string data = {};
  std::string actor = {};
  /// Set for all actions of a release. Its `staged` and `smoke_test` name files of the command. A folder is sent as its
  /// listing and its objects.
  std::optional<ReleaseRequest> request = {};
  bool is_folder = false;
  /// The checksum of the program or folder. Empty if only settings change.
  std::string content = {};
  SettingsChange settings = {};
  /// The host's newest release at the first look. If a later one is the wanted version and has failed, that stands.
  /// If it is another version, the release is refused.
  std::optional<std::uint32_t> after = {};
  /// A rollback leaves this release, and does nothing unless it is current or on trial.
  std::uint32_t leaves = 0;
  RollbackRequest rollback = {};
  std::vector<SentFile> files = {};
};
BOOST_DESCRIBE_STRUCT(HostCommand, (),
                      (action, service, data, actor, request, is_folder, content, settings, after, leaves, rollback,
                       files))

/// The service of a command on one host. A number is zero if there is no such release.
struct HostState {
  /// This host's name and those of all, if it is one of several.
  std::string host = {};
  std::vector<std::string> hosts = {};
  std::uint32_t newest = 0;
  std::uint32_t current = 0;
  /// Of the current release. Equal versions have the same checksum on every host; the project file's has none.
  std::string checksum = {};
  /// Its parts: the checksum of the program or folder, and that of the value of each variable.
  std::string content = {};
  std::map<std::string, std::string> variables = {};
  std::string time = {};
  bool is_recent = false;
  bool has_previous = false;
  bool runs_wanted = false;
  /// Whether the current release is the wanted version, and the one before it is not.
  bool has_brought_wanted = false;
  /// Where a rollout leads that is under way, and whether that is a rollback.
  std::uint32_t on_trial = 0;
  std::string trial_checksum = {};
  bool is_returning = false;
  bool tries_wanted = false;
  bool awaits_promotion = false;
  /// Why the wanted version was rolled back; see HostCommand::after.
  std::string failure = {};
  std::vector<Release> releases = {};
};
BOOST_DESCRIBE_STRUCT(HostState, (),
                      (host, hosts, newest, current, checksum, content, variables, time, is_recent, has_previous,
                       runs_wanted, has_brought_wanted, on_trial, trial_checksum, is_returning, tries_wanted,
                       awaits_promotion, failure, releases))

struct Reply {
  /// Afterwards. Unset if the platform does not answer.
  std::optional<HostState> state = {};
  std::string error = {};
};
BOOST_DESCRIBE_STRUCT(Reply, (), (state, error))

// These block.

/// Writes the command with these files, under their last names, to `target`.
Result<> write_host_command(HostCommand command, const std::vector<std::filesystem::path>& files,
                            const std::filesystem::path& target);
Result<HostCommand> read_host_command(std::FILE* input);
/// Reads what follows the command into the folder.
Result<> read_sent_files(const HostCommand& command, std::FILE* input, const std::filesystem::path& folder);

}  // namespace skerry::platform::release
