// SPDX-License-Identifier: Apache-2.0
//
// Sender<T> and Receiver<T> are the typed ends of a message stream, in both services and clients. Only close() ends a
// stream successfully. If a sender is destroyed without it, because its task failed or was cancelled, the receiver
// fails with CANCELLED, so a partial upload never looks complete. In a service method, the response stream ends with
// the method: returning closes it, and failing fails it.
//
//   Task<> Read(grpc::Receiver<FindRequest> requests, grpc::Sender<Book> responses) override {
//     while (std::optional<FindRequest> request = co_await requests.receive()) {
//       co_await responses.send(co_await Find(*request));  // waits if the peer is slow
//     }
//   }
//
// Only one task may use each end at a time. The two ends may be on different workers.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/async/task.h"
#include "skerry/base/check.h"

namespace skerry::grpc {

/// The implementation of a Sender: an in-process pipe or the outgoing side of a network call.
template <class T>
class SenderEnd {
 public:
  virtual ~SenderEnd() = default;
  /// Sends the message, waiting for buffer space. Fails if the stream has ended.
  virtual Task<> send(T message) = 0;
  /// See Sender::send_merged.
  virtual Task<> send_merged(T message, std::string_view encoded) {
    if constexpr (requires { message.MergeFromString(std::string()); })
      SKERRY_CHECK(message.MergeFromString(std::string(encoded)),
                   "send_merged: the encoded bytes are not valid for this message type");
    return send(std::move(message));
  }
  /// Ends the stream, with an error if one is given. Only the first call has an effect.
  virtual void end(std::optional<Error> error) = 0;
};

/// The implementation of a Receiver.
template <class T>
class ReceiverEnd {
 public:
  virtual ~ReceiverEnd() = default;
  virtual Task<std::optional<T>> receive() = 0;
  /// Signals that the receiver was destroyed. Later sends fail.
  virtual void drop() = 0;
};

/// The sending end of a stream. Move-only. Destroying it without close() ends the stream with CANCELLED.
template <class T>
class Sender {
 public:
  explicit Sender(std::shared_ptr<SenderEnd<T>> end) : end_(std::move(end)) {}
  Sender(Sender&&) noexcept = default;
  Sender& operator=(Sender&& other) noexcept {
    if (this != &other) {
      abandon();
      end_ = std::move(other.end_);
    }
    return *this;
  }
  ~Sender() { abandon(); }

  /// Sends one message, waiting if the receiver is slow (flow control). Fails with CANCELLED if the receiver was
  /// destroyed, with the call's error if the call has ended, and with FAILED_PRECONDITION after close(). On
  /// cancellation, the message may or may not have been sent. The sender must outlive the task.
  Task<> send(T message) { return end_->send(std::move(message)); }

  /// Like send(), with part of the message already serialized because many receivers get it. The receiver sees both
  /// parts merged, as protobuf merges concatenated encodings. `encoded` is read before this function returns.
  Task<> send_merged(T message, std::string_view encoded)
    requires requires { message.MergeFromString(std::string()); }
  {
    return end_->send_merged(std::move(message), encoded);
  }

  /// Ends the stream successfully: the receiver gets nullopt after the messages already sent. Idempotent.
  void close() { end_->end(std::nullopt); }
  /// Ends the stream with an error, which the receiver gets after the messages already sent. No effect after close().
  void fail(Error error) { end_->end(std::move(error)); }

 private:
  void abandon() {
    if (end_) end_->end(Error::cancelled("the stream's sender was destroyed without close()"));
  }
  std::shared_ptr<SenderEnd<T>> end_;
};

/// The receiving end of a stream. Move-only. Destroying it tells the sender that no more messages will be read.
template <class T>
class Receiver {
 public:
  explicit Receiver(std::shared_ptr<ReceiverEnd<T>> end) : end_(std::move(end)) {}
  Receiver(Receiver&&) noexcept = default;
  Receiver& operator=(Receiver&& other) noexcept {
    if (this != &other) {
      if (end_) end_->drop();
      end_ = std::move(other.end_);
    }
    return *this;
  }
  ~Receiver() {
    if (end_) end_->drop();
  }

  /// Returns the next message, or nullopt at the end of the stream, or fails with the stream's error. After the end or
  /// an error, later calls have the same result. Cancellation loses no message. The receiver must outlive the task.
  Task<std::optional<T>> receive() { return end_->receive(); }

 private:
  std::shared_ptr<ReceiverEnd<T>> end_;
};

}  // namespace skerry::grpc
