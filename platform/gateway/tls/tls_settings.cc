// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/tls/tls_settings.h"

#include <algorithm>
#include <set>

#include "platform/settings/failed_checks.h"
#include "platform/settings/fields.h"
#include "platform/settings/objection.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::gateway {
namespace {

/// Whether a wildcard with other CAs than the section's covers the name.
bool has_wildcard_ca(const TlsSettings& tls, std::string_view name) {
  const auto covers = [&](std::string_view wider) { return wider.starts_with('*') && name.ends_with(wider.substr(1)); };
  return std::ranges::any_of(tls.hosts, [&](const TlsHostSettings& host) {
    const std::string& ca = host.handshake.client_ca.value;
    return !ca.empty() && ca != tls.handshake.client_ca.value && std::ranges::any_of(host.names, covers);
  });
}

}  // namespace

void CertificateSettings::declare(Fields& fields) {
  fields.required("cert", cert, "The certificate chain, as PEM.");
  fields.required("key", key, "The certificate's private key.");
}

Result<MinimumVersion> MinimumVersion::parse(std::string_view text) {
  if (text != "1.2" && text != "1.3") return fail(Error::invalid_argument("expected 1.2 or 1.3"));
  return MinimumVersion{text == "1.2" ? net::TlsVersion::kTls12 : net::TlsVersion::kTls13};
}

void HandshakeSettings::declare(Fields& fields) {
  const bool has_cert = fields.add("cert", first.cert, "The certificate chain, as PEM.");
  if (fields.add("key", first.key, "The certificate's private key.") != has_cert)
    fields.refuse(has_cert ? "cert" : "key", "set both cert and key");
  fields.add("certificates", certificates, "Further certificates, chosen by the name that the client asks for (SNI).");
  if (fields.add("client_ca", client_ca,
                 "If set, clients must present a certificate signed by these CAs. It is checked when a connection "
                 "opens; to shut out open ones too, use a new file name.") &&
      client_ca.value.empty()) {
    object_to(fields, "client_ca", "client_ca is empty, so clients need no certificate; give it a value or remove it");
  }
  sets_optional =
      fields.add("client_cert_optional", client_cert_optional, "Also admits clients without a certificate.");
  fields.add("min_version", min_version, "The oldest version of TLS: `1.2`, the default, or `1.3`.");
}

std::vector<net::TlsCertificate> HandshakeSettings::files() const {
  std::vector<net::TlsCertificate> files;
  if (!first.cert.value.empty()) files.push_back({first.cert.value, first.key.value});
  for (const CertificateSettings& other : certificates) files.push_back({other.cert.value, other.key.value});
  return files;
}

void TlsHostSettings::declare(Fields& fields) {
  fields.required("names", names, "Host names such as `admin.shop.example` or `*.shop.example`.");
  for (std::string& name : names) {
    make_lower_case(name);
    if (!is_dns_name(std::string_view(name).substr(name.starts_with("*.") ? 2 : 0)))
      fields.refuse("names", fmt::format("\"{}\" is not a host name, such as shop.example or *.shop.example", name));
  }
  fields.include(handshake);
}

void TlsSettings::declare(Fields& fields) {
  fields.include(handshake);
  fields.add(
      "hosts", hosts,
      "Settings for some host names. An entry inherits what it does not set. It inherits the stricter of the section "
      "and a wildcard entry. A request whose host has other rules than its connection gets 421, or 403 without TLS.");
  fields.add("acme", acme,
             "Gets and renews certificates, by default from Let's Encrypt. A certificate is renewed when a third of "
             "its lifetime is left. A name without a valid one gets `cert`.");
  if (!fields.lookup("cert").is_set() && !fields.lookup("certificates").is_set() && hosts.empty() && !acme)
    fields.refuse("cert", "set cert and key, or acme");
  for (const TlsHostSettings& host : hosts) {
    if (handshake.client_ca.value.empty() || !host.handshake.client_ca.value.empty()) continue;
    for (const std::string& name : host.names) {
      if (has_wildcard_ca(*this, name))
        object_to(fields, "hosts", name + " could inherit the client_ca of the section or of a wildcard; give it one");
    }
  }
}

Result<> TlsSettings::validate() const {
  FailedChecks failed;
  const bool has_ca = !handshake.client_ca.value.empty();
  if (handshake.client_cert_optional && !has_ca) failed.refuse("client_cert_optional", "also set client_ca");
  std::set<std::string_view> names;
  for (const TlsHostSettings& host : hosts) {
    if (host.handshake.client_cert_optional && !has_ca && host.handshake.client_ca.value.empty() &&
        !std::ranges::all_of(host.names, [this](const std::string& name) { return has_wildcard_ca(*this, name); }))
      failed.refuse("hosts", "client_cert_optional needs client_ca");
    const bool has_files = !host.handshake.files().empty();
    for (const std::string& name : host.names) {
      if (!names.insert(name).second) failed.refuse("hosts", name + " is listed twice; remove one");
      if (has_files && acme && std::ranges::count(acme->hosts, name) > 0)
        failed.refuse("hosts", name + " has a certificate and is also in acme.hosts; remove one");
    }
    if (!has_files && handshake.files().empty() && !acme) failed.refuse("hosts", "each entry needs cert and key");
  }
  return failed.result();
}

void TlsKeys::declare(Fields& fields) {
  fields.add("tls", tls, "Serves HTTPS. `--tls-cert` replaces its certificates, and `--tls-client-ca` its CAs.");
}

}  // namespace skerry::platform::gateway
