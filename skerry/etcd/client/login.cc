// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/client/login.h"

#include "skerry/base/clock.h"
#include "skerry/etcd/errors.h"
#include "skerry/telemetry/log.h"

namespace skerry::etcd {
namespace {

// Each attempt costs the server a bcrypt hash.
constexpr std::chrono::seconds kRefusedLoginDelay{5};

}  // namespace

Login::Login(std::string user, std::string password) {
  request_.set_name(std::move(user));
  request_.set_password(std::move(password));
}

Result<std::optional<std::string>> Login::known() {
  std::lock_guard lock(mutex_);
  if (!token_ && refusal_ && steady_now() - refused_at_ < kRefusedLoginDelay) return fail(Error(*refusal_));
  return token_;
}

Result<std::string> Login::remember(Result<std::string> answer) {
  std::lock_guard lock(mutex_);
  if (answer) {
    token_ = *answer;
    has_succeeded_ = true;
    refusal_.reset();
  } else if (has_succeeded_ && answer.error().code() == Code::kInvalidArgument) {
    if (!refusal_) log::error("etcd no longer accepts the password; restart with the current one");
    refusal_ = Error::unavailable("{}", answer.error().message()).as_server_fault();
    refused_at_ = steady_now();
    return fail(Error(*refusal_));
  }
  return answer;
}

Task<std::string> Login::token(std::shared_ptr<grpc::Channel> channel) {
  std::optional<std::string> cached = co_await known();
  if (cached) co_return *std::move(cached);
  Result<std::string> answer =
      co_await logins_.run(channel.get(), [channel, request = request_] { return log_in(channel, request); }).result();
  co_return co_await remember(std::move(answer));
}

void Login::forget(const std::string& token) {
  std::lock_guard lock(mutex_);
  if (token_ == token) token_.reset();
}

Task<std::string> Login::log_in(std::shared_ptr<grpc::Channel> channel, etcdserverpb::AuthenticateRequest request) {
  etcdserverpb::AuthClient auth(std::move(channel));
  Result<etcdserverpb::AuthenticateResponse> response = co_await auth.Authenticate(std::move(request)).result();
  if (!response && is_auth_disabled(response.error())) co_return std::string();
  if (!response) co_return std::move(response).error().as_server_fault();
  co_return response->token();
}

}  // namespace skerry::etcd
