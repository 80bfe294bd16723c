// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/client.h"

#include "skerry/amqp/connection/link.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/base/defer.h"

namespace skerry::amqp {

using internal::Link;

namespace {

constexpr std::size_t kMaxSeparateChannels = 32;

// Repeats the request on a new connection if the old one breaks.
Task<std::string> call_idempotent(Link& link, internal::Request request) {
  for (Backoff backoff(internal::kReconnectBackoff);;) {
    const std::shared_ptr<internal::Connection> connection = co_await link.connection();
    Result<std::string> reply = co_await connection->call(request).result();
    if (reply || connection->is_open() || !internal::is_transient(reply.error())) co_return co_await std::move(reply);
    co_await sleep(backoff.next());
  }
}

// For a connection that carries nothing else.
Task<> try_transient_queue(Link& link, internal::Request request) {
  for (Backoff backoff(internal::kReconnectBackoff);;) {
    const std::shared_ptr<internal::Connection> connection = co_await link.connection();
    const Result<std::string> reply = co_await connection->call(request).result();
    if (reply || !internal::is_transient(reply.error()) || connection->is_open()) co_return;
    if (internal::is_deprecated_feature(reply.error())) {
      co_await Error::failed_precondition("make the queue durable or exclusive: {}", reply.error().message());
    }
    co_await sleep(backoff.next());
  }
}

Task<std::string> call_once(Link& link, internal::Request request) {
  const std::shared_ptr<internal::Connection> connection = co_await link.connection();
  co_return co_await connection->call(std::move(request));
}

// On a channel of its own, a message gets its own verdict and endangers no other.
Task<> publish_separately(internal::Connection& connection, Semaphore& channels, const Message* message,
                          bool mandatory) {
  co_await channels.acquire();
  const Defer release([&] { channels.release(); });
  const std::shared_ptr<internal::Session> session = co_await connection.open_session();
  const Defer close([&] { session->close(); });
  co_await session->publish(message, mandatory);
}

Task<> publish_confirmed(Link& link, Semaphore& separate_channels, const Message* message, PublishOptions options) {
  for (Backoff backoff(internal::kReconnectBackoff);;) {
    std::shared_ptr<internal::Connection> connection = link.current();
    if (!connection) connection = co_await link.connection();
    // The broker reports a missing or forbidden exchange by closing the channel, so each exchange has its own.
    Result<std::shared_ptr<internal::Session>> opened = connection->shared_session(message->exchange);
    // The connection's worker may have ended it meanwhile. Nothing has been sent yet.
    if (!opened && !connection->is_open() && internal::is_transient(opened.error())) continue;
    const std::shared_ptr<internal::Session> session = co_await std::move(opened);
    Result<> confirmed = co_await session->publish(message, options.mandatory).result();
    if (!confirmed && options.resend && internal::may_be_refused(confirmed.error())) {
      confirmed = co_await publish_separately(*connection, separate_channels, message, options.mandatory).result();
    }
    if (confirmed) co_return;
    if (internal::was_not_sent(confirmed.error())) continue;
    if (!options.resend || confirmed.error().code() != Code::kUnavailable) co_await confirmed.error();
    co_await sleep(backoff.next());
  }
}

Task<std::optional<Delivery>> get_one(Link& link, std::string queue) {
  const std::shared_ptr<internal::Connection> connection = co_await link.connection();
  const std::shared_ptr<internal::Session> session = co_await connection->shared_session(queue);
  co_return co_await session->get(std::move(queue));
}

QueueStatus parse_queue_status(std::string_view declare_ok) {
  internal::Reader in(declare_ok);
  in.short_string();
  return {.messages = in.integer<std::uint32_t>(), .consumers = in.integer<std::uint32_t>()};
}

}  // namespace

struct Client::State {
  Task<std::string> call(internal::Request request) const {
    return main->bounded(call_idempotent(*main, std::move(request)));
  }
  Task<std::string> declare(internal::Declaration declaration) const {
    std::string reply = co_await call(declaration.request);
    co_await declarations->add(std::move(declaration));
    co_return reply;
  }

  /// RabbitMQ 4.3 refuses a transient, shared queue by closing the connection, which would cost the consumers their
  /// deliveries. So another connection asks first.
  Task<> check_transient_queue(internal::Request request) const {
    const auto link =
        std::make_shared<Link>(settings, tls, std::make_shared<internal::Declarations>(), Link::Role::kPublishing);
    Result<> tried = co_await link->bounded(try_transient_queue(*link, std::move(request))).result();
    co_await link->close();
    co_await std::move(tried);
  }

