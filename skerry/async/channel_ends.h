// SPDX-License-Identifier: Apache-2.0
//
// SendChannel<T> and ReceiveChannel<T> are the send-only and receive-only ends of a channel, like Go's `chan<- T` and
// `<-chan T`. A Channel converts implicitly to either, but not back, so the compiler enforces the direction that a
// signature declares.
//
//   Task<> produce(SendChannel<int> out) { for (int i = 0; i < 10; ++i) co_await out.send(i); out.close(); }
//   Task<> consume(ReceiveChannel<int> in) { while (std::optional<int> value = co_await in.receive()) use(*value); }
//
// Each member behaves like the Channel member of the same name (skerry/async/channel.h).
#pragma once

#include <optional>
#include <utility>

#include "skerry/async/channel.h"

namespace skerry {

template <ChannelValue T>
class SendChannel {
 public:
  using value_type = T;

  /// The end of a nil channel.
  SendChannel() = default;
  /// Implicit, as in Go: a channel can be passed wherever one of its ends is expected.
  SendChannel(Channel<T> channel) : channel_(std::move(channel)) {}

  internal::SendAwaiter<T> send(T value) const { return channel_.send(std::move(value)); }
  bool try_send(T& value) const { return channel_.try_send(value); }
  bool try_send(T&& value) const { return channel_.try_send(value); }
  internal::SendCase<T> on_send(T value) const { return channel_.on_send(std::move(value)); }

  void close() const { channel_.close(); }
  bool close_once() const { return channel_.close_once(); }
  bool is_closed() const { return channel_.is_closed(); }

  std::size_t size() const { return channel_.size(); }
  std::size_t capacity() const { return channel_.capacity(); }
  explicit operator bool() const { return static_cast<bool>(channel_); }
  friend bool operator==(const SendChannel&, const SendChannel&) = default;

 private:
  Channel<T> channel_;
};

template <ChannelValue T>
class ReceiveChannel {
 public:
  using value_type = T;

  /// The end of a nil channel.
  ReceiveChannel() = default;
  /// Implicit, as in Go: a channel can be passed wherever one of its ends is expected.
  ReceiveChannel(Channel<T> channel) : channel_(std::move(channel)) {}

  internal::ReceiveAwaiter<T> receive() const { return channel_.receive(); }
  std::optional<T> try_receive() const { return channel_.try_receive(); }
  internal::ReceiveCase<T> on_receive(std::optional<T>& slot) const { return channel_.on_receive(slot); }

  bool is_closed() const { return channel_.is_closed(); }
  bool is_drained() const { return channel_.is_drained(); }

  std::size_t size() const { return channel_.size(); }
  std::size_t capacity() const { return channel_.capacity(); }
  explicit operator bool() const { return static_cast<bool>(channel_); }
  friend bool operator==(const ReceiveChannel&, const ReceiveChannel&) = default;

 private:
  Channel<T> channel_;
};

}  // namespace skerry
