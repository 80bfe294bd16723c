// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/client/login.h"

#include "skerry/etcd/errors.h"

namespace skerry::etcd {

Login::Login(std::string user, std::string password) {
  request_.set_name(std::move(user));
  request_.set_password(std::move(password));
}

std::optional<std::string> Login::known() {
  std::lock_guard lock(mutex_);
  return token_;
}

Task<std::string> Login::token(std::shared_ptr<grpc::Channel> channel) {
  if (auto token = known()) co_return *std::move(token);
  std::string token =
      co_await logins_.run(channel.get(), [channel, request = request_] { return log_in(channel, request); });
  std::lock_guard lock(mutex_);
  token_ = token;
  co_return std::move(token);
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
