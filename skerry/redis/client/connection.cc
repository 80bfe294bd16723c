// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/client/connection.h"

#include <cstring>

#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/redis/protocol/reply_parser.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::redis::internal {
namespace {

constexpr std::size_t kReadBufferBytes = 2 * kMaxReplyLineBytes;
constexpr std::size_t kMaxKeptWriteBufferBytes = 1024 * 1024;

std::size_t memory_of_message(const Reply& message) {
  std::size_t bytes = sizeof(Reply);
  for (const Reply& part : message.elements()) bytes += sizeof(Reply) + part.text().size();
  return bytes;
}

std::vector<Command> handshake_commands(const Settings& settings, ServerRole role) {
  const ClientOptions& options = settings.options;
  const bool has_data = role == ServerRole::kData;
  const std::string& user = has_data ? options.user : options.sentinel_user;
  const std::string& password = has_data ? options.password : options.sentinel_password;
  std::vector<Command> commands;
  if (!user.empty()) {
    commands.emplace_back("AUTH", user, password);
  } else if (!password.empty()) {
    commands.emplace_back("AUTH", password);
  }
  commands.push_back(options.resp3 ? Command("HELLO", 3) : Command("PING"));
  if (has_data && settings.database != 0) commands.emplace_back("SELECT", settings.database);
  if (has_data && settings.deployment == Deployment::kSentinel) commands.emplace_back("ROLE");
  if (!options.name.empty()) commands.emplace_back("CLIENT", "SETNAME", options.name);
  return commands;
}

Result<> check_handshake_reply(std::string_view command, const Reply& reply) {
  if (command == "ROLE" && reply[0].text() == "slave") {
    return fail(Error::unavailable("the server that the sentinels named as the primary is a replica"));
  }
  if (!reply.is_error() || command == "CLIENT") return {};
  // Old servers, proxies and restricted users lack the optional commands. Without HELLO, the protocol remains RESP2.
  const bool is_missing = reply.error().code() == Code::kUnimplemented || reply.error_prefix() == "NOPROTO" ||
                          reply.error_prefix() == "NOPERM";
  if (is_missing && command != "AUTH" && command != "SELECT") return {};
  return fail(reply.error());
}

}  // namespace

std::shared_ptr<Connection> Connection::open(std::shared_ptr<const Settings> settings, net::HostPort address,
                                             ServerRole role) {
  auto connection = std::make_shared<Connection>(std::move(settings), std::move(address), role);
  go_named("redis connection", &Connection::run, connection);
  return connection;
}

Connection::Connection(std::shared_ptr<const Settings> settings, net::HostPort address, ServerRole role)
    : settings_(std::move(settings)), address_(std::move(address)), role_(role) {}

Task<> Connection::run(std::shared_ptr<Connection> self) {
  const Defer closing([&] { self->close(Error::cancelled("the client is closed")); });
  Result<> served = co_await race(self->serve(), self->closed_.wait(), self->settings_->closed.wait()).result();
  if (!served) self->close(std::move(served).error());
}

Task<> Connection::serve() {
  const std::chrono::milliseconds timeout = settings_->options.timeout;
  Result<std::unique_ptr<net::Stream>> connected = co_await with_timeout(timeout, connect()).result();
  if (!connected) {
    const Code code = connected.error().code();
    if (code == Code::kDeadlineExceeded) co_await Error::unavailable("no connection within {} ms", timeout.count());
    // An unknown host must not look like a missing value.
    co_await Error(code == Code::kNotFound ? Code::kUnavailable : code, connected.error().message());
  }
  telemetry::Gauge connections =
      telemetry::current().metrics().gauge("redis_client_connections", "Open connections to Redis servers");
  connections.add(1);
  const Defer uncount([&] { connections.subtract(1); });
  active_at_ = steady_now();
  co_await race(shake_hands(), write_commands(**connected), read_replies(**connected), watch_silence());
}

