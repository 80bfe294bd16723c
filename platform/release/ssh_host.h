// SPDX-License-Identifier: Apache-2.0
//
// SshHost gives commands to one server through the system's ssh, and remembers what it last heard.
#pragma once

#include <filesystem>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "platform/release/host_protocol.h"
#include "skerry/async/task.h"

namespace skerry::platform::release {

struct SshOptions {
  /// As ssh takes them, such as root@10.0.0.11.
  std::vector<std::string> hosts = {};
  /// Shell commands: one for this machine, and one for the servers.
  std::string command = "ssh";
  std::string skerry = "skerry";
};

using Say = std::function<void(const std::string&)>;

class SshHost {
 public:
  /// Commands are written into the folder `scratch`.
  SshHost(std::string name, const SshOptions& options, std::filesystem::path scratch, Say say);

  /// Carries out the command. Once the host has answered, a broken connection is tried again a few times.
  Task<> send(HostCommand command, std::vector<std::filesystem::path> files = {});

  const std::string& name() const { return name_; }
  /// Unset during a command, and after one whose outcome is unknown.
  const std::optional<HostState>& state() const { return state_; }
  bool has_object(const std::string& object) const { return objects_.contains(object); }

 private:
  /// UNAVAILABLE if the connection fails.
  Task<Reply> connect(std::filesystem::path command);

  std::string name_;
  std::string ssh_;
  std::string skerry_;
  std::filesystem::path scratch_;
  Say say_;
  std::optional<HostState> state_;
  std::set<std::string> objects_;
  /// A command that is sent again follows its release from the start.
  std::set<std::string> said_;
  bool has_answered_ = false;
};

}  // namespace skerry::platform::release
