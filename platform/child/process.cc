// SPDX-License-Identifier: Apache-2.0
#include "platform/child/process.h"

#include <dirent.h>
#include <fcntl.h>
#include <fmt/core.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <mutex>
#include <set>

#include "skerry/async/internal/ready_wait.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/old_glibc.h"
#include "skerry/base/internal/read_file.h"

extern char** environ;

namespace skerry::platform {
namespace {

// The kernel has no notification for a process group that becomes empty.
constexpr std::chrono::milliseconds kGroupPollInterval{10};
// pidfd_open(2) came with Linux 5.3, so older headers lack its number. Where the call fails, wait() polls.
constexpr long kPidfdOpenCall = 434;
constexpr std::chrono::milliseconds kExitPollInterval{25};
// The largest pipe that an unprivileged process can ask for by default.
constexpr std::size_t kMaxFinalOutputBytes = std::size_t{1} << 20;

std::vector<std::string> merged_environment(const ProcessOptions& options) {
  Environment merged = this_environment();
  for (const std::string& name : options.withheld) merged.erase(name);
  for (const auto& [name, value] : options.environment) merged.insert_or_assign(name, value);
  std::vector<std::string> entries;
  for (const auto& [name, value] : merged) entries.push_back(fmt::format("{}={}", name, value));
  return entries;
}

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

// What a child reports if it cannot run the program. The child finds the cause, because that reads the disk.
struct ExecFailure {
  int number = 0;
  bool has_limits = false;
  bool has_entered_directory = false;
  bool has_bad_interpreter = false;
};

// Closes what exec would close, so that a program that is slow to load holds none of the parent's ports and
// connections.
void close_private_descriptors(int kept) {
  const UniqueFd folder(::open("/proc/self/fd", O_RDONLY | O_CLOEXEC));
  alignas(dirent64) std::array<char, 4096> entries{};
  for (;;) {
    const ssize_t size = ::syscall(SYS_getdents64, folder.get(), entries.data(), entries.size());
    if (size <= 0) return;
    for (const char* at = entries.data(); at < entries.data() + size;
         at += reinterpret_cast<const dirent64*>(at)->d_reclen) {
      const char* name = at + offsetof(dirent64, d_name);
      int fd = -1;
      std::from_chars(name, name + std::strlen(name), fd);
      if (fd != kept && fd != folder.get() && ::fcntl(fd, F_GETFD) == FD_CLOEXEC) ::close(fd);
    }
  }
}

// Runs between fork and exec.
bool take_on_limits(const ProcessOptions& options) {
  for (const std::string& path : options.control_groups) {
    const UniqueFd members(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
    if (!members || ::write(members.get(), "0", 1) != 1) return false;
  }
  const rlimit files{options.max_open_files, options.max_open_files};
  return options.max_open_files == 0 || ::setrlimit(RLIMIT_NOFILE, &files) == 0;
}

// The parent is multithreaded, so only async-signal-safe calls are allowed between fork and exec. Never returns.
[[noreturn]] void run_child(const ProcessOptions& options, char* const* arguments, char* const* environment, int output,
                            int failure, std::array<int, 2> lifeline, pid_t parent) {
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  // If the parent died before the call above, nothing would terminate this process.
  if (::getppid() != parent) ::_exit(127);
  // Ignored signals stay ignored across exec, which would break shell pipelines and graceful shutdown.
  std::signal(SIGPIPE, SIG_DFL);
  std::signal(SIGTERM, SIG_DFL);
  sigset_t none;
  ::sigemptyset(&none);
  ::pthread_sigmask(SIG_SETMASK, &none, nullptr);
  // Use a new process group so that Ctrl-C reaches only the supervisor, which shuts everything down in order.
  ::setpgid(0, 0);
  // PR_SET_PDEATHSIG does not reach grandchildren. After exec only the parent holds the two ends of the lifeline. When
  // the parent dies, the end that closes first triggers the I/O signal of the other end: SIGKILL to this group.
  for (const int end : lifeline) {
    ::fcntl(end, F_SETOWN, -::getpid());
    ::fcntl(end, F_SETSIG, SIGKILL);
    ::fcntl(end, F_SETFL, O_ASYNC);
  }
  const int nothing = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  ::dup2(nothing, STDIN_FILENO);
  ::dup2(output, STDOUT_FILENO);
  ::dup2(output, STDERR_FILENO);
  for (const int inherited : options.descriptors) ::fcntl(inherited, F_SETFD, 0);
  close_private_descriptors(failure);
  // This byte lets start() return. Only what follows reads the disk.
  if (::write(failure, "", 1) != 1) ::_exit(127);
  const bool has_limits = take_on_limits(options);
  const bool has_entered =
      has_limits && (options.working_directory.empty() || ::chdir(options.working_directory.c_str()) == 0);
  if (has_entered) ::execve(options.program.c_str(), arguments, environment);
  ExecFailure report{.number = errno, .has_limits = has_limits, .has_entered_directory = has_entered};
  report.has_bad_interpreter =
      report.number == ENOEXEC || (report.number == ENOENT && ::access(options.program.c_str(), F_OK) == 0);
  [[maybe_unused]] const auto ignored = ::write(failure, &report, sizeof report);
  ::_exit(127);
}

Error exec_error(const ExecFailure& failure, const std::string& program, const std::string& working_directory) {
  if (!failure.has_limits) return system_error(failure.number, "cannot apply the limits of " + program);
  if (!failure.has_entered_directory) {
    return system_error(failure.number, "cannot enter the working directory " + working_directory);
  }
  Error error = system_error(failure.number, "cannot run " + program);
  if (!failure.has_bad_interpreter) return error;
  return Error::make(error.code(),
                     "{}; a script must start with #! and an installed interpreter, without a BOM or CRLF",
                     error.message());
}

/// The children whose exit a Process has yet to see.
struct AwaitedChildren {
  std::mutex mutex;
  std::set<pid_t> ids;
};

AwaitedChildren& awaited_children() {
  static AwaitedChildren children;
  return children;
}

void forget_child(pid_t pid) {
  const std::lock_guard lock(awaited_children().mutex);
  awaited_children().ids.erase(pid);
}

ProcessExit exit_of(const siginfo_t& info) {
  if (info.si_code == CLD_EXITED) return {info.si_status, 0};
  return {-1, info.si_status};
}

}  // namespace

Environment this_environment() {
  Environment variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text = *entry;
    const std::size_t equals = text.find('=');
    if (equals != std::string_view::npos) variables.emplace(text.substr(0, equals), text.substr(equals + 1));
  }
  return variables;
}

char kernel_state_of(pid_t pid) {
  const std::string stat = read_status_file(fmt::format("/proc/{}/stat", pid));
  const std::string_view after_name = std::string_view(stat).substr(stat.rfind(')') + 1);
  return after_name.size() > 1 ? after_name[1] : '?';
}

std::uint64_t open_files_allowed() {
  rlimit limit{};
  ::getrlimit(RLIMIT_NOFILE, &limit);
  return limit.rlim_max;
}

void reap_orphans() {
  const std::lock_guard lock(awaited_children().mutex);
  for (;;) {
    siginfo_t info{};
    if (::waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == 0) return;
    if (awaited_children().ids.contains(info.si_pid) || ::waitpid(info.si_pid, nullptr, WNOHANG) <= 0) return;
  }
}

Error replace_this_program(const ProcessOptions& options, const std::string& name) {
  std::vector<std::string> arguments{name};
  arguments.insert(arguments.end(), options.arguments.begin(), options.arguments.end());
  std::vector<std::string> environment = merged_environment(options);
  for (const int inherited : options.descriptors) ::fcntl(inherited, F_SETFD, 0);
  ::execve(options.program.c_str(), pointers_to(arguments).data(), pointers_to(environment).data());
  return system_error(errno, "cannot run " + options.program);
}

std::string ProcessExit::to_string() const {
  if (signal != 0)
    return fmt::format("was terminated by signal {} ({})", signal, skerry::internal::signal_description(signal));
  return fmt::format("exited with code {}", code);
}

Result<Process::Pipe> Process::make_pipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return fail(system_error(errno, "pipe"));
  return Pipe{UniqueFd(ends[0]), UniqueFd(ends[1])};
}

