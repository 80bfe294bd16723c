// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/tls/certificate_source.h"

#include <fmt/chrono.h>
#include <sys/stat.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::net {
namespace {

/// Files may become usable without changing: a directory's permissions are corrected, or a certificate's time comes.
constexpr std::chrono::seconds kReloadRetryInterval{1};
constexpr std::chrono::hours kNoticeInterval{24};
/// Issuers renew when a third of the lifetime is left or earlier, so a certificate in its last quarter is overdue.
constexpr int kOverdueLifetimeDivisor = 4;
constexpr std::chrono::seconds kMaxExpiryNotice = std::chrono::days(14);

std::chrono::sys_seconds this_second() { return std::chrono::floor<std::chrono::seconds>(system_now()); }

std::string utc_text(std::chrono::sys_seconds time) {
  const std::time_t seconds = time.time_since_epoch().count();
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  return fmt::format("{:%F %T} UTC", parts);
}

/// Empty for a certificate that is valid now.
std::string why_invalid(const LoadedCertificate& certificate) {
  const std::chrono::sys_seconds now = this_second();
  if (now > certificate.expires) return "expired on " + utc_text(certificate.expires) + "; renew it";
  if (now < certificate.begins) return "is not valid before " + utc_text(certificate.begins) + "; check the clock";
  return {};
}

}  // namespace

Result<CertificateSource> CertificateSource::open(const CertificateSlot& slot) {
  CertificateSource source;
  source.holds_authorities_ = slot.key == nullptr;
  source.origin_ = {.chain = *slot.chain, .key = slot.key != nullptr ? *slot.key : std::string()};
  // Take the stamps first, so that a change made while reading is detected next time.
  source.stamps_ = source.stamps();
  Result<LoadedCertificate> loaded = source.load();
  if (!loaded) return fail(std::move(loaded));
  source.loaded_ = *std::move(loaded);
  return source;
}

void CertificateSource::fill(const CertificateSlot& slot) const {
  *slot.chain = loaded_.pem.chain;
  if (slot.key != nullptr) *slot.key = loaded_.pem.key;
}

std::vector<std::uint64_t> CertificateSource::stamps() const {
  std::vector<std::uint64_t> stamps;
  for (const std::string* file : {&origin_.chain, &origin_.key}) {
    if (file->empty() || is_pem(*file)) continue;
    struct stat status{};
    if (::stat(file->c_str(), &status) != 0) status = {};
    stamps.insert(stamps.end(), {status.st_dev, status.st_ino, static_cast<std::uint64_t>(status.st_size)});
    for (const timespec& time : {status.st_mtim, status.st_ctim}) {
      stamps.insert(stamps.end(), {static_cast<std::uint64_t>(time.tv_sec), static_cast<std::uint64_t>(time.tv_nsec)});
    }
  }
  return stamps;
}

Result<LoadedCertificate> CertificateSource::load() const {
  return holds_authorities_ ? load_authorities(origin_.chain) : load_certificate(origin_);
}

// CAs are always replaced, because an operator may be withdrawing trust.
Result<LoadedCertificate> CertificateSource::load_replacement() const {
  Result<LoadedCertificate> next = load();
  if (!next || holds_authorities_ || !why_invalid(loaded_).empty()) return next;
  const std::string problem = why_invalid(*next);
  if (problem.empty()) return next;
  return fail(Error::invalid_argument("the new certificate in {} {}", name(), problem));
}

bool CertificateSource::reload(TimePoint now) {
  std::vector<std::uint64_t> current = stamps();
  const bool changed = current != stamps_;
  if (!changed && (failure_.empty() || now < retry_at_)) return false;
  stamps_ = std::move(current);
  retry_at_ = now + kReloadRetryInterval;
  Result<LoadedCertificate> next = load_replacement();
  if (!next) {
    // The first attempt may fall between the writing of the certificate and of its key, which is no reason to alert.
    if (!changed) ++failures_;
    failure_ = next.error().message();
    return false;
  }
  failure_.clear();
  if (next->pem == loaded_.pem) return false;
  loaded_ = *std::move(next);
  log::info("reloaded TLS certificates", {{"file", name()}, {"expires", utc_text(loaded_.expires)}});
  return true;
}

bool CertificateSource::refresh(TimePoint now) {
  const bool changed = reload(now);
  // A task without telemetry, such as a health check, would swallow the lines.
  if (&telemetry::current() == &telemetry::Telemetry::none()) return changed;
  if (failure_notice_.is_due(failure_, now)) {
    log::warning("failed to reload TLS certificates; keeping the previous ones", {{"error", failure_}});
  }
  if (const std::string problem = warning(); warning_notice_.is_due(problem, now)) {
    log::warning("a TLS certificate needs attention", {{"problem", problem}});
  }
  return changed;
}

bool CertificateSource::Notice::is_due(const std::string& next, TimePoint now) {
  if (next == text && now < repeat_at) return false;
  text = next;
  repeat_at = now + kNoticeInterval;
  return !text.empty();
}

std::string CertificateSource::name() const {
  return is_pem(origin_.chain) ? "the PEM text for " + loaded_.subject : origin_.chain;
}

std::string CertificateSource::warning() const {
  std::string problem = why_invalid(loaded_);
  const auto notice = std::min((loaded_.expires - loaded_.begins) / kOverdueLifetimeDivisor, kMaxExpiryNotice);
  if (problem.empty() && loaded_.expires - this_second() < notice) {
    problem = "expires on " + utc_text(loaded_.expires) + "; renew it";
  }
  if (problem.empty() && loaded_.lacks_issuer) {
    problem = "comes without its issuer; if that is an intermediate CA, append its certificate to the file";
  }
  return problem.empty() ? problem : fmt::format("the certificate in {} {}", name(), problem);
}

internal::CertificateStatus CertificateSource::status() const {
  return {.file = name(),
          .begins = loaded_.begins,
          .expires = loaded_.expires,
          .warning = warning(),
          .reload_failures = failures_};
}

}  // namespace skerry::net
