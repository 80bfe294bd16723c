// SPDX-License-Identifier: Apache-2.0
//
// What differs between protobuf 3.21 and the versions from 22 on, which are built on Abseil.
#pragma once

#include <google/protobuf/arena.h>
#include <google/protobuf/stubs/common.h>

#include <string_view>

#if GOOGLE_PROTOBUF_VERSION < 4022000
#include <google/protobuf/stubs/logging.h>
#else
#include <absl/strings/string_view.h>
#endif

namespace skerry::grpc::internal {

#if GOOGLE_PROTOBUF_VERSION < 4022000
using ProtobufText = google::protobuf::StringPiece;
/// Keeps protobuf from logging malformed input to stderr.
using ProtobufLogSilencer = google::protobuf::LogSilencer;
#else
using ProtobufText = absl::string_view;
/// Abseil's log has only settings for the whole process, which belong to the program.
struct [[maybe_unused]] ProtobufLogSilencer {};
#endif

inline ProtobufText protobuf_text(std::string_view text) { return {text.data(), text.size()}; }

/// A message whose fields are in the arena too.
template <class Message>
Message& message_in(google::protobuf::Arena& arena) {
#if GOOGLE_PROTOBUF_VERSION < 5026000
  return *google::protobuf::Arena::CreateMessage<Message>(&arena);
#else
  return *google::protobuf::Arena::Create<Message>(&arena);
#endif
}

}  // namespace skerry::grpc::internal