Result<std::unique_ptr<Process>> Process::start(const ProcessOptions& options) {
  // A zombie is still a member of its group, and a container's first process may never reap it.
  ::prctl(PR_SET_CHILD_SUBREAPER, 1);
  Result<Pipe> lifeline = make_pipe();
  if (!lifeline) return fail(std::move(lifeline));
  Result<Pipe> output = make_pipe();
  if (!output) return fail(std::move(output));
  Result<Pipe> failure = make_pipe();
  if (!failure) return fail(std::move(failure));
  std::vector<std::string> arguments{options.program};
  arguments.insert(arguments.end(), options.arguments.begin(), options.arguments.end());
  std::vector<std::string> environment = merged_environment(options);
  const std::vector<char*> argument_pointers = pointers_to(arguments);
  const std::vector<char*> environment_pointers = pointers_to(environment);

  const pid_t parent = ::getpid();
  std::unique_lock lock(awaited_children().mutex);
  const pid_t pid = ::fork();
  if (pid < 0) return fail(system_error(errno, "fork"));
  if (pid == 0) {
    run_child(options, argument_pointers.data(), environment_pointers.data(), output->write_end.get(),
              failure->write_end.get(), {lifeline->read_end.get(), lifeline->write_end.get()}, parent);
  }
  awaited_children().ids.insert(pid);
  lock.unlock();
  failure->write_end.reset();
  char prepared = 0;
  ssize_t size = 0;
  do {
    size = ::read(failure->read_end.get(), &prepared, 1);
  } while (size < 0 && errno == EINTR);
  UniqueFd pidfd(static_cast<int>(::syscall(kPidfdOpenCall, pid, 0)));
  ::fcntl(output->read_end.get(), F_SETFL, O_NONBLOCK);
  ::fcntl(failure->read_end.get(), F_SETFL, O_NONBLOCK);
  return std::unique_ptr<Process>(new Process(options, pid, std::move(pidfd), std::move(failure->read_end),
                                              std::move(output->read_end), *std::move(lifeline)));
}

