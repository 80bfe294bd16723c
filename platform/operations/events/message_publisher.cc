// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/events/message_publisher.h"

#include <boost/json/value.hpp>

#include <utility>

#include "platform/dashboard/api_group.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::seconds kDefinitionTimeout{5};

Task<std::string> encoded_data(MessageTypes& types, const TypedMessage* message) {
  if (message->format == TypedFormat::kText) co_return message->data;
  if (const auto parsed = parse_json_value(message->data); !parsed)
    co_return invalid_field("data", parsed.error().message());
  if (message->format == TypedFormat::kJson) co_return message->data;
  if (message->type.empty()) co_return invalid_field("type", "is required for protobuf");
  const Result<grpc::RemoteType> type =
      co_await with_timeout(kDefinitionTimeout, types.ask_publisher(message->source, message->type)).result();
  if (!type) {
    co_return Error::failed_precondition(
        "cannot get the definition of {}: {}; as the source, name a running service that publishes it", message->type,
        type.error().message());
  }
  Result<std::string> bytes = type->from_json(message->data);
  if (!bytes) co_return invalid_field("data", bytes.error().message());
  co_return *std::move(bytes);
}

}  // namespace

Task<skerry::kafka::Record> record_of_typed(MessageTypes& types, std::string topic, TypedMessage message) {
  if (message.format == TypedFormat::kText && !message.type.empty()) {
    co_return invalid_field("format", "an event's data is json or protobuf; leave out the type for a plain record");
  }
  if (message.source.empty()) co_return invalid_field("source", "is empty");
  skerry::kafka::Record record{.topic = std::move(topic), .partition = message.partition, .key = message.key};
  record.value = co_await encoded_data(types, &message);
  std::map<std::string, std::string>& headers = message.headers;
  if (!message.type.empty()) {
    headers.insert({{"ce_specversion", "1.0"},
                    {"ce_id", random_id()},
                    {"ce_source", message.source},
                    {"ce_type", message.type},
                    {"ce_time", dashboard::format_time(system_now())},
                    {"traceparent", fmt::format("00-{}-{}-01", random_id(), random_id().substr(0, 16))}});
    if (!message.key.value_or("").empty()) headers.emplace("ce_subject", *message.key);
  }
  if (message.format != TypedFormat::kText) {
    headers.emplace("content-type", message.format == TypedFormat::kJson ? "application/json" : "application/protobuf");
  }
  for (const auto& [name, value] : headers) record.headers.push_back({name, value});
  co_return record;
}

}  // namespace skerry::platform
