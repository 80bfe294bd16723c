// SPDX-License-Identifier: Apache-2.0
//
// SupervisedInstance runs one instance of a service under `skerry dev`, shows its output, and restarts it with backoff
// when it exits. Each start gets a new instance id, so that the stale registry entry of a killed process is never
// mistaken for its successor.
//
//   SupervisedInstance instance({.label = "order-1", .service = "order", .program = program}, terminal);
//   scope.go([&]() -> Task<> { co_await instance.run(); });
//   // ...
//   co_await instance.stop(10s);
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/child/process.h"
#include "platform/supervisor/control_groups.h"
#include "platform/supervisor/handed_over.h"
#include "platform/supervisor/last_lines.h"
#include "platform/terminal/terminal.h"
#include "skerry/async/live.h"
#include "skerry/async/sync.h"

namespace skerry::platform {

struct RestartPolicy {
  /// The delay before the first restart. It doubles with each restart, up to `longest`.
  std::chrono::milliseconds first{200};
  std::chrono::milliseconds longest{10'000};
  /// A run of this length resets the delay to `first`.
  std::chrono::milliseconds healthy{30'000};
  /// After this many exits before it was ever ready, the instance is reported as failed. Restarts continue.
  int max_failed_starts = 3;
  /// The time between SIGTERM and SIGKILL for the processes that an exited program leaves behind.
  std::chrono::milliseconds leftover_timeout{5'000};
  RestartRule rule = {};
};

/// What becomes of a command that listens on all addresses.
enum class OpenPort : std::uint8_t { kAllowed, kWarned, kRefused };

struct InstanceOptions {
  /// The display name, such as "order-1".
  std::string label;
  std::string service;
  /// Each process also gets its id in SKERRY_INSTANCE.
  ProcessOptions program;
  RestartPolicy restart = {};
  /// The program sends its log records to the collector itself, so its JSON lines are not sent again.
  bool exports_logs = false;
  /// Adds service.instance.id and skerry.instance to OTEL_RESOURCE_ATTRIBUTES, unless that has the first.
  bool gets_resource_id = false;
  /// Passes a port in PORT, and in place of ${PORT} in the arguments: `port`, or a free one for each process.
  bool gets_port = false;
  std::uint16_t port = 0;
  OpenPort open_port = OpenPort::kAllowed;
  /// It counts as ready when it has succeeded.
  bool runs_once = false;
  ResourceLimits limits = {};
  Controllers controllers = {};
  /// Is created before each start, unless it is empty.
  std::string own_directory = {};
  /// The variables of a release, as written, and the folder in which their ${file:PATH} begins.
  Environment released_variables = {};
  std::string project_folder = {};

  /// `program` with those variables, whose references are expanded now. Blocks.
  Result<ProcessOptions> expanded_program() const;
};

/// Takes a lock that all hosts share, for as long as the result is kept. ALREADY_EXISTS names the host that has it.
using ClaimLock = std::function<Task<std::shared_ptr<const void>>(std::string name)>;

/// All are optional.
struct InstanceHooks {
  /// Runs beside each process and is cancelled when the process exits.
  std::function<Task<>()> while_running = {};
  /// Called with the cause after each exit that stop() has not asked for.
  std::function<void(const std::string&)> on_exit = {};
  /// Its error counts as a failed start.
  std::function<Task<>(std::string service)> before_start = {};
  /// Keeps a command with `once` from running on two hosts at a time.
  ClaimLock claim = {};
};

/// Whether the id has the form of those that the instances of this service get: "order-2-3f9a1c".
bool is_supervised_id(std::string_view service, std::string_view id);

/// Use only on the worker that created it.
class SupervisedInstance {
 public:
  /// Lines of output that are repeated when a service does not start.
  static constexpr std::size_t kLastLines = 10;

  SupervisedInstance(InstanceOptions options, std::shared_ptr<Terminal> terminal, InstanceHooks hooks = {});
  SupervisedInstance(const SupervisedInstance&) = delete;
  SupervisedInstance& operator=(const SupervisedInstance&) = delete;

  /// Keeps the program running until stop(), or until its rule allows no restart. The whole process group has ended
  /// before each restart.
  Task<> run();
  /// Sends SIGTERM to the process group, SIGKILL after `limit`, and waits until the group has ended.
  Task<> stop(std::chrono::nanoseconds limit);
  /// Kills the current process group. The program restarts as after a crash, which has this cause.
  void kill(std::string cause);
  /// Continues with the process or the outcome of a predecessor. Call it before run().
  void adopt(const HandedInstance& handed);

  /// The id that the current process registers under; empty before the first start.
  const Live<std::string>& id() const { return id_; }
  /// Records that the instance has reported ready.
  void mark_ready();
  bool was_ready() const { return was_ready_; }
  /// Whether the program has exited and will not restart, and whether that exit was clean.
  bool has_finished() const { return has_finished_; }
  bool has_succeeded() const { return has_finished_ && has_exited_cleanly_; }
  /// Set while the instance has never been ready and cannot be run or keeps exiting. Includes its last lines.
  const std::optional<Error>& failure() const { return failure_; }
  /// "Its last lines:" and the latest output, indented.
  std::string last_lines() const;
  /// The latest output of the current process, or of the last one.
  const LastLines& output() const { return last_lines_; }
  /// Zero while there is no process.
  pid_t pid() const { return process_ != nullptr ? process_->pid() : 0; }
  /// Null while there is none.
  const Process* current() const { return process_.get(); }
  /// The PORT of the latest process.
  std::uint16_t port() const { return port_; }
  /// How long the last process that exited had run.
  std::chrono::nanoseconds last_run() const { return last_run_; }
  /// The time until which the current process has said that its start is making progress.
  std::chrono::steady_clock::time_point progressing_until() const { return progressing_until_; }
  const InstanceOptions& options() const { return options_; }
  /// The variables of its release whose files have changed since the current process started.
  const std::vector<std::string>& outdated_variables() const { return outdated_variables_; }
  /// For the processes that start from now on.
  void set_variable(const std::string& name, const std::string& value) { options_.program.environment[name] = value; }

 private:
  Task<std::shared_ptr<const void>> wait_for_turn();
  Task<ProcessExit> run_once();
  ProcessOptions options_for(ProcessOptions program, const std::string& id) const;
  /// `given` is unknown for an adopted process.
  Task<> watch_secret_files(std::optional<Environment> given);
  Task<> wait_for_exit();
  Task<> run_hook();
  Task<> end_group();
  void terminate();
  Task<> show_output();
  void finish(const std::string& cause);
  void report_exit(const std::string& text);
  void count_failed_start(const Result<ProcessExit>& exit);

  InstanceOptions options_;
  const std::shared_ptr<Terminal> terminal_;
  const InstanceHooks hooks_;
  const Live<std::string> id_{std::string()};
  std::unique_ptr<Process> process_;
  std::vector<std::string> outdated_variables_;
  LastLines last_lines_;
  std::uint16_t port_ = 0;
  std::chrono::nanoseconds last_run_{0};
  std::chrono::steady_clock::time_point progressing_until_;
  bool was_ready_ = false;
  int failed_starts_ = 0;
  bool has_finished_ = false;
  bool has_exited_cleanly_ = false;
  std::optional<Error> failure_;
  /// The current process group has received SIGTERM.
  bool terminated_ = false;
  /// Why kill() or the kernel has ended the current process, or empty.
  std::string kill_cause_;
  std::chrono::nanoseconds stop_timeout_{0};
  Event stopping_;
  Event ended_;
};

}  // namespace skerry::platform
