// SPDX-License-Identifier: Apache-2.0
//
// MessageStream carries the untyped messages of one network call in both directions. It splits frames, decompresses
// them and enforces the size limit; a derived transport class moves the bytes. The typed senders and receivers of
// streaming methods (stream.h) are built on it.
#pragma once

#include <google/protobuf/message.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/async/task.h"
#include "skerry/grpc/compression.h"
#include "skerry/grpc/framing.h"
#include "skerry/grpc/stream.h"

namespace skerry::grpc {

class MessageStream {
 public:
  /// `encoding` is the peer's grpc-encoding; it applies to messages with the compressed flag.
  MessageStream(std::size_t message_bytes_max, Compression encoding)
      : message_bytes_max_(message_bytes_max), encoding_(encoding), deframer_(message_bytes_max) {}
  virtual ~MessageStream() = default;
  MessageStream(const MessageStream&) = delete;
  MessageStream& operator=(const MessageStream&) = delete;

  /// A message that has arrived already, decompressed; nullopt when more bytes are needed. Valid until the next call.
  Result<std::optional<std::string_view>> buffered_message();
  /// Reads more bytes from the peer; false at end of stream. INTERNAL if the last message is truncated.
  Task<bool> fill();
  /// Sends one uncompressed frame (append_message_frame), compressing it if the transport is so configured.
  virtual Task<> write_frame(std::string frame) = 0;

 protected:
  /// Message bytes received but not yet consumed.
  std::size_t buffered_bytes() const { return deframer_.buffered_bytes(); }
  /// The next piece of the peer's body; nullopt at its end.
  virtual Task<std::optional<std::string>> read_chunk() = 0;

 private:
  std::size_t message_bytes_max_;
  Compression encoding_;
  Deframer deframer_;
  std::string decompressed_;
};

/// The payload of a frame: decompressed into `storage` if it is compressed. INTERNAL for a compressed frame when
/// `encoding` is identity, else as decompress().
Result<std::string_view> frame_message(const Frame& frame, Compression encoding, std::size_t message_bytes_max,
                                       std::string& storage);

/// An uncompressed frame as it is, or its payload compressed into a new one.
std::string encode_frame(std::string frame, Compression compression);

/// False when the bytes are not a message of that type.
bool parse_message(google::protobuf::Message& message, std::string_view bytes);
/// The error for an unparsable message: INTERNAL.
Error unreadable_message(const google::protobuf::Message& type);
/// The error for a missing request: INTERNAL.
Error missing_request();

/// Appends the message as one uncompressed frame, with `encoded` merged into it. RESOURCE_EXHAUSTED beyond 2 GiB,
/// protobuf's own limit.
Result<> append_message_frame(std::string& out, const google::protobuf::Message& message,
                              std::string_view encoded = {});

/// The next message, or nullopt at the end of the peer's stream.
template <class T>
Task<std::optional<T>> receive_message(MessageStream& stream) {
  while (true) {
    std::optional<std::string_view> bytes = co_await stream.buffered_message();
    if (bytes) {
      std::optional<T> message(std::in_place);
      if (!parse_message(*message, *bytes)) co_await unreadable_message(*message);
      co_return std::move(message);
    }
    const bool more = co_await stream.fill();
    if (!more) co_return std::nullopt;
  }
}

namespace internal {

Task<> failed_task(Error error);

template <class T>
class StreamReceiver final : public ReceiverEnd<T> {
 public:
  explicit StreamReceiver(std::shared_ptr<MessageStream> stream) : stream_(std::move(stream)) {}
  Task<std::optional<T>> receive() override { return receive_message<T>(*stream_); }
  // Any further data from the peer is discarded when the call ends.
  void drop() override {}

 private:
  std::shared_ptr<MessageStream> stream_;
};

template <class T>
class StreamSender final : public SenderEnd<T> {
 public:
  explicit StreamSender(std::shared_ptr<MessageStream> stream) : stream_(std::move(stream)) {}
  // Not a coroutine: serialising immediately saves one coroutine frame per message.
  Task<> send(T message) override { return send_merged(std::move(message), {}); }
  Task<> send_merged(T message, std::string_view encoded) override {
    if (ended_) return failed_task(Error::failed_precondition("the stream is closed"));
    std::string frame;
    if (auto appended = append_message_frame(frame, message, encoded); !appended) return failed_task(appended.error());
    return stream_->write_frame(std::move(frame));
  }
  // The stream ends with the method, and so does its status.
  void end(std::optional<Error>) override { ended_ = true; }

 private:
  std::shared_ptr<MessageStream> stream_;
  bool ended_ = false;
};

}  // namespace internal

template <class T>
Receiver<T> stream_receiver(std::shared_ptr<MessageStream> stream) {
  return Receiver<T>(std::make_shared<internal::StreamReceiver<T>>(std::move(stream)));
}

template <class T>
Sender<T> stream_sender(std::shared_ptr<MessageStream> stream) {
  return Sender<T>(std::make_shared<internal::StreamSender<T>>(std::move(stream)));
}

}  // namespace skerry::grpc
