// SPDX-License-Identifier: Apache-2.0
//
// The samples of the public headers, compiled by a test.
#include <chrono>

#include "platform/supervisor/supervised_instance.h"
#include "skerry/async/scope.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

// supervised_instance.h
Task<> supervise(ProcessOptions program, std::shared_ptr<Terminal> terminal, Scope& scope) {
  SupervisedInstance instance({.label = "order-1", .service = "order", .program = program}, terminal);
  scope.go([&]() -> Task<> { co_await instance.run(); });
  co_await instance.stop(10s);
}

}  // namespace
}  // namespace skerry::platform
