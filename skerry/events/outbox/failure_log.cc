// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/outbox/failure_log.h"

#include "skerry/base/clock.h"
#include "skerry/kafka/internal/record_sender.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {

void SendFailureLog::note(const std::string& lane, std::int64_t position, std::uint32_t failures, const Error& error) {
  constexpr std::chrono::seconds kInterval{30};
  const durable::Moment now = steady_now();
  std::erase_if(silent_until_, [now](const auto& one) { return one.second <= now; });
  const std::string topic = lane.substr(0, lane.find_first_of("=@"));
  if (!silent_until_.try_emplace({topic, error.code()}, now + kInterval).second) return;
  const bool is_damaged = topic.empty();
  const bool is_refused = is_damaged || error.code() == Code::kInvalidArgument || kafka::internal::is_too_large(error);
  log::warning(
      is_refused ? "cannot send an outbox event; retrying until it is sent or removed with `skerry ctl outbox discard`"
                 : "cannot send the outbox events of a topic; they are kept and retried",
      {{"topic", topic}, {"id", position}, {"lane", lane}, {"failures", failures}, {"error", error.to_string()}});
}

}  // namespace skerry::events::internal
