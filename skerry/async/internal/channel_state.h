// SPDX-License-Identifier: Apache-2.0
//
// The typed state behind Channel<T> (skerry/async/channel.h), and the reference-counted handle to it.
#pragma once

#include <concepts>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>

#include "skerry/async/internal/channel_core.h"

namespace skerry::internal {

/// A FIFO ring buffer of `capacity` values in a single allocation.
template <class T>
class Ring {
 public:
  explicit Ring(std::size_t capacity)
      : capacity_(capacity), items_(capacity > 0 ? std::allocator<T>().allocate(capacity) : nullptr) {}
  ~Ring() {
    while (size_ > 0) pop();
    if (items_ != nullptr) std::allocator<T>().deallocate(items_, capacity_);
  }
  Ring(const Ring&) = delete;
  Ring& operator=(const Ring&) = delete;

  std::size_t size() const { return size_; }
  T& front() { return items_[first_]; }
  /// Precondition: not full.
  void push(T&& value) {
    const std::size_t place = first_ + size_;
    std::construct_at(items_ + (place < capacity_ ? place : place - capacity_), std::move(value));
    ++size_;
  }
  void pop() {
    std::destroy_at(items_ + first_);
    first_ = first_ + 1 < capacity_ ? first_ + 1 : 0;
    --size_;
  }

 private:
  const std::size_t capacity_;
  T* const items_;
  std::size_t first_ = 0;
  std::size_t size_ = 0;
};

template <class T>
class ChannelState final : public ChannelCore {
 public:
  explicit ChannelState(std::size_t channel_capacity) : ChannelCore(channel_capacity), buffer_(channel_capacity) {
    // Checked here, where T is complete: a type may have channels of its own type as members.
    static_assert(std::move_constructible<T>,
                  "channel values must be movable: wrap an immovable type in std::unique_ptr");
  }

  std::size_t buffered() const override { return buffer_.size(); }

  // Requires the lock. If the send can complete, moves from the value and returns true.
  [[gnu::always_inline]] bool try_send(T& value) {
    if (closed) return false;
    if (Waiter* receiver = claim_receiver()) {
      static_cast<std::optional<T>*>(receiver->slot)->emplace(std::move(value));
      receiver->complete(true);
      return true;
    }
    if (buffer_.size() == capacity) return false;
    buffer_.push(std::move(value));
    return true;
  }

  // Requires the lock. Returns true if the receive completed: with a value, or empty if the channel is closed.
  [[gnu::always_inline]] bool try_receive(std::optional<T>& value) {
    if (buffer_.size() > 0) {
      value.emplace(std::move(buffer_.front()));
      buffer_.pop();
      // Append the longest-waiting sender's value to preserve FIFO order.
      if (Waiter* sender = claim_sender()) {
        buffer_.push(std::move(*static_cast<T*>(sender->slot)));
        sender->complete(true);
      }
      return true;
    }
    if (Waiter* sender = claim_sender()) {
      value.emplace(std::move(*static_cast<T*>(sender->slot)));
      sender->complete(true);
      return true;
    }
    return closed;
  }

 private:
  ~ChannelState() override = default;
  Ring<T> buffer_;
};

/// A shared pointer to a channel; null for a nil channel.
template <class T>
class ChannelPointer {
 public:
  ChannelPointer() = default;
  /// Adopts the channel's initial reference.
  explicit ChannelPointer(ChannelState<T>* channel) : channel_(channel) {}
  ChannelPointer(const ChannelPointer& other) : channel_(other.channel_) {
    if (channel_ != nullptr) channel_->add_handle();
  }
  ChannelPointer(ChannelPointer&& other) noexcept : channel_(std::exchange(other.channel_, &moved_from_channel)) {}
  ChannelPointer& operator=(ChannelPointer other) noexcept {
    std::swap(channel_, other.channel_);
    return *this;
  }
  ~ChannelPointer() {
    if (channel_ != nullptr && channel_ != &moved_from_channel) channel_->drop_handle();
  }

  /// Panics when this pointer was moved from.
  ChannelState<T>* get() const {
    if (channel_ == &moved_from_channel) [[unlikely]]
      used_moved_from_channel();
    return static_cast<ChannelState<T>*>(channel_);
  }
  ChannelState<T>* operator->() const { return static_cast<ChannelState<T>*>(channel_); }
  /// False for a nil channel and after a move.
  explicit operator bool() const { return channel_ != nullptr && channel_ != &moved_from_channel; }
  friend bool operator==(const ChannelPointer&, const ChannelPointer&) = default;

 private:
  ChannelCore* channel_ = nullptr;
};

}  // namespace skerry::internal
