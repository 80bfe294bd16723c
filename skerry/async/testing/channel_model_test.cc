// SPDX-License-Identifier: Apache-2.0
//
// Model-based test of channels and select. Random sends, receives, selects, closes and cancellations run one at a time,
// each in its own task. After each, the finished tasks and their results must match a sequential model of Go's rules.
// If several cases are ready, the model accepts any of them.
#include <gtest/gtest.h>

#include <deque>
#include <list>
#include <memory>
#include <random>
#include <set>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/async/testing/channel_operation.h"
#include "skerry/async/testing/helpers.h"

namespace skerry {
namespace {

using async_test::End;
using async_test::Operation;

#if defined(SKERRY_SANITIZED)
constexpr std::uint64_t kModelSeeds = 1000;
#else
constexpr std::uint64_t kModelSeeds = 12'000;
#endif
constexpr int kStepsPerSeed = 40;

/// An operation in progress: the model fills in `expected`, and the task fills in `actual`.
struct Running : Operation {
  explicit Running(const Operation& operation) : Operation(operation) {}
  Scope* scope = nullptr;
  End expected;
  End actual;
};

class Model {
 public:
  explicit Model(const std::vector<std::size_t>& capacities) {
    for (std::size_t capacity : capacities) channels_.push_back({capacity});
  }

  /// Applies a newly started operation, following its actual choice if several cases were ready.
  void begin(Running& operation) {
    std::set<std::size_t> ready;
    for (std::size_t i = 0; i < Operation::kCases; ++i) {
      if (operation.channels[i] != Operation::kNil && is_ready(operation, i)) ready.insert(i);
    }
    if (ready.empty()) {
      if (operation.extra == Operation::Extra::kDefault) {
        operation.expected = {End::Kind::kChosen, Operation::kExtraCase};
      } else {
        enqueue(operation);
      }
      return;
    }
    if (operation.actual.kind == End::Kind::kPanicked) {
      for (std::size_t i : ready) {
        if (Operation::is_send(i) && channel(operation, i).closed) operation.expected.kind = End::Kind::kPanicked;
      }
      return;
    }
    // If the actual outcome is invalid, expect the outcome of a valid choice.
    const bool allowed = operation.actual.kind == End::Kind::kChosen && ready.contains(operation.actual.chosen);
    complete(operation, allowed ? operation.actual.chosen : *ready.begin());
  }

  void close(int index) {
    ModelChannel& closing = channels_[static_cast<std::size_t>(index)];
    closing.closed = true;
    while (!closing.receivers.empty()) {
      auto [operation, which] = closing.receivers.front();
      end(*operation, {End::Kind::kChosen, which});
    }
    while (!closing.senders.empty()) end(*closing.senders.front().operation, {End::Kind::kPanicked});
  }

  void cancel(Running& operation) {
    const bool goes_on = operation.extra == Operation::Extra::kCancellation;
    end(operation, goes_on ? End{End::Kind::kChosen, Operation::kExtraCase} : End{End::Kind::kCancelled});
  }
  bool closed(int index) const { return channels_[static_cast<std::size_t>(index)].closed; }
  std::size_t buffered(std::size_t index) const { return channels_[index].buffer.size(); }

 private:
  struct Place {
    Running* operation;
    std::size_t index;
  };
  struct ModelChannel {
    std::size_t capacity;
    bool closed = false;
    std::deque<int> buffer{};
    std::list<Place> senders{};
    std::list<Place> receivers{};
  };

  ModelChannel& channel(const Operation& operation, std::size_t i) {
    return channels_[static_cast<std::size_t>(operation.channels[i])];
  }
  bool is_ready(const Operation& operation, std::size_t i) {
    const ModelChannel& at = channel(operation, i);
    if (Operation::is_send(i)) return at.closed || !at.receivers.empty() || at.buffer.size() < at.capacity;
    return at.closed || !at.senders.empty() || !at.buffer.empty();
  }
  void enqueue(Running& operation) {
    for (std::size_t i = 0; i < Operation::kCases; ++i) {
      if (operation.channels[i] == Operation::kNil) continue;
      ModelChannel& at = channel(operation, i);
      (Operation::is_send(i) ? at.senders : at.receivers).push_back({&operation, i});
    }
  }
  void end(Running& operation, End how) {
    operation.expected = how;
    for (ModelChannel& each : channels_) {
      std::erase_if(each.senders, [&](const Place& place) { return place.operation == &operation; });
      std::erase_if(each.receivers, [&](const Place& place) { return place.operation == &operation; });
    }
  }
  void complete(Running& operation, std::size_t i) {
    ModelChannel& at = channel(operation, i);
    if (Operation::is_send(i)) {
      if (at.closed) return end(operation, {End::Kind::kPanicked});
      const int value = operation.values[i];
      end(operation, {End::Kind::kChosen, i});
      if (at.receivers.empty()) {
        at.buffer.push_back(value);
      } else {
        const Place receiver = at.receivers.front();
        end(*receiver.operation, {End::Kind::kChosen, receiver.index, value});
      }
      return;
    }
    std::optional<int> value;
    std::optional<Place> sender;
    if (!at.senders.empty()) sender = at.senders.front();
    if (sender) {
      at.buffer.push_back(sender->operation->values[sender->index]);
      end(*sender->operation, {End::Kind::kChosen, sender->index});
    }
    if (!at.buffer.empty()) {
      value = at.buffer.front();
      at.buffer.pop_front();
    }
    end(operation, {End::Kind::kChosen, i, value});
  }

