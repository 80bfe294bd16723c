// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/events/broker_session.h"

#include "platform/operations/message_view.h"

namespace skerry::platform {
namespace {

LetterSummary summarise(events::DeadLetterQueue queue, const std::vector<events::DeadLetter>& letters) {
  LetterSummary summary{.queue = std::move(queue), .since = events::Time::max()};
  for (const events::DeadLetter& letter : letters) {
    summary.letter_ids[header_or_empty(letter.record, "ce_id")] = letter_id(letter.partition, letter.offset);
    if (letter.death.died_at >= summary.since) continue;
    summary.since = letter.death.died_at;
    summary.error = letter.death.error;
  }
  return summary;
}

}  // namespace

Task<std::shared_ptr<BrokerSession>> BrokerSession::open(skerry::kafka::ConnectionOptions connection,
                                                         dashboard::ReadRegistry read_registry) {
  std::shared_ptr<DeadLetterAdmin> letters = co_await DeadLetterAdmin::connect(std::move(connection));
  co_return std::make_shared<BrokerSession>(std::move(letters), std::move(read_registry));
}

BrokerSession::BrokerSession(std::shared_ptr<DeadLetterAdmin> letters, dashboard::ReadRegistry read_registry)
    : letters_(std::move(letters)), types_(std::move(read_registry)), lag_watch_(*letters_->admin()) {}

Task<std::shared_ptr<const BrokerSurvey>> BrokerSession::survey() {
  return surveys_.run(0, [client = letters_->admin()] { return take_survey(client); });
}

Task<BrokerSession::Pauses> BrokerSession::pauses(std::shared_ptr<const BrokerSurvey> survey) {
  const Mutex::Guard guard = co_await reading_pauses_.lock();
  Pauses found;
  for (const SurveyedGroup& group : survey->groups) {
    const SurveyedTopic* topic = survey->topic(events::internal::pause_topic(group.name()));
    if (topic == nullptr || topic->marks.empty()) continue;
    events::internal::GroupPause& pause = pauses_[group.name()];
    const std::int64_t end = topic->marks.front().end;
    if (pause.end != end) pause = co_await events::internal::read_pause(admin(), group.name(), end);
    found[group.name()] = pause;
  }
  pauses_ = found;
  co_return found;
}

Task<BrokerSession::LetterSummaries> BrokerSession::letter_summaries(std::shared_ptr<const BrokerSurvey> survey) {
  Extents extents;
  for (const SurveyedTopic& topic : survey->topics) {
    if (holds_dead_letters(topic.name())) extents[topic.name()] = topic.marks;
  }
  const Mutex::Guard guard = co_await summarising_.lock();
  if (extents == summarised_) co_return summaries_;
  std::vector<LetterSummary> summaries;
  std::vector<events::DeadLetterQueue> queues = co_await letters_->queues("");
  for (events::DeadLetterQueue& queue : queues) {
    const LetterPage page = co_await letters_->list(queue.topic, queue.group, events::kMaxListedDeadLetters);
    if (!page.letters.empty()) summaries.push_back(summarise(std::move(queue), page.letters));
  }
  summaries_ = std::make_shared<const std::vector<LetterSummary>>(std::move(summaries));
  summarised_ = std::move(extents);
  co_return summaries_;
}

}  // namespace skerry::platform
