// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/batcher.h"

#include <algorithm>

#include "skerry/async/finally.h"
#include "skerry/async/recover.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"
#include "skerry/events/outbox/shards.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/span.h"

namespace skerry::events::internal {

Task<> Batcher::run(Handling& handling) {
  const auto member = std::make_shared<Member>();
  co_await finally(
      [&] {
        member->handling = &handling;
        const std::lock_guard lock(mutex_);
        waiting_.push_back(member);
        return take_turn(member);
      },
      [&] { return leave(member); }, {.timeout = std::chrono::nanoseconds::max()});
  if (!member->is_handled) co_await with_timeout(handling.options().handler_limit, handling.run());
}

Task<> Batcher::take_turn(std::shared_ptr<Member> member) {
  const auto turn = co_await turn_.lock();
  if (member->ended.is_set()) co_return;
  co_await yield();  // for the events of the same fetch
  std::vector<std::shared_ptr<Member>> members;
  {
    const std::lock_guard lock(mutex_);
    members.swap(waiting_);
  }
  const Defer end([&] {
    for (const auto& one : members) one->ended.set();
  });
  std::vector<Handling*> batch;
  for (const auto& one : members) batch.push_back(one->handling);
  // Two batches that publish under their events' keys then take the locks of the outbox in the same order.
  std::ranges::sort(batch, {}, [](const Handling* one) { return crc32c(one->key()) % kKeyLocks; });
  // What several events cause must not pass for the flow of one of them.
  std::optional<telemetry::BaggageGuard> without_flow;
  if (batch.size() > 1) without_flow.emplace(telemetry::Baggage());
  const Handling& own = *member->handling;
  Task<> running = with_timeout(own.options().handler_limit, Handling::run_together(std::move(batch)));
  if (members.size() == 1) {
    co_await std::move(running);
  } else if (const auto ran = co_await recovered(std::move(running)).result(); !ran || !*ran) {
    const std::string error = ran ? "panic: " + ran->error().message : ran.error().to_string();
    log::warning(
        "a batch of events failed; handling them one by one",
        {{"topic", own.position().topic}, {"group", own.group()}, {"events", members.size()}, {"error", error}});
    co_return;
  }
  for (const auto& one : members) one->is_handled = true;
}

Task<> Batcher::leave(std::shared_ptr<Member> member) {
  {
    const std::lock_guard lock(mutex_);
    if (member->handling == nullptr || std::erase(waiting_, member) > 0) co_return;
  }
  co_await member->ended.wait();
}

}  // namespace skerry::events::internal
