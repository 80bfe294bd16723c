// SPDX-License-Identifier: Apache-2.0
//
// ProviderClient calls an identity provider, with limits on time, size and concurrency. It follows no redirects.
#pragma once

#include <string>

#include "skerry/auth/provider_connection.h"
#include "skerry/base/internal/throttle.h"
#include "skerry/http/client.h"
#include "skerry/http/uri.h"

namespace skerry::auth::internal {

inline constexpr std::size_t kMaxProviderResponseBytes = 512 * 1024;
/// The maximum number of requests that wait for one provider.
inline constexpr std::size_t kMaxProviderWaiters = 4096;
/// The minimum interval between warnings about one provider.
inline constexpr std::chrono::seconds kProviderWarningInterval{10};

/// Thread-safe.
class ProviderClient {
 public:
  explicit ProviderClient(const ProviderConnection& connection);

  /// Returns a response with a complete body.
  Task<http::Response> send(http::Request request);
  /// Returns the body. Fails unless the status is 200.
  Task<std::string> get(std::string url, std::string bearer_token = {});
  /// Posts a form as an OAuth client (RFC 6749 section 2.3.1). A public client has no secret.
  Task<http::Response> post(std::string url, http::Query form, std::string client_id, std::string client_secret);

  /// Logs the cause, which may name internal addresses, and returns the error for the caller.
  Error report_failure(std::string_view url, const Error& cause);

 private:
  Task<http::Response> exchange(http::Request request);

  const std::chrono::milliseconds timeout_;
  http::Client client_;
  skerry::internal::Throttle warnings_{kProviderWarningInterval};
};

}  // namespace skerry::auth::internal
