// SPDX-License-Identifier: Apache-2.0
//
// The `tls` section: certificates, the rules for clients by host name, and ACME.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "platform/gateway/acme/acme_settings.h"
#include "platform/settings/setting_types.h"
#include "skerry/net/tls.h"

namespace skerry::platform::gateway {

struct CertificateSettings {
  FilePath cert;
  FilePath key;

  void declare(Fields& fields);
};

struct MinimumVersion {
  net::TlsVersion value = net::TlsVersion::kTls12;

  static Result<MinimumVersion> parse(std::string_view text);
};

/// The keys that the section and each of its `hosts` have.
struct HandshakeSettings {
  CertificateSettings first;
  std::vector<CertificateSettings> certificates;
  FilePath client_ca;
  bool client_cert_optional = false;
  bool sets_optional = false;
  std::optional<MinimumVersion> min_version;

  void declare(Fields& fields);
  /// Empty if it names none.
  std::vector<net::TlsCertificate> files() const;
};

struct TlsHostSettings {
  std::vector<std::string> names;
  HandshakeSettings handshake;

  void declare(Fields& fields);
};

struct TlsSettings {
  HandshakeSettings handshake;
  std::vector<TlsHostSettings> hosts;
  std::optional<AcmeSettings> acme;

  void declare(Fields& fields);
  Result<> validate() const;
};

struct TlsKeys {
  std::optional<TlsSettings> tls;

  void declare(Fields& fields);
};

}  // namespace skerry::platform::gateway
