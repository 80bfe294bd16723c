// SPDX-License-Identifier: Apache-2.0
//
// What differs between protobuf 3.21 and the versions from 22 on, which are built on Abseil.
#pragma once

#include <google/protobuf/arena.h>
#include <google/protobuf/stubs/common.h>

#include <string>
#include <string_view>

#if GOOGLE_PROTOBUF_VERSION < 4022000
#include <google/protobuf/stubs/logging.h>
#endif

namespace skerry::grpc::internal {

#if GOOGLE_PROTOBUF_VERSION < 4022000
/// Keeps protobuf from logging malformed input to stderr.
using ProtobufLogSilencer = google::protobuf::LogSilencer;
#else
/// Abseil's log has only settings for the whole process, which belong to the program.
struct [[maybe_unused]] ProtobufLogSilencer {};
#endif

/// Input for protobuf's JSON parser. It is a copy, which has a byte after its end: version 3.21 throws if the input
/// ends where one of the parser's own buffers begins, as it may with an allocator that packs its blocks.
inline std::string protobuf_text(std::string_view text) { return std::string(text); }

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
