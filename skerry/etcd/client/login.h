// SPDX-License-Identifier: Apache-2.0
//
// Login caches a client's auth token. It fetches the token on the first call and again after a server rejects it, with
// one login for all waiting calls.
//
//   const std::string token = co_await login.token(channel);
//   auto answer = co_await with_token(token, kv.Put(request)).result();
//   if (!answer && is_token_refused(answer.error())) login.forget(token);      // and try again
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "proto/etcd/auth.skerry.h"

#include "skerry/async/single_flight.h"
#include "skerry/async/task.h"
#include "skerry/grpc/call.h"

namespace skerry::etcd {

/// Makes the call with the token; as it is where that is empty.
template <class T>
Task<T> with_token(const std::string& token, Task<T> call) {
  if (token.empty()) return call;
  return grpc::with_metadata(grpc::Metadata{{"token", token}}, std::move(call));
}

class Login {
 public:
  Login(std::string user, std::string password);
  Login(const Login&) = delete;
  Login& operator=(const Login&) = delete;

  /// The token, which is asked for over the channel where there is none; empty while the servers know no users. Errors:
  /// those of the call, INVALID_ARGUMENT for a wrong name or password. Any worker.
  Task<std::string> token(std::shared_ptr<grpc::Channel> channel);
  /// A server refused this one. Nothing when there is a newer one.
  void forget(const std::string& token);

 private:
  static Task<std::string> log_in(std::shared_ptr<grpc::Channel> channel, etcdserverpb::AuthenticateRequest request);
  std::optional<std::string> known();

  etcdserverpb::AuthenticateRequest request_;
  // By member, so that a login that hangs on one member does not hold up calls that have moved to another.
  SingleFlight<const grpc::Channel*, std::string> logins_;
  std::mutex mutex_;  // of the following
  std::optional<std::string> token_;
};

}  // namespace skerry::etcd