std::unique_ptr<Process> Process::adopt(const HandedProcess& handed) {
  const auto copy = [&handed](std::size_t index) {
    return UniqueFd(::fcntl(handed.descriptors.at(index), F_DUPFD_CLOEXEC, 0));
  };
  UniqueFd pidfd(static_cast<int>(::syscall(kPidfdOpenCall, handed.pid, 0)));
  std::unique_ptr<Process> adopted(new Process({}, handed.pid, std::move(pidfd), {}, copy(0), {copy(1), copy(2)}));
  const std::lock_guard lock(awaited_children().mutex);
  awaited_children().ids.insert(handed.pid);
  adopted->is_loaded_ = true;
  adopted->buffer_ = base64_decode(handed.unshown).value_or("");
  return adopted;
}

std::optional<HandedProcess> Process::hand_over() const {
  if (!is_loaded_ || exit_) return std::nullopt;
  return HandedProcess{.pid = pid_,
                       .descriptors = {output_.get(), lifeline_.read_end.get(), lifeline_.write_end.get()},
                       .unshown = base64_encode(buffer_)};
}

Process::Process(const ProcessOptions& options, pid_t pid, UniqueFd pidfd, UniqueFd failure, UniqueFd output,
                 Pipe lifeline)
    : program_(options.program),
      working_directory_(options.working_directory),
      pid_(pid),
      pidfd_(std::move(pidfd)),
      failure_(std::move(failure)),
      output_(std::move(output)),
      lifeline_(std::move(lifeline)) {}

