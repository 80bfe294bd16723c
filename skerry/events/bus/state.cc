// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/bus/state.h"

#include <algorithm>
#include <charconv>
#include <functional>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/other_workers.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/durable/internal/agenda.h"
#include "skerry/events/bus/partition_watch.h"
#include "skerry/events/bus/pruning.h"
#include "skerry/events/dead_letters/redrive_forwarder.h"
#include "skerry/events/dead_letters/retry_topic.h"
#include "skerry/events/delayed/schedule.h"
#include "skerry/events/outbox/relay.h"
#include "skerry/events/replay/publishing_guard.h"
#include "skerry/events/subscriber/checkpoints.h"
#include "skerry/events/subscriber/moved_keys.h"
#include "skerry/events/subscriber/pause_watch.h"
#include "skerry/events/subscriber/subscriber.h"
#include "skerry/events/telemetry/span.h"
#include "skerry/kafka/internal/partitioner.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::minutes kHoldCheckInterval{10};
constexpr std::chrono::seconds kResendInterval{5};
constexpr std::chrono::seconds kRetryQueueCheckInterval{10};
// What a rebalance allows beyond a handler's own limit: first for recording its outcome, then for two commits.
constexpr std::chrono::seconds kOutcomeMargin{5};
constexpr std::chrono::seconds kHandOverMargin{15};
// Kafka clients accept a rebalance timeout of at most a day.
constexpr std::chrono::milliseconds kMaxRebalanceWait = std::chrono::hours(23);

// Runs until cancelled, then closes the channel.
Task<> close_when_cancelled(Channel<bool> stop) {
  Defer close([&stop] { stop.close_once(); });
  Event never;
  co_await never.wait();
}

// The consumer reports an invalid property.
std::chrono::milliseconds session_timeout_of(const BusOptions& options, const kafka::Properties& properties) {
  std::int64_t ms = options.session_timeout.value_or(kafka::usual_session_timeout(options.brokers)).count();
  if (const auto given = properties.find("session.timeout.ms"); given != properties.end()) {
    std::from_chars(given->second.data(), given->second.data() + given->second.size(), ms);
  }
  return std::chrono::milliseconds(ms);
}

Result<bool> orders_moved_keys(const kafka::Properties& properties) {
  const auto given = properties.find(kafka::internal::kOrderMovedKeysProperty);
  if (given == properties.end() || given->second == "true") return true;
  if (given->second == "false") return false;
  return fail(Error::invalid_argument("the Kafka property {} must be true or false", given->first));
}

// How long a rebalance waits for the group's handlers.
std::chrono::milliseconds revoke_limit_of(const Subscriptions::Topics& topics) {
  std::chrono::milliseconds limit{0};
  for (const auto& [topic, subscription] : topics) {
    limit = std::max(limit, subscription.records.revoke_limit.value_or(subscription.options.handler_limit));
  }
  return std::min(limit, kMaxRebalanceWait) + kOutcomeMargin;
}

std::vector<SchemaEntry> subscribed_schemas(const std::string& group, const Subscriptions::Topics& topics) {
  std::vector<SchemaEntry> entries;
  for (const auto& [topic, subscription] : topics) {
    for (const auto& [type, handler] : subscription.handlers) {
      if (handler.schema != nullptr) entries.push_back({topic, SchemaRole::kSubscriber, group, *handler.schema});
    }
  }
  return entries;
}

durable::Statements due_times_of(const GroupParts& parts) {
  durable::Statements queries{{"select 0 from skerry_unsent_dead_letters limit 1"}};
  for (const auto& [topic, subscription] : parts.topics) {
    const SubscribeOptions& options = subscription.options;
    queries.push_back(
        {"select min(due_at) from skerry_retries where consumer = ? and topic = ?", sql::values(parts.group, topic)});
    if (options.ordering != Ordering::kBySequence || options.park_limit > std::chrono::years(100)) continue;
    queries.push_back({fmt::format("select min(parked_at) + {} from skerry_parked where consumer = ? and topic = ?",
                                   options.park_limit.count()),
                       sql::values(parts.group, topic)});
  }
  return queries;
}

