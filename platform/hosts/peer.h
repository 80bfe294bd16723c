// SPDX-License-Identifier: Apache-2.0
//
// Peer is another host, as this one calls it: it asks for its report, and sends it copies of the telemetry and the
// silences. So every host has the whole view, and can take over the alerts.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>

#include "platform/collector/collector.h"
#include "platform/hosts/host_status.h"
#include "platform/hosts/membership.h"
#include "skerry/async/sync.h"
#include "skerry/http/client.h"

namespace skerry::platform::hosts {

/// The routes of an admin listener that only other hosts call, with the service token.
inline constexpr const char* kPeerPrefix = "/host";
inline constexpr std::size_t kMaxPeerBodyBytes = 64 * 1024 * 1024;
/// The copies that wait for one host. Beyond that, the oldest are dropped.
inline constexpr std::size_t kMaxWaitingCopyBytes = 32 * 1024 * 1024;

/// Use only on one worker, except for add().
class Peer {
 public:
  explicit Peer(std::string token) : token_(std::move(token)) {}

  /// Thread-safe.
  void add(std::shared_ptr<const collector::ExportCopy> copy);
  /// Sends what waits. After an error, the rest waits for the next call.
  Task<> send(KnownHost host, const collector::Collector* collector);
  Task<HostReport> report(std::string url);
  Task<> ping(std::string url);
  /// The exports that were dropped or refused in the last ten minutes.
  std::uint64_t missed();

 private:
  Task<std::string> call(std::string url, std::string method, std::string body = {}, bool is_json = true);
  void count_missed();

  const std::string token_;
  http::Client client_{http::ClientOptions{.redirects = {.max = 0}}};
  Mutex sending_;
  /// The host's lease and the revision of the silences, when it last got those.
  std::pair<skerry::etcd::LeaseId, std::uint64_t> told_;
  std::mutex mutex_;
  std::deque<std::shared_ptr<const collector::ExportCopy>> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::uint64_t missed_ = 0;
  std::chrono::steady_clock::time_point missed_at_;
};

}  // namespace skerry::platform::hosts
