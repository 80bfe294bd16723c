// SPDX-License-Identifier: Apache-2.0
//
// LiveContext holds the OpenSSL context for new connections. It is rebuilt when its files change, and periodically to
// rotate session ticket keys. Open connections keep their original context.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "skerry/base/clock.h"
#include "skerry/base/result.h"
#include "skerry/net/internal/certificate_watch.h"
#include "skerry/net/tls.h"
#include "skerry/net/tls/certificate_source.h"
#include "skerry/telemetry/log.h"

namespace skerry::net {

/// Thread-safe. The files are small and local, and checking each takes one system call, so the check runs inline when a
/// connection is created.
template <class Options, class Context>
class LiveContext {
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
    const std::lock_guard lock(mutex_);
    options_ = std::move(options);
    sources_ = std::move(sources);
    context_ = *std::move(made);
    made_at_ = looked_at_ = steady_now();
    return {};
  }

  /// Null only when the default options cannot be used.
  std::shared_ptr<Context> current() {
    const std::lock_guard lock(mutex_);
    renew();
    return context_;
  }

 private:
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
    context_ = *std::move(made);
  }

  std::vector<internal::CertificateStatus> check() {
    const std::lock_guard lock(mutex_);
    // The system's CAs are not loaded before a connection needs them.
    if (!sources_.empty()) renew();
    std::vector<internal::CertificateStatus> statuses;
    for (const CertificateSource& source : sources_) statuses.push_back(source.status());
    return statuses;
  }

  const Make make_;
  std::mutex mutex_;
  /// With the content of `sources_` in place of paths.
  Options options_;
  /// Parallel to slots_of(options_).
  std::vector<CertificateSource> sources_;
  std::shared_ptr<Context> context_;
  TimePoint made_at_;
  TimePoint looked_at_;
  /// Declared last, so that no check can read a destroyed member.
  const internal::CertificateRegistration registration_{[this] { return check(); }};
};

}  // namespace skerry::net
