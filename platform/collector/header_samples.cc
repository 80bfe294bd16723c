// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers. A test compiles this file.
#include <chrono>
#include <memory>

#include "platform/collector/collector.h"
#include "skerry/async/sync.h"

namespace skerry::platform::collector {

using namespace std::chrono_literals;

Task<> collector_sample(Event& shutdown) {
  std::unique_ptr<Collector> collector = co_await Collector::open({.data = "/var/lib/skerry/traces"});
  CollectorEndpoints endpoints = co_await collector->listen();
  co_await shutdown.wait();
  co_await collector->stop(5s);
}

}  // namespace skerry::platform::collector
