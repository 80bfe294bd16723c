// SPDX-License-Identifier: Apache-2.0
//
// Servers and client programs as child processes of a test. A child's process group dies with the test, even if the
// test is killed. All calls block the thread, and throw std::runtime_error if they fail.
//
//   ChildProcess server;
//   server.start({"redis-server", "--port", std::to_string(port)}, directory.path("log"));
//   server.wait_until([&] { return accepts_connections(port); });
//   server.kill();
//   server.restart();
#pragma once

#include <sys/types.h>

#include <array>
#include <functional>
#include <string>
#include <vector>

#include "skerry/base/unique_fd.h"

namespace skerry::conformance {

struct ChildOptions {
  /// The user to run as if the test runs as root; ignored otherwise.
  std::string user = {};
  /// "NAME=value" entries that extend or override the test's environment.
  std::vector<std::string> environment = {};
  /// The working directory; the test's if empty.
  std::string directory = {};
};

class ChildProcess {
 public:
  ChildProcess() = default;
  ~ChildProcess() { kill(); }
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  /// Starts the program, which is looked up in PATH, and appends its output to the log file.
  void start(std::vector<std::string> command, std::string log_path, ChildOptions options = {});
  /// Kills the process if it is running, and starts the same command again.
  void restart();
  /// Polls until `is_ready` returns true. Throws with the end of the log if the process exits or 100 s pass.
  void wait_until(const std::function<bool()>& is_ready);
  /// Sends SIGKILL to the process and all its descendants, and waits until they are gone.
  void kill();
  /// Sends SIGTERM to the process without waiting.
  void ask_to_stop();
  /// Stops the process and all its descendants with SIGSTOP.
  void freeze();
  void thaw();
  /// Returns true if the process exits within the timeout. Precondition: running.
  bool ends_within(int milliseconds);

  bool is_running() const { return pid_ > 0; }
  pid_t pid() const { return pid_; }
  /// The exit code of the last run, or -1 if a signal ended it.
  int exit_code() const { return exit_code_; }
  /// The contents of the log file.
  std::string log() const;

 private:
  void reap();

  std::vector<std::string> command_;
  std::string log_path_;
  ChildOptions options_;
  pid_t pid_ = 0;
  int exit_code_ = 0;
  /// The kernel kills the process group when this pipe is closed.
  std::array<UniqueFd, 2> lifeline_;
};

struct CommandResult {
  int exit_code = 0;
  /// Standard output and standard error, without trailing newlines.
  std::string output;
};

/// Runs a program until it exits, for at most 100 s.
CommandResult run_command(std::vector<std::string> command, ChildOptions options = {});

/// Like run_command, but throws with the output unless the exit code is 0.
std::string output_of(std::vector<std::string> command, ChildOptions options = {});

/// Makes `user` the owner of a file or a directory tree if the test runs as root.
void give_to_user(const std::string& path, const std::string& user);

}  // namespace skerry::conformance
