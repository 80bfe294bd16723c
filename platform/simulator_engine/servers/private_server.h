// SPDX-License-Identifier: Apache-2.0
//
// PrivateServer is a real server that belongs to one process of a search. It lives in a private folder, is reached by a
// Unix socket there, and sees the simulated time. The server dies with its process and the folder with the test,
// however these end. All calls block, and must be made as the simulator, not as a node.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/simulator_engine/servers/shared_clock.h"
#include "skerry/base/result.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform::simulator {

/// Makes a folder that the servers may write to. A process shares the parent of these with those that it forks later.
Result<std::filesystem::path> make_server_folder(const std::string& name);
/// Removes the folders that this process has made.
void remove_server_folders(pid_t process);
/// Sets errno if it fails.
bool copy_server_file(const std::filesystem::path& from, const std::filesystem::path& to);
/// `to` must exist.
Result<> copy_server_folder(const std::filesystem::path& from, const std::filesystem::path& to);
/// Looks in PATH. Empty if there is none.
std::filesystem::path find_in_path(const std::string& program);

class PrivateServer {
 public:
  struct Options {
    std::vector<std::string> command;
    /// Its working directory.
    std::filesystem::path folder;
    /// Ends it at once.
    int signal;
    /// Unset for a program that runs in real time.
    std::optional<std::chrono::system_clock::time_point> now = {};
  };

  static Result<std::unique_ptr<PrivateServer>> start(const Options& options);
  PrivateServer(const PrivateServer&) = delete;
  PrivateServer& operator=(const PrivateServer&) = delete;
  ~PrivateServer();

  /// Fails with the server's output if it ends first.
  Result<> wait_until(const std::function<bool()>& is_ready);
  /// Sends the signal, unless it is 0, and waits for the end. Fails unless the exit code is 0.
  Result<> stop(int signal);
  /// The socket does not block.
  Result<UniqueFd> connect(const std::string& socket) const;
  /// Call it before the server is given work. Also gives it new random bytes.
  void set_time(std::chrono::system_clock::time_point now);

 private:
  explicit PrivateServer(Options options) : options_(std::move(options)) {}
  Error failure(std::string_view what) const;

  const Options options_;
  pid_t pid_ = -1;
  UniqueFd output_;
  volatile SharedClock* clock_ = nullptr;
};

}  // namespace skerry::platform::simulator
