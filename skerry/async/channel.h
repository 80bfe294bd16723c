// SPDX-License-Identifier: Apache-2.0
//
// Channel<T> is Go's channel: tasks on any worker send and receive values of a movable type. An unbuffered channel
// hands each value directly from sender to receiver. A Channel is a handle: copies refer to the same channel. A
// default-constructed one is nil and never becomes ready.
//
//   Channel<int> channel(8);
//   go([](Channel<int> out) -> Task<> { co_await out.send(1); out.close(); }, channel);
//   while (std::optional<int> value = co_await channel.receive()) use(*value);
//
// The rules follow the Go specification ("Channel types", "Send statements", "Receive operator", "Close"). Values
// arrive in FIFO order. After close, receives drain the buffer and then always return nullopt. Sending on a closed
// channel panics, as does closing a closed or nil one. For send-only and receive-only handles, see
// skerry/async/channel_ends.h.
#pragma once

#include <concepts>
#include <coroutine>
#include <mutex>
#include <optional>
#include <type_traits>
#include <utility>

#include "skerry/async/internal/channel_state.h"
#include "skerry/async/panic.h"

namespace skerry {

namespace internal {

template <class T>
class [[nodiscard("has no effect unless awaited: co_await channel.send(value)")]] SendAwaiter final
    : public ChannelWait {
 public:
  SendAwaiter(ChannelState<T>* channel, T value)
      : ChannelWait("channel send", channel, Waiter::Direction::kSend), value_(std::move(value)) {
    waiter_.slot = &value_;
  }
  SendAwaiter(SendAwaiter&& other) noexcept(std::is_nothrow_move_constructible_v<T>)
      : SendAwaiter(static_cast<ChannelState<T>*>(other.channel_), std::move(other.value_)) {}

  template <class P>
  bool await_suspend(std::coroutine_handle<P> frame) {
    PromiseBase* promise = &frame.promise();
    if (channel_ == nullptr) return wait(promise);
    std::lock_guard lock(channel_->lock);
    if (channel_->closed) return false;
    waiter_.ok = static_cast<ChannelState<T>*>(channel_)->try_send(value_);
    return waiter_.ok ? completed(promise) : wait(promise);
  }
  void await_resume() {
    if (!waiter_.ok) panic("send on closed channel");
  }

 private:
  T value_;
};

template <class T>
class [[nodiscard("has no effect unless awaited: co_await channel.receive()")]] ReceiveAwaiter final
    : public ChannelWait {
 public:
  explicit ReceiveAwaiter(ChannelState<T>* channel)
      : ChannelWait("channel receive", channel, Waiter::Direction::kReceive) {
    waiter_.slot = &value_;
  }
  ReceiveAwaiter(ReceiveAwaiter&& other) noexcept : ReceiveAwaiter(static_cast<ChannelState<T>*>(other.channel_)) {}

  template <class P>
  bool await_suspend(std::coroutine_handle<P> frame) {
    PromiseBase* promise = &frame.promise();
    if (channel_ == nullptr) return wait(promise);
    std::lock_guard lock(channel_->lock);
    return static_cast<ChannelState<T>*>(channel_)->try_receive(value_) ? completed(promise) : wait(promise);
  }
  std::optional<T> await_resume() { return std::move(value_); }

 private:
  std::optional<T> value_;
};

template <class T>
class SendCase final : public ChannelCase {
 public:
  SendCase(ChannelState<T>* channel, T value)
      : ChannelCase(Waiter::Direction::kSend, channel), value_(std::move(value)) {
    waiter.slot = &value_;
  }
  SendCase(SendCase&& other) noexcept : SendCase(other.state(), std::move(other.value_)) {}

  bool try_complete() override {
    waiter.ok = state()->try_send(value_);
    return waiter.ok || state()->closed;
  }
  void finish() override {
    if (!waiter.ok) panic("send on closed channel");
  }

 private:
  ChannelState<T>* state() const { return static_cast<ChannelState<T>*>(channel()); }
  T value_;
};

template <class T>
class ReceiveCase final : public ChannelCase {
 public:
  ReceiveCase(ChannelState<T>* channel, std::optional<T>* slot) : ChannelCase(Waiter::Direction::kReceive, channel) {
    waiter.slot = slot;
  }
  ReceiveCase(ReceiveCase&& other) noexcept
      : ReceiveCase(other.state(), static_cast<std::optional<T>*>(other.waiter.slot)) {}

