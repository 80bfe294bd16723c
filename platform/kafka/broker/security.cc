// SPDX-License-Identifier: Apache-2.0
//
// Logging in, and managing users.
#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "platform/kafka/broker/handlers.h"
#include "platform/kafka/protocol/errors.h"
#include "skerry/async/sleep.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::kafka {
namespace {

using protocol::AlterUserScramCredentialsRequest;
using protocol::AlterUserScramCredentialsResponse;
using protocol::DescribeUserScramCredentialsRequest;
using protocol::DescribeUserScramCredentialsResponse;
using protocol::ErrorCode;
using protocol::kafka_error;

// Slows down a client that retries a wrong password (Kafka's connection.failed.authentication.delay.ms).
constexpr std::chrono::milliseconds kFailedLoginDelay{100};

Error no_login_needed() {
  return kafka_error(ErrorCode::kIllegalSaslState, "the broker requires no login; connect without SASL");
}

template <class Answer>
void set_error(Broker& broker, Answer& answer, const Error& error) {
  answer.error_code = protocol::error_code_of(error);
  answer.error_message = error.message();
  broker.metrics.refused(answer.error_code);
}

Result<sasl::Credential> credential_of(const AlterUserScramCredentialsRequest::Upsertion& given) {
  const auto mechanism = static_cast<sasl::Scram>(given.mechanism);
  if (given.iterations < sasl::kMinIterations || given.iterations > sasl::kMaxIterations) {
    return fail(kafka_error(ErrorCode::kUnacceptableCredential, "the number of iterations must be from {} to {}",
                            sasl::kMinIterations, sasl::kMaxIterations));
  }
  if (given.salt.value.empty() || given.salt.value.size() > sasl::kMaxSaltBytes)
    return fail(
        kafka_error(ErrorCode::kUnacceptableCredential, "the salt must have 1 to {} bytes", sasl::kMaxSaltBytes));
  if (given.salted_password.value.size() != sasl::digest_bytes(mechanism))
    return fail(kafka_error(ErrorCode::kUnacceptableCredential, "the salted password has the wrong length"));
  return sasl::credential_from(mechanism, given.salted_password.value, given.salt.value, given.iterations);
}

// Adds one change to those of a user. The first error replaces them all.
void add_change(Result<Users::Changes>& changes, std::int8_t number, Result<std::optional<sasl::Credential>> change) {
  const auto mechanism = static_cast<sasl::Scram>(number);
  if (!changes) return;
  if (std::ranges::find(sasl::kScrams, mechanism) == sasl::kScrams.end()) {
    changes = fail(kafka_error(ErrorCode::kUnsupportedSaslMechanism, "unknown SCRAM mechanism {}", number));
  } else if (!change) {
    changes = fail(std::move(change));
  } else if (!changes->emplace(mechanism, *std::move(change)).second) {
    changes = fail(kafka_error(ErrorCode::kDuplicateResource, "a request can change a credential only once"));
  }
}

}  // namespace

Task<protocol::SaslHandshakeResponse> handle(Broker& broker, Caller caller, protocol::SaslHandshakeRequest request) {
  protocol::SaslHandshakeResponse response;
  const Result<> chosen = caller.login != nullptr ? caller.login->choose(request.mechanism) : fail(no_login_needed());
  if (caller.login != nullptr) response.mechanisms = caller.login->mechanisms();
  if (chosen) co_return response;
  response.error_code = protocol::error_code_of(chosen.error());
  broker.metrics.refused(response.error_code);
  co_return response;
}

Task<protocol::SaslAuthenticateResponse> handle(Broker& broker, Caller caller,
                                                protocol::SaslAuthenticateRequest request) {
  protocol::SaslAuthenticateResponse response;
  Result<std::string> reply = fail(no_login_needed());
  if (caller.login != nullptr)
    reply = co_await broker.users.step(caller.login, std::move(request.message.value)).result();
  if (reply) {
    response.message.value = *std::move(reply);
    co_return response;
  }
  set_error(broker, response, reply.error());
  // Without the user's name, which may be a password typed into the wrong field.
  skerry::log::info("Kafka login failed", {{"client", caller.client_host}, {"reason", reply.error().message()}});
  co_await sleep(kFailedLoginDelay);
  co_return response;
}

Task<DescribeUserScramCredentialsResponse> handle(Broker& broker, Caller caller,
                                                  DescribeUserScramCredentialsRequest request) {
  DescribeUserScramCredentialsResponse response;
  if (const Result<> allowed = broker.users.check_may_manage(caller.login); !allowed) {
    set_error(broker, response, allowed.error());
    co_return response;
  }
  std::vector<std::string> names;
  if (request.users)
    for (auto& user : *request.users) names.push_back(std::move(user.name));
  if (names.empty()) names = broker.users.names();
  for (const std::string& name : names) {
    DescribeUserScramCredentialsResponse::User& user = response.users.emplace_back();
    user.name = name;
    for (const sasl::Credential& credential : broker.users.credentials(name))
      user.credentials.push_back({static_cast<std::int8_t>(credential.mechanism), credential.iterations});
    if (user.credentials.empty())
      set_error(broker, user, kafka_error(ErrorCode::kResourceNotFound, "user {} does not exist", name));
  }
  co_return response;
}

Task<AlterUserScramCredentialsResponse> handle(Broker& broker, Caller caller,
                                               AlterUserScramCredentialsRequest request) {
  std::map<std::string, Result<Users::Changes>> by_user;
  for (const auto& deletion : request.deletions)
    add_change(by_user[deletion.name], deletion.mechanism, std::optional<sasl::Credential>());
  for (const auto& upsertion : request.upsertions)
    add_change(by_user[upsertion.name], upsertion.mechanism, credential_of(upsertion));
  AlterUserScramCredentialsResponse response;
  for (auto& user : by_user) {
    Result<> changed = broker.users.check_may_manage(caller.login);
    if (changed && !user.second) changed = fail(std::move(user.second));
    if (changed) changed = co_await broker.users.change(user.first, *std::move(user.second)).result();
    response.users.push_back({.name = user.first});
    if (!changed) set_error(broker, response.users.back(), changed.error());
  }
  co_return response;
}

Task<protocol::DescribeClientQuotasResponse> handle(Broker&, Caller, protocol::DescribeClientQuotasRequest) {
  co_return protocol::DescribeClientQuotasResponse();
}

}  // namespace skerry::platform::kafka
