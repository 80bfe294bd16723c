// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/storage/envelope.h"

#include <algorithm>
#include <charconv>

#include "skerry/base/clock.h"

namespace skerry::queue::internal {
namespace {

constexpr std::string_view kPriorityHeader = "skerry-priority";
constexpr std::string_view kAttemptsHeader = "skerry-attempts";
constexpr std::string_view kExcusedHeader = "skerry-excused";
constexpr std::string_view kExcusedDelayHeader = "skerry-excused-ms";
constexpr std::string_view kIsolatedHeader = "skerry-isolated";
constexpr std::array kTimeHeaders{std::pair{"skerry-due", &Envelope::due},
                                  std::pair{"skerry-held-until", &Envelope::held_until}};
constexpr std::array kTextHeaders{
    std::pair{"skerry-error", &Envelope::error}, std::pair{"traceparent", &Envelope::traceparent},
    std::pair{"tracestate", &Envelope::tracestate}, std::pair{"baggage", &Envelope::baggage},
    std::pair{"skerry-unique-key", &Envelope::unique_key}};
constexpr std::size_t kMaxHeaderBytes = 8192;

template <class T>
T count_or_zero(std::string_view text) {
  T number = 0;
  std::from_chars(text.begin(), text.end(), number);
  return std::max<T>(number, 0);
}

}  // namespace

Time current_time() { return std::chrono::floor<std::chrono::milliseconds>(system_now()); }

void write_headers(const Envelope& task, const std::function<void(std::string_view, std::string)>& write) {
  if (task.priority == Priority::kHigh) write(kPriorityHeader, "high");
  if (task.attempts > 0) write(kAttemptsHeader, std::to_string(task.attempts));
  if (task.excused > 0) write(kExcusedHeader, std::to_string(task.excused));
  if (task.excused_delay.count() > 0) write(kExcusedDelayHeader, std::to_string(task.excused_delay.count()));
  if (task.isolated) write(kIsolatedHeader, "true");
  for (const auto& [header, member] : kTimeHeaders) {
    if (task.*member != Time()) write(header, std::to_string((task.*member).time_since_epoch().count()));
  }
  for (const auto& [header, member] : kTextHeaders) {
    if (!(task.*member).empty()) write(header, task.*member);
  }
}

void read_header(Envelope& task, std::string_view name, std::string_view value) {
  if (name == kPriorityHeader && value == "high") task.priority = Priority::kHigh;
  if (name == kAttemptsHeader) task.attempts = static_cast<std::uint32_t>(count_or_zero<std::int32_t>(value));
  if (name == kExcusedHeader) task.excused = static_cast<std::uint32_t>(count_or_zero<std::int32_t>(value));
  if (name == kExcusedDelayHeader) task.excused_delay = std::chrono::milliseconds(count_or_zero<std::int64_t>(value));
  if (name == kIsolatedHeader) task.isolated = value == "true";
  for (const auto& [header, member] : kTimeHeaders) {
    if (name == header) task.*member = Time(std::chrono::milliseconds(count_or_zero<std::int64_t>(value)));
  }
  for (const auto& [header, member] : kTextHeaders) {
    if (name == header && value.size() <= kMaxHeaderBytes) task.*member = value;
  }
}

Lane route(Envelope& task, Time now) {
  if (task.due <= now) {
    task.due = task.held_until = Time();
    if (task.isolated) return kIsolatedLane;
    return task.priority == Priority::kHigh ? kHighLane : kNormalLane;
  }
  const auto fits = [&](Lane candidate) { return candidate.is_delay() && candidate.hold <= task.due - now; };
  // The shortest lane, which is the last, also takes the delays that are shorter than its hold.
  const Lane lane = *std::find_if(kConsumedLanes.begin(), kConsumedLanes.end() - 1, fits);
  task.held_until = std::min(task.due, now + lane.hold);
  return lane;
}

std::uint32_t lane_capacity(Lane lane, std::uint32_t concurrency) {
  if (lane.is_delay()) return kMaxConcurrency;
  return lane == kIsolatedLane ? 1 : concurrency;
}

}  // namespace skerry::queue::internal
