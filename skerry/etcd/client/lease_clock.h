// SPDX-License-Identifier: Apache-2.0
//
// LeaseClock computes when to renew a lease and until when it is known to be valid. Pure: time is passed in. It counts
// from the moment a renewal was sent, so the holder never assumes a longer lease than the server granted.
#pragma once

#include <algorithm>
#include <chrono>

namespace skerry::etcd {

class LeaseClock {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  /// Renewals per TTL: three tolerates one lost renewal.
  static constexpr int kRenewalsPerTtl = 3;

  /// `sent` is when the request that granted the lease went out.
  LeaseClock(TimePoint sent, std::chrono::seconds ttl) : sent_(sent), ttl_(ttl) {}

  /// Records that the renewal sent at `sent` was acknowledged.
  void renewed(TimePoint sent, std::chrono::seconds ttl) {
    if (sent < sent_) return;
    sent_ = sent;
    ttl_ = ttl;
  }

  /// When the next renewal is due.
  TimePoint renew_at() const { return sent_ + interval(); }
  /// Renewal timeout before trying another member.
  std::chrono::milliseconds interval() const {
    return std::chrono::duration_cast<std::chrono::milliseconds>(ttl_) / kRenewalsPerTtl;
  }
  /// Earliest time at which the lease may have expired.
  TimePoint expires_at() const { return sent_ + ttl_; }
  bool expired(TimePoint now) const { return now >= expires_at(); }

 private:
  TimePoint sent_;
  std::chrono::seconds ttl_;
};

}  // namespace skerry::etcd
