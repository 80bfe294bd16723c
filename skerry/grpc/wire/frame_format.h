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
  /// `encoding` applies to compressed requests.
  FrameFormat(const MethodDefinition& definition, MessageFormat format, Compression encoding,
              std::size_t message_bytes_max)
      : definition_(definition),
        format_(format),
        encoding_(encoding),
        message_bytes_max_(message_bytes_max),
        json_(message_bytes_max) {}

  /// Returns the frames in the next body chunk. When transcoding, returns the completed frames, decompressed, or an
  /// error from Deframer or frame_from_json. A few bytes may then expand to many large messages: once the output
  /// exceeds the message size limit, the rest waits for the next call, which may pass an empty chunk.
  Result<std::string> read(std::string piece);
  /// Call at the end of the body. INTERNAL if the last message is truncated.
  Result<> finish() const { return json_.finish(); }
  /// Bytes received but not yet returned in a frame.
  std::size_t buffered_bytes() const { return json_.buffered_bytes(); }
  /// Converts an uncompressed response frame.
  Result<std::string> write(std::string frame) const;

 private:
  const MethodDefinition& definition_;
  MessageFormat format_;
  Compression encoding_;
  std::size_t message_bytes_max_;
  Deframer json_;
};

}  // namespace skerry::grpc
