// SPDX-License-Identifier: Apache-2.0
//
// UpstreamCall makes a gRPC call through an http::Handler, such as the rest of a proxy, and reads the response as
// untyped messages.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/grpc/framing.h"
#include "skerry/http/message.h"

namespace skerry::grpc {

class UpstreamCall {
 public:
  /// Sends `frames` to the method at `path`, with `headers` as metadata, and waits for the response to start.
  static Task<UpstreamCall> start(const http::Handler* upstream, std::string path, http::Headers headers,
                                  http::Body frames);

  /// Returns the next message, or nullopt once the call has succeeded. Fails with the call's status.
  Task<std::optional<std::string>> read();
  const http::Headers& headers() const { return response_.headers; }
  /// Complete once read() has returned nullopt or failed.
  const http::Headers& trailers() const;

 private:
  explicit UpstreamCall(http::Response response);

  http::Response response_;
  Deframer deframer_{kReceiveMessageBytesMax};
};

}  // namespace skerry::grpc
