// SPDX-License-Identifier: Apache-2.0
//
// A linearizability checker for the tests of channels and select (Wing and Gong, "Testing and verifying concurrent
// objects", 1993). Small random programs record the start, end and result of each operation. A history is valid if each
// operation can be placed at one instant between its start and end in an order that Go's rules allow.
#pragma once

#include <atomic>
#include <deque>
#include <random>
#include <set>
#include <utility>
#include <vector>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/testing/channel_operation.h"

namespace skerry::async_test {

/// One operation as observed by its task. If `closes` is set, the operation closes that channel instead.
struct Recorded : Operation {
  explicit Recorded(const Operation& operation) : Operation(operation) {}
  int closes = kNil;
  int begun = 0;
  int ended = 0;
  End end;
};

using History = std::vector<std::vector<Recorded>>;

/// Searches for a valid linearization of a history.
class AllowedOrder {
 public:
  AllowedOrder(const History& history, std::vector<std::size_t> capacities)
      : history_(history), capacities_(std::move(capacities)) {}

  bool exists() {
    State state;
    state.next.resize(history_.size());
    state.channels.resize(capacities_.size());
    return exists_from(state);
  }

 private:
  struct ChannelNow {
    std::deque<int> buffer;
    bool closed = false;
    auto operator<=>(const ChannelNow&) const = default;
  };
  struct State {
    std::vector<std::size_t> next;
    std::vector<ChannelNow> channels;
    auto operator<=>(const State&) const = default;
  };

  const Recorded* next_of(const State& state, std::size_t task) const {
    return state.next[task] < history_[task].size() ? &history_[task][state.next[task]] : nullptr;
  }

  // True if no operation still to be linearized ended before this one began.
  bool may_be_next(const State& state, const Recorded& event) const {
    for (std::size_t task = 0; task < history_.size(); ++task) {
      const Recorded* other = next_of(state, task);
      if (other != nullptr && other->ended < event.begun) return false;
    }
    return true;
  }

  bool exists_from(const State& state) {
    if (!seen_.insert(state).second) return false;
    bool all_done = true;
    for (std::size_t task = 0; task < history_.size(); ++task) {
      const Recorded* event = next_of(state, task);
      if (event == nullptr) continue;
      all_done = false;
      if (!may_be_next(state, *event)) continue;
      State after = state;
      ++after.next[task];
      if (apply(after, *event) && exists_from(after)) return true;
      if (exists_hand_over(state, task, *event)) return true;
    }
    return all_done;
  }

  // An unbuffered send and its receive share a linearization point.
  bool exists_hand_over(const State& state, std::size_t sending, const Recorded& send) {
    if (send.end.kind != End::Kind::kChosen || send.closes != Operation::kNil || send.end.chosen > 1) return false;
    const int channel = send.channels[send.end.chosen];
    if (state.channels[static_cast<std::size_t>(channel)].closed) return false;
    for (std::size_t task = 0; task < history_.size(); ++task) {
      const Recorded* receive = next_of(state, task);
      if (task == sending || receive == nullptr || receive->end.value != send.values[send.end.chosen]) continue;
      if (receive->channels[receive->end.chosen] != channel || !may_be_next(state, *receive)) continue;
      State after = state;
      ++after.next[sending];
      ++after.next[task];
      if (exists_from(after)) return true;
    }
    return false;
  }

  bool apply(State& state, const Recorded& event) const {
    if (event.closes != Operation::kNil) {
      // `chosen` says whether this was the call that closed it.
      bool& closed = state.channels[static_cast<std::size_t>(event.closes)].closed;
      return std::exchange(closed, true) == (event.end.chosen == 0);
    }
    if (event.end.kind == End::Kind::kPanicked) return sends_on_closed(state, event);
    if (event.end.chosen == Operation::kExtraCase) return nothing_ready(state, event);
    const auto index = static_cast<std::size_t>(event.channels[event.end.chosen]);
    ChannelNow& channel = state.channels[index];
    if (Operation::is_send(event.end.chosen)) {
      if (channel.closed || channel.buffer.size() >= capacities_[index]) return false;
      channel.buffer.push_back(event.values[event.end.chosen]);
      return true;
    }
    if (!event.end.value) return channel.closed && channel.buffer.empty();
    if (channel.buffer.empty() || channel.buffer.front() != *event.end.value) return false;
    channel.buffer.pop_front();
    return true;
  }

