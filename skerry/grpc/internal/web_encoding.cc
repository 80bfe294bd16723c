// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/internal/web_encoding.h"

#include "skerry/base/encoding.h"
#include "skerry/grpc/framing.h"

namespace skerry::grpc {
namespace {

constexpr std::size_t kQuad = 4;
/// The flag of the frame that has the trailers.
constexpr char kTrailersFlag = '\x80';

Error not_base64() { return Error::internal("the request body is not valid base64"); }

}  // namespace

Result<std::string> Base64Reader::feed(std::string_view text) {
  rest_ += text;
  const std::string_view quads = std::string_view(rest_).substr(0, rest_.size() / kQuad * kQuad);
  std::string bytes;
  for (std::size_t at = 0; at < quads.size();) {
    // Each decoding step must stop after padding.
    const std::size_t padding = quads.find('=', at);
    const std::size_t end = padding == std::string_view::npos ? quads.size() : (padding / kQuad + 1) * kQuad;
    const std::optional<std::string> part = base64_decode(quads.substr(at, end - at));
    if (!part) return fail(not_base64());
    bytes += *part;
    at = end;
  }
  rest_.erase(0, quads.size());
  return bytes;
}

Result<> Base64Reader::finish() const {
  if (!rest_.empty()) return fail(not_base64());
  return {};
}

std::string web_trailer_frame(const http::Headers& trailers) {
  std::string block;
  for (const auto [name, value] : trailers) {
    block.append(name).append(": ").append(value).append("\r\n");
  }
  std::string frame;
  append_frame(frame, false, block);
  frame.front() = kTrailersFlag;
  return frame;
}

}  // namespace skerry::grpc
