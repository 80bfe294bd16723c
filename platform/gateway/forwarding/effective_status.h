// SPDX-License-Identifier: Apache-2.0
//
// The status by which breakers, retries and release metrics judge a response.
#pragma once

#include <charconv>
#include <string_view>

#include "skerry/base/error.h"
#include "skerry/http/head.h"

namespace skerry::platform::gateway {

/// A gRPC call that fails at once has status 200, and its code among the headers. Returns that code's HTTP equivalent.
inline int effective_status(const http::ResponseHead& head, bool is_grpc) {
  if (!is_grpc) return head.status;
  const std::string_view text = head.headers.get("grpc-status").value_or("");
  int code = 0;
  std::from_chars(text.begin(), text.end(), code);
  return code == 0 ? head.status : http_status(code_from_number(code));
}

}  // namespace skerry::platform::gateway
