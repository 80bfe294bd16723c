// SPDX-License-Identifier: Apache-2.0
//
// What gRPC-Web adds to the messages of gRPC: base64 in text mode, and a last frame with the trailers.
#pragma once

#include <string>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/http/headers.h"

namespace skerry::grpc {

/// Incremental base64 decoder. Input may be split anywhere, and any four-character group may be padded.
class Base64Reader {
 public:
  /// Returns the fully decoded bytes. INTERNAL for invalid base64.
  Result<std::string> feed(std::string_view text);
  /// INTERNAL if the input ended inside a four-character group.
  Result<> finish() const;

 private:
  std::string rest_;
};

std::string web_trailer_frame(const http::Headers& trailers);

}  // namespace skerry::grpc
