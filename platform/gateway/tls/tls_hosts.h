// SPDX-License-Identifier: Apache-2.0
//
// TlsHosts is the `tls` section of one configuration, loaded: which certificate a host name gets, and what it demands
// of clients. Each entry has its own net::TlsServer, so a session of one cannot be resumed at another. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "platform/gateway/acme/acme_certificates.h"
#include "platform/gateway/stage/setup.h"
#include "platform/gateway/tls/client_hello.h"

namespace skerry::platform::gateway {

struct TlsSettings;

class TlsHosts {
 public:
  /// Null if there is no section, the process supplies its own TLS, or in a dry run. Reads the files that the previous
  /// configuration has not.
  static Result<std::shared_ptr<const TlsHosts>> of(Setup& setup);

  struct Choice {
    /// Null if there is no certificate for the name.
    std::shared_ptr<net::TlsServer> server;
    ClientRules rules = {};
    /// The connection is only for an ACME server to see the certificate.
    bool is_challenge = false;
  };
  Choice choose(const ClientHello& hello) const;
  /// `host` is in lower case.
  const ClientRules& rules_for(std::string_view host) const { return entry_for(host).rules; }
  bool has_named_hosts() const { return !named_.empty(); }
  /// May be null.
  const std::shared_ptr<AcmeCertificates>& acme() const { return acme_; }

 private:
  struct Entry {
    std::shared_ptr<net::TlsServer> server;
    ClientRules rules;
    /// Without those of the section.
    std::vector<net::TlsCertificate> files;
  };

  Result<> load(Setup& setup, const TlsSettings& settings);
  /// Those of the names that a certificate for `name` covers.
  AcmeCertificates::AllRules rules_below(const std::string& name) const;
  const Entry& entry_for(std::string_view host) const;

  Entry default_;
  /// The key of "*.shop.example" is ".shop.example".
  std::map<std::string, Entry, std::less<>> named_;
  std::shared_ptr<AcmeCertificates> acme_;
  /// The names of `certificates`, and of `hosts` that have files. Only set beside `acme_`.
  std::set<std::string> with_own_files_;
};

}  // namespace skerry::platform::gateway
