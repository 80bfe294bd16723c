// SPDX-License-Identifier: Apache-2.0
#include "tests/support/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <pwd.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <stdexcept>

#include "skerry/disk/temporary_directory.h"

namespace skerry::conformance {
namespace {

constexpr int kWaitLimitMs = 100'000;
constexpr int kPollIntervalMs = 5;
constexpr std::size_t kLogTailBytes = 4'000;

struct Account {
  uid_t user;
  gid_t group;
};

std::optional<Account> account_to_switch_to(const std::string& name) {
  if (name.empty() || geteuid() != 0) return std::nullopt;
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> buffer{};
  getpwnam_r(name.c_str(), &entry, buffer.data(), buffer.size(), &found);
  if (found == nullptr) throw std::runtime_error("there is no user " + name);
  return Account{entry.pw_uid, entry.pw_gid};
}

std::string contents_of(const std::string& path) {
  std::stringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

std::vector<char*> null_terminated(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  for (std::string& text : strings) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

std::vector<std::string> environment_with(std::vector<std::string> entries) {
  for (char** inherited = environ; *inherited != nullptr; ++inherited) {
    const std::string_view entry = *inherited;
    const std::string_view name = entry.substr(0, entry.find('=') + 1);
    if (std::ranges::none_of(entries, [&](const std::string& own) { return own.starts_with(name); })) {
      entries.emplace_back(entry);
    }
  }
  return entries;
}

// Signals a process and its descendants, parents first, and returns them in that order. The process group is not
// enough: PostgreSQL's backends and Erlang's port programs start sessions of their own.
std::vector<pid_t> signal_tree(pid_t root, int signal) {
  std::vector<pid_t> tree{root};
  ::kill(root, signal);
  if (signal == SIGSTOP) {
    siginfo_t ignored{};
    waitid(P_PID, static_cast<id_t>(root), &ignored, WSTOPPED | WEXITED | WNOWAIT);
  }
  for (std::size_t known = 0; known != tree.size();) {
    known = tree.size();
    for (const auto& entry : std::filesystem::directory_iterator("/proc")) {
      const auto pid = static_cast<pid_t>(std::strtol(entry.path().filename().c_str(), nullptr, 10));
      if (pid <= 0 || std::ranges::count(tree, pid) != 0) continue;
      const std::string stat = contents_of(entry.path() / "stat");  // "PID (NAME) STATE PARENT ..."
      if (stat.empty() || std::ranges::count(tree, std::stoi(stat.substr(stat.rfind(')') + 4))) == 0) continue;
      ::kill(pid, signal);
      tree.push_back(pid);
    }
  }
  return tree;
}

}  // namespace

void ChildProcess::start(std::vector<std::string> command, std::string log_path, ChildOptions options) {
  if (is_running()) throw std::runtime_error(command_.front() + " is already running");
  command_ = std::move(command);
  log_path_ = std::move(log_path);
  options_ = std::move(options);
  restart();
}

void ChildProcess::restart() {
  kill();
  // Nothing is allocated between fork and exec: another thread may hold the allocator's lock.
  std::vector<std::string> environment = environment_with(options_.environment);
  const std::vector<char*> variables = null_terminated(environment);
  const std::vector<char*> arguments = null_terminated(command_);
  const std::optional<Account> account = account_to_switch_to(options_.user);
  const UniqueFd input(open("/dev/null", O_RDONLY | O_CLOEXEC));
  const UniqueFd output(open(log_path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
  int ends[2] = {-1, -1};
  if (!output || pipe2(ends, O_CLOEXEC) != 0) throw std::runtime_error("cannot open " + log_path_);
  lifeline_ = {UniqueFd(ends[0]), UniqueFd(ends[1])};
  // Adopting orphans lets kill() wait for all descendants.
  prctl(PR_SET_CHILD_SUBREAPER, 1);

  pid_ = fork();
  if (pid_ < 0) throw std::runtime_error("fork failed");
  if (pid_ > 0) return;
  setpgid(0, 0);
  for (const int end : ends) {
    fcntl(end, F_SETOWN, -getpid());
    fcntl(end, F_SETSIG, SIGKILL);
    fcntl(end, F_SETFL, O_ASYNC);
  }
  dup2(input.get(), STDIN_FILENO);
  dup2(output.get(), STDOUT_FILENO);
  dup2(output.get(), STDERR_FILENO);
  if (!options_.directory.empty() && chdir(options_.directory.c_str()) != 0) _exit(126);
  if (account && (setgid(account->group) != 0 || setuid(account->user) != 0)) _exit(126);
  execvpe(arguments[0], arguments.data(), variables.data());
  _exit(127);
}

void ChildProcess::wait_until(const std::function<bool()>& is_ready) {
  const auto limit = std::chrono::steady_clock::now() + std::chrono::milliseconds(kWaitLimitMs);
  while (!is_ready()) {
    if (!ends_within(kPollIntervalMs) && std::chrono::steady_clock::now() < limit) continue;
    const std::string text = log();
    throw std::runtime_error(command_.front() +
                             (is_running() ? " is not ready" : " exited with code " + std::to_string(exit_code_)) +
                             ":\n" + text.substr(text.size() - std::min(text.size(), kLogTailBytes)));
  }
}

bool ChildProcess::ends_within(int milliseconds) {
  const auto limit = std::chrono::steady_clock::now() + std::chrono::milliseconds(milliseconds);
  siginfo_t info{};
  while (waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == 0) {
    if (std::chrono::steady_clock::now() >= limit) return false;
    poll(nullptr, 0, 2);
  }
  reap();
  return true;
}

void ChildProcess::kill() {
  if (!is_running()) return;
  const std::vector<pid_t> tree = signal_tree(pid_, SIGSTOP);
  for (const pid_t pid : tree) ::kill(pid, SIGKILL);
  reap();
  for (std::size_t i = 1; i < tree.size(); ++i) waitpid(tree[i], nullptr, 0);
}

void ChildProcess::ask_to_stop() {
  if (is_running()) ::kill(pid_, SIGTERM);
}

void ChildProcess::freeze() {
  if (is_running()) signal_tree(pid_, SIGSTOP);
}

void ChildProcess::thaw() {
  if (is_running()) signal_tree(pid_, SIGCONT);
}

std::string ChildProcess::log() const { return contents_of(log_path_); }

void ChildProcess::reap() {
  int status = 0;
  TEMP_FAILURE_RETRY(waitpid(pid_, &status, 0));
  exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  pid_ = 0;
  lifeline_ = {};
}

CommandResult run_command(std::vector<std::string> command, ChildOptions options) {
  const disk::TemporaryDirectory directory;
  const std::string program = command.front();
  ChildProcess child;
  child.start(std::move(command), directory.path("output"), std::move(options));
  if (!child.ends_within(kWaitLimitMs)) throw std::runtime_error(program + " does not exit:\n" + child.log());
  std::string output = child.log();
  while (output.ends_with('\n')) output.pop_back();
  return {child.exit_code(), std::move(output)};
}

std::string output_of(std::vector<std::string> command, ChildOptions options) {
  const std::string program = command.front();
  CommandResult result = run_command(std::move(command), std::move(options));
  if (result.exit_code == 0) return std::move(result.output);
  throw std::runtime_error(program + " exited with code " + std::to_string(result.exit_code) + ":\n" + result.output);
}

void give_to_user(const std::string& path, const std::string& user) {
  if (account_to_switch_to(user)) output_of({"chown", "-R", user + ":", path});
}

}  // namespace skerry::conformance
