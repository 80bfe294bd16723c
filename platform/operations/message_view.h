// SPDX-License-Identifier: Apache-2.0
//
// Makes the records of a broker readable: their CloudEvents attributes, their trace and their data. Pure.
#pragma once

#include <boost/json/object.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/kafka/record.h"

namespace skerry::grpc {
class RemoteType;
}

namespace skerry::platform {

/// Longer data, keys and header values are cut.
inline constexpr std::size_t kMaxShownBytes = 32 * 1024;

/// Returns the ID in a W3C `traceparent`, or an empty string.
std::string trace_id_in(std::string_view traceparent);

/// Returns {"format", "text", "bytes", "truncated"}. The format is "json", "text", "protobuf" (the text is JSON),
/// "protobuf_raw" (fields by number, because the type is unknown), "binary" (the text is hexadecimal) or "none".
/// `type` names the protobuf message. `remote` is its definition, or null to use the well-known types only.
boost::json::object data_json(const std::optional<std::string>& data, std::string_view content_type,
                              const std::string& type = {}, const grpc::RemoteType* remote = nullptr);

/// Adds "attributes", "trace_id" and "data" to `target`. Reads the binary and the structured mode of CloudEvents.
void add_event_fields(boost::json::object& target, const skerry::kafka::Record& record, const grpc::RemoteType* remote);

/// Returns the record's position, time, key and headers, and the fields of add_event_fields().
boost::json::object message_json(const skerry::kafka::Record& record, const grpc::RemoteType* remote);

/// Returns the value of a header, or an empty string.
std::string header_or_empty(const skerry::kafka::Record& record, std::string_view name);

}  // namespace skerry::platform
