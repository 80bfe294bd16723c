// SPDX-License-Identifier: Apache-2.0
//
// Login caches a client's auth token. It fetches the token on the first call and again after a server rejects it, with
// one login for all waiting calls.
//
//   const std::string token = co_await login.token(channel);
//   auto answer = co_await with_token(token, kv.Put(request)).result();
//   if (!answer && is_token_refused(answer.error())) login.forget(token);      // and try again
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "proto/etcd/auth.skerry.h"

#include "skerry/async/single_flight.h"
#include "skerry/async/task.h"
#include "skerry/grpc/call.h"

namespace skerry::etcd {

/// Attaches the token to the call, unless the token is empty.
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

  /// Returns the token, requesting one over the channel if none is cached; empty while authentication is disabled.
  /// Errors: those of the RPC, INVALID_ARGUMENT for a wrong name or password. Once a login has succeeded, a refusal
  /// is UNAVAILABLE instead, so that a running process treats a changed password like an outage. Thread-safe.
  Task<std::string> token(std::shared_ptr<grpc::Channel> channel);
  /// Discards a token that a server rejected. A no-op if a newer one is cached.
  void forget(const std::string& token);

 private:
  static Task<std::string> log_in(std::shared_ptr<grpc::Channel> channel, etcdserverpb::AuthenticateRequest request);
  /// Fails with a recent refusal.
  Result<std::optional<std::string>> known();
  Result<std::string> remember(Result<std::string> answer);

  etcdserverpb::AuthenticateRequest request_;
  // By member, so that a login that hangs on one member does not hold up calls that have moved to another.
  SingleFlight<const grpc::Channel*, std::string> logins_;
  std::mutex mutex_;  // guards the members below
  std::optional<std::string> token_;
  bool has_succeeded_ = false;
  std::optional<Error> refusal_;
  std::chrono::steady_clock::time_point refused_at_;
};

}  // namespace skerry::etcd
