// SPDX-License-Identifier: Apache-2.0
//
// SessionRefresher refreshes each session once, however many requests carry it. Many providers accept a refresh token
// only once, and end the session if it comes again. So the call outlives the request that began it, and its outcome is
// remembered for the requests that the browser sent before it had the new cookie. That cookie may never arrive, so a
// new refresh token is kept until the browser has shown it. Thread-safe.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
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
  /// Call it for each session that a browser sends.
  void note_seen(const LoginSession& session);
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

  struct Undelivered {
    /// The refresh token that the browser had.
    std::string replaced;
    LoginSession session;
  };

  /// The newer session that the browser has missed, if there is one.
  std::optional<LoginSession> successor_of(const LoginSession& session);
  void keep_until_seen(std::string shown, const LoginSession& renewed);
  /// `shown` is the refresh token that the browser has.
  std::shared_ptr<Refresh> join(LoginSession session, std::string shown);
  static Task<> run(std::shared_ptr<SessionRefresher> self, std::shared_ptr<Refresh> refresh, LoginSession session,
                    std::string shown);
  void finish(Refresh& refresh);

  const std::shared_ptr<OidcClient> client_;
  /// Also guards each `forget_at`.
  mutable std::mutex mutex_;
  LruMap<std::string, std::shared_ptr<Refresh>> refreshes_;
  /// By the ID of the session.
  LruMap<std::string, Undelivered> undelivered_;
  LruMap<std::string, bool> ended_;
  std::string outage_;
};

}  // namespace skerry::platform::gateway