  static bool sends_on_closed(const State& state, const Recorded& event) {
    for (std::size_t i = 0; i < Operation::kCases; ++i) {
      if (Operation::is_send(i) && event.channels[i] != Operation::kNil &&
          state.channels[static_cast<std::size_t>(event.channels[i])].closed)
        return true;
    }
    return false;
  }

  // A history does not show whether a peer was already waiting, so only buffers and closes count.
  bool nothing_ready(const State& state, const Recorded& event) const {
    for (std::size_t i = 0; i < Operation::kCases; ++i) {
      if (event.channels[i] == Operation::kNil) continue;
      const auto index = static_cast<std::size_t>(event.channels[i]);
      const ChannelNow& channel = state.channels[index];
      const bool ready = Operation::is_send(i) ? channel.buffer.size() < capacities_[index] : !channel.buffer.empty();
      if (channel.closed || ready) return false;
    }
    return true;
  }

  const History& history_;
  const std::vector<std::size_t> capacities_;
  std::set<State> seen_;
};

class RandomProgram {
 public:
  static constexpr std::size_t kTasks = 3;
  static constexpr std::size_t kOperationsPerTask = 5;

  explicit RandomProgram(std::uint64_t seed) : random_(seed) {
    for (std::size_t i = 0, count = 1 + random_() % 2; i < count; ++i) {
      capacities_.push_back(random_() % 3);
      channels_.emplace_back(capacities_.back());
    }
    for (std::size_t task = 0; task < kTasks; ++task) {
      std::vector<Recorded>& events = history_.emplace_back();
      while (events.size() < kOperationsPerTask) {
        const Recorded event(random_operation(random_, channels_.size(), last_value_));
        // A select without a channel would block forever, and no task is cancelled here.
        if (event.channels != Operation().channels && event.extra != Operation::Extra::kCancellation)
          events.push_back(event);
      }
    }
    // The last task closes the channels, which unblocks all the others.
    std::vector<Recorded>& closer = history_.emplace_back();
    for (std::size_t i = 0; i < channels_.size(); ++i) closer.emplace_back(Operation()).closes = static_cast<int>(i);
    turns_before_close_ = random_() % 40;
  }

  Task<> run() {
    co_await with_scope([this](Scope& scope) -> Task<> {
      for (std::size_t task = 0; task < history_.size(); ++task) {
        Runtime& runtime = Runtime::current();
        Worker& worker = runtime.worker(random_() % runtime.worker_count());
        scope.go_on(worker, [this, task]() { return run_task(task); });
      }
      co_return;
    });
  }

  bool is_allowed() { return AllowedOrder(history_, capacities_).exists(); }

 private:
  Task<> run_task(std::size_t task) {
    const bool closer = task == kTasks;
    for (std::uint64_t i = 0; closer && i < turns_before_close_; ++i) co_await yield();
    for (Recorded& event : history_[task]) {
      event.begun = ++clock_;
      if (closer) {
        event.end.chosen = channels_[static_cast<std::size_t>(event.closes)].close_once() ? 1 : 0;
      } else {
        event.end = co_await perform(channels_, static_cast<const Operation&>(event));
      }
      event.ended = ++clock_;
    }
  }

  std::mt19937_64 random_;
  std::vector<std::size_t> capacities_;
  std::vector<Channel<int>> channels_;
  History history_;
  std::uint64_t turns_before_close_ = 0;
  int last_value_ = 0;
  std::atomic<int> clock_ = 0;
};

}  // namespace skerry::async_test
