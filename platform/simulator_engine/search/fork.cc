// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/search/fork.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <utility>

#include "platform/simulator_engine/servers/private_server.h"
#include "skerry/base/internal/old_glibc.h"

namespace skerry::platform::simulator {
namespace {

constexpr off_t kMaxSentBytes = off_t{1} << 30;
constexpr off_t kMaxPrintedBytes = 16'384;

std::string read_end_of(const UniqueFd& file, off_t max_bytes) {
  const off_t size = std::max<off_t>(::lseek(file.get(), 0, SEEK_END), 0);
  std::string text(static_cast<std::size_t>(std::min(size, max_bytes)), '\0');
  const ssize_t got = ::pread(file.get(), text.data(), text.size(), size - std::ssize(text));
  text.resize(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  return text;
}

// An exception must not unwind into the caller's copy, which would go on with the other tests.
[[noreturn]] void work_and_exit(const std::function<void(const Fork::Send&)>& work, int sent) noexcept {
  work([sent](std::string_view line) { ::dprintf(sent, "%.*s\n", static_cast<int>(line.size()), line.data()); });
  std::fflush(nullptr);
  ::_exit(0);
}

}  // namespace

Result<std::unique_ptr<Fork>> Fork::start(bool is_quiet, const std::function<void(const Send&)>& work) {
  std::unique_ptr<Fork> child(new Fork());
  child->sent_ = UniqueFd(::memfd_create("sent", MFD_CLOEXEC));
  child->printed_ = UniqueFd(::memfd_create("printed", MFD_CLOEXEC));
  std::fflush(nullptr);
  if (child->sent_ && child->printed_) child->pid_ = ::fork();
  if (child->pid_ < 0) return fail(system_error(errno, "cannot start the process of a run; use fewer jobs"));
  if (child->pid_ > 0) return child;
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (is_quiet) {
    for (const int stream : {STDOUT_FILENO, STDERR_FILENO}) ::dup2(child->printed_.get(), stream);
    // Shrinking repeats a crash many times.
    const rlimit no_core{0, 0};
    ::setrlimit(RLIMIT_CORE, &no_core);
    const rlimit output{kMaxSentBytes, kMaxSentBytes};
    ::setrlimit(RLIMIT_FSIZE, &output);
  }
  work_and_exit(work, child->sent_.get());
}

Fork::~Fork() {
  if (pid_ <= 0) return;
  ::kill(pid_, SIGKILL);
  wait();
}

pid_t Fork::next_to_end() {
  siginfo_t ended{};
  while (::waitid(P_ALL, 0, &ended, WEXITED | WNOWAIT) != 0 && errno == EINTR) {
  }
  return ended.si_pid;
}

Fork::Ended Fork::wait() {
  int status = 0;
  while (::waitpid(pid_, &status, 0) < 0 && errno == EINTR) {
  }
  remove_server_folders(std::exchange(pid_, -1));
  std::string how = fmt::format("exited with code {}", WEXITSTATUS(status));
  if (WIFSIGNALED(status)) {
    const int signal = WTERMSIG(status);
    how = signal == SIGALRM
              ? std::string(kTimedOut)
              : fmt::format("was ended by signal {} ({})", signal, skerry::internal::signal_description(signal));
  }
  return {read_end_of(sent_, kMaxSentBytes), read_end_of(printed_, kMaxPrintedBytes), std::move(how)};
}

}  // namespace skerry::platform::simulator
