// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/sasl/login.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "platform/kafka/protocol/errors.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::kafka::sasl {
namespace {

using protocol::ErrorCode;
using protocol::kafka_error;

constexpr std::string_view kPlain = "PLAIN";

std::unexpected<Error> refused(std::string_view reason) {
  return fail(kafka_error(ErrorCode::kSaslAuthenticationFailed, "Authentication failed: {}", reason));
}
std::unexpected<Error> wrong_credentials() { return refused("Invalid username or password"); }
std::unexpected<Error> other_identity() { return refused("the authorization id must be empty or the user's name"); }

// Removes the text up to the separator from `text`, and returns it.
std::string_view take_field(std::string_view& text, char separator = ',') {
  const std::string_view field = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(field.size() + 1, text.size()));
  return field;
}

// The value of the next field, which must be "NAME=VALUE" with a value.
std::optional<std::string_view> take_attribute(std::string_view& text, char name) {
  const std::string_view field = take_field(text);
  if (field.size() < 3 || field[0] != name || field[1] != '=') return std::nullopt;
  return field.substr(2);
}

std::optional<std::string> unescape_name(std::string_view escaped) {
  std::string name;
  while (!escaped.empty()) {
    const bool is_escape = escaped.front() == '=';
    if (is_escape && !escaped.starts_with("=2C") && !escaped.starts_with("=3D")) return std::nullopt;
    name += escaped.starts_with("=2C") ? ',' : escaped.front();
    escaped.remove_prefix(is_escape ? 3 : 1);
  }
  return name;
}

// Stands in for an unknown user: its salt is the same at every attempt, and no password matches it.
Credential decoy(Scram mechanism, const std::string& user) {
  static const std::string secret = auth::internal::random_bytes();
  return {.mechanism = mechanism, .salt = hmac(mechanism, secret, user).substr(0, kSaltBytes)};
}

}  // namespace

Login::Login(FindCredentials find, bool is_encrypted, std::string nonce)
    : find_(std::move(find)), is_encrypted_(is_encrypted), nonce_(std::move(nonce)) {}

std::vector<std::string> Login::mechanisms() const {
  std::vector<std::string> names;
  for (const Scram scram : kScrams) names.emplace_back(name_of(scram));
  if (is_encrypted_) names.emplace_back(kPlain);
  return names;
}

Result<> Login::choose(std::string_view mechanism) {
  if (std::exchange(state_, State::kFailed) != State::kNew)
    return fail(kafka_error(ErrorCode::kIllegalSaslState, "a connection can log in only once"));
  for (const Scram scram : kScrams)
    if (mechanism == name_of(scram)) scram_ = scram;
  if (!scram_ && !(mechanism == kPlain && is_encrypted_)) {
    return fail(kafka_error(ErrorCode::kUnsupportedSaslMechanism,
                            "unsupported SASL mechanism; use SCRAM-SHA-256, SCRAM-SHA-512, or PLAIN over TLS"));
  }
  state_ = State::kChosen;
  return {};
}

Result<std::string> Login::step(std::string_view message) {
  Result<std::string> reply = next(message);
  if (!reply) state_ = State::kFailed;
  return reply;
}

Result<std::string> Login::next(std::string_view message) {
  if (state_ == State::kChosen) return scram_ ? challenge(message) : verify_password(message);
  if (state_ == State::kChallenged) return verify_proof(message);
  return fail(kafka_error(ErrorCode::kIllegalSaslState, "no login is in progress; send SaslHandshake first"));
}

Result<std::string> Login::verify_password(std::string_view message) {
  if (std::ranges::count(message, '\0') != 2) return refused("malformed PLAIN message");
  const std::string_view identity = take_field(message, '\0');
  user_ = take_field(message, '\0');
  if (!identity.empty() && identity != user_) return other_identity();
  std::vector<Credential> credentials = find_(user_);
  if (credentials.empty()) credentials.push_back(decoy(Scram::kSha256, user_));
  const auto matches = [&](const Credential& credential) { return matches_password(credential, message); };
  if (std::ranges::none_of(credentials, matches)) return wrong_credentials();
  state_ = State::kDone;
  return std::string();
}

Result<std::string> Login::challenge(std::string_view client_first) {
  std::string_view rest = client_first;
  const std::string_view binding = take_field(rest);
  const std::string_view identity = take_field(rest);
  const std::string_view bare = rest;
  const std::optional<std::string_view> escaped = take_attribute(rest, 'n');
  const std::optional<std::string_view> client_nonce = take_attribute(rest, 'r');
  const std::optional<std::string> user = escaped ? unescape_name(*escaped) : std::nullopt;
  if (binding.starts_with("p=")) return refused("channel binding is not supported");
  if ((binding != "n" && binding != "y") || !user || !client_nonce) return refused("malformed first SCRAM message");
  if (!identity.empty() && identity != fmt::format("a={}", *escaped)) return other_identity();

  user_ = *user;
  const std::vector<Credential> credentials = find_(user_);
  const auto found = std::ranges::find(credentials, *scram_, &Credential::mechanism);
  credential_ = found != credentials.end() ? *found : decoy(*scram_, user_);
  if (nonce_.empty()) nonce_ = hex_encode(auth::internal::random_bytes(kSaltBytes));
  nonce_.insert(0, *client_nonce);
  std::string reply = fmt::format("r={},s={},i={}", nonce_, base64_encode(credential_.salt), credential_.iterations);
  header_ = client_first.substr(0, client_first.size() - bare.size());
  transcript_ = fmt::format("{},{},", bare, reply);
  state_ = State::kChallenged;
  return reply;
}

Result<std::string> Login::verify_proof(std::string_view client_final) {
  constexpr std::string_view kProofField = ",p=";
  const std::size_t proof_at = client_final.rfind(kProofField);
  if (proof_at == std::string_view::npos) return refused("malformed final SCRAM message");
  const std::optional<std::string> proof = base64_decode(client_final.substr(proof_at + kProofField.size()));
  std::string_view rest = client_final.substr(0, proof_at);
  transcript_ += rest;
  const std::optional<std::string_view> binding = take_attribute(rest, 'c');
  const std::optional<std::string_view> nonce = take_attribute(rest, 'r');
  if (!binding || !nonce || !proof || proof->size() != digest_bytes(*scram_))
    return refused("malformed final SCRAM message");
  // librdkafka before 2.6.1 puts its own nonce in front once more.
  if (base64_decode(*binding) != header_ || !nonce->ends_with(nonce_))
    return refused("the final SCRAM message does not belong to this exchange");
  const std::string client_key = exclusive_or(*proof, hmac(*scram_, credential_.stored_key, transcript_));
  if (!auth::internal::is_same_secret(digest(*scram_, client_key), credential_.stored_key)) return wrong_credentials();
  state_ = State::kDone;
  return "v=" + base64_encode(hmac(*scram_, credential_.server_key, transcript_));
}

}  // namespace skerry::platform::kafka::sasl