Task<> fold_retry_queue(const RetryQueue* queue, kafka::Admin& admin, std::string topic) {
  const std::optional<std::int32_t> last = co_await queue->last_partition(topic);
  if (last.value_or(0) == 0) co_return;
  const kafka::TopicDescription description = co_await admin.topic(topic);
  const auto partitions = static_cast<std::int32_t>(description.partitions.size());
  if (partitions > 0 && partitions <= *last) co_await queue->fold_partitions(std::move(topic), partitions);
}

}  // namespace

BusState::BusState(BusOptions options)
    : options_(std::move(options)),
      metrics_(telemetry::current().metrics()),
      subscriptions_(options_.database != nullptr) {}

Task<> BusState::connect() {
  connection_ = {.brokers = options_.brokers, .client_id = options_.source, .properties = options_.properties};
  connection_.properties.merge(co_await blocking([] { return kafka::load_properties(); }));
  // The outbox gathers its rows itself, so a linger would only delay them.
  const kafka::ProducerOptions producing{.connection = connection_,
                                         .linger = std::chrono::milliseconds(0),
                                         .max_record_bytes = kMaxDeadLetterBytes,
                                         .open_on_first_use = true};
  // The relay needs the producer's reports, whatever the handlers do to the other workers.
  co_await skerry::internal::run_on(&skerry::internal::worker_for_upkeep(),
                                    [&]() -> Task<> { producer_ = co_await kafka::Producer::create(producing); });
  sender_ = std::make_unique<kafka::internal::RecordSender>(producer_, producing);
  admin_ = co_await kafka::Admin::create({.connection = connection_});
  dead_letters_ = std::make_unique<DeadLetters>(*producer_, *admin_);
  replays_ = std::make_unique<Replays>(*producer_, *admin_);
  session_timeout_ = session_timeout_of(options_, connection_.properties);
  schema_check_ = co_await SchemaCheck::create(*producer_, *admin_, options_.source);
  // One partition keeps dead letters in order, and they stay until somebody has dealt with them.
  kafka::TopicSpec queue = co_await permanent_topic(connection_.properties);
  dead_letter_writer_ = std::make_unique<DeadLetterWriter>(*producer_, *admin_, options_.database, std::move(queue));
  if (options_.database == nullptr) co_return;
  co_await dead_letter_writer_->create_tables();
  OutboxOptions outbox = options_.outbox;
  outbox.source = options_.source;
  outbox.check = [this](const OutgoingEvent& event) { return schema_check_->check(event); };
  outbox_ = co_await Outbox::create(*options_.database, std::move(outbox));
  GroupStore store(*options_.database, "");
  co_await store.create_tables();
  const auto check = connection_.properties.find(kafka::kCheckDatabaseProperty);
  if (check == connection_.properties.end() || check->second == "true") {
    co_await Checkpoints::create_tables(*options_.database);
    database_check_.emplace(*admin_, co_await DatabaseCheck::identify(*options_.database), session_timeout_);
  } else if (check->second != "false") {
    co_await Error::invalid_argument("the Kafka property {} must be true or false", check->first);
  }
}

Task<> BusState::send(OutgoingEvent event) {
  if (PublishingGuard::is_active()) co_return;
  if (event.deliver_at) {
    co_await schedule_alone(options_.database, outbox_.get(), std::move(event));
    co_return;
  }
  co_await schema_check_->check(event);
  telemetry::Span span = telemetry::Span::start(publish_span_name(event), publish_span_options());
  event.event.trace = span.context();
  describe_publish(span, event);
  const std::string topic = event.topic;
  Result<> sent = co_await sender_->send(to_record(std::move(event))).result();
  if (!sent) span.fail(sent.error());
  span.end();
  co_await std::move(sent);
  metrics_.sent.with({topic}).increment();
  co_await schema_check_->record_unless_running();
}

Task<> BusState::resend_dead_letters() {
  return skerry::internal::run_periodically(
      {kResendInterval},
      [this]() -> Task<> {
        const std::int64_t left = co_await dead_letter_writer_->send_unsent();
        metrics_.unsent_dead_letters.set(static_cast<double>(left));
      },
      [](const Error& error) { log::warning("cannot read the unsent dead letters", {{"error", error.to_string()}}); });
}