Task<std::unique_ptr<net::Stream>> Connection::connect() {
  std::unique_ptr<net::Stream> stream = co_await net::connect(address_);
  if (settings_->tls) stream = co_await settings_->tls->connect(std::move(stream), address_.host);
  co_return std::move(stream);
}

Task<> Connection::shake_hands() {
  const std::vector<Command> commands = handshake_commands(*settings_, role_);
  std::vector<Reply> replies(commands.size());
  const Batch batch{commands, replies};
  Result<> exchanged = co_await exchange(batch);
  co_await std::move(exchanged);
  for (std::size_t i = 0; i < commands.size(); ++i) co_await check_handshake_reply(commands[i][0], replies[i]);
  was_ready_ = true;
  ready_or_closed_.set();
  co_await closed_.wait();
}

Task<> Connection::read_replies(net::Stream& stream) {
  ReplyParser parser(settings_->options.max_reply_bytes);
  std::vector<char> buffer(kReadBufferBytes);
  std::size_t kept = 0;
  while (!error_) {
    const std::size_t size = co_await net::read_some(stream, std::span(buffer).subspan(kept));
    if (size == 0) co_await Error::unavailable("the server closed the connection");
    active_at_ = steady_now();
    std::string_view input(buffer.data(), kept + size);
    while (Reply* reply = co_await parser.parse(input)) dispatch(*reply);
    kept = input.size();
    std::memmove(buffer.data(), input.data(), kept);
    if (retired_) retire();
    // Lets the callers consume what has arrived before more is read.
    co_await yield();
  }
}

Task<> Connection::write_commands(net::Stream& stream) {
  std::string sending;
  for (;;) {
    co_await has_unsent_.wait();
    has_unsent_.reset();
    sending.swap(unsent_);
    if (!sending.empty()) co_await net::write_all(stream, sending);
    sending.clear();
    if (sending.capacity() > kMaxKeptWriteBufferBytes) sending.shrink_to_fit();
  }
}

// One timer per connection replaces one per command.
Task<> Connection::watch_silence() {
  const ClientOptions& options = settings_->options;
  const auto time_to_limit = [&] {
    const auto limit = !is_idle()    ? options.timeout + block_time_
                       : subscribed_ ? options.timeout
                                     : options.idle_timeout;
    return active_at_ + limit - steady_now();
  };
  for (;;) {
    co_await sleep(std::min<std::chrono::nanoseconds>({time_to_limit(), options.timeout, options.idle_timeout}));
    if (time_to_limit().count() > 0) continue;
    // If this worker was the one that stalled, the reply is waiting in the socket.
    co_await sleep(std::chrono::milliseconds(1));
    if (time_to_limit().count() > 0) continue;
    if (!is_idle()) {
      timed_out_ = true;
      close(Error::unavailable("no reply within {} ms", (options.timeout + block_time_).count()));
    } else if (subscribed_) {
      send_and_forget("PING");
    } else {
      retire();
    }
  }
}

Task<> Connection::wait_until_ready() {
  co_await ready_or_closed_.wait();
  if (error_) co_await *error_;
}

Task<Reply> Connection::next_message() {
  while (messages_.empty()) {
    if (error_) co_await *error_;
    has_messages_.reset();
    co_await has_messages_.wait();
  }
  Reply message = std::move(messages_.front());
  messages_.pop_front();
  message_bytes_ -= memory_of_message(message);
  co_return std::move(message);
}

void Connection::close(Error reason) {
  if (error_) return;
  error_ = std::move(reason).annotate("connection to Redis at " + address_.to_string()).as_server_fault();
  closed_at_ = steady_now();
  unsent_.clear();
  // A reply that is too large concerns only the oldest call. The others have lost their connection, and may be
  // repeated.
  const Code others = was_ready_ && error_->code() == Code::kResourceExhausted ? Code::kUnavailable : error_->code();
  Code next = error_->code();
  for (const Pending& pending : std::exchange(pending_, {})) {
    const Code code = std::exchange(next, others);
    if (pending.exchange == nullptr) continue;
    pending.exchange->result_ =
        fail(Error(code, error_->message() + "; the command may have run").with_detail("outcome", "unknown"));
    pending.exchange->wake();
  }
  ready_or_closed_.set();
  has_messages_.set();
  closed_.set();
}

