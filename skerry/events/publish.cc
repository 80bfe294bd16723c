// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/publish.h"

#include <algorithm>

#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/base/utf8.h"
#include "skerry/events/telemetry/flow.h"

namespace skerry::events {
namespace {

constexpr std::size_t kMaxTopicBytes = 249;

Result<> check_size(const OutgoingEvent& outgoing, std::size_t limit) {
  // Subscribers could not parse a larger struct.
  if (limit > kMaxJsonBytes)
    return fail(Error::invalid_argument("PublishOptions::max_event_bytes must be at most {}", kMaxJsonBytes));
  std::size_t bytes = outgoing.key.size() + outgoing.event.data.size();
  for (const kafka::Header& header : encode_headers(outgoing.event)) bytes += header.name.size() + header.value.size();
  if (bytes <= limit) return {};
  return fail(
      Error::resource_exhausted("the {} has {} bytes, which exceeds the limit of {}: publish a reference to the data "
                                "instead, or raise PublishOptions::max_event_bytes and the topic's max.message.bytes",
                                outgoing.event.type, bytes, limit));
}

Result<> check_schedule(const PublishOptions& options, Time now) {
  if (options.delay && options.deliver_at) {
    return fail(Error::invalid_argument("PublishOptions has both delay and deliver_at: set only one"));
  }
  if ((options.delay && *options.delay > kMaxEventDelay) ||
      (options.deliver_at && *options.deliver_at > now + kMaxEventDelay)) {
    return fail(Error::invalid_argument("an event can be scheduled at most {} days ahead", kMaxEventDelay.count()));
  }
  if (options.schedule_name.empty()) return {};
  if (!options.delay && !options.deliver_at) {
    return fail(Error::invalid_argument("PublishOptions::schedule_name needs delay or deliver_at"));
  }
  if (check(CloudEvent{.id = options.schedule_name, .source = "s", .type = "t"})) return {};
  return fail(Error::invalid_argument("schedule_name must be at most {} bytes of UTF-8 without control characters",
                                      kMaxAttributeBytes));
}

}  // namespace

namespace internal {

std::string unqualified_name(std::string_view function) {
  // clang writes "[T = shop::Paid]", and GCC "[with T = shop::Paid; std::string = ...]".
  constexpr std::string_view kIntroduction = "T = ";
  std::string_view name = function.substr(function.find(kIntroduction) + kIntroduction.size());
  name = name.substr(0, name.find_first_of(";]"));
  const std::size_t scope = name.rfind("::", name.find('<'));
  return std::string(scope == std::string_view::npos ? name : name.substr(scope + 2));
}

Result<> check_topic(std::string_view topic) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' ||
           c == '-';
  };
  const bool named = !topic.empty() && topic.size() <= kMaxTopicBytes && topic != "." && topic != "..";
  if (named && std::ranges::all_of(topic, allowed)) return {};
  return fail(Error::invalid_argument("invalid topic name \"{}\": use 1 to {} of the characters a-z A-Z 0-9 . _ -",
                                      topic, kMaxTopicBytes));
}

Result<OutgoingEvent> outgoing(std::string type, std::string data, std::string source, std::string key,
                               PublishOptions options, DataFormat format, const EventSchema* schema) {
  OutgoingEvent outgoing{.topic = std::move(options.topic), .key = std::move(key), .event = {}};
  if (outgoing.topic.empty()) outgoing.topic = type;
  if (Result<> topic = check_topic(outgoing.topic); !topic) return fail(std::move(topic));

  if (format == DataFormat::kJson && !is_utf8(data)) {
    return fail(Error::invalid_argument("cannot serialize {} as JSON: a string is not valid UTF-8", type));
  }

  const Time now = std::chrono::floor<std::chrono::microseconds>(system_now());
  if (Result<> schedule = check_schedule(options, now); !schedule) return fail(std::move(schedule));
  outgoing.deliver_at = options.deliver_at;
  if (options.delay) outgoing.deliver_at = now + std::max(*options.delay, std::chrono::milliseconds(0));
  outgoing.schedule_name = std::move(options.schedule_name);
  outgoing.schema = schema;
  outgoing.allow_breaking_change = options.allow_breaking_change;

  Flow flow = current_flow();
  CloudEvent& event = outgoing.event;
  event.id = options.id.empty() ? time_ordered_id() : std::move(options.id);
  event.source = std::move(source);
  event.type = std::move(type);
  event.time = options.time.value_or(outgoing.deliver_at.value_or(now));
  event.subject = options.subject.empty() ? outgoing.key : std::move(options.subject);
  event.sequence = options.sequence;
  event.correlation_id = options.correlation_id.empty() ? std::move(flow.correlation_id) : options.correlation_id;
  if (event.correlation_id.empty()) event.correlation_id = event.id;
  event.causation_id = options.causation_id.empty() ? std::move(flow.causation_id) : options.causation_id;
  event.data = std::move(data);
  event.format = format;
  if (Result<> checked = check(event); !checked) return fail(std::move(checked));
  if (Result<> size = check_size(outgoing, options.max_event_bytes); !size) return fail(std::move(size));
  return outgoing;
}

kafka::Record to_record(OutgoingEvent outgoing) {
  kafka::Record record{.topic = std::move(outgoing.topic)};
  if (!outgoing.key.empty()) record.key = std::move(outgoing.key);
  record.headers = encode_headers(outgoing.event);
  record.value = std::move(outgoing.event.data);
  return record;
}

}  // namespace internal
}  // namespace skerry::events
