// SPDX-License-Identifier: Apache-2.0
//
// A pub/sub subscription, made by Client::subscribe. It has its own connection and ends when it is destroyed. Use and
// destroy it on the worker that created it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "skerry/async/task.h"

namespace skerry::redis {

namespace internal {
class Dispatchers;
}

struct SubscribeOptions {
  std::vector<std::string> channels = {};
  /// Glob patterns, such as "orders.*".
  std::vector<std::string> patterns = {};
  /// Makes next() also return kInterrupted and kResumed. What is published between the two is lost.
  bool report_gaps = false;
};

struct Message {
  enum class Kind : std::uint8_t { kPublished, kInterrupted, kResumed };

  Kind kind = Kind::kPublished;
  std::string channel = {};
  std::string payload = {};
  /// The pattern that matched the channel, if any.
  std::string pattern = {};
};

class Subscription {
 public:
  Subscription(Subscription&&) noexcept;
  Subscription& operator=(Subscription&&) noexcept;
  ~Subscription();

  /// Waits for the next message; one task at a time. After a lost connection it subscribes again, with backoff, and
  /// fails only if the server rejects the user. A cancelled call loses no message.
  Task<Message> next();

 private:
  friend class Client;
  struct State;

  explicit Subscription(std::unique_ptr<State> state);
  static Task<Subscription> open(std::shared_ptr<internal::Dispatchers> dispatchers, SubscribeOptions options);
  Task<> subscribe();

  std::unique_ptr<State> state_;
};

}  // namespace skerry::redis
