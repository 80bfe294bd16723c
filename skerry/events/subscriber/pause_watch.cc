// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/pause_watch.h"

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::seconds kPausePollInterval{1};
// Shutdown has to wait for these requests, which cannot be cancelled.
constexpr std::chrono::seconds kPauseRequestTimeout{3};

}  // namespace

Task<GroupPause> PauseWatch::look() {
  if (!has_topic_ || has_failed_) {
    const auto found = co_await with_timeout(kPauseRequestTimeout, admin_.topic(topic())).result();
    if (!found && found.error().code() != Code::kNotFound) co_return found.error();
    has_topic_ = found.has_value();
    if (!has_topic_) co_return GroupPause();
  }
  const kafka::Watermarks marks = co_await with_timeout(kPauseRequestTimeout, admin_.watermarks(partition_));
  if (marks.end == pause_.end) co_return GroupPause(pause_);
  co_return co_await read_pause(admin_, group_, marks.end);
}

Task<> PauseWatch::refresh() {
  const Mutex::Guard guard = co_await looking_.lock();
  const Result<GroupPause> found = co_await look().result();
  if (!found && !has_failed_) {
    log::warning("cannot check whether the consumer group is paused; it stays as it is",
                 {{"group", group_}, {"error", found.error().to_string()}});
  }
  has_failed_ = !found;
  // Once set, it stays so: a broker that has just started may not list the topic yet.
  has_had_topic_ = has_had_topic_ || has_topic_;
  if (has_had_topic_ || has_failed_) {
    polling_.set();
  } else {
    polling_.reset();
  }
  if (!found || std::exchange(pause_, *found).paused == found->paused) co_return;
  gauge_.set(pause_.paused ? 1 : 0);
  log::info(pause_.paused ? "the consumer group was paused" : "the consumer group was resumed", {{"group", group_}});
}

Task<> PauseWatch::run() {
  for (;;) {
    co_await polling_.wait();
    co_await sleep(kPausePollInterval);
    co_await refresh();
  }
}

}  // namespace skerry::events::internal
