// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/supervised_instance.h"

#include <fcntl.h>
#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>

#include "platform/supervisor/command_port.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

InstanceOptions supervised_shell(std::string script) {
  InstanceOptions options{.label = "test-1", .service = "test"};
  options.program = {.program = "/bin/sh", .arguments = {"-c", std::move(script)}, .environment = {}};
  options.restart = {.first = 1ms, .longest = 4ms, .healthy = 1h, .max_failed_starts = 3};
  return options;
}

/// Runs body(instance) concurrently with the instance and returns the instance's result.
template <class F>
Result<> supervise_during(InstanceOptions options, F body) {
  Runtime runtime({.workers = 1});
  return runtime.run([&]() -> Task<> {
    SupervisedInstance instance(std::move(options), std::make_shared<Terminal>());
    Result<> ended;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { ended = co_await instance.run().result(); });
      co_await body(instance);
    });
    co_await std::move(ended);
  });
}

Task<std::string> next_id(SupervisedInstance& instance, std::string former) {
  co_await skerry::testing::eventually([&] { return *instance.id().get() != former; });
  co_return *instance.id().get();
}

/// Waits until the instance is reported as failed, stops it, and fails with the report.
Task<> reported_failure(SupervisedInstance& instance) {
  co_await skerry::testing::eventually([&] { return instance.failure().has_value(); });
  Error failure = *instance.failure();
  co_await instance.stop(30s);
  co_await std::move(failure);
}

TEST(SupervisedInstance, restarts_with_new_id_after_crash) {
  const Result<> ended = supervise_during(supervised_shell("exit 1"), [](SupervisedInstance& instance) -> Task<> {
    instance.mark_ready();
    const std::string first = co_await next_id(instance, "");
    const std::string second = co_await next_id(instance, first);
    const std::string third = co_await next_id(instance, second);
    EXPECT_TRUE(first.starts_with("test-1-"));
    EXPECT_NE(first, third);
    co_await instance.stop(30s);
  });
  EXPECT_TRUE(ended) << ended.error().to_string();
}

TEST(SupervisedInstance, that_never_was_ready_is_reported_with_its_last_lines) {
  const Result<> ended = supervise_during(supervised_shell("echo the disk is full; exit 7"), reported_failure);
  ASSERT_FALSE(ended);
  EXPECT_EQ(ended.error().code(), Code::kFailedPrecondition);
  for (const char* part : {"test-1", "code 7", "3 times", "the disk is full"}) {
    EXPECT_NE(ended.error().message().find(part), std::string::npos) << ended.error().message();
  }
}

TEST(SupervisedInstance, a_command_gets_its_port_and_working_directory) {
  InstanceOptions options = supervised_shell("echo $(pwd) $# $(($PORT - $1)); exit 1");
  options.program.arguments.insert(options.program.arguments.end(), {"sh", "${PORT}"});
  options.program.working_directory = "/";
  options.gets_port = true;
  const Result<> ended = supervise_during(std::move(options), reported_failure);
  ASSERT_FALSE(ended);
  EXPECT_TRUE(ended.error().message().ends_with("\n    / 1 0")) << ended.error().message();
}

TEST(SupervisedInstance, recognises_its_own_ids) {
  EXPECT_TRUE(is_supervised_id("order", "order-12-3f9a1c"));
  for (const char* id : {"order-3f9a1c22", "order-12345678", "order--3f9a1c", "order", "user-1-3f9a1c"}) {
    EXPECT_FALSE(is_supervised_id("order", id)) << id;
  }
}

TEST(SupervisedInstance, a_program_that_cannot_be_run_is_reported) {
  InstanceOptions options = supervised_shell("");
  options.program.program = "/no/such/program";
  const Result<> ended = supervise_during(std::move(options), reported_failure);
  ASSERT_FALSE(ended);
  EXPECT_EQ(ended.error().code(), Code::kNotFound);
}

TEST(SupervisedInstance, can_be_stopped_while_its_program_is_slow_to_load) {
  const disk::TemporaryDirectory folder;
  InstanceOptions options = supervised_shell("");
  options.program.program = folder.path("sh");
  std::filesystem::copy_file("/bin/sh", options.program.program);
  // A lease makes exec wait. Its holder gets a signal, and SIGWINCH is harmless.
  const UniqueFd lease(::open(options.program.program.c_str(), O_RDONLY | O_CLOEXEC));
  ASSERT_EQ(::fcntl(lease.get(), F_SETSIG, SIGWINCH), 0);
  ASSERT_EQ(::fcntl(lease.get(), F_SETLEASE, F_WRLCK), 0);
  CommandPort port = choose_command_port(0).value();
  const Result<> ended = supervise_during(std::move(options), [&](SupervisedInstance& instance) -> Task<> {
    co_await skerry::testing::eventually([&] { return ::fcntl(lease.get(), F_GETLEASE) != F_WRLCK; });
    const pid_t pid = instance.pid();
    EXPECT_NE(pid, 0);
    // The child must not keep the claim of another service.
    port.claim.reset();
    EXPECT_TRUE(choose_command_port(port.number));
    EXPECT_EQ(*instance.id().get(), "");
    co_await instance.stop(30s);
    EXPECT_EQ(::kill(pid, 0), -1);
  });
  EXPECT_TRUE(ended);
}

TEST(SupervisedInstance, is_killed_after_shutdown_timeout) {
  const Result<> ended = supervise_during(supervised_shell("trap '' TERM; echo deaf; while :; do :; done"),
                                          [](SupervisedInstance& instance) -> Task<> {
                                            (void)co_await next_id(instance, "");
                                            co_await instance.stop(20ms);
                                          });
  EXPECT_TRUE(ended);
}

TEST(SupervisedInstance, does_not_restart_after_stop) {
  const Result<> ended =
      supervise_during(supervised_shell("exec cat /dev/zero >/dev/null"), [](SupervisedInstance& instance) -> Task<> {
        const std::string id = co_await next_id(instance, "");
        co_await instance.stop(30s);
        EXPECT_EQ(*instance.id().get(), id);
      });
  EXPECT_TRUE(ended);
}

TEST(SupervisedInstance, kills_a_leftover_process_that_ignores_sigterm_before_the_restart) {
  InstanceOptions options = supervised_shell("trap '' TERM; sleep 600 & echo $!; exit 1");
  options.restart.leftover_timeout = 1ms;
  const Result<> ended = supervise_during(std::move(options), [](SupervisedInstance& instance) -> Task<> {
    co_await skerry::testing::eventually([&] { return instance.failure().has_value(); });
    const std::string report(instance.failure()->message());
    EXPECT_EQ(::kill(std::stoi(report.substr(report.rfind(' '))), 0), -1) << report;
    co_await instance.stop(1ms);
  });
  EXPECT_TRUE(ended);
}

}  // namespace
}  // namespace skerry::platform
