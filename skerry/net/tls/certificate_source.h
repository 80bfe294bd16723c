// SPDX-License-Identifier: Apache-2.0
//
// CertificateSource follows the files of one certificate and its key, or of one list of CAs, and keeps their last
// usable content. Each source stands alone, so a broken file holds up no other's renewal. Not thread-safe.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/net/internal/certificate_watch.h"
#include "skerry/net/tls/context.h"

namespace skerry::net {

class CertificateSource {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;

  /// Reads what `slot` names. An expired certificate is accepted here, because there is no other to use.
  static Result<CertificateSource> open(const CertificateSlot& slot);

  /// Writes the content to `slot`, as PEM text.
  void fill(const CertificateSlot& slot) const;
  /// Reloads changed files and logs what is wrong. Returns whether the content has changed.
  bool refresh(TimePoint now);
  internal::CertificateStatus status() const;

 private:
  /// A log line that is written when its text changes, and again every day.
  struct Notice {
    std::string text;
    TimePoint repeat_at;

    bool is_due(const std::string& next, TimePoint now);
  };

  CertificateSource() = default;
  /// Each file's device, inode, size and change times, or zeros if it is missing.
  std::vector<std::uint64_t> stamps() const;
  Result<LoadedCertificate> load() const;
  Result<LoadedCertificate> load_replacement() const;
  bool reload(TimePoint now);
  std::string name() const;
  std::string warning() const;

  TlsCertificate origin_;
  bool holds_authorities_ = false;
  std::vector<std::uint64_t> stamps_;
  LoadedCertificate loaded_;
  /// Why the files cannot be used; empty if `loaded_` is their content.
  std::string failure_;
  std::uint64_t failures_ = 0;
  TimePoint retry_at_;
  Notice failure_notice_;
  Notice warning_notice_;
};

}  // namespace skerry::net
