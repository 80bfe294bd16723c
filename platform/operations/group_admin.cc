// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/group_admin.h"

#include <utility>

#include "platform/operations/events/broker_survey.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/queue/internal/layout.h"

namespace skerry::platform {
namespace {

// The first pause needs a rebalance, which waits for running handlers.
constexpr std::chrono::seconds kPauseConfirmationTimeout{60};
constexpr std::chrono::milliseconds kPauseConfirmationInterval{200};

}  // namespace

Task<std::int64_t> request_pause(skerry::kafka::Producer& producer, skerry::kafka::Admin& admin, std::string group,
                                 bool paused) {
  std::vector<skerry::kafka::TopicDescription> topics = co_await admin.topics();
  BrokerSurvey survey;
  for (skerry::kafka::TopicDescription& topic : topics) survey.topics.push_back({std::move(topic), {}});
  for (const std::string& name : survey.work_queues()) {
    if (queue::internal::worker_group(name) != group) continue;
    co_return Error::failed_precondition("the workers of the queue {} cannot be paused; stop their service", name);
  }
  co_return co_await events::internal::write_pause(producer, admin, std::move(group), paused);
}

Task<bool> await_pause(skerry::kafka::Admin& admin, std::string group, std::int64_t request) {
  for (const auto deadline = steady_now() + kPauseConfirmationTimeout; steady_now() < deadline;) {
    const bool confirmed = co_await events::internal::is_pause_confirmed(admin, group, request);
    if (confirmed) co_return true;
    const skerry::kafka::GroupDescription description = co_await admin.describe_group(group);
    if (description.members.empty()) co_return false;
    co_await sleep(kPauseConfirmationInterval);
  }
  co_return Error::failed_precondition(
      "the request is stored, but no member of {} has confirmed it within {} s; check that they use a version of "
      "Skerry that can pause, and may read the topic {}",
      group, kPauseConfirmationTimeout.count(), events::internal::pause_topic(group));
}

}  // namespace skerry::platform
