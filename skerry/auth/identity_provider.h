// SPDX-License-Identifier: Apache-2.0
//
// IdentityProvider caches an issuer's signing keys and OpenID Connect metadata. It refreshes them in the background
// while they are in use, and keeps the last good ones during an outage.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/auth/key.h"
#include "skerry/auth/provider_connection.h"

namespace skerry::auth {

namespace internal {
class ProviderClient;
struct KeyCopy;
}  // namespace internal

struct JwksOptions {
  /// If empty, the URL is discovered from ISSUER/.well-known/openid-configuration.
  std::string url = {};
  /// A key that the issuer withdraws is trusted until the next refresh.
  std::chrono::milliseconds refresh_interval = std::chrono::minutes(5);
  /// The minimum interval between fetches, however many tokens name unknown keys.
  std::chrono::milliseconds min_refresh_interval{1'000};
  /// How long keys are trusted after the last successful fetch.
  std::chrono::milliseconds max_age = std::chrono::hours(24);
  friend bool operator==(const JwksOptions&, const JwksOptions&) = default;
};

/// From the discovery document. An endpoint that the provider lacks is empty.
struct ProviderMetadata {
  std::string issuer;
  std::string jwks_uri;
  std::string authorization_endpoint;
  std::string token_endpoint;
  std::string userinfo_endpoint;
  std::string end_session_endpoint;
};

/// Thread-safe. Create it with std::make_shared.
class IdentityProvider : public std::enable_shared_from_this<IdentityProvider> {
 public:
  struct State {
    ProviderMetadata metadata;
    std::vector<Key> keys;
    /// Changes when the keys do; never 0.
    std::uint64_t version = 0;
  };
  using Snapshot = std::shared_ptr<const State>;

  IdentityProvider(std::string issuer, JwksOptions options, const ProviderConnection& connection);
  ~IdentityProvider();

  /// Starts a background refresh if one is due. Returns the version of the keys, or 0 if there are none to trust. Call
  /// it from a task.
  std::uint64_t poll();
  /// Returns the cached state, and waits only if there is none. Fails with UNAVAILABLE.
  Task<Snapshot> get();
  /// Waits until the keys differ from `version`, or a fetch that started after this call has confirmed them. Fails with
  /// UNAVAILABLE.
  Task<Snapshot> refresh(std::uint64_t version);
  /// Why the last fetch failed, or nullopt.
  std::optional<Error> last_failure() const;

 private:
  using Time = std::chrono::steady_clock::time_point;

  /// Requires the lock. Joins a fetch in progress.
  std::shared_ptr<Event> start_fetch();
  static Task<> fetch(std::shared_ptr<IdentityProvider> self, Time not_before);
  Task<State> download(internal::KeyCopy* documents);
  Task<> restore();
  void finish_fetch(Time started, Result<State> fetched);

  const std::string issuer_;
  const JwksOptions options_;
  /// May be empty.
  const std::string copy_file_;
  const std::unique_ptr<internal::ProviderClient> client_;
  Semaphore waiters_;
  std::atomic<Time> refresh_at_{};
  std::atomic<Time> trusted_until_{};
  std::atomic<std::uint64_t> version_{0};

  mutable std::mutex mutex_;
  Snapshot state_;
  std::optional<Error> failure_;
  std::shared_ptr<Event> fetching_;
  Time last_started_ = Time::min();
  Time next_allowed_;
};

}  // namespace skerry::auth
