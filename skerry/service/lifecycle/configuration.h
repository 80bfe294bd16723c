// SPDX-License-Identifier: Apache-2.0
//
// ServiceConfiguration follows the documents of a service in its configuration centre, keeps copies of them in the
// data directory, and reports their versions.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "skerry/config/internal/followed_document.h"
#include "skerry/config/internal/spring_bus.h"
#include "skerry/discovery/instance.h"
#include "skerry/service/lifecycle/task_queue.h"
#include "skerry/service/service_options.h"

namespace skerry::internal {

/// How long startup waits for a document before it continues with the copy or the other layers.
inline constexpr std::chrono::milliseconds kConfigWait{3'000};

class ServiceConfiguration {
 public:
  /// Adds its tasks to `watches`. `options` must outlive this object. `registry` may be null with another centre.
  ServiceConfiguration(const ServiceOptions& options, config::internal::CentreChoice choice,
                       std::shared_ptr<etcd::Client> registry, const discovery::Instance& instance,
                       std::function<config::RequestCounts()> count_requests, TaskQueue& watches);

  /// Does nothing unless the URL of the centre asks for Spring Cloud Bus.
  Result<> listen_to_bus();
  /// `wait` is how long the registry has to supply this document. Thread-safe.
  Result<> follow(config::SubscriptionOptions options, std::chrono::milliseconds wait = kConfigWait);
  /// Waits for the documents that were added since the last call. If the service must not start without one of
  /// them, that wait has no limit.
  Task<> load();

 private:
  struct Followed {
    std::unique_ptr<config::internal::FollowedDocument> subscription;
    std::string key;
    std::chrono::milliseconds wait;
    bool is_optional;
  };
  Followed* next_unloaded();

  const ServiceOptions& options_;
  const config::internal::CentreChoice choice_;
  config::internal::SpringBus bus_;
  config::Subscriber subscriber_;
  TaskQueue& watches_;
  std::mutex mutex_;
  std::deque<Followed> followed_;
  std::size_t awaited_ = 0;
};

}  // namespace skerry::internal
