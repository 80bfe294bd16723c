// SPDX-License-Identifier: Apache-2.0
//
// IdentityIssuer is the certificate authority of `skerry dev`. It keeps a directory of certificate files for each
// service, and renews them after half their lifetime. Services only read files, so they keep working while it cannot.
//
// While the authority's files are missing or invalid, it tries again at least every 10 s. Once the certificates have
// expired, open connections go on and new ones fail.
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "platform/project/mtls_settings.h"
#include "skerry/async/live.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/net/tls.h"

namespace skerry::platform {

/// Use only on the worker that created it.
class IdentityIssuer {
 public:
  struct Outage {
    Error cause;
    std::chrono::system_clock::time_point since;
    /// When the current certificates expire; unknown for those of an earlier run.
    std::optional<std::chrono::system_clock::time_point> expiry;
  };

  /// `subjects` maps each name that a certificate is for to the service whose SPIFFE ID it carries.
  IdentityIssuer(MtlsSettings settings, std::filesystem::path data, std::map<std::string, std::string> subjects,
                 std::function<void(const std::string&)> say);

  /// Issues all certificates. If the CA is unavailable, succeeds only if an earlier run has left them all.
  Task<> start();
  /// Renews the certificates until cancelled.
  Task<> run();
  /// Issues and renews certificates for these too. After an error, the subjects are as before.
  Task<> add(std::map<std::string, std::string> subjects);

  /// The value of SKERRY_IDENTITY, for the data directory of `skerry dev`.
  static std::filesystem::path identity_of(const std::filesystem::path& data, const std::string& name) {
    return data / "mtls/identities" / name;
  }
  /// Set while renewal fails.
  const Live<std::optional<Outage>>& outage() const { return outage_; }

 private:
  Task<> renew();
  // These block, and use only constant members.
  Result<> create_authority() const;
  Result<> issue(const std::map<std::string, std::string>& subjects) const;
  Result<> publish(const std::string& name, const net::TlsCertificate& own, const std::string& authority) const;

  const MtlsSettings settings_;
  const std::filesystem::path data_;
  const std::filesystem::path directory_ = data_ / "mtls";
  const std::filesystem::path authority_;
  /// Held while certificates are written, and for changes of `subjects_`.
  Mutex issuing_;
  std::map<std::string, std::string> subjects_;
  const std::function<void(const std::string&)> say_;
  std::optional<std::chrono::system_clock::time_point> issued_at_;
  const Live<std::optional<Outage>> outage_{std::nullopt};
};

}  // namespace skerry::platform