  internal::Settings settings;
  std::shared_ptr<net::TlsClient> tls;
  std::size_t max_message_bytes = 0;
  std::shared_ptr<internal::Declarations> declarations = std::make_shared<internal::Declarations>();
  std::shared_ptr<Link> main;
  std::shared_ptr<Link> publishing;
  Semaphore separate_channels{kMaxSeparateChannels};
};

Result<Client> Client::make(ClientOptions options) {
  Result<internal::Settings> settings = internal::parse_url(options.url);
  if (!settings) return fail(std::move(settings).error().as_server_fault());
  settings->name = std::move(options.name);
  settings->timeout = options.timeout;
  std::shared_ptr<net::TlsClient> tls;
  if (settings->tls) {
    auto made = net::TlsClient::make(*settings->tls);
    if (!made) return fail(std::move(made).error().as_server_fault());
    tls = *std::move(made);
  }
  auto state = std::make_shared<State>();
  state->settings = *settings;
  state->tls = tls;
  state->max_message_bytes = options.max_message_bytes;
  state->main = std::make_shared<Link>(*settings, tls, state->declarations, Link::Role::kMain);
  state->publishing = std::make_shared<Link>(*settings, tls, state->declarations, Link::Role::kPublishing);
  return Client(std::move(state));
}

Task<> Client::declare_exchange(ExchangeSpec spec) const {
  co_await state_->declare({.subject = {.exchange = spec.name}, .request = internal::exchange_declare(spec)});
}

Task<QueueStatus> Client::declare_queue(QueueSpec spec) const {
  if (spec.name.empty()) co_return Error::invalid_argument("a queue needs a name; use random_id() for a temporary one");
  if (!spec.durable && !spec.exclusive) co_await state_->check_transient_queue(internal::queue_declare(spec));
  co_return parse_queue_status(co_await state_->declare({.subject = {.queue = spec.name},
                                                         .request = internal::queue_declare(spec),
                                                         .exclusive = spec.exclusive,
                                                         .auto_delete = spec.auto_delete}));
}

Task<> Client::bind(Binding binding) const {
  co_await state_->declare({.subject = binding, .request = internal::queue_bind(binding)});
}

Task<> Client::unbind(Binding binding) const {
  co_await state_->call(internal::queue_unbind(binding));
  state_->declarations->remove([&](const Binding& subject) { return subject == binding; });
}

Task<> Client::delete_exchange(std::string name) const {
  co_await state_->call(internal::exchange_delete(name));
  state_->declarations->remove([&](const Binding& subject) { return subject.exchange == name; });
}

Task<> Client::delete_queue(std::string name) const {
  co_await state_->call(internal::queue_delete(name));
  state_->declarations->remove([&](const Binding& subject) { return subject.queue == name; });
}

Task<> Client::purge_queue(std::string name) const {
  co_await state_->main->bounded(call_once(*state_->main, internal::queue_purge(name)));
}

Task<QueueStatus> Client::queue_status(std::string name) const {
  co_return parse_queue_status(co_await state_->call(internal::queue_inspect(name)));
}

Task<> Client::publish(Message message, PublishOptions options) const {
  if (message.body.size() > state_->max_message_bytes) {
    co_await Error::resource_exhausted("the message has {} bytes, but max_message_bytes is {}", message.body.size(),
                                       state_->max_message_bytes);
  }
  co_await state_->publishing->bounded(
      publish_confirmed(*state_->publishing, state_->separate_channels, &message, options));
}

Task<Consumer> Client::consume(std::string queue, ConsumeOptions options) const {
  if (options.prefetch == 0) co_return Error::invalid_argument("prefetch must be at least 1");
  Consumer consumer(state_->main, std::move(queue), std::move(options));
  co_await state_->main->bounded(consumer.subscribe());
  co_return consumer;
}

Task<std::optional<Delivery>> Client::get(std::string queue) const {
  return state_->main->bounded(get_one(*state_->main, std::move(queue)));
}

Task<> Client::close() const {
  co_await state_->main->close();
  co_await state_->publishing->close();
}

}  // namespace skerry::amqp
