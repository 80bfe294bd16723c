// SPDX-License-Identifier: Apache-2.0
#include "platform/child/process.h"

#include <gtest/gtest.h>
#include <sys/wait.h>

#include <csignal>

#include "skerry/async/runtime.h"
#include "skerry/async/timeout.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

template <class F>
auto run_process_test(F f) {
  Runtime runtime({.workers = 1});
  return runtime.run(std::move(f));
}

ProcessOptions shell(std::string script) { return {.program = "/bin/sh", .arguments = {"-c", std::move(script)}}; }

Task<std::vector<std::string>> all_lines(Process& process) {
  std::vector<std::string> lines;
  for (;;) {
    std::optional<std::string> line = co_await process.read_line();
    if (!line) co_return lines;
    lines.push_back(std::move(*line));
  }
}

TEST(Process, returns_stdout_stderr_and_exit_code) {
  Result<std::vector<std::string>> lines = run_process_test([]() -> Task<std::vector<std::string>> {
    std::unique_ptr<Process> process = co_await Process::start(shell("echo one; echo two >&2; printf last; exit 3"));
    std::vector<std::string> output = co_await all_lines(*process);
    ProcessExit exit = co_await process->wait();
    output.push_back(exit.to_string());
    co_return output;
  });
  ASSERT_TRUE(lines) << lines.error().to_string();
  EXPECT_EQ(*lines, (std::vector<std::string>{"one", "two", "last", "exited with code 3"}));
}

TEST(Process, reaping_orphans_leaves_it_its_exit_status) {
  const Result<ProcessExit> exit = run_process_test([]() -> Task<ProcessExit> {
    std::unique_ptr<Process> process = co_await Process::start(shell("exit 3"));
    siginfo_t ended{};
    EXPECT_EQ(::waitid(P_PID, static_cast<id_t>(process->pid()), &ended, WEXITED | WNOWAIT), 0);
    reap_orphans();
    co_return co_await process->wait();
  });
  ASSERT_TRUE(exit) << exit.error().to_string();
  EXPECT_EQ(exit->code, 3);
}

TEST(Process, adds_to_the_environment) {
  Result<std::vector<std::string>> lines = run_process_test([]() -> Task<std::vector<std::string>> {
    ProcessOptions options = shell("echo $SKERRY_TEST_VALUE");
    options.environment["SKERRY_TEST_VALUE"] = "from the parent";
    std::unique_ptr<Process> process = co_await Process::start(options);
    co_return co_await all_lines(*process);
  });
  EXPECT_EQ(*lines, std::vector<std::string>{"from the parent"});
}

TEST(Process, reports_terminating_signal) {
  Result<ProcessExit> exit = run_process_test([]() -> Task<ProcessExit> {
    std::unique_ptr<Process> process = co_await Process::start(shell("exec cat /dev/zero > /dev/null"));
    process->signal(SIGTERM);
    co_return co_await process->wait();
  });
  EXPECT_EQ(exit->signal, SIGTERM);
  EXPECT_FALSE(exit->clean());
}

TEST(Process, error_names_missing_program) {
  Result<> result = run_process_test([]() -> Task<> {
    std::unique_ptr<Process> process = co_await Process::start({.program = "/no/such/program"});
    co_await process->started();
  });
  EXPECT_EQ(result.error().code(), Code::kNotFound);
  EXPECT_NE(result.error().message().find("/no/such/program"), std::string::npos);
}

TEST(Process, error_names_missing_working_directory) {
  Result<> result = run_process_test([]() -> Task<> {
    std::unique_ptr<Process> process = co_await Process::start({.program = "/bin/sh", .working_directory = "/no/such"});
    co_await process->started();
  });
  EXPECT_TRUE(result.error().message().contains("working directory /no/such"));
}

TEST(Process, wait_can_be_retried_after_timeout) {
  Result<bool> clean = run_process_test([]() -> Task<bool> {
    std::unique_ptr<Process> process =
        co_await Process::start(shell("trap 'exit 0' TERM; echo ready; while :; do :; done"));
    co_await process->read_line();
    Result<ProcessExit> early = co_await with_timeout(2ms, process->wait()).result();
    if (early) co_return false;
    process->signal(SIGTERM);
    ProcessExit exit = co_await process->wait();
    co_return exit.clean();
  });
  EXPECT_TRUE(*clean);
}

TEST(Process, splits_overlong_lines) {
  Result<std::size_t> longest = run_process_test([]() -> Task<std::size_t> {
    std::unique_ptr<Process> process = co_await Process::start(shell("head -c 1000000 /dev/zero | tr '\\0' x"));
    std::size_t total = 0;
    for (const std::string& line : co_await all_lines(*process)) {
      if (line.size() > 2 * Process::kMaxLineBytes) co_await Error::internal("a piece of {} bytes", line.size());
      total += line.size();
    }
    co_return total;
  });
  ASSERT_TRUE(longest) << longest.error().to_string();
  EXPECT_EQ(*longest, 1000000U);
}

}  // namespace
}  // namespace skerry::platform