Process::~Process() {
  if (exit_) return;
  ::kill(pid_, SIGKILL);
  ::waitpid(pid_, nullptr, 0);
  forget_child(pid_);
}

Task<> Process::started() {
  const UniqueFd pipe = std::move(failure_);
  internal::ScopedWatch watch(pipe.get());
  ExecFailure failure;
  while (::read(pipe.get(), &failure, sizeof failure) < 0 && errno == EAGAIN) co_await watch.readable();
  is_loaded_ = failure.number == 0;
  if (is_loaded_) co_return;
  co_await wait_for_group();
  co_await exec_error(failure, program_, working_directory_);
}

Task<ProcessExit> Process::wait() {
  if (exit_) co_return *exit_;
  std::optional<internal::ScopedWatch> watch;
  if (pidfd_) watch.emplace(pidfd_.get());
  for (;;) {
    siginfo_t info{};
    if (::waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED | WNOHANG) != 0)
      co_return system_error(errno, "waitid");
    if (info.si_pid == pid_) {
      exit_ = exit_of(info);
      forget_child(pid_);
      co_return *exit_;
    }
    if (watch) {
      co_await watch->readable();
    } else {
      co_await sleep(kExitPollInterval);
    }
  }
}

Task<> Process::wait_for_group() {
  (void)co_await wait();
  while (!group_ended_) {
    if (::waitpid(-pid_, nullptr, WNOHANG) > 0) continue;
    group_ended_ = ::kill(-pid_, 0) != 0;
    if (!group_ended_) co_await sleep(kGroupPollInterval);
  }
}

void Process::signal(int number) {
  // The id of an empty group may be given to another process.
  if (group_ended_) return;
  ::kill(-pid_, number);
  if (!exit_ && ::getpgid(pid_) != pid_) ::kill(pid_, number);
}

std::optional<std::string> Process::take_line(bool even_partial) {
  // The late end of a line that was already returned is not an empty line.
  if (mid_line_ && buffer_.starts_with('\n')) {
    buffer_.erase(0, 1);
    mid_line_ = false;
  }
  const std::size_t end = buffer_.find('\n');
  const bool complete = end <= kMaxLineBytes;
  if (buffer_.empty() || (!complete && !even_partial && buffer_.size() < kMaxLineBytes)) return std::nullopt;
  std::string line = buffer_.substr(0, std::min(end, kMaxLineBytes));
  buffer_.erase(0, line.size() + (complete ? 1 : 0));
  mid_line_ = !complete;
  return line;
}

// Returns false if the read would block.
bool Process::read_available() {
  std::array<char, std::size_t{16} * 1024> chunk;
  const ssize_t size = ::read(output_.get(), chunk.data(), chunk.size());
  if (size < 0 && errno == EAGAIN) return false;
  if (size > 0) {
    buffer_.append(chunk.data(), static_cast<std::size_t>(size));
  } else if (size == 0 || errno != EINTR) {
    output_ended_ = true;
  }
  return true;
}

Task<> Process::read_more() {
  internal::ScopedWatch watch(output_.get());
  while (!read_available()) co_await watch.readable();
}

Task<std::optional<std::string>> Process::read_line() {
  auto deadline = steady_now() + kPartialLineDelay;
  for (;;) {
    std::optional<std::string> line = take_line(output_ended_);
    if (line || output_ended_) co_return line;
    if (buffer_.empty()) {
      co_await read_more();
      deadline = steady_now() + kPartialLineDelay;
      continue;
    }
    const Result<> more = co_await with_deadline(deadline, read_more()).result();
    if (!more && !read_available()) co_return take_line(true);
  }
}

void Process::close_output() {
  while (!output_ended_ && buffer_.size() < kMaxFinalOutputBytes) {
    if (!read_available()) break;
  }
  output_ended_ = true;
}

}  // namespace skerry::platform