Task<> BusState::check_holds(std::string topic, std::string group) {
  for (;;) {
    const Result<> checked = co_await dead_letter_writer_->release_orphaned_holds(topic, group).result();
    if (!checked) {
      log::warning("cannot check whether the dead letters of held keys still exist",
                   {{"topic", topic}, {"group", group}, {"error", checked.error().to_string()}});
    }
    co_await skerry::internal::pause_between_rounds(kHoldCheckInterval);
  }
}

// A topic may be re-created with fewer partitions.
Task<> BusState::check_retry_queue(const Subscriber* subscriber, std::string topic, std::string group) {
  const RetryQueue queue(*options_.database, group);
  for (;;) {
    co_await skerry::internal::pause_between_rounds(kRetryQueueCheckInterval);
    if (!subscriber->uses_retry_queue(topic)) continue;
    const Result<> checked = co_await fold_retry_queue(&queue, *admin_, topic).result();
    if (checked) continue;
    log::warning("cannot check whether the partitions in the retry queue still exist",
                 {{"topic", topic}, {"group", group}, {"error", checked.error().to_string()}});
  }
}

Task<> BusState::run() {
  co_await subscriptions_.check();
  subscriptions_.allow_new_fields(connection_.properties);
  Channel<bool> stop(1);
  co_await with_scope([this, stop](Scope& scope) -> Task<> {
    scope.go(close_when_cancelled, stop);
    co_await work(scope, stop);
  });
}

Task<> BusState::work(Scope& scope, Channel<bool> stop) {
  scope.go([this] { return schema_check_->run(); });
  if (outbox_) scope.go_on(skerry::internal::worker_for_upkeep(), [this] { return relay(); });
  if (outbox_) scope.go([this] { return keep_pruned(&options_); });
  if (outbox_) scope.go([this] { return resend_dead_letters(); });
  for (const auto& [group, topics] : subscriptions_.groups()) {
    for (const auto& [topic, subscription] : topics) {
      if (!outbox_ || subscription.options.after_dead_letter != AfterDeadLetter::kHoldKey) continue;
      scope.go([this, topic, group] { return check_holds(topic, group); });
    }
    const Channel<bool> assigned(1);
    scope.go(
        [this, own = subscribed_schemas(group, topics), assigned] { return schema_check_->follow(own, assigned); });
    scope.go([this, group, topics, stop, assigned] { return join_group(group, topics, stop, assigned); });
  }
  Event never;
  co_await never.wait();
}

Task<> BusState::join_group(std::string group, Topics topics, Channel<bool> stop, Channel<bool> assigned) {
  if (database_check_) co_await database_check_->verify(group, false);
  // A member is shielded: it sees cancellation as `stop` and shuts down gracefully.
  co_await shielded(std::chrono::nanoseconds::max(),
                    serve_group(std::move(group), std::move(topics), std::move(stop), std::move(assigned)));
}

kafka::ConsumerOptions BusState::consumer_options(const std::string& group, const Topics& topics) const {
  kafka::ConsumerOptions options{.connection = connection_, .group = group, .detect_recreated_topics = true};
  options.session_timeout = session_timeout_;
  options.heartbeat_interval = std::min(options.heartbeat_interval, session_timeout_ / 3);
  // A member that is stopping confirms a revocation only after its handlers have ended.
  options.revoke_limit =
      std::max(revoke_limit_of(topics), std::min(options_.stop_limit, kMaxRebalanceWait)) + kHandOverMargin;
  // This is also how long the broker waits for a member in a rebalance.
  options.stall_limit = std::max<std::chrono::milliseconds>(
      {options.stall_limit, session_timeout_, options.revoke_limit + kHandOverMargin});
  schema_check_->label(options.connection, subscribed_schemas(group, topics));
  if (!options_.group_instance_id.empty()) {
    options.connection.properties.try_emplace("group.instance.id", options_.group_instance_id);
  }
  for (const auto& [topic, subscription] : topics) {
    options.topics.push_back(topic);
    std::string retries = retry_topic(topic, group);
    if (!topics.contains(retries)) options.optional_topics.push_back(std::move(retries));
  }
  if (std::string pauses = pause_topic(group); check_topic(pauses))
    options.optional_topics.push_back(std::move(pauses));
  return options;
}

