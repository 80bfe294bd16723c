// SPDX-License-Identifier: Apache-2.0
//
// The samples of the public headers, compiled by a test.
#include <fmt/core.h>

#include <chrono>

#include "platform/supervisor/process.h"
#include "platform/supervisor/supervised_instance.h"
#include "skerry/async/scope.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

// process.h
Task<> echo() {
  std::unique_ptr<Process> child = co_await Process::start({.program = "/bin/echo", .arguments = {"hello"}});
  co_await child->started();
  while (std::optional<std::string> line = co_await child->read_line()) fmt::print("{}\n", *line);
  ProcessExit exit = co_await child->wait();
}

// supervised_instance.h
Task<> supervise(ProcessOptions program, std::shared_ptr<Terminal> terminal, Scope& scope) {
  SupervisedInstance instance({.label = "order-1", .service = "order", .program = program}, terminal);
  scope.go([&]() -> Task<> { co_await instance.run(); });
  co_await instance.stop(10s);
}

}  // namespace
}  // namespace skerry::platform
