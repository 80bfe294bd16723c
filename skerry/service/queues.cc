// SPDX-License-Identifier: Apache-2.0
//
// A library of its own, skerry::service_queue, so that services without queues do not link librdkafka.
#include "skerry/process/internal/shared_host.h"
#include "skerry/queue/broker.h"
#include "skerry/queue/internal/memory_broker.h"
#include "skerry/service/lifecycle/state.h"
#include "skerry/service/service.h"

namespace skerry::internal {

Result<std::shared_ptr<queue::Broker>> make_queue_broker(Service& app, ServiceState& state) {
  const bool is_under_test = state.embedding() && !state.embedding()->owns_process;
  if (is_under_test && app.amqp().empty() && app.kafka().empty()) {
    auto memory = std::make_shared<queue::internal::MemoryBroker>();
    if (const auto& tell = state.embedding()->on_memory_queues) tell([memory] { return memory->idle_time(); });
    return memory;
  }
  if (app.amqp().empty() && state.variable(kUnsharedBrokerVariable))
    return fail(Error::failed_precondition("{}", kUnsharedBrokerReason));
  auto made = queue::Broker::make(
      {.amqp = app.amqp(), .kafka = app.kafka(), .kafka_properties = app.kafka_properties(), .name = app.name()});
  if (!made) return made;
  // The inner hook is appended during the shutdown, so it follows the stop hooks that may still push.
  app.on_stop([&app, broker = *made]() -> Task<> {
    app.on_stop([broker] { return broker->close(); });
    co_return;
  });
  return made;
}

std::shared_ptr<queue::Broker> queue_broker_of(Service& app) { return app.queue_broker_; }

}  // namespace skerry::internal
