// SPDX-License-Identifier: Apache-2.0
//
// The samples of the public headers, compiled by a test.
#include <fmt/core.h>

#include "platform/child/process.h"

namespace skerry::platform {
namespace {

// process.h
Task<> echo() {
  std::unique_ptr<Process> child = co_await Process::start({.program = "/bin/echo", .arguments = {"hello"}});
  co_await child->started();
  while (std::optional<std::string> line = co_await child->read_line()) fmt::print("{}\n", *line);
  ProcessExit exit = co_await child->wait();
}

}  // namespace
}  // namespace skerry::platform
