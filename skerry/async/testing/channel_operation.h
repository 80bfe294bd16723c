// SPDX-License-Identifier: Apache-2.0
//
// Random channel operations, their execution and their results, for the tests that compare channels with a model.
#pragma once

#include <array>
#include <optional>
#include <ostream>
#include <random>
#include <utility>
#include <vector>

#include "skerry/async/select.h"
#include "skerry/async/task.h"

namespace skerry::async_test {

/// The outcome of an operation. `chosen` is the case index that select returns.
struct End {
  enum class Kind { kPending, kChosen, kPanicked, kCancelled } kind = Kind::kPending;
  std::size_t chosen = 0;
  std::optional<int> value{};
  bool operator==(const End&) const = default;
};

inline std::ostream& operator<<(std::ostream& out, const End& end) {
  return out << "kind " << static_cast<int>(end.kind) << " case " << end.chosen << " value " << end.value.value_or(-1);
}

/// Two sends and two receives, each with an optional channel, plus an optional extra case.
struct Operation {
  static constexpr std::size_t kCases = 4;
  static constexpr std::size_t kExtraCase = 4;
  static constexpr int kNil = -1;
  enum class Extra { kNone, kDefault, kCancellation };

  static bool is_send(std::size_t index) { return index < 2; }
  /// True for a plain send or receive.
  bool is_only(std::size_t index) const {
    if (extra != Extra::kNone) return false;
    for (std::size_t i = 0; i < kCases; ++i) {
      if ((channels[i] != kNil) != (i == index)) return false;
    }
    return true;
  }

  std::array<int, kCases> channels{kNil, kNil, kNil, kNil};
  std::array<int, 2> values{};
  Extra extra = Extra::kNone;
};

/// Returns a plain operation or a select with equal probability. Its values continue from `last_value`.
inline Operation random_operation(std::mt19937_64& random, std::size_t channel_count, int& last_value) {
  Operation operation;
  const auto any_channel = [&] { return static_cast<int>(random() % channel_count); };
  if (random() % 2 == 0) {
    operation.channels[random() % 2 * 2] = any_channel();
  } else {
    for (int& channel : operation.channels) {
      if (random() % 3 != 0) channel = any_channel();
    }
    if (random() % 3 == 0)
      operation.extra = random() % 2 == 0 ? Operation::Extra::kDefault : Operation::Extra::kCancellation;
  }
  for (int& value : operation.values) value = ++last_value;
  return operation;
}

/// Performs the operation and returns its outcome.
inline Task<End> perform(std::vector<Channel<int>> channels, Operation operation) {
  std::array<std::optional<int>, 2> got;
  const auto at = [&](std::size_t i) {
    const int channel = operation.channels[i];
    return channel == Operation::kNil ? Channel<int>() : channels[static_cast<std::size_t>(channel)];
  };
  const auto choose = [&](auto... extra) {
    return select(at(0).on_send(operation.values[0]), at(1).on_send(operation.values[1]), at(2).on_receive(got[0]),
                  at(3).on_receive(got[1]), std::move(extra)...);
  };
  std::size_t chosen = 0;
  try {
    if (operation.is_only(0)) {
      co_await at(0).send(operation.values[0]);
    } else if (operation.is_only(2)) {
      chosen = 2;
      got[0] = co_await at(2).receive();
    } else if (operation.extra == Operation::Extra::kDefault) {
      chosen = co_await choose(otherwise());
    } else if (operation.extra == Operation::Extra::kCancellation) {
      chosen = co_await choose(on_cancel());
    } else {
      chosen = co_await choose();
    }
  } catch (const Panic&) {
    co_return End{End::Kind::kPanicked};
  }
  End end{End::Kind::kChosen, chosen};
  if (chosen == 2 || chosen == 3) end.value = got[chosen - 2];
  co_return end;
}

}  // namespace skerry::async_test
