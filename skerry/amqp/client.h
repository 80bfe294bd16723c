// SPDX-License-Identifier: Apache-2.0
//
// Client speaks AMQP 0-9-1 to RabbitMQ. It connects on first use, reconnects to any of its hosts, declares its
// exchanges, queues and bindings again, and resends what the broker has not confirmed. For background tasks with
// retries, use skerry/queue/queue.h instead. It has no AMQP transactions, exchange-to-exchange bindings or automatic
// acknowledgement, and creates no spans. It restores up to 10,000 declarations, and forgets an auto_delete queue when
// its own last consumer of it ends.
//
//   const amqp::Client client = co_await amqp::Client::make({.url = url});
//   co_await client.declare_queue({.name = "thumbnails", .quorum = true});
//   co_await client.publish({.routing_key = "thumbnails", .body = "photo-17"});
//   amqp::Consumer consumer = co_await client.consume("thumbnails");
//   while (std::optional<amqp::Delivery> delivery = co_await consumer.receive()) delivery->ack();
//
// Errors of all calls: UNAUTHENTICATED for a rejected password or certificate, PERMISSION_DENIED, NOT_FOUND, and after
// `timeout` UNAVAILABLE, or RESOURCE_EXHAUSTED if the broker is out of memory, disk space or connections. A call that
// timed out or was cancelled may still take effect.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "skerry/amqp/consumer.h"
#include "skerry/amqp/message.h"
#include "skerry/amqp/topology.h"
#include "skerry/async/task.h"

namespace skerry::amqp {

struct ClientOptions {
  /// amqp[s]://[USER:PASSWORD@]HOST[:PORT][,HOST[:PORT]...][/VHOST][?PARAMETERS]. The hosts are tried in turn. The
  /// virtual host defaults to "/", and the login to RabbitMQ's guest. Percent-encode /, ?, @ and % in the password.
  ///
  /// - `heartbeat` (10 seconds; 0: none): a connection that is silent for two intervals is replaced.
  /// - `frame_max` (131072; at least 8192), `channel_max` (the broker's): lower these limits.
  /// - `connection_timeout` (5000 milliseconds): for each host, including the login.
  /// - `cacertfile` (the system's CAs), `server_name_indication` (the host): what the server's certificate must match.
  /// - `certfile`, `keyfile`: a client certificate. `auth_mechanism=external` logs in with it.
  std::string url;
  /// The name of the connections in the broker's log and management pages.
  std::string name = "skerry";
  /// The timeout of each call, including reconnections.
  std::chrono::milliseconds timeout{30'000};
  /// The largest body that publish() accepts. Keep it within the broker's max_message_size.
  std::size_t max_message_bytes = std::size_t{16} << 20;
};

struct PublishOptions {
  /// Fails with NOT_FOUND if no queue takes the message. If false, the broker drops such a message.
  bool mandatory = true;
  /// Sends the message again if the connection breaks before the confirm, or if the broker refuses one of several
  /// messages without saying which. This can create a duplicate. If false, the call fails with UNAVAILABLE instead.
  bool resend = true;
};

/// A thread-safe handle that must outlive its tasks. Copies share two connections: one publishes and the other does
/// the rest, so that consumers keep working while the broker blocks publishers. Destroying the last copy and the last
/// consumer closes the connections in the background.
class Client {
 public:
  /// Does not connect. Errors: INVALID_ARGUMENT for a malformed URL, NOT_FOUND for a missing certificate file.
  static Result<Client> make(ClientOptions options);

  /// Declarations are idempotent. They fail with FAILED_PRECONDITION if the name exists with other settings.
  Task<> declare_exchange(ExchangeSpec spec) const;
  Task<QueueStatus> declare_queue(QueueSpec spec) const;
  Task<> bind(Binding binding) const;
  Task<> unbind(Binding binding) const;
  Task<> delete_exchange(std::string name) const;
  /// Deletes the queue with its messages.
  Task<> delete_queue(std::string name) const;
  /// Deletes the messages that are ready for delivery.
  Task<> purge_queue(std::string name) const;
  Task<QueueStatus> queue_status(std::string name) const;

  /// Sends the message and waits for the broker's confirm. Concurrent calls share writes and have no defined order.
  /// Fails with RESOURCE_EXHAUSTED if the message is too large or a full queue refuses it.
  Task<> publish(Message message, PublishOptions options = {}) const;
  Task<Consumer> consume(std::string queue, ConsumeOptions options = {}) const;
  /// Fetches one message, or nullopt if the queue is empty. Costs a round trip for each message.
  Task<std::optional<Delivery>> get(std::string queue) const;

  /// Sends pending acknowledgements and closes the connections of all copies. Calls in flight and later calls fail with
  /// FAILED_PRECONDITION.
  Task<> close() const;

 private:
  struct State;
  explicit Client(std::shared_ptr<State> state) : state_(std::move(state)) {}

  std::shared_ptr<State> state_;
};

}  // namespace skerry::amqp
