// SPDX-License-Identifier: Apache-2.0
//
// Session is one AMQP channel: it matches replies and confirms to the tasks that wait for them, and assembles
// deliveries. It uses no socket.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "skerry/amqp/connection/output.h"
#include "skerry/amqp/delivery.h"
#include "skerry/async/task.h"

namespace skerry::amqp::internal {

/// The largest possible prefetch count.
inline constexpr std::size_t kMaxBufferedDeliveries = 65'535;

/// The broker refuses a message by closing its channel, and does not say which message it means. Session::publish then
/// fails with UNAVAILABLE, unless no other message was unconfirmed. These functions recognise such errors.
inline bool may_be_refused(const Error& error) { return error.detail("refused") == "possibly"; }
/// The channel was closed before the message was sent.
inline bool was_not_sent(const Error& error) { return error.detail("refused") == "no"; }

/// Thread-safe. Must outlive its tasks.
class Session : public std::enable_shared_from_this<Session> {
 public:
  /// Sends channel.open; requests may follow at once. Requires the output's mutex.
  Session(std::shared_ptr<Output> output, std::uint16_t channel);

  bool is_open() const { return open_; }
  /// Precondition: !is_open().
  const Error& error() const { return *error_; }

  /// Returns the arguments of the reply.
  Task<std::string> call(Request request);
  /// Ignores the reply.
  void send(const Request& request);
  Task<> publish(const Message* message, bool mandatory);
  Task<std::optional<Delivery>> get(std::string queue);

  /// Waits until there is a delivery, or no more can arrive.
  Event::EventWait readable() { return readable_.wait(); }
  std::optional<Delivery> take_delivery();
  /// Sends basic.ack or basic.reject.
  void settle(Method method, std::uint64_t tag, bool requeue);
  void close();

  // For the connection, which holds the output's mutex.

  /// An error ends the connection.
  Result<> on_frame(const Frame& frame);
  /// Fails all current and later calls.
  void end(const Error& error);
  /// Like end(), and sends channel.close.
  void close_with(const Error& error);
  /// Whether the broker has released the channel number.
  bool is_released() const { return released_; }

 private:
  struct Content {
    explicit Content(Method of) : method(of) {}
    Method method;
    std::uint64_t tag = 0;
    bool redelivered = false;
    std::optional<std::size_t> body_bytes;
    Message message;
  };
  // These two live in the frame of the waiting task.
  struct Reply {
    Event done;
    Result<std::string> arguments;
    std::optional<Content> content;
  };
  struct Confirm {
    const Message* message = nullptr;
    bool mandatory = false;
    std::uint64_t sequence = 0;
    Event done;
    Result<> outcome;
  };
  struct Published {
    /// Null once the task has been answered or cancelled.
    Confirm* waiter = nullptr;
    bool answered = false;
  };

  Task<> await_reply(Request request, Reply& reply);
  /// Returns false if the caller has to wait for room.
  Result<bool> try_publish(Confirm& confirm);

  // The rest requires the output's mutex.
  void write_request(const Request& request, Reply* reply);
  void write_settlement(Method method, std::uint64_t tag, bool requeue);
  Result<> on_method(Method method, Reader& in);
  Result<> on_reply(std::string_view arguments);
  void on_confirm(Reader& in, bool accepted);
  void begin_content(Method method, Reader& in);
  Result<> on_content_frame(const Frame& frame);
  void on_return(const Message& returned);

  const std::shared_ptr<Output> output_;
  const std::uint16_t channel_;
  std::atomic<bool> open_ = true;
  std::optional<Error> error_;
  bool released_ = false;

  /// In the order of the requests; null where no task waits.
  std::deque<Reply*> replies_;
  std::deque<Published> published_;
  /// The sequence number of published_.front(); 0 before confirm.select.
  std::uint64_t first_sequence_ = 0;

  std::optional<Content> incoming_;
  std::deque<Content> deliveries_;
  bool consumer_cancelled_ = false;
  Event readable_;
};

}  // namespace skerry::amqp::internal
