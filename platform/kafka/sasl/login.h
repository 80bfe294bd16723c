// SPDX-License-Identifier: Apache-2.0
//
// Login is the server's side of one connection's SASL exchange: SCRAM (RFC 5802), or PLAIN (RFC 4616) if the connection
// is encrypted. Safe on arbitrary input. An unknown user fails at the same step as a wrong password, with the same
// error.
//
//   Login login([&](const std::string& user) { return users.credentials(user); }, is_encrypted);
//   co_await login.choose("SCRAM-SHA-256");
//   std::string challenge = co_await login.step(client_first);
//   std::string proof = co_await login.step(client_final);      // now login.state() == State::kDone
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/kafka/sasl/scram.h"
#include "skerry/base/result.h"

namespace skerry::platform::kafka::sasl {

class Login {
 public:
  enum class State : std::uint8_t { kNew, kChosen, kChallenged, kDone, kFailed };
  /// Returns none for an unknown user.
  using FindCredentials = std::function<std::vector<Credential>(const std::string& user)>;

  /// `nonce` is for tests; by default it is random.
  Login(FindCredentials find, bool is_encrypted, std::string nonce = {});

  std::vector<std::string> mechanisms() const;
  /// Errors: kUnsupportedSaslMechanism; kIllegalSaslState unless it is the first call. Any error, also of step(), ends
  /// the exchange for good.
  Result<> choose(std::string_view mechanism);
  /// Takes the client's next message and returns the reply. Errors: kSaslAuthenticationFailed, kIllegalSaslState.
  Result<std::string> step(std::string_view message);

  State state() const { return state_; }
  /// True if step() takes milliseconds, because it has to hash a password.
  bool is_slow() const { return state_ == State::kChosen && !scram_; }
  /// The authenticated user. Precondition: kDone.
  const std::string& user() const { return user_; }

 private:
  Result<std::string> next(std::string_view message);
  Result<std::string> verify_password(std::string_view message);
  Result<std::string> challenge(std::string_view client_first);
  Result<std::string> verify_proof(std::string_view client_final);

  FindCredentials find_;
  bool is_encrypted_;
  std::string nonce_;
  State state_ = State::kNew;
  std::optional<Scram> scram_;  // PLAIN if unset
  std::string user_;
  Credential credential_;
  std::string header_;      // the client's GS2 header
  std::string transcript_;  // the start of the RFC's AuthMessage
};

}  // namespace skerry::platform::kafka::sasl
