// SPDX-License-Identifier: Apache-2.0
//
// SaslHandshake chooses a mechanism, and SaslAuthenticate carries its messages (KIP-152). After version 0 of
// SaslHandshake, the messages are sent as bare frames instead.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "platform/kafka/protocol/codec.h"
#include "platform/kafka/protocol/error_code.h"

namespace skerry::platform::kafka::protocol {

struct SaslHandshakeRequest {
  static constexpr ApiKey kKey = ApiKey::kSaslHandshake;

  std::string mechanism;

  void fields(this auto& self, auto& visit) { visit(self.mechanism); }
  friend bool operator==(const SaslHandshakeRequest&, const SaslHandshakeRequest&) = default;
};

struct SaslHandshakeResponse {
  static constexpr ApiKey kKey = ApiKey::kSaslHandshake;

  ErrorCode error_code = ErrorCode::kNone;
  std::vector<std::string> mechanisms;

  void fields(this auto& self, auto& visit) {
    visit(self.error_code);
    visit(self.mechanisms);
  }
  friend bool operator==(const SaslHandshakeResponse&, const SaslHandshakeResponse&) = default;
};

struct SaslAuthenticateRequest {
  static constexpr ApiKey kKey = ApiKey::kSaslAuthenticate;

  Bytes message;

  void fields(this auto& self, auto& visit) { visit(self.message); }
  friend bool operator==(const SaslAuthenticateRequest&, const SaslAuthenticateRequest&) = default;
};

struct SaslAuthenticateResponse {
  static constexpr ApiKey kKey = ApiKey::kSaslAuthenticate;

  ErrorCode error_code = ErrorCode::kNone;
  std::optional<std::string> error_message;
  Bytes message;
  /// 0: the client never has to log in again.
  LongMilliseconds session_lifetime = LongMilliseconds(0);

  void fields(this auto& self, auto& visit) {
    visit(self.error_code);
    visit(self.error_message);
    visit(self.message);
    visit(self.session_lifetime, since(1));
  }
  friend bool operator==(const SaslAuthenticateResponse&, const SaslAuthenticateResponse&) = default;
};

}  // namespace skerry::platform::kafka::protocol
