// SPDX-License-Identifier: Apache-2.0
//
// The samples of the public headers, compiled by a test.
#include <chrono>
#include <utility>

#include "platform/dev/platform.h"
#include "skerry/async/scope.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;

// platform.h
Task<> run_platform(PlatformOptions options, Scope& scope) {
  std::unique_ptr<Platform> platform = co_await Platform::start(std::move(options));
  scope.go([&]() -> Task<> { co_await platform->run(); });
  co_await platform->stop_gateway(10s);  // then stop the services
  co_await platform->stop();
}

}  // namespace
}  // namespace skerry::platform
