// SPDX-License-Identifier: Apache-2.0
//
// The part of TestQueue<T> that does not depend on T.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "skerry/queue/internal/memory_broker.h"
#include "skerry/testing/test_service.h"

namespace skerry::internal {

class QueueProbe {
 public:
  QueueProbe(skerry::testing::TestService& service, std::string name);

  std::shared_ptr<queue::Broker> broker() const { return broker_; }
  queue::QueueOptions options() const { return *broker_->options_of(name_); }
  std::vector<std::string> pushed(std::size_t count);
  std::vector<std::string> handled(std::size_t count);
  /// Throws if the task fails.
  void run(std::string_view what, std::function<Task<>()> task);
  [[noreturn]] void give_up(std::string_view problem) const;

 private:
  skerry::testing::TestService& service_;
  const std::string name_;
  const std::shared_ptr<queue::internal::MemoryBroker> broker_;
};

}  // namespace skerry::internal
