// SPDX-License-Identifier: Apache-2.0
//
// Under mutual TLS, lets only the gateway and the listed services say in x-skerry-auth-* who the user is.
#pragma once

#include <atomic>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/http/message.h"

namespace skerry::internal {

inline constexpr const char* kAuthHeadersFromVariable = "SKERRY_AUTH_HEADERS_FROM";

class IdentityScreen {
 public:
  /// `trusted` is the value of the variable. If it is empty, only the gateway is trusted.
  explicit IdentityScreen(std::string_view trusted);

  /// Thread-safe.
  void screen(http::Request& request);

 private:
  std::vector<std::string> trusted_;
  std::atomic<bool> has_warned_ = false;
};

}  // namespace skerry::internal
