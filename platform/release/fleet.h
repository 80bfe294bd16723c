// SPDX-License-Identifier: Apache-2.0
//
// Fleet releases a service on several servers in turn, and returns all to the old version if one fails. It keeps no
// state of its own: it asks each host what it runs, so the same command finishes an interrupted one.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/release/ssh_host.h"

namespace skerry::platform::release {

struct FleetHost {
  std::string ssh;
  /// For people.
  std::string state;
  std::optional<HostState> details;
};
BOOST_DESCRIBE_STRUCT(FleetHost, (), (ssh, state, details))

class Fleet {
 public:
  /// `command` has the service, the data directory and the actor.
  Fleet(const SshOptions& options, HostCommand command, const Say& say);
  ~Fleet();
  Fleet(const Fleet&) = delete;
  Fleet& operator=(const Fleet&) = delete;

  // Call one of these, once.

  /// The paths may be empty.
  Task<> release(ReleaseRequest request, std::filesystem::path program, std::filesystem::path smoke_test,
                 SettingsChange settings);
  /// Takes back the version that is on trial, or else the newest, on the hosts that have it.
  Task<> roll_back(RollbackRequest request);
  Task<> promote();
  /// Only asks what each host runs.
  Task<> look();

  /// As last heard. Empty if no host was asked.
  std::vector<FleetHost> states() const;
  /// What is amiss although the command has succeeded.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  Result<> pack(const std::filesystem::path& program, const std::filesystem::path& smoke_test);
  Task<> look_at_all();
  /// Fails if the hosts would run different versions afterwards.
  Result<> check_same_outcome() const;
  Task<> confirm_release();
  Task<> look_at(SshHost* host);
  Task<> release_on(SshHost* host, bool is_canary);
  Task<> return_others(const SshHost* failed);
  Task<> leave(SshHost* host, std::uint32_t release);
  Task<> send(SshHost* host, HostCommand command, std::vector<std::filesystem::path> files = {});
  std::string state_of(const SshHost& host) const;
  void warn_of_differences();

  const std::filesystem::path scratch_;
  const Say say_;
  HostCommand command_;
  std::vector<SshHost> hosts_;
  /// What every host gets, and the objects of a folder.
  std::vector<std::filesystem::path> files_;
  std::vector<std::filesystem::path> objects_;
  /// By host, the latest error.
  std::map<std::string, std::string> errors_;
  std::vector<std::string> warnings_;
  bool has_asked_ = false;
};

}  // namespace skerry::platform::release
