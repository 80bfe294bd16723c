// SPDX-License-Identifier: Apache-2.0
//
// A task as the brokers store it, and the lanes that it moves through. Each lane is a RabbitMQ queue or a Kafka topic.
// Does no I/O.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "skerry/queue/options.h"

namespace skerry::queue::internal {

using Time = std::chrono::sys_time<std::chrono::milliseconds>;

Time current_time();
/// Makes up for the rounding of `now`, so that no task starts early.
inline Time due_after(Time now, std::chrono::milliseconds delay) { return now + delay + std::chrono::milliseconds(1); }

struct Envelope {
  std::string id = {};
  std::string body = {};
  std::string content_type = {};
  Priority priority = Priority::kNormal;
  /// The number of failed attempts, and the error of the last one.
  std::uint32_t attempts = 0;
  std::string error = {};
  /// Whether the next attempt takes place in kIsolatedLane.
  bool isolated = false;
  /// When the task may start, and when it leaves its current delay lane.
  Time due = {};
  Time held_until = {};
  std::string traceparent = {};
  std::string tracestate = {};
  std::string baggage = {};
  std::string unique_key = {};
  /// The failures that used up no attempt (WorkOptions::unavailable_timeout), and the sum of the delays after them.
  std::uint32_t excused = 0;
  std::chrono::milliseconds excused_delay{0};

  std::uint32_t failures() const { return attempts + excused; }
  friend bool operator==(const Envelope&, const Envelope&) = default;
};

/// Headers carry everything except the id, the body and the content type. Default values are omitted.
void write_headers(const Envelope& task, const std::function<void(std::string_view name, std::string value)>& write);
/// Ignores unknown and malformed headers.
void read_header(Envelope& task, std::string_view name, std::string_view value);

struct Lane {
  /// Appended to the name of the queue.
  std::string_view suffix;
  /// How long a delay lane keeps a task. The time is the same for all its tasks, so none waits behind a later one.
  std::chrono::milliseconds hold{0};

  bool is_delay() const { return hold.count() > 0; }
  friend bool operator==(const Lane&, const Lane&) = default;
};

inline constexpr Lane kNormalLane{""};
inline constexpr Lane kHighLane{".high"};
/// A crash interrupts all tasks of a worker. Their last attempts run here one at a time, to find the one that caused
/// it.
inline constexpr Lane kIsolatedLane{".isolated"};
inline constexpr Lane kDeadLane{".dead"};
/// The longest hold is below RabbitMQ's default consumer_timeout of 30 minutes.
inline constexpr std::array kConsumedLanes{kHighLane,
                                           kNormalLane,
                                           kIsolatedLane,
                                           Lane{".delay-1000s", std::chrono::seconds(1000)},
                                           Lane{".delay-100s", std::chrono::seconds(100)},
                                           Lane{".delay-10s", std::chrono::seconds(10)},
                                           Lane{".delay-1s", std::chrono::seconds(1)},
                                           Lane{".delay-100ms", std::chrono::milliseconds(100)}};

/// Returns the task's next lane and sets `held_until`.
Lane route(Envelope& task, Time now);
/// How many tasks of the lane a worker holds at once.
std::uint32_t lane_capacity(Lane lane, std::uint32_t concurrency);

}  // namespace skerry::queue::internal
