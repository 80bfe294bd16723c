// SPDX-License-Identifier: Apache-2.0
//
// The samples of this module's public headers, with the context they need. Compiled by a test, never linked.
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "skerry/kafka/admin.h"
#include "skerry/kafka/consumer.h"
#include "skerry/kafka/producer.h"
#include "skerry/kafka/properties.h"
#include "skerry/kafka/record.h"

namespace skerry::kafka::samples {

void show(const Record& record);
Task<> handle(Record record);

Task<> administer(std::string url) {
  std::shared_ptr<kafka::Admin> admin = co_await kafka::Admin::create({.connection = {.brokers = url}});
  co_await admin->ensure_topic({.name = "orders", .partitions = 8});
  for (const kafka::Record& record : co_await admin->read_range({"orders.dead", 0}, 0, 100)) show(record);
}

Task<> consume(std::string url) {
  std::shared_ptr<kafka::Consumer> consumer =
      co_await kafka::Consumer::create({.connection = {.brokers = url}, .group = "mailer", .topics = {"orders"}});
  while (std::optional<kafka::Incoming> incoming = co_await consumer->receive()) {
    if (auto* record = std::get_if<kafka::Record>(&*incoming)) {
      co_await handle(*record);
      const std::int64_t next = record->offset + 1;
      co_await consumer->commit({{record->where(), next}});
    } else if (auto* revoked = std::get_if<kafka::Revoked>(&*incoming)) {
      consumer->confirm(*revoked);  // after the handlers of these partitions have finished and committed
    }
  }
}

Task<> produce(std::string url, std::string payload) {
  std::shared_ptr<kafka::Producer> producer = co_await kafka::Producer::create({.connection = {.brokers = url}});
  kafka::Delivery stored = co_await producer->send({.topic = "orders", .key = "o-17", .value = payload});
  co_await producer->close();
}

void configure() { Result<kafka::Properties> properties = kafka::load_properties({.file = "client.properties"}); }

void make_record(const std::string& payload) {
  Record record{.topic = "orders", .key = "o-17", .value = payload, .headers = {{"ce_type", "order.placed"}}};
}

}  // namespace skerry::kafka::samples