Task<> BusState::serve_group(std::string group, Topics topics, Channel<bool> stop, Channel<bool> assigned) {
  kafka::ConsumerOptions options = consumer_options(group, topics);
  const bool watches_keys = co_await orders_moved_keys(connection_.properties);
  MovedKeys moved_keys(*admin_, group);
  PartitionWatch partitions(*admin_, group, topics);
  RedriveForwarder forwarder(*producer_, *admin_, group);
  PauseWatch pause(*admin_, group, metrics_.paused.with({group}));
  Admission admission;
  if (database_check_) {
    database_check_->label(options.connection);
    admission = [this, group] { return database_check_->verify(group, true); };
  }
  std::unique_ptr<GroupStore> store;
  if (options_.database != nullptr) store = std::make_unique<GroupStore>(*options_.database, group);
  const std::chrono::milliseconds revoke_limit = revoke_limit_of(topics);
  const auto resolve = [this, group](kafka::Record record, std::string replay) {
    return dead_letter_writer_->resolve_replayed(std::move(record), group, std::move(replay));
  };
  GroupHandler handler({.group = std::move(group),
                        .topics = std::move(topics),
                        .store = store.get(),
                        .bury = [this](kafka::Record record) { return dead_letter_writer_->write(std::move(record)); },
                        .metrics = &metrics_,
                        .inbox_retention = options_.inbox_retention,
                        .resolve_replayed = resolve,
                        .is_of_extended_type = std::bind_front(&SchemaCheck::is_of_extended_type, schema_check_.get()),
                        .permits = permits_});
  std::shared_ptr<kafka::Consumer> consumer = co_await kafka::Consumer::create(std::move(options));
  const auto on_assignment = [&] {
    assigned.try_send(true);
    forwarder.note_assignment();
    partitions.note_assignment();
  };
  const auto watch_broker = [&store, &pause, consumer] {
    // A pause keeps the replies to a saga away, as an outage does.
    const kafka::ConnectionState state = consumer->connection();
    if (store && (pause.is_paused() || (!state.connected && state.last_error)))
      store->housekeeping->report_broker_outage();
  };
  Checkpoints checkpoints(handler.parts());
  std::set<std::string> names;
  for (const auto& [name, topic] : handler.parts().topics) names.insert(name);
  std::unique_ptr<RecordSource> source =
      source_of(std::move(consumer), *admin_, std::move(names), std::move(admission), on_assignment);
  if (database_check_) source = checkpoints.around(std::move(source));
  Subscriber subscriber(std::move(source), handler,
                        {.limits = {.max_parallel = options_.max_parallel, .max_queued = options_.max_queued},
                         .stop_limit = options_.stop_limit,
                         .revoke_limit = revoke_limit,
                         .moved_keys = watches_keys ? &moved_keys : nullptr,
                         .forward = std::bind_front(&RedriveForwarder::forward, &forwarder),
                         .looks_moved = std::bind_front(&RedriveForwarder::looks_moved, &forwarder),
                         .pause = &pause,
                         .on_tick = watch_broker});
  std::vector<Task<>> tasks;
  tasks.push_back(subscriber.run(std::move(stop)));
  tasks.push_back(partitions.run());
  tasks.push_back(pause.run());
  if (database_check_) tasks.push_back(checkpoints.run());
  if (watches_keys) tasks.push_back(moved_keys.run());
  if (store) tasks.push_back(durable::keep_on_agenda(store->database, due_times_of(handler.parts())));
  for (const auto& [topic, subscription] : handler.parts().topics) {
    if (store) tasks.push_back(check_retry_queue(&subscriber, topic, handler.parts().group));
  }
  co_await race(std::move(tasks));
}

Task<> BusState::relay() {
  RelaySender sender{[this](std::span<kafka::Record> records) { return sender_->send_some(records); }};
  // The other relay may know of added partitions, and a key must not return to its former one.
  if (orders_moved_keys(connection_.properties).value_or(false))
    sender.note_takeover = [this] { sender_->refresh_partitions(); };
  return outbox_->relay_through(std::move(sender));
}

}  // namespace skerry::events::internal
