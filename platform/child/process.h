// SPDX-License-Identifier: Apache-2.0
//
// Process: a child process and its process group, with their output in one pipe. Waiting suspends only the calling
// task. The whole group dies with this process, even if this process is killed.
//
//   std::unique_ptr<Process> child = co_await Process::start({.program = "/bin/echo", .arguments = {"hello"}});
//   co_await child->started();
//   while (std::optional<std::string> line = co_await child->read_line()) fmt::print("{}\n", *line);
//   ProcessExit exit = co_await child->wait();
#pragma once

#include <boost/describe/class.hpp>
#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/child/executable.h"
#include "skerry/async/task.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform {

/// The environment variables of this process.
Environment this_environment();

/// Reaps exited children of this process, which include adopted orphans. Stops at the first child that has a Process,
/// which gets the exit status, so call it periodically.
void reap_orphans();

/// 'T' for a process that a signal has stopped, and 't' if it was a debugger.
char kernel_state_of(pid_t pid);

/// The highest ProcessOptions::max_open_files that needs no privilege.
std::uint64_t open_files_allowed();

struct ProcessOptions {
  /// A path; it is not looked up in PATH.
  std::string program;
  /// Excludes argv[0].
  std::vector<std::string> arguments;
  /// Extends or overrides this process's environment.
  Environment environment;
  /// Variables of this process that the child does not inherit.
  std::vector<std::string> withheld = {};
  /// Empty: that of this process.
  std::string working_directory = {};
  /// The soft and the hard limit. Zero: those of this process.
  std::uint64_t max_open_files = 0;
  /// The cgroup.procs files of the control groups that it joins before the program is loaded.
  std::vector<std::string> control_groups = {};
  /// Descriptors that it inherits, under the same numbers.
  std::vector<int> descriptors = {};
};

/// Runs the program in place of this one, with `name` as its argv[0]; of the options, only the arguments, the variables
/// and the descriptors apply. Returns only if that fails. Children survive it only if the thread that started them
/// calls.
Error replace_this_program(const ProcessOptions& options, const std::string& name);

struct ProcessExit {
  /// The exit code, or -1 when a signal ended the process.
  int code = 0;
  /// The signal that ended the process, or 0.
  int signal = 0;
  bool clean() const { return code == 0 && signal == 0; }
  /// "exited with code 3", "was terminated by signal 9 (Killed)".
  std::string to_string() const;
};

/// Passes from one version of skerry to the next, so no member may change its meaning.
struct HandedProcess {
  std::int32_t pid = 0;
  /// The descriptor of its output, and those of both ends of its lifeline.
  std::vector<std::int32_t> descriptors = {};
  /// Output that has been read but not shown, in Base64.
  std::string unshown = {};
};
BOOST_DESCRIBE_STRUCT(HandedProcess, (), (pid, descriptors, unshown))

class Process {
 public:
  /// Longer output lines are split.
  static constexpr std::size_t kMaxLineBytes = 64 * 1024;
  /// How long read_line waits for the end of a line before it returns the part that has arrived.
  static constexpr std::chrono::seconds kPartialLineDelay{1};

  /// Starts the program with standard output and standard error in one pipe and standard input from /dev/null.
  /// Does not wait for the program to load; see started(). The object belongs to the calling worker.
  /// Makes this process a subreaper: it adopts the orphans among its descendants.
  static Result<std::unique_ptr<Process>> start(const ProcessOptions& options);
  /// Takes over a child from the program that this process ran before an exec. Copies the descriptors.
  static std::unique_ptr<Process> adopt(const HandedProcess& handed);
  /// Kills what is left of the process group.
  ~Process();
  Process(const Process&) = delete;
  Process& operator=(const Process&) = delete;

  pid_t pid() const { return pid_; }
  /// Waits until the program has been loaded, or a signal has ended the process. NOT_FOUND or PERMISSION_DENIED when it
  /// cannot be run. Call it once, before wait().
  Task<> started();
  /// Waits for the process to exit. May be called repeatedly, by one task at a time.
  Task<ProcessExit> wait();
  /// Returns the next output line without its terminator, or nullopt once all writers have closed the pipe.
  Task<std::optional<std::string>> read_line();
  /// Makes read_line end after the output written so far, even if a writer is left. Not during a read_line.
  void close_output();
  /// Waits until the process and all other members of its group have exited. Not during a wait.
  Task<> wait_for_group();
  /// Sends the signal to every process of the group.
  void signal(int number);
  /// What adopt() needs; the descriptors must stay open across the exec. Unset before started() has
  /// ended, and once the exit has been seen.
  std::optional<HandedProcess> hand_over() const;

 private:
  struct Pipe {
    UniqueFd read_end;
    UniqueFd write_end;
  };
  static Result<Pipe> make_pipe();

  Process(const ProcessOptions& options, pid_t pid, UniqueFd pidfd, UniqueFd failure, UniqueFd output, Pipe lifeline);
  std::optional<std::string> take_line(bool even_partial);
  bool read_available();
  Task<> read_more();

  const std::string program_;
  const std::string working_directory_;
  const pid_t pid_;
  UniqueFd pidfd_;
  /// A successful exec closes this pipe; a failed one writes the reason into it.
  UniqueFd failure_;
  UniqueFd output_;
  /// The kernel kills the group when this pipe is closed.
  Pipe lifeline_;
  std::string buffer_;
  bool is_loaded_ = false;
  bool output_ended_ = false;
  /// The text returned last had no line end.
  bool mid_line_ = false;
  bool group_ended_ = false;
  std::optional<ProcessExit> exit_;
};

}  // namespace skerry::platform
