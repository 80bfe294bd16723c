// SPDX-License-Identifier: Apache-2.0
//
// BusState implements Bus. It owns the Kafka clients, the stores and the subscriptions.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/events/bus.h"
#include "skerry/events/bus/dead_letter_writer.h"
#include "skerry/events/bus/subscriptions.h"
#include "skerry/events/schema/schema_check.h"
#include "skerry/events/subscriber/database_check.h"
#include "skerry/events/subscriber/group_handler.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/consumer.h"
#include "skerry/kafka/internal/record_sender.h"
#include "skerry/kafka/producer.h"

namespace skerry::events::internal {

class Subscriber;

class BusState {
 public:
  explicit BusState(BusOptions options);
  BusState(const BusState&) = delete;
  BusState& operator=(const BusState&) = delete;

  Task<> connect();
  Task<> send(OutgoingEvent event);
  Task<> run();
  /// Precondition: connect() has succeeded.
  kafka::ConsumerOptions consumer_options(const std::string& group, const Subscriptions::Topics& topics) const;

  const BusOptions& options() const { return options_; }
  kafka::Admin& admin() { return *admin_; }
  Subscriptions& subscriptions() { return subscriptions_; }
  Outbox* outbox() { return outbox_.get(); }
  DeadLetters& dead_letters() { return *dead_letters_; }
  Replays& replays() { return *replays_; }

 private:
  using Topics = Subscriptions::Topics;

  Task<> work(Scope& scope, Channel<bool> stop);
  Task<> join_group(std::string group, Topics topics, Channel<bool> stop, Channel<bool> assigned);
  Task<> serve_group(std::string group, Topics topics, Channel<bool> stop, Channel<bool> assigned);
  Task<> relay();
  Task<> resend_dead_letters();
  Task<> check_holds(std::string topic, std::string group);
  Task<> check_retry_queue(const Subscriber* subscriber, std::string topic, std::string group);

  const BusOptions options_;
  EventMetrics metrics_;
  kafka::ConnectionOptions connection_;
  std::shared_ptr<kafka::Producer> producer_;
  std::unique_ptr<kafka::internal::RecordSender> sender_;
  std::shared_ptr<kafka::Admin> admin_;
  std::chrono::milliseconds session_timeout_{};
  std::unique_ptr<SchemaCheck> schema_check_;
  std::unique_ptr<Replays> replays_;
  std::unique_ptr<Outbox> outbox_;  // null without a database
  std::unique_ptr<DeadLetters> dead_letters_;
  std::unique_ptr<DeadLetterWriter> dead_letter_writer_;
  std::optional<DatabaseCheck> database_check_;
  Subscriptions subscriptions_;
  const std::shared_ptr<Semaphore> permits_ = std::make_shared<Semaphore>(kAllHandlerPermits);
};

}  // namespace skerry::events::internal
