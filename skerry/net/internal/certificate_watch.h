// SPDX-License-Identifier: Apache-2.0
//
// Reports on the certificates that the TLS servers and clients of this process hold, so that an operator hears of one
// that is about to expire, or whose renewal cannot be read, before connections fail.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/net/tls.h"

namespace skerry::net::internal {

/// A certificate chain or a list of CAs that is in use.
struct CertificateStatus {
  /// The path, or a description of PEM text.
  std::string file;
  std::chrono::sys_seconds begins;
  std::chrono::sys_seconds expires;
  /// What is wrong with it and what to do; empty if nothing is.
  std::string warning;
  std::uint64_t reload_failures = 0;
};

/// Reloads the files that have changed, and returns one status for each file, sorted by name. Thread-safe.
std::vector<CertificateStatus> check_certificates();

/// Calls check_certificates() on the blocking pool until cancelled, so that no connection has to read the files, and
/// exports the result as metrics of the current Telemetry. Run one for each Telemetry.
Task<> watch_certificates();

/// Whether watch_certificates() is looking at the files, or has just done so. Thread-safe.
bool are_certificates_watched();

/// Makes check_certificates() call a function, on any thread. A check that has begun may call it after this object has
/// been destroyed.
class CertificateRegistration {
 public:
  using Check = std::function<std::vector<CertificateStatus>()>;
  struct Registry;

  explicit CertificateRegistration(Check check);
  ~CertificateRegistration();
  CertificateRegistration(const CertificateRegistration&) = delete;
  CertificateRegistration& operator=(const CertificateRegistration&) = delete;

 private:
  const std::shared_ptr<Registry> registry_;
  std::list<Check>::iterator place_;
};

}  // namespace skerry::net::internal
