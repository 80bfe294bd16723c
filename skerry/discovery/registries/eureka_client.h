// SPDX-License-Identifier: Apache-2.0
//
// Calls the REST API of Eureka on the first server of the URL that answers. Thread-safe.
#pragma once

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "skerry/discovery/registries/eureka_format.h"
#include "skerry/discovery/registries/registry_url.h"
#include "skerry/http/client.h"

namespace skerry::discovery {

/// What a eureka:// URL says. docs/reference/discovery.md explains the parameters.
struct EurekaSettings {
  std::vector<net::HostPort> servers;
  std::string path;
  std::shared_ptr<net::TlsClient> tls;
  http::internal::ServerLogin login;
  std::optional<HealthCheck> default_check;
  std::chrono::milliseconds timeout{5'000};
  std::chrono::milliseconds refresh_interval{5'000};
  /// What Eureka expects. More renewals would hide those that other instances miss from its self-preservation.
  std::chrono::milliseconds renew_interval{30'000};

  static Result<EurekaSettings> from(RegistryUrl url, const RegistryUrl::Environment& environment);
};

struct EurekaReply {
  /// False for status 404, and for a server that offers no deltas.
  bool found = true;
  std::size_t server = 0;
  std::string body;
};

class EurekaClient {
 public:
  explicit EurekaClient(EurekaSettings settings);

  const EurekaSettings& settings() const { return settings_; }
  /// Whether any call has succeeded. A refusal after that is the server's trouble, and no mistake in the URL.
  bool was_accepted() const { return was_accepted_; }

  /// Tries each server once. Fails with PERMISSION_DENIED or FAILED_PRECONDITION if one has refused the call, and
  /// otherwise with UNAVAILABLE.
  Task<EurekaReply> call(std::string method, std::string target, std::string body = {});
  /// Reads one instance, which Eureka does not answer from its cache.
  Task<std::optional<EurekaEntry>> read(std::string path);
  /// Registers an instance, and returns the time stamp that its renewals repeat.
  Task<std::int64_t> write(Instance instance);

 private:
  Task<EurekaReply> exchange(std::size_t server, std::string method, std::string target, std::string body);

  const EurekaSettings settings_;
  std::atomic<std::size_t> current_{0};
  /// When to try the first server again.
  std::atomic<std::chrono::steady_clock::time_point> return_at_;
  std::atomic<std::int64_t> last_change_ms_{0};
  std::atomic<bool> was_accepted_{false};
  http::Client http_;
};

}  // namespace skerry::discovery
