// SPDX-License-Identifier: Apache-2.0
//
// ExportQueue<T> buffers finished spans or log records until the exporter, its only consumer, drains them in batches.
// Any thread can push, without a lock and without waiting: if the queue is full, the item is dropped and counted,
// because telemetry must not slow a service down. The queue keeps nothing until the consumer opens it.
//
//   queue.open();
//   queue.wake_at(1, [&] { filled.set(); });  // called once, on the thread that pushes the item
//   std::vector<std::unique_ptr<SpanData>> batch = queue.drain(512);
#pragma once

#include <algorithm>
#include <atomic>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

namespace skerry::telemetry {

struct ExportQueueLimits {
  /// Rounded up to a power of two.
  std::size_t items = 8192;
  std::size_t bytes = 32 * 1024 * 1024;
};

template <class T>
class ExportQueue {
 public:
  explicit ExportQueue(ExportQueueLimits limits = {})
      : mask_(std::bit_ceil(std::max<std::size_t>(limits.items, 2)) - 1),
        max_bytes_(limits.bytes),
        cells_(std::make_unique<Cell[]>(mask_ + 1)) {
    for (std::size_t i = 0; i <= mask_; ++i) cells_[i].turn.store(i, std::memory_order_relaxed);
  }
  ~ExportQueue() {
    while (pop() != nullptr) {
    }
  }
  ExportQueue(const ExportQueue&) = delete;
  ExportQueue& operator=(const ExportQueue&) = delete;

  /// Starts accepting items. Before open() and after close(), pushed items are discarded without being counted.
  void open() { open_.store(true, std::memory_order_release); }
  void close() { open_.store(false, std::memory_order_release); }
  bool is_open() const { return open_.load(std::memory_order_relaxed); }

  /// Thread-safe. Returns false if the item was dropped because the queue is closed or full.
  bool push(std::unique_ptr<T> item) {
    if (!is_open()) return false;
    const std::size_t bytes = memory_bytes(*item);
    if (bytes_.fetch_add(bytes, std::memory_order_relaxed) + bytes > max_bytes_ || !place(item)) {
      bytes_.fetch_sub(bytes, std::memory_order_relaxed);
      dropped_.fetch_add(1, std::memory_order_relaxed);
      return false;
    }
    // Sequentially consistent with wake_at: either this push sees the threshold or wake_at sees this item.
    const std::int64_t pending = pending_.fetch_add(1) + 1;
    if (pending >= wake_threshold_.load()) wake();
    return true;
  }

  /// Removes up to `limit` items, oldest first, and stops early once they total `limit_bytes`. Consumer thread only.
  std::vector<std::unique_ptr<T>> drain(std::size_t limit,
                                        std::size_t limit_bytes = std::numeric_limits<std::size_t>::max()) {
    std::vector<std::unique_ptr<T>> items;
    for (std::size_t taken = 0; items.size() < limit && taken < limit_bytes;) {
      std::unique_ptr<T> item = pop();
      if (item == nullptr) break;
      const std::size_t bytes = memory_bytes(*item);
      taken += bytes;
      bytes_.fetch_sub(bytes, std::memory_order_relaxed);
      pending_.fetch_sub(1);
      items.push_back(std::move(item));
    }
    return items;
  }

  /// Calls `wake_function` once when `pending` items are queued: immediately if they already are, otherwise on the
  /// thread that pushes the last one. Replaces the previous function. An empty function cancels the request and waits
  /// for a running call. The function must not use the queue.
  void wake_at(std::size_t pending, std::function<void()> wake_function) {
    {
      const std::lock_guard lock(wake_mutex_);
      wake_ = std::move(wake_function);
      wake_threshold_.store(wake_ ? static_cast<std::int64_t>(pending) : kNever);
    }
    if (pending_.load() >= static_cast<std::int64_t>(pending)) wake();
  }

  std::size_t pending() const {
    return static_cast<std::size_t>(std::max<std::int64_t>(pending_.load(std::memory_order_relaxed), 0));
  }
  /// The total number of items dropped because the queue was full.
  std::uint64_t dropped() const { return dropped_.load(std::memory_order_relaxed); }

 private:
  // Dmitry Vyukov's bounded queue, with a turn number per cell. If turn == position, the cell is free for the push at
  // that position; if turn == position + 1, the cell is ready for the pop at that position.
  struct Cell {
    std::atomic<std::size_t> turn;
    T* item = nullptr;
  };
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

  // Takes ownership of the item only on success.
  bool place(std::unique_ptr<T>& item) {
    std::size_t position = tail_.load(std::memory_order_relaxed);
    for (;;) {
      Cell& cell = cells_[position & mask_];
      const std::size_t turn = cell.turn.load(std::memory_order_acquire);
      if (turn == position) {
        if (tail_.compare_exchange_weak(position, position + 1, std::memory_order_relaxed)) {
          cell.item = item.release();
          cell.turn.store(position + 1, std::memory_order_release);
          return true;
        }
      } else if (static_cast<std::ptrdiff_t>(turn - position) < 0) {
        return false;
      } else {
        position = tail_.load(std::memory_order_relaxed);
      }
    }
  }

  std::unique_ptr<T> pop() {
    Cell& cell = cells_[head_ & mask_];
    if (cell.turn.load(std::memory_order_acquire) != head_ + 1) return nullptr;
    std::unique_ptr<T> item(std::exchange(cell.item, nullptr));
    cell.turn.store(head_ + mask_ + 1, std::memory_order_release);
    ++head_;
    return item;
  }

  void wake() {
    const std::lock_guard lock(wake_mutex_);
    wake_threshold_.store(kNever);
    if (const std::function<void()> wake_function = std::exchange(wake_, nullptr)) wake_function();
  }

  const std::size_t mask_;
  const std::size_t max_bytes_;
  const std::unique_ptr<Cell[]> cells_;
  std::atomic<bool> open_{false};
  alignas(64) std::atomic<std::size_t> tail_{0};
  alignas(64) std::size_t head_ = 0;
  // Incremented after the item is placed, so a fast consumer can make this briefly negative.
  alignas(64) std::atomic<std::int64_t> pending_{0};
  std::atomic<std::size_t> bytes_{0};
  std::atomic<std::uint64_t> dropped_{0};
  std::atomic<std::int64_t> wake_threshold_{kNever};
  std::mutex wake_mutex_;
  std::function<void()> wake_;
};

}  // namespace skerry::telemetry