  std::vector<ModelChannel> channels_;
};

class Driver {
 public:
  explicit Driver(std::uint64_t seed) : random_(seed) {
    std::vector<std::size_t> capacities;
    for (std::size_t i = 0, count = 1 + below(3); i < count; ++i) {
      capacities.push_back(below(4));
      channels_.emplace_back(capacities.back());
    }
    model_ = std::make_unique<Model>(capacities);
  }

  /// Runs random steps; returns false as soon as the channels diverge from the model.
  Task<bool> play(Scope& scope) {
    for (int step = 0; step < kStepsPerSeed; ++step) {
      const std::size_t dice = below(100);
      if (dice < 3) {
        close_one();
        co_await settle();
      } else if (dice < 10) {
        cancel_one();
        co_await settle();
      } else {
        Running& operation = *operations_.emplace_back(
            std::make_unique<Running>(async_test::random_operation(random_, channels_.size(), last_value_)));
        scope.go([this, &operation]() { return run(operation); });
        co_await settle();
        model_->begin(operation);
      }
      if (!agrees(step)) co_return false;
    }
    co_return true;
  }

 private:
  std::size_t below(std::size_t bound) { return random_() % bound; }

  // All tasks are on this worker, so those woken by a step run within a few passes of the ready queue.
  static Task<> settle() {
    for (int i = 0; i < 8; ++i) co_await yield();
  }

  void close_one() {
    const int index = static_cast<int>(below(channels_.size()));
    if (model_->closed(index)) return;
    channels_[static_cast<std::size_t>(index)].close();
    model_->close(index);
  }

  void cancel_one() {
    for (const auto& operation : operations_) {
      if (operation->actual.kind != End::Kind::kPending || below(2) == 0) continue;
      operation->scope->cancel();
      model_->cancel(*operation);
      return;
    }
  }

  Task<> run(Running& operation) {
    (void)co_await with_scope([this, &operation](Scope& scope) -> Task<> {
      operation.scope = &scope;
      operation.actual = co_await async_test::perform(channels_, static_cast<const Operation&>(operation));
    }).result();
    if (operation.actual.kind == End::Kind::kPending) operation.actual.kind = End::Kind::kCancelled;
  }

  bool agrees(int step) {
    for (const auto& operation : operations_) {
      EXPECT_EQ(operation->actual, operation->expected) << "after step " << step;
      if (!(operation->actual == operation->expected)) return false;
    }
    for (std::size_t i = 0; i < channels_.size(); ++i) {
      EXPECT_EQ(channels_[i].size(), model_->buffered(i)) << "after step " << step;
      if (channels_[i].size() != model_->buffered(i)) return false;
    }
    std::erase_if(operations_, [](const auto& each) { return each->actual.kind != End::Kind::kPending; });
    return true;
  }

  std::mt19937_64 random_;
  std::vector<Channel<int>> channels_;
  std::unique_ptr<Model> model_;
  std::vector<std::unique_ptr<Running>> operations_;
  int last_value_ = 0;
};

TEST(ChannelModel, random_channel_and_select_programs_match_model) {
  Result<> result = async_test::run_on(1, []() -> Task<> {
    for (std::uint64_t seed = 1; seed <= kModelSeeds; ++seed) {
      Driver driver(seed);
      bool agreed = false;
      (void)co_await with_scope([&](Scope& scope) -> Task<> {
        agreed = co_await driver.play(scope);
        scope.cancel();
      }).result();
      if (!agreed) co_await Error::internal("channels and model differ with seed {}", seed);
    }
  });
  EXPECT_TRUE(result) << result.error().to_string();
}

}  // namespace
}  // namespace skerry
