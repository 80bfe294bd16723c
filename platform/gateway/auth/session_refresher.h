// SPDX-License-Identifier: Apache-2.0
//
// SessionRefresher refreshes each session once, however many requests carry it. Many providers accept a refresh token
// only once, and end the session if it comes again. So the call outlives the request that began it, and its outcome is
// remembered for the requests that the browser sent before it had the new cookie. Thread-safe.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <string>

#include "platform/gateway/auth/oidc_client.h"
#include "skerry/async/sync.h"
#include "skerry/base/internal/lru_map.h"

namespace skerry::platform::gateway {

/// Create it with std::make_shared.
class SessionRefresher : public std::enable_shared_from_this<SessionRefresher> {
 public:
  explicit SessionRefresher(std::shared_ptr<OidcClient> client) : client_(std::move(client)) {}

  /// Like OidcClient::refresh().
  Task<LoginSession> refresh(LoginSession session);
  /// A response that was under way at a logout can set the refreshed cookie again, so ended sessions are remembered.
  void end(const LoginSession& session);
  bool has_ended(const LoginSession& session);
  /// Why the provider could not answer the latest refresh. Empty if it could.
  std::string outage() const;

 private:
  struct Refresh {
    Event done;
    Result<LoginSession> session = fail(Error::unavailable("the session could not be refreshed; retry later"));
    std::chrono::steady_clock::time_point forget_at = std::chrono::steady_clock::time_point::max();
  };

  std::shared_ptr<Refresh> join(LoginSession session);
  static Task<> run(std::shared_ptr<SessionRefresher> self, std::shared_ptr<Refresh> refresh, LoginSession session);
  void finish(Refresh& refresh);

  const std::shared_ptr<OidcClient> client_;
  /// Also guards each `forget_at`.
  mutable std::mutex mutex_;
  LruMap<std::string, std::shared_ptr<Refresh>> refreshes_;
  LruMap<std::string, bool> ended_;
  std::string outage_;
};

}  // namespace skerry::platform::gateway
