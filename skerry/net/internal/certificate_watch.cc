// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/internal/certificate_watch.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::net::internal {

struct CertificateRegistration::Registry {
  /// A copy, so that nobody waits for the mutex while a check reads files.
  std::list<Check> snapshot() {
    const std::lock_guard lock(mutex);
    return checks;
  }

  std::mutex mutex;
  std::list<Check> checks;
};

namespace {

constexpr std::chrono::seconds kIdleWatchInterval{1};
/// If the blocking pool delays the watch for this long, connections look at the files themselves.
constexpr std::chrono::seconds kMaxWatchDelay{1};

std::atomic<int> looking_watches{0};
std::atomic<std::chrono::steady_clock::time_point> watched_until;

/// Shared with the registrations, which static objects may hold until the process has ended.
const std::shared_ptr<CertificateRegistration::Registry>& certificate_registry() {
  static const auto registry = std::make_shared<CertificateRegistration::Registry>();
  return registry;
}

/// The series of one file. They end with this object, so a certificate that is out of use raises no alert.
class CertificateSeries {
 public:
  CertificateSeries(telemetry::Metrics& metrics, const CertificateStatus& status) {
    set(status);
    const telemetry::Labels labels = {{"file", status.file}};
    callbacks_.push_back(metrics.gauge_callback("tls_certificate_start_timestamp_seconds",
                                                "Unix time at which a certificate in use became valid", labels,
                                                [this] { return begins_.load(); }));
    callbacks_.push_back(metrics.gauge_callback("tls_certificate_expiry_timestamp_seconds",
                                                "Unix time at which a certificate in use expires", labels,
                                                [this] { return expires_.load(); }));
    callbacks_.push_back(metrics.counter_callback("tls_reload_failures_total",
                                                  "Failed attempts to load a changed certificate file", labels,
                                                  [this] { return failures_.load(); }));
  }

  void set(const CertificateStatus& status) {
    begins_ = static_cast<double>(status.begins.time_since_epoch().count());
    expires_ = static_cast<double>(status.expires.time_since_epoch().count());
    failures_ = static_cast<double>(status.reload_failures);
  }

 private:
  std::atomic<double> begins_{0};
  std::atomic<double> expires_{0};
  std::atomic<double> failures_{0};
  std::vector<telemetry::MetricCallback> callbacks_;
};

std::vector<CertificateStatus> check_for_watch() {
  ++looking_watches;
  const Defer done([] {
    watched_until = steady_now() + kMaxWatchDelay;
    --looking_watches;
  });
  return check_certificates();
}

void export_statuses(const std::vector<CertificateStatus>& statuses,
                     std::map<std::string, CertificateSeries>& exported) {
  std::erase_if(exported, [&](const auto& entry) {
    return !std::ranges::binary_search(statuses, entry.first, {}, &CertificateStatus::file);
  });
  for (const CertificateStatus& status : statuses) {
    exported.try_emplace(status.file, telemetry::current().metrics(), status).first->second.set(status);
  }
}

}  // namespace

CertificateRegistration::CertificateRegistration(Check check) : registry_(certificate_registry()) {
  const std::lock_guard lock(registry_->mutex);
  place_ = registry_->checks.insert(registry_->checks.end(), std::move(check));
}

CertificateRegistration::~CertificateRegistration() {
  const std::lock_guard lock(registry_->mutex);
  registry_->checks.erase(place_);
}

std::vector<CertificateStatus> check_certificates() {
  // A server and a client often share a file. The worse of their views counts.
  std::map<std::string, CertificateStatus> by_file;
  for (const CertificateRegistration::Check& check : certificate_registry()->snapshot()) {
    for (const CertificateStatus& status : check()) {
      CertificateStatus& known = by_file.try_emplace(status.file, status).first->second;
      const std::uint64_t failures = std::max(known.reload_failures, status.reload_failures);
      if (status.expires < known.expires) known = status;
      known.reload_failures = failures;
    }
  }
  std::vector<CertificateStatus> statuses;
  for (auto& [file, status] : by_file) statuses.push_back(std::move(status));
  return statuses;
}

Task<> watch_certificates() {
  std::map<std::string, CertificateSeries> exported;
  // The files are real, so they must not affect the schedule of a simulation.
  while (Runtime::current().is_simulated()) {
    export_statuses(check_certificates(), exported);
    co_await sleep(kIdleWatchInterval);
  }
  const Defer end([] { watched_until = std::chrono::steady_clock::time_point(); });
  while (true) {
    // A process without certificates needs no pool thread.
    const bool is_idle = certificate_registry()->snapshot().empty();
    Result<std::vector<CertificateStatus>> statuses = std::vector<CertificateStatus>();
    if (!is_idle) statuses = co_await blocking(check_for_watch).result();
    if (statuses) export_statuses(*statuses, exported);
    co_await skerry::internal::pause_between_rounds(is_idle ? kIdleWatchInterval : kTlsFileInterval);
  }
}

bool are_certificates_watched() { return looking_watches > 0 || steady_now() < watched_until.load(); }

}  // namespace skerry::net::internal
