// SPDX-License-Identifier: Apache-2.0
//
// LiveContext holds the OpenSSL context for new connections. It is rebuilt when its files change, and periodically to
// rotate session ticket keys. Open connections keep their original context.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "skerry/base/clock.h"
#include "skerry/base/result.h"
#include "skerry/net/internal/certificate_watch.h"
#include "skerry/net/tls.h"
#include "skerry/net/tls/certificate_source.h"
#include "skerry/telemetry/log.h"

namespace skerry::net {

/// Thread-safe; a shared_ptr must own it. watch_certificates() follows the files, and connections do not wait for it.
/// Without a watch, a new connection looks at them.
template <class Options, class Context>
class LiveContext : public std::enable_shared_from_this<LiveContext<Options, Context>> {
 public:
  using Make = Result<std::shared_ptr<Context>> (*)(const Options&);
  using TimePoint = std::chrono::steady_clock::time_point;

  explicit LiveContext(Make make) : make_(make) {}

  /// The default options apply until this is called. Has no effect if the options are invalid.
  Result<> update(Options options) {
    std::vector<CertificateSource> sources;
    for (const CertificateSlot& slot : slots_of(options)) {
      Result<CertificateSource> source = CertificateSource::open(slot);
      if (!source) return fail(std::move(source));
      source->fill(slot);
      sources.push_back(*std::move(source));
    }
    Result<std::shared_ptr<Context>> made = make_(options);
    if (!made) return fail(std::move(made));
    const std::lock_guard lock(renewing_);
    options_ = std::move(options);
    sources_ = std::move(sources);
    publish(*std::move(made));
    made_at_ = looked_at_ = steady_now();
    if (sources_.empty()) {
      registration_.reset();
    } else if (!registration_) {
      registration_.emplace([weak = this->weak_from_this()] {
        const std::shared_ptr<LiveContext> self = weak.lock();
        return self ? self->check() : std::vector<internal::CertificateStatus>();
      });
    }
    return {};
  }

  /// Null only when the default options cannot be used.
  std::shared_ptr<Context> current() {
    std::unique_lock lock(renewing_, std::try_to_lock);
    if (!lock) {
      if (std::shared_ptr<Context> context = published()) return context;
      lock.lock();
    }
    if (!registration_ || !internal::are_certificates_watched()) renew();
    return context_;
  }

 private:
  std::shared_ptr<Context> published() {
    const std::lock_guard lock(context_mutex_);
    return context_;
  }

  void publish(std::shared_ptr<Context> context) {
    const std::lock_guard lock(context_mutex_);
    context_.swap(context);
  }

  void renew() {
    const TimePoint now = steady_now();
    if (now - looked_at_ < kTlsFileInterval) return;
    looked_at_ = now;
    bool changed = false;
    const std::vector<CertificateSlot> slots = slots_of(options_);
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      if (!sources_[i].refresh(now)) continue;
      sources_[i].fill(slots[i]);
      changed = true;
    }
    if (context_ && !changed && now - made_at_ < kTlsTicketKeyLife) return;
    made_at_ = now;
    Result<std::shared_ptr<Context>> made = make_(options_);
    if (!made) return log::error("cannot set up TLS", {{"error", made.error().message()}});
    publish(*std::move(made));
  }

  std::vector<internal::CertificateStatus> check() {
    const std::lock_guard lock(renewing_);
    renew();
    std::vector<internal::CertificateStatus> statuses;
    for (const CertificateSource& source : sources_) statuses.push_back(source.status());
    return statuses;
  }

  const Make make_;
  /// Guards the members below, and is held while files are read.
  std::mutex renewing_;
  /// With the content of `sources_` in place of paths.
  Options options_;
  /// Parallel to slots_of(options_).
  std::vector<CertificateSource> sources_;
  TimePoint made_at_;
  TimePoint looked_at_;
  /// Set while there are sources.
  std::optional<internal::CertificateRegistration> registration_;
  std::mutex context_mutex_;
  /// Written under both mutexes, and read under either.
  std::shared_ptr<Context> context_;
};

}  // namespace skerry::net
