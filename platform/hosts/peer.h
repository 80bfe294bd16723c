// SPDX-License-Identifier: Apache-2.0
//
// Peer is another host, as this one calls it: it asks for its report, and sends it copies of the telemetry, the
// silences and the record of notifications. So every host has the whole view, and can take over the alerts.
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
  Peer(std::string token, std::string own_name) : token_(std::move(token)), own_name_(std::move(own_name)) {}

  /// Thread-safe.
  void add(std::shared_ptr<const collector::ExportCopy> copy);
  /// Sends what waits. After an error, the rest waits for the next call; see lasting_failure().
  Task<> send(KnownHost host, const collector::Collector* collector);
  Task<HostReport> report(std::string url);
  Task<> ping(std::string url);
  /// The exports that were dropped or refused in the last ten minutes.
  std::uint64_t missed();
  /// Why send() has kept failing for some time. Empty otherwise.
  std::string lasting_failure() const;

 private:
  Task<std::string> call(std::string url, std::string method, std::string body = {}, bool is_json = true);
  Task<> send_states(KnownHost host, const collector::Collector* collector);
  Task<> send_copies(std::string base);
  void count_missed();

  const std::string token_;
  const std::string own_name_;
  http::Client client_{http::ClientOptions{.redirects = {.max = 0}}};
  Mutex sending_;
  /// The host's lease and the revision of the silences, when it last got those; and the same for the notifications.
  std::pair<skerry::etcd::LeaseId, std::uint64_t> told_silences_;
  std::pair<skerry::etcd::LeaseId, std::uint64_t> told_notified_;
  skerry::etcd::LeaseId lease_ = 0;
  Result<> last_send_;
  std::chrono::steady_clock::time_point failing_since_;
  std::mutex mutex_;
  std::deque<std::shared_ptr<const collector::ExportCopy>> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::uint64_t missed_ = 0;
  std::chrono::steady_clock::time_point missed_at_;
};

}  // namespace skerry::platform::hosts
