// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/internal/queue_probe.h"

#include <stdexcept>

#include "skerry/testing/eventually.h"

namespace skerry::internal {
namespace {

using skerry::testing::eventually;

// TestService::run has the timeout.
constexpr skerry::testing::EventuallyOptions kUntilCancelled{.timeout = std::chrono::milliseconds::max()};

}  // namespace

QueueProbe::QueueProbe(skerry::testing::TestService& service, std::string name)
    : service_(service),
      name_(std::move(name)),
      broker_(std::dynamic_pointer_cast<queue::internal::MemoryBroker>(queue_broker_of(service.app()))) {
  if (!broker_ && queue_broker_of(service.app())) give_up("the service uses a broker; remove --amqp and --kafka");
  if (!broker_ || !broker_->options_of(name_)) give_up("the service has not called queue() with this name");
}

std::vector<std::string> QueueProbe::pushed(std::size_t count) {
  run(fmt::format("waiting for {} pushed tasks", count), [&]() -> Task<> {
    co_await eventually([&] { return broker_->pushed(name_).size() >= count; }, kUntilCancelled);
    co_await eventually([&] { return broker_->is_outbox_empty(name_); }, kUntilCancelled);
  });
  return broker_->pushed(name_);
}

std::vector<std::string> QueueProbe::handled(std::size_t count) {
  run(fmt::format("waiting for {} handled tasks", count),
      [&] { return eventually([&] { return broker_->handled(name_).size() >= count; }, kUntilCancelled); });
  run("waiting for the service's work() to finish the due tasks",
      [&] { return eventually([&] { return broker_->is_idle(name_); }, kUntilCancelled); });
  return broker_->handled(name_);
}

void QueueProbe::run(std::string_view what, std::function<Task<>()> task) {
  const Result<> ran = service_.run(std::move(task));
  if (ran) return;
  give_up(fmt::format("{}: {} ({} pushed, {} handled)", what, ran.error().to_string(), broker_->pushed(name_).size(),
                      broker_->handled(name_).size()));
}

void QueueProbe::give_up(std::string_view problem) const {
  throw std::runtime_error(fmt::format("TestQueue {}: {}", name_, problem));
}

}  // namespace skerry::internal