void Connection::retire() {
  retired_ = true;
  if (is_idle()) close(Error::unavailable("closed because it is no longer needed"));
}

Result<> Connection::check_capacity() const {
  if (error_) return fail(*error_);
  const bool has_too_many_calls = pending_.size() >= settings_->options.max_pending_calls;
  if (!has_too_many_calls && unsent_.size() < settings_->options.max_buffered_bytes) return {};
  return fail(Error::resource_exhausted("too many commands are waiting for Redis at {}; send fewer or raise {}",
                                        address_.to_string(),
                                        has_too_many_calls ? "max_pending_calls" : "max_buffered_bytes"));
}

Connection::Pending& Connection::enqueue(std::span<const Command> commands, std::span<Reply> replies,
                                         Exchange* exchange) {
  if (is_idle()) active_at_ = steady_now();
  if (unsent_.empty()) has_unsent_.set();
  for (const Command& command : commands) command.write_to(unsent_);
  return pending_.emplace_back(exchange, commands.size(), replies);
}

void Connection::send_and_forget(std::string_view name) {
  const Command command(name);
  enqueue({&command, 1}, {}, nullptr);
}

void Connection::ask_for_id() {
  const Command command("CLIENT", "ID");
  enqueue({&command, 1}, {&id_, 1}, nullptr);
}

void Connection::dispatch(Reply& reply) {
  if (error_) return;
  if (subscribed_) {
    // The only other push is the confirmation of a subscription, which serves as the command's reply.
    if (reply[0].text() == "message" || reply[0].text() == "pmessage") return queue_message(reply);
  } else if (reply.type() == Reply::Type::kPush) {
    return;
  }
  // A server that turns a client away sends one error and closes the connection.
  if (!was_ready_ && (reply.error_prefix() == "DENIED" || reply.text().starts_with("ERR max number of clients"))) {
    return close(reply.error());
  }
  if (is_idle()) return close(Error::internal("the server sent a reply to no command"));
  Pending& pending = pending_.front();
  if (!pending.replies.empty()) pending.replies.last(pending.missing_replies)[0] = std::move(reply);
  if (--pending.missing_replies > 0) return;
  if (pending.exchange != nullptr) pending.exchange->wake();
  pending_.pop_front();
}

void Connection::queue_message(Reply& message) {
  if (message_bytes_ >= settings_->options.max_buffered_bytes) {
    return close(Error::resource_exhausted("unread messages exceed max_buffered_bytes; read the subscription faster"));
  }
  if (messages_.empty()) has_messages_.set();
  message_bytes_ += memory_of_message(message);
  messages_.push_back(std::move(message));
}

std::coroutine_handle<> Connection::Exchange::suspend(skerry::internal::PromiseBase* frame) {
  fiber_ = skerry::internal::Fiber::current();
  if (fiber_->cancelled()) return skerry::internal::end_cancelled(frame);
  result_ = connection_.check_capacity();
  if (!result_) return skerry::internal::transfer_to(frame->handle());
  if (batch_.pops && connection_.id_.is_null()) connection_.ask_for_id();
  if (batch_.asking) connection_.send_and_forget("ASKING");
  if (batch_.subscribes) connection_.subscribed_ = true;
  connection_.block_time_ = batch_.block_time;
  pending_ = &connection_.enqueue(batch_.commands, batch_.replies, this);
  fiber_->begin_wait(this, frame);
  return std::noop_coroutine();
}

// Replies and cancellations arrive on the fiber's own worker, so nothing competes for the claim.
void Connection::Exchange::wake() {
  fiber_->claim();
  fiber_->wake();
}

bool Connection::Exchange::cancel() noexcept {
  if (!fiber_->try_claim()) return false;
  pending_->exchange = nullptr;
  if (!batch_.pops) pending_->replies = {};
  return true;
}

}  // namespace skerry::redis::internal
