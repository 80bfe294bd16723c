// SPDX-License-Identifier: Apache-2.0
//
// A client's connection to the Broker. A request and its answer each take a moment, and wait while the broker is down
// or cut off, so a call that fails may still have taken effect.
#pragma once

#include <type_traits>
#include <utility>

#include "platform/simulator_engine/broker/broker.h"
#include "skerry/async/sleep.h"
#include "skerry/base/ids.h"

namespace skerry::platform::simulator {

struct Link {
  static constexpr Millis kReconnectDelay{100};

  Broker* broker = Broker::current();
  Node* node = Stage::current_node();

  static Millis latency() { return Millis(1 + random_below(2)); }
  bool is_up() const { return broker->answers(*node); }
  kafka::ConnectionState state() const {
    if (is_up()) return {.connected = true};
    return {.last_error = Error::unavailable("the broker does not answer")};
  }

  /// One way.
  Task<> travel(Instant deadline) const {
    for (co_await sleep(latency()); !is_up(); co_await sleep(kReconnectDelay)) {
      if (steady_now() >= deadline) co_await Error::deadline_exceeded("the broker did not answer in time");
    }
  }

  /// Calls `at_broker`, which returns a Result, between the request and the answer.
  template <class F>
  Task<typename std::invoke_result_t<F&>::value_type> call(Millis timeout, F at_broker) const {
    const Instant deadline = steady_now() + timeout;
    co_await travel(deadline);
    auto answer = at_broker();
    co_await travel(deadline);
    co_return co_await std::move(answer);
  }
};

}  // namespace skerry::platform::simulator
