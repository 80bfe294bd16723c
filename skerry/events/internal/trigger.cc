// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/trigger.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "skerry/events/bus/missing_topics.h"
#include "skerry/events/bus/state.h"
#include "skerry/events/http/summary.h"
#include "skerry/events/http/trigger_sender.h"
#include "skerry/events/service_bus.h"

namespace skerry::events::internal {
namespace {

// An attempt also waits for its turn and for its service to start. Each of its steps has a timeout of its own.
constexpr std::chrono::hours kNoHandlerLimit{24 * 366};
// How long a rebalance waits for those steps, in addition to the trigger's timeout.
constexpr std::chrono::minutes kMaxPreparation{3};

SubscribeOptions subscription_of(const Trigger& trigger) {
  SubscribeOptions options;
  options.retry.max_attempts = trigger.max_attempts;
  options.retry.first = trigger.first_delay;
  options.retry.max = trigger.max_delay;
  options.retry.permanent = {Code::kInvalidArgument, Code::kFailedPrecondition};
  options.retry.unavailable_timeout = trigger.unavailable_timeout;
  options.handler_limit = kNoHandlerLimit;
  if (trigger.delivers_replays) {
    options.on_replay = trigger.replies_to_replays ? OnReplay::kHandleAndPublishAgain : OnReplay::kHandleAgain;
  }
  return options;
}

Task<> deliver_envelope(TriggerSender* sender, Result<Envelope> event) {
  co_await sender->deliver(co_await std::move(event));
}

RecordHandler record_handler_of(TriggerSender* sender) {
  return {.describe = [sender](const kafka::Record& record) -> Result<std::optional<CloudEvent>> {
            Result<Envelope> event = record_envelope(record);
            if (!event) return fail(std::move(event));
            if (!matches_filter(sender->trigger(), *event)) return std::nullopt;
            return summary_of(*event);
          },
          .handle = [sender](const kafka::Record& record) { return deliver_envelope(sender, record_envelope(record)); },
          .revoke_limit = sender->trigger().timeout + kMaxPreparation};
}

}  // namespace

Result<> check(const Trigger& trigger) {
  if (Result<> valid = check_topic(trigger.topic); !valid) return fail(std::move(valid).error().annotate("topic"));
  if (!check_topic(dead_letter_topic(trigger.topic, trigger.group))) {
    return fail(Error::invalid_argument("topic: the name of the dead letter topic would be too long"));
  }
  if (Result<> valid = check_topic(trigger.reply); !valid && !trigger.reply.empty()) {
    return fail(std::move(valid).error().annotate("reply"));
  }
  if (auto schema = parse_descriptor_set(trigger.descriptors); !schema) {
    return fail(std::move(schema).error().annotate("descriptors"));
  }
  return {};
}

Task<> run_triggers(TriggerOptions options) {
  if (options.triggers.empty()) co_return;
  const std::shared_ptr<EventPublisher> publisher = co_await EventPublisher::create(options.kafka);
  ProtobufTypes types(options.client, options.wake);
  std::deque<TriggerSender> senders;
  std::vector<std::string> topics;
  std::map<std::string, std::size_t> concurrency;
  for (const Trigger& trigger : options.triggers) {
    senders.emplace_back(trigger, options, types, *publisher);
    topics.push_back(trigger.topic);
    if (!trigger.reply.empty()) topics.push_back(trigger.reply);
    concurrency[trigger.group] += trigger.concurrency;
  }
  BusOptions bus_options{.brokers = options.kafka.brokers, .source = options.kafka.client_id};
  bus_options.max_parallel =
      std::ranges::max_element(concurrency, {}, [](auto& group) { return group.second; })->second;
  bus_options.properties = options.kafka.properties;
  // The endpoint may go on with a delivery that is cut off, while the next instance sends the key's next event.
  bus_options.stop_limit =
      std::max(bus_options.stop_limit, std::ranges::max_element(options.triggers, {}, &Trigger::timeout)->timeout);
  BusState bus(std::move(bus_options));
  co_await bus.connect();
  for (TriggerSender& sender : senders) {
    const Trigger& trigger = sender.trigger();
    bus.subscriptions().add_records(trigger.topic, trigger.group, record_handler_of(&sender), subscription_of(trigger));
  }
  const kafka::TopicSpec spec{.name = {}, .partitions = kDefaultTopicPartitions};
  co_await create_missing_topics(bus.admin(), std::move(topics), spec);
  co_await bus.run();
}

}  // namespace skerry::events::internal
