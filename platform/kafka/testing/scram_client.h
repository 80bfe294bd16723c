// SPDX-License-Identifier: Apache-2.0
//
// Test support: the client's side of SCRAM.
//
//   std::string last = client_final(Scram::kSha256, "secret", "n=user,r=nonce", server_first);
#pragma once

#include <string>
#include <string_view>

#include "platform/kafka/sasl/scram.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::kafka::sasl {

/// `client_first` is the first message without its header, which must be "n,,".
inline std::string client_final(Scram mechanism, std::string_view password, const std::string& client_first,
                                const std::string& server_first) {
  const std::size_t salt_at = server_first.find(",s=");
  const std::size_t iterations_at = server_first.find(",i=");
  const std::string salt = base64_decode(server_first.substr(salt_at + 3, iterations_at - salt_at - 3)).value();
  const std::string salted =
      salt_password(mechanism, password, salt, std::stoi(server_first.substr(iterations_at + 3)));
  const std::string key = hmac(mechanism, salted, "Client Key");
  const std::string start = "c=biws," + server_first.substr(0, salt_at);
  const std::string signature =
      hmac(mechanism, digest(mechanism, key), client_first + "," + server_first + "," + start);
  return start + ",p=" + base64_encode(exclusive_or(key, signature));
}

}  // namespace skerry::platform::kafka::sasl
