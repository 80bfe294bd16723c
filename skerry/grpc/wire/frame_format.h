// SPDX-License-Identifier: Apache-2.0
//
// FrameFormat converts a call's frames, which may contain JSON, to and from frames of protobuf messages.
#pragma once

#include <cstddef>
#include <string>

#include "skerry/grpc/compression.h"
#include "skerry/grpc/content_type.h"
#include "skerry/grpc/definition.h"
#include "skerry/grpc/framing.h"

namespace skerry::grpc {

class FrameFormat {
 public:
  /// `encoding` is what compressed requests are in.
  FrameFormat(const MethodDefinition& definition, MessageFormat format, Compression encoding,
              std::size_t message_bytes_max)
      : definition_(definition),
        format_(format),
        encoding_(encoding),
        message_bytes_max_(message_bytes_max),
        json_(message_bytes_max) {}

  /// The frames in the next piece of a body. Where they are translated: those that it completes, no longer compressed,
  /// with the errors of Deframer and frame_from_json. A few bytes may be many large messages then: beyond one of the
  /// largest the rest waits for the next call, which may be with an empty piece.
  Result<std::string> read(std::string piece);
  /// What the end of the body means: INTERNAL when it cuts a message in two.
  Result<> finish() const { return json_.finish(); }
  /// What has come and is not in a frame that was given.
  std::size_t buffered_bytes() const { return json_.buffered_bytes(); }
  /// A response's frame, which is not compressed.
  Result<std::string> write(std::string frame) const;

 private:
  const MethodDefinition& definition_;
  MessageFormat format_;
  Compression encoding_;
  std::size_t message_bytes_max_;
  Deframer json_;
};

}  // namespace skerry::grpc
