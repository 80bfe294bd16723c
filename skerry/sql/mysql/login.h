// SPDX-License-Identifier: Apache-2.0
//
// Login is the client's side of the handshake, with caching_sha2_password or mysql_native_password. It does no I/O.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "skerry/base/result.h"

namespace skerry::sql::internal::mysql {

struct Greeting {
  bool is_mariadb = false;
  bool offers_tls = false;
  std::string nonce;
  std::string plugin;
};

/// Also fails if the server is too old.
Result<Greeting> read_greeting(std::string_view packet);
/// The payload after which the TLS handshake starts.
std::string tls_request();

enum class Transport : std::uint8_t { kTcp, kTls, kUnixSocket };

class Login {
 public:
  Login(Greeting greeting, std::string password, Transport transport)
      : greeting_(std::move(greeting)), password_(std::move(password)), transport_(transport) {}

  /// The first payload.
  std::string start(std::string_view user);
  /// Returns the payload to send, if there is one.
  Result<std::optional<std::string>> take(std::string_view packet);
  bool is_done() const { return is_done_; }

 private:
  std::string proof() const;

  Greeting greeting_;
  const std::string password_;
  const Transport transport_;
  bool has_switched_ = false;
  bool awaits_key_ = false;
  bool is_done_ = false;
};

}  // namespace skerry::sql::internal::mysql
