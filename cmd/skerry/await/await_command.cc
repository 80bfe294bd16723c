// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/await/await_command.h"

#include "platform/deploy/job_wait.h"
#include "platform/hosting/stop_signals.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/signals.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {
namespace {

void print_progress(std::string_view line) { print_to(stdout, "{}\n", line); }

Task<> await_targets(std::vector<std::string> targets) {
  for (const std::string& target : targets) {
    const auto wait = target.contains(':') ? platform::deploy::wait_for_address : platform::deploy::wait_for_job;
    co_await wait(target, print_progress);
  }
}

}  // namespace

int run_await(const std::vector<std::string>& targets) {
  // The first process of a container gets only the signals that it asks for.
  SignalSet signals = platform::stop_signals();
  Runtime runtime({.workers = 1});
  const Result<> done = runtime.run([&] { return race(await_targets(targets), platform::fail_on_signal(&signals)); });
  if (done) return 0;
  print_to(stderr, "skerry await: {}\n", done.error().message());
  return done.error().code() == Code::kInvalidArgument ? 2 : 1;
}

}  // namespace skerry::cmd
