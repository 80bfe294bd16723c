// SPDX-License-Identifier: Apache-2.0
//
// A BrokerSession is the dashboard's connection to the event broker, with what it remembers while someone is looking.
// Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "platform/operations/dead_letter_admin.h"
#include "platform/operations/events/broker_survey.h"
#include "platform/operations/events/lag_watch.h"
#include "platform/operations/events/message_types.h"
#include "platform/operations/events/on_demand.h"
#include "skerry/async/single_flight.h"
#include "skerry/events/internal/group_pause.h"

namespace skerry::platform {

/// One dead letter queue that holds letters.
struct LetterSummary {
  events::DeadLetterQueue queue;
  /// Of the oldest letter.
  events::Time since = {};
  std::string error = {};
  /// The letters' IDs by the IDs of their events, for the first events::kMaxListedDeadLetters.
  std::map<std::string, std::string> letter_ids = {};
};

class BrokerSession {
 public:
  using Pauses = std::map<std::string, events::internal::GroupPause>;
  using LetterSummaries = std::shared_ptr<const std::vector<LetterSummary>>;

  /// Does not wait for the broker.
  static Task<std::shared_ptr<BrokerSession>> open(skerry::kafka::ConnectionOptions connection,
                                                   dashboard::ReadRegistry read_registry);
  BrokerSession(std::shared_ptr<DeadLetterAdmin> letters, dashboard::ReadRegistry read_registry);

  skerry::kafka::Admin& admin() { return *letters_->admin(); }
  DeadLetterAdmin& letters() { return *letters_; }
  MessageTypes& types() { return types_; }
  LagWatch& lag_watch() { return lag_watch_; }
  /// Held while dead letters are settled, so that two clicks do not redrive a letter twice.
  Mutex& settling() { return settling_; }

  /// Concurrent callers share one survey.
  Task<std::shared_ptr<const BrokerSurvey>> survey();
  /// Reads the dead letter topics only if the survey shows that one of them has changed.
  Task<LetterSummaries> letter_summaries(std::shared_ptr<const BrokerSurvey> survey);
  /// The last request of each group that was ever paused. Reads only the pause topics that have changed.
  Task<Pauses> pauses(std::shared_ptr<const BrokerSurvey> survey);
  Task<> close() { return letters_->close(); }

 private:
  using Extents = std::map<std::string, std::vector<skerry::kafka::Watermarks>>;

  const std::shared_ptr<DeadLetterAdmin> letters_;
  MessageTypes types_;
  LagWatch lag_watch_;
  Mutex settling_;
  SingleFlight<int, std::shared_ptr<const BrokerSurvey>> surveys_;
  Mutex reading_pauses_;
  Pauses pauses_;
  Mutex summarising_;
  /// The dead letter topics as of `summaries_`.
  Extents summarised_;
  LetterSummaries summaries_ = std::make_shared<const std::vector<LetterSummary>>();
};

using BrokerAccess = OnDemand<BrokerSession>;

/// Whether the topic is a dead letter topic.
inline bool holds_dead_letters(std::string_view topic) { return topic.ends_with(".dlq"); }

}  // namespace skerry::platform
