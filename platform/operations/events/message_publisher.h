// SPDX-License-Identifier: Apache-2.0
//
// Makes a record from what an operator has typed, for POST /api/events/topics/{topic}/messages.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "platform/operations/events/message_types.h"
#include "skerry/base/json.h"
#include "skerry/kafka/record.h"

namespace skerry::platform {

enum class TypedFormat : std::uint8_t { kJson, kProtobuf, kText };
BOOST_DESCRIBE_ENUM(TypedFormat, kJson, kProtobuf, kText)

struct TypedMessage {
  /// For kProtobuf, the message's JSON form.
  std::string data;
  TypedFormat format = TypedFormat::kJson;
  std::optional<std::string> key = {};
  std::optional<std::int32_t> partition = {};
  /// With a type the message is a CloudEvent, and otherwise a plain record.
  std::string type = {};
  /// For kProtobuf, the service that knows the type.
  std::string source = "dashboard";
  std::map<std::string, std::string> headers = {};
};
BOOST_DESCRIBE_STRUCT(TypedMessage, (), (data, format, key, partition, type, source, headers))

/// An event gets a new ID and starts a new trace. It has no sequence number, so it waits for no other event.
Task<skerry::kafka::Record> record_of_typed(MessageTypes& types, std::string topic, TypedMessage message);

}  // namespace skerry::platform
