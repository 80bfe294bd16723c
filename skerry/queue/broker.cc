// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/broker.h"

#include "skerry/queue/storage/storage.h"

namespace skerry::queue {

Result<std::shared_ptr<Broker>> Broker::make(BrokerOptions options) {
  if (!options.amqp.empty()) return internal::make_rabbitmq_broker(options);
  if (!options.kafka.empty()) return internal::make_kafka_broker(std::move(options));
  return fail(Error::invalid_argument("a work queue needs a broker: set --amqp or --kafka"));
}

}  // namespace skerry::queue