  bool try_complete() override { return state()->try_receive(*static_cast<std::optional<T>*>(waiter.slot)); }

 private:
  ChannelState<T>* state() const { return static_cast<ChannelState<T>*>(channel()); }
};

}  // namespace internal

/// The types that a channel can carry. A channel owns its values: send a pointer instead of a reference, and
/// std::monostate for a pure signal.
template <class T>
concept ChannelValue = !std::is_reference_v<T> && !std::is_const_v<T> && !std::is_void_v<T>;

template <ChannelValue T>
class Channel {
 public:
  using value_type = T;

  /// Creates a nil channel: sends and receives wait forever, and select never chooses its cases.
  Channel() = default;
  /// Creates a channel that buffers up to `capacity` values; 0 makes it unbuffered.
  explicit Channel(std::size_t capacity) : state_(new internal::ChannelState<T>(capacity)) {}

  /// Copies refer to the same channel. A moved-from handle is not nil: send, receive and close panic until it is
  /// assigned to.
  Channel(const Channel&) = default;
  Channel(Channel&&) noexcept = default;
  Channel& operator=(const Channel&) = default;
  Channel& operator=(Channel&&) noexcept = default;
  ~Channel() = default;

  /// `co_await channel.send(value)` waits until the value is received or buffered. Panics if the channel is closed
  /// before or during the wait. If the wait is cancelled, the value was not sent.
  internal::SendAwaiter<T> send(T value) const { return {state_.get(), std::move(value)}; }
  /// `co_await channel.receive()` waits for a value. Returns nullopt if the channel is closed and drained.
  internal::ReceiveAwaiter<T> receive() const { return internal::ReceiveAwaiter<T>(state_.get()); }

  /// Sends without waiting, if possible; only then is `value` moved from. Panics on a closed channel. Thread-safe.
  bool try_send(T& value) const {
    internal::ChannelState<T>* state = state_.get();
    if (state == nullptr) return false;
    std::lock_guard lock(state->lock);
    if (state->closed) panic("send on closed channel");
    return state->try_send(value);
  }
  bool try_send(T&& value) const { return try_send(value); }
  /// Receives without waiting. Returns nullopt if no value is available; see also is_drained(). Thread-safe.
  std::optional<T> try_receive() const {
    std::optional<T> value;
    internal::ChannelState<T>* state = state_.get();
    if (state == nullptr) return value;
    std::lock_guard lock(state->lock);
    state->try_receive(value);
    return value;
  }

  /// Closes the channel: waiting receivers get nullopt and waiting senders panic. Panics if the channel is nil or
  /// already closed. Thread-safe.
  void close() const {
    internal::ChannelState<T>* state = state_.get();
    if (state == nullptr) panic("close of nil channel");
    if (!state->close()) panic("close of closed channel");
  }
  /// Like close(), but does nothing on a nil or closed channel. Returns true if this call closed it.
  bool close_once() const { return state_ && state_->close(); }
  bool is_closed() const { return state_ && state_->is_closed(); }
  /// Returns true if the channel is closed and its buffer is empty, so that no receive will return a value again.
  bool is_drained() const { return state_ && state_->is_drained(); }

  /// The number of buffered values, and the buffer's capacity. Thread-safe, but the size may be stale at once.
  std::size_t size() const { return state_ ? state_->size() : 0; }
  std::size_t capacity() const { return state_ ? state_->capacity : 0; }
  explicit operator bool() const { return static_cast<bool>(state_); }
  friend bool operator==(const Channel&, const Channel&) = default;

  /// Cases for select (skerry/async/select.h). `slot` must outlive the select. It is reset immediately and receives a
  /// value only if its case is chosen.
  internal::SendCase<T> on_send(T value) const { return {state_.get(), std::move(value)}; }
  internal::ReceiveCase<T> on_receive(std::optional<T>& slot) const {
    // Not under the channel's lock, because the old value's destructor may use channels.
    slot.reset();
    return {state_.get(), &slot};
  }

 private:
  internal::ChannelPointer<T> state_;
};

}  // namespace skerry
