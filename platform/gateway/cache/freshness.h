// SPDX-License-Identifier: Apache-2.0
//
// The rules of RFC 9111 for a shared cache: which responses it may store, and for how long it may reuse them. Pure: the
// caller supplies the time.
#pragma once

#include <chrono>
#include <cstdint>

#include "platform/gateway/cache/cache_control.h"
#include "skerry/http/head.h"

namespace skerry::platform::gateway {

struct CacheSettings;

/// Whether the response to a GET may be stored and is worth storing.
bool is_storable(const http::ResponseHead& response, bool has_credentials, const CacheSettings& settings);

/// Whether stale-if-error covers the status (RFC 5861 section 4).
inline bool is_replaceable_error(int status) { return status == 500 || (status >= 502 && status <= 504); }

/// When a response was requested and received.
struct FetchTimes {
  std::chrono::steady_clock::time_point requested;
  std::chrono::steady_clock::time_point received;
  std::chrono::system_clock::time_point received_date;
};

class Freshness {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  using Duration = std::chrono::milliseconds;
  enum class Reuse : std::uint8_t { kServe, kServeAndRefresh, kValidate };

  Freshness() = default;
  Freshness(const http::Headers& response, const FetchTimes& times, const CacheSettings& settings);

  Duration age(TimePoint now) const;
  Duration lifetime() const { return lifetime_; }
  Reuse reuse(const CacheControl& request, TimePoint now) const;
  bool may_replace_error(const CacheControl& request, TimePoint now) const;
  /// Whether every request needs a validation of its own, so that waiting for another one is pointless.
  bool always_validates() const { return lifetime_ + while_revalidating_ == Duration(0); }

 private:
  TimePoint received_;
  Duration initial_age_{0};
  Duration lifetime_{0};
  Duration while_revalidating_{0};
  Duration if_error_{0};
  /// Whether the request or the route may extend the response's life.
  bool allows_stale_ = false;
};

}  // namespace skerry::platform::gateway
