// SPDX-License-Identifier: Apache-2.0
//
// The samples of this module's public headers, with the context they need. Compiled by a test, never linked.
#include "skerry/amqp/client.h"

namespace skerry::amqp::samples {

Task<> publish_and_consume(std::string url) {
  amqp::Message message{.routing_key = "thumbnails", .body = "photo-17", .headers = {{"width", 200}}};

  const amqp::Client client = co_await amqp::Client::make({.url = url});
  co_await client.declare_queue({.name = "thumbnails", .quorum = true});
  co_await client.publish({.routing_key = "thumbnails", .body = "photo-17"});
  amqp::Consumer consumer = co_await client.consume("thumbnails");
  while (std::optional<amqp::Delivery> delivery = co_await consumer.receive()) delivery->ack();
}

}  // namespace skerry::amqp::samples
