// SPDX-License-Identifier: Apache-2.0
//
// The protobuf JSON mapping (https://protobuf.dev/programming-guides/proto3/#json). Input may use either JSON field
// names or the names in the .proto file. Output uses JSON names and includes fields that have their default value.
#pragma once

#include <google/protobuf/message.h>

#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::grpc {

/// Parses JSON into the message. Fails with INVALID_ARGUMENT if the text is malformed or does not match the message
/// type. If a field caused the error, the detail "field" holds its path, such as "items[2].quantity".
Result<> message_from_json(std::string_view json, google::protobuf::Message& message);

/// Serializes the message as JSON. Fails with INTERNAL if that is impossible (an Any of an unknown type).
Result<std::string> message_to_json(const google::protobuf::Message& message);

/// Like message_from_json, but returns a message of this type as one uncompressed frame (framing.h), the form in which
/// the server passes it to a method. Fails with RESOURCE_EXHAUSTED above 2 GiB.
Result<std::string> frame_from_json(std::string_view json, const google::protobuf::Message& type);
/// The inverse of frame_from_json. `frame` must contain one complete message of this type.
Result<std::string> frame_to_json(std::string_view frame, const google::protobuf::Message& type);

}  // namespace skerry::grpc
