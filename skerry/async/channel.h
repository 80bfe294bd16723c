// SPDX-License-Identifier: Apache-2.0
//
// Channel<T>: Go's channel. Tasks send and receive values of a movable T, across workers; a channel without capacity
// hands each value from sender to receiver. A Channel is a handle: copies are the same channel; a default-made one is
// nil, on which nothing is ever ready.
//
//   Channel<int> channel(8);
//   go([](Channel<int> out) -> Task<> { co_await out.send(1); out.close(); }, channel);
//   while (std::optional<int> value = co_await channel.receive()) use(*value);
//
// The rules are those of the Go specification ("Channel types", "Send statements", "Receive operator", "Close"): first
// in first out; after close, receives drain the buffer and then give nullopt for ever; sending on or closing a closed
// channel panics, closing a nil one too. SendChannel and ReceiveChannel (skerry/async/channel_ends.h) are its two ends.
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
class [[nodiscard("nothing is sent before it is awaited: co_await channel.send(value)")]] SendAwaiter final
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
class [[nodiscard("nothing is received before it is awaited: co_await channel.receive()")]] ReceiveAwaiter final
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

/// What a channel can carry. It owns its values: send a pointer where a reference is meant, and a std::monostate where
/// only the signal counts.
template <class T>
concept ChannelValue = !std::is_reference_v<T> && !std::is_const_v<T> && !std::is_void_v<T>;

template <ChannelValue T>
class Channel {
 public:
  using value_type = T;

  /// A nil channel: sends and receives wait for ever, in select its cases are never chosen.
  Channel() = default;
  /// A channel that holds up to `capacity` values; 0 hands over directly.
  explicit Channel(std::size_t capacity) : state_(new internal::ChannelState<T>(capacity)) {}

  /// Copies are the same channel. One that was moved from is not nil: to send, to receive and to close panic. Assign to
  /// it to use it again.
  Channel(const Channel&) = default;
  Channel(Channel&&) noexcept = default;
  Channel& operator=(const Channel&) = default;
  Channel& operator=(Channel&&) noexcept = default;
  ~Channel() = default;

  /// `co_await channel.send(value)`: waits until the value is handed over or buffered. Panics on a closed channel, also
  /// when it is closed meanwhile. Cancelled, the value was not sent.
  internal::SendAwaiter<T> send(T value) const { return {state_.get(), std::move(value)}; }
  /// `co_await channel.receive()`: waits for a value; nullopt when the channel is closed and drained.
  internal::ReceiveAwaiter<T> receive() const { return internal::ReceiveAwaiter<T>(state_.get()); }

  /// Sends if that is possible at once; `value` is moved from only then. Panics on a closed channel. Any thread.
  bool try_send(T& value) const {
    internal::ChannelState<T>* state = state_.get();
    if (state == nullptr) return false;
    std::lock_guard lock(state->lock);
    if (state->closed) panic("send on closed channel");
    return state->try_send(value);
  }
  bool try_send(T&& value) const { return try_send(value); }
  /// Receives if a value is there; nullopt otherwise, see is_drained(). Any thread.
  std::optional<T> try_receive() const {
    std::optional<T> value;
    internal::ChannelState<T>* state = state_.get();
    if (state == nullptr) return value;
    std::lock_guard lock(state->lock);
    state->try_receive(value);
    return value;
  }

  /// No more sends. Waiting receivers get nullopt, waiting senders panic. Panics when closed already or nil. Any
  /// thread.
  void close() const {
    internal::ChannelState<T>* state = state_.get();
    if (state == nullptr) panic("close of nil channel");
    if (!state->close()) panic("close of closed channel");
  }
  /// close() that does nothing when there is nothing to close. Returns whether this call closed it.
  bool close_once() const { return state_ && state_->close(); }
  bool is_closed() const { return state_ && state_->is_closed(); }
  /// True when no receive will ever give a value again: closed, and nothing is left in the buffer.
  bool is_drained() const { return state_ && state_->is_drained(); }

  /// Values in the buffer, and how many fit. Any thread; the size may be old when it is looked at.
  std::size_t size() const { return state_ ? state_->size() : 0; }
  std::size_t capacity() const { return state_ ? state_->capacity : 0; }
  explicit operator bool() const { return static_cast<bool>(state_); }
  friend bool operator==(const Channel&, const Channel&) = default;

  /// Cases for select (skerry/async/select.h). The slot must live until the select is over; it is emptied now and holds
  /// a value only if its case was chosen.
  internal::SendCase<T> on_send(T value) const { return {state_.get(), std::move(value)}; }
  internal::ReceiveCase<T> on_receive(std::optional<T>& slot) const {
    // Here and not under the channel's lock: the destructor of an old value may use channels.
    slot.reset();
    return {state_.get(), &slot};
  }

 private:
  internal::ChannelPointer<T> state_;
};

}  // namespace skerry
