// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/wire/frame_format.h"

#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/json.h"

namespace skerry::grpc {

Result<std::string> FrameFormat::read(std::string piece) {
  if (format_ == MessageFormat::kProto) return piece;
  json_.feed(std::move(piece));
  std::string frames;
  std::string storage;
  while (frames.size() <= message_bytes_max_) {
    const Result<std::optional<Frame>> frame = json_.next();
    if (!frame) return fail(frame.error());
    if (!*frame) return frames;
    const Result<std::string_view> json = frame_message(**frame, encoding_, message_bytes_max_, storage);
    if (!json) return fail(json.error());
    const Result<std::string> message = frame_from_json(*json, *definition_.request);
    if (!message) return fail(message.error());
    frames += *message;
  }
  return frames;
}

Result<std::string> FrameFormat::write(std::string frame) const {
  if (format_ == MessageFormat::kProto) return frame;
  const Result<std::string> json = frame_to_json(frame, *definition_.response);
  if (!json) return fail(json.error());
  frame.clear();
  append_frame(frame, false, *json);
  return frame;
}

}  // namespace skerry::grpc
