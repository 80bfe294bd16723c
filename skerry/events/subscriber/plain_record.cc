// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/plain_record.h"

#include <algorithm>

#include "skerry/events/dead_letters/retry_topic.h"

namespace skerry::events::internal {

bool is_plain(const kafka::Record& record) {
  return std::ranges::none_of(record.headers, [](const kafka::Header& header) {
    return header.name.starts_with("ce_") ||
           (header.name == "content-type" && header.value.starts_with("application/cloudevents"));
  });
}

// An empty protobuf message is a whole event, and some clients write it as a null value.
bool is_tombstone(const kafka::Record& record) {
  if (record.value) return false;
  const Result<CloudEvent> event = decode_event(record.headers, "");
  return !event || event->format != DataFormat::kProtobuf;
}

Result<CloudEvent> event_of_plain_record(const kafka::Record& record, const TopicSubscription& topic,
                                         const std::optional<Redrive>& redrive) {
  if (topic.handlers.size() != 1) {
    return fail(
        Error::invalid_argument("the record has no CloudEvents headers, so it names none of the topic's {} event types",
                                topic.handlers.size()));
  }
  const ErasedHandler& handler = topic.handlers.begin()->second;
  CloudEvent event;
  // The timestamp tells the records of a re-created topic apart. A redriven record has the id of its original.
  const RecordPosition position = redrive ? redrive->died : position_of(record);
  const kafka::Timestamp timestamp = original_timestamp(record);
  event.id = fmt::format("{}-{}-{}", position.partition, position.offset, timestamp.time_since_epoch().count());
  event.source = "kafka:" + record.topic;
  event.type = handler.type;
  event.format = handler.format;
  event.subject = record.key.value_or("");
  if (!check(event)) event.subject.clear();  // a binary key
  constexpr auto kLatest = std::chrono::floor<std::chrono::milliseconds>(Time::max());
  if (timestamp > kafka::Timestamp() && timestamp < kLatest) event.time = timestamp;
  if (const std::string* traceparent = record.header("traceparent")) {
    const std::string* tracestate = record.header("tracestate");
    auto context = telemetry::parse_trace_headers(*traceparent, tracestate != nullptr ? *tracestate : std::string());
    if (context) event.trace = *std::move(context);
  }
  event.data = record.value.value_or("");
  return event;
}

}  // namespace skerry::events::internal
