// SPDX-License-Identifier: Apache-2.0
//
// Broadcast<T> delivers every value to every subscriber, each of which reads at its own pace. You choose what happens
// to a slow subscriber: it either misses the oldest values, which are counted, or makes senders wait. A Broadcast is a
// handle: copies share the same state.
//
//   Broadcast<Price> prices({.buffer = 100, .slow = SlowSubscriber::kMissesOldest});
//   auto subscription = prices.subscribe();                   // from here on
//   co_await prices.send(price);                              // elsewhere
//   while (std::optional<Price> price = co_await subscription.receive()) show(*price);
//
// All subscribers see the values in the same order. Each receives a copy; send a std::shared_ptr<const T> if copying is
// expensive. If only the latest value matters, use Live (skerry/async/live.h).
#pragma once

#include <algorithm>
#include <atomic>
#include <concepts>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>
#include <variant>
#include <vector>

#include "skerry/async/channel_ends.h"
#include "skerry/async/select.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"

namespace skerry {

/// What happens when a subscriber's buffer is full.
enum class SlowSubscriber {
  /// Its oldest values are dropped. Senders and other subscribers are not affected.
  kMissesOldest,
  /// Senders wait until it has received a value. Nothing is dropped.
  kHoldsUp,
};

struct BroadcastOptions {
  /// How many values each subscriber may fall behind. At least 1.
  std::size_t buffer = 64;
  SlowSubscriber slow = SlowSubscriber::kMissesOldest;
};

template <std::copyable T>
class Broadcast {
  struct Subscriber {
    explicit Subscriber(std::size_t buffer) : values(buffer) {}
    const Channel<T> values;
    // Closed when the subscription ends, to release a sender that is waiting for buffer space.
    const Channel<std::monostate> gone{0};
    std::atomic<std::uint64_t> missed{0};
  };
  using Subscribers = std::vector<std::shared_ptr<Subscriber>>;

  struct State {
    explicit State(BroadcastOptions with) : options(with) {}
    ~State() { close(); }
    State(const State&) = delete;
    State& operator=(const State&) = delete;

    /// The current subscribers; null after close().
    std::shared_ptr<const Subscribers> current() {
      std::lock_guard lock(mutex);
      return subscribers;
    }
    void add(std::shared_ptr<Subscriber> subscriber) {
      std::lock_guard lock(mutex);
      if (!subscribers) return subscriber->values.close();
      auto with = std::make_shared<Subscribers>(*subscribers);
      with->push_back(std::move(subscriber));
      subscribers = std::move(with);
    }
    void remove(const std::shared_ptr<Subscriber>& subscriber) {
      std::lock_guard lock(mutex);
      if (!subscribers) return;
      auto without = std::make_shared<Subscribers>(*subscribers);
      std::erase(*without, subscriber);
      subscribers = std::move(without);
    }
    bool close() {
      std::shared_ptr<const Subscribers> last;
      {
        std::lock_guard lock(mutex);
        last = std::exchange(subscribers, nullptr);
      }
      if (!last) return false;
      for (const auto& subscriber : *last) subscriber->values.close();
      return true;
    }

    const BroadcastOptions options;
    // Held while a value is delivered, so that all subscribers see the same order.
    Mutex sending;
    std::atomic<std::uint64_t> missed{0};
    std::mutex mutex;
    // Copy-on-write.
    std::shared_ptr<const Subscribers> subscribers = std::make_shared<Subscribers>();
  };

 public:
  /// Receives every value sent during its lifetime. Use it from one task at a time.
  class [[nodiscard]] Subscription {
   public:
    Subscription(Subscription&&) noexcept = default;
    Subscription& operator=(Subscription&& other) noexcept {
      std::swap(state_, other.state_);
      std::swap(subscriber_, other.subscriber_);
      std::swap(values_, other.values_);
      return *this;
    }
    ~Subscription() {
      if (!subscriber_) return;
      subscriber_->gone.close();
      if (auto state = state_.lock()) state->remove(subscriber_);
    }

    /// These work as on a channel: `co_await subscription.receive()` returns nullopt once the broadcast is closed and
    /// all values have been received.
    auto receive() const { return values_.receive(); }
    std::optional<T> try_receive() const { return values_.try_receive(); }
    auto on_receive(std::optional<T>& slot) const { return values_.on_receive(slot); }
    /// The number of values dropped because this subscriber was slow.
    std::uint64_t missed() const { return subscriber_->missed; }

   private:
    friend class Broadcast;
    Subscription(std::weak_ptr<State> state, std::shared_ptr<Subscriber> subscriber)
        : state_(std::move(state)), subscriber_(std::move(subscriber)), values_(subscriber_->values) {}
    std::weak_ptr<State> state_;
    std::shared_ptr<Subscriber> subscriber_;
    ReceiveChannel<T> values_;
  };

  explicit Broadcast(BroadcastOptions options = {}) : state_(std::make_shared<State>(options)) {
    if (options.buffer == 0) panic("the buffer size of a broadcast must be at least 1");
  }

  /// Starts a subscription. After close(), it is empty and closed. Thread-safe.
  Subscription subscribe() const {
    auto subscriber = std::make_shared<Subscriber>(state_->options.buffer);
    state_->add(subscriber);
    return Subscription(state_, std::move(subscriber));
  }

  /// Delivers the value to all current subscribers. Waits only for earlier senders and, with kHoldsUp, for slow
  /// subscribers; if cancelled then, only some subscribers may have the value. Panics if the broadcast is closed before
  /// or during the call.
  Task<> send(T value) const { return send_to_all(state_, std::move(value)); }

  /// Ends the broadcast: subscribers receive the remaining values and then nullopt. Destroying the last handle has the
  /// same effect. Panics if already closed. Thread-safe.
  void close() const {
    if (!state_->close()) panic("close of closed broadcast");
  }

  /// The number of subscribers, and the total number of values missed by current and former ones. Thread-safe.
  std::size_t subscribers() const {
    const auto current = state_->current();
    return current ? current->size() : 0;
  }
  std::uint64_t missed() const { return state_->missed; }

 private:
  static Task<> send_to_all(std::shared_ptr<State> state, T value) {
    const Mutex::Guard turn = co_await state->sending.lock();
    const std::shared_ptr<const Subscribers> current = state->current();
    if (!current) panic("send on closed broadcast");
    for (const std::shared_ptr<Subscriber>& subscriber : *current) {
      T copy = value;
      if (subscriber->values.try_send(copy)) continue;
      if (state->options.slow == SlowSubscriber::kHoldsUp) {
        std::optional<std::monostate> nothing;
        co_await select(subscriber->values.on_send(std::move(copy)), subscriber->gone.on_receive(nothing));
        continue;
      }
      // The subscriber may receive concurrently, which makes room without dropping a value.
      do {
        if (!subscriber->values.try_receive()) continue;
        ++subscriber->missed;
        ++state->missed;
      } while (!subscriber->values.try_send(copy));
    }
  }

  std::shared_ptr<State> state_;
};

}  // namespace skerry
