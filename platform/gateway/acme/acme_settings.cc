// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/acme/acme_settings.h"

#include <algorithm>

#include "platform/gateway/stage/range_checks.h"
#include "platform/settings/failed_checks.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"
#include "skerry/net/tls.h"

namespace skerry::platform::gateway {

bool is_dns_name(std::string_view text) {
  constexpr std::size_t kMaxDnsNameBytes = 253;
  return !text.empty() && text.size() <= kMaxDnsNameBytes && !text.starts_with('.') && !text.ends_with('.') &&
         !text.contains("..") && text.find_first_not_of("0123456789.") != std::string_view::npos &&
         text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") == std::string_view::npos;
}

void ExternalAccountSettings::declare(Fields& fields) {
  fields.required("key_id", key_id, "The key's ID.");
  fields.required("hmac_key", hmac_key, "The key, in base64url.");
}

Result<> ExternalAccountSettings::validate() const {
  if (auth::internal::base64url_decode(trim_end(hmac_key.value, "="))) return {};
  return fail(invalid_field("hmac_key", "expected base64url, as the CA gave it to you"));
}

void AcmeSettings::declare(Fields& fields) {
  fields.required(
      "hosts", hosts,
      "The host names. Each gets its own certificate. A wildcard needs `dns_command`. It covers one label.");
  for (std::string& host : hosts) make_lower_case(host);
  fields.required("storage", storage, "A writable folder that outlasts restarts, for the certificates and their keys.");
  fields.required("accept_terms", accept_terms, "Must be `true`: you agree to the CA's terms of service.");
  fields.add("email", email, "The contact address for a new account.");
  fields.add("directory", directory,
             "The CA's ACME directory. After a change, the previous CA's certificates serve until the new one "
             "delivers, unless its host name contains `staging`.");
  fields.add("ca", ca, "The CAs that the ACME server's own certificate is from, instead of the system's.");
  if (fields.add("dns_command", dns_command,
                 "A program that gets `present` or `cleanup`, the name of a TXT record, and its value. Scripts for "
                 "lego's `exec` provider fit. It has five minutes for `present`, and 30 seconds for `cleanup`."))
    challenges = {std::string(kDnsChallenge)};
  if (fields.add("dns_delay", dns_delay, "How long the record takes to reach all name servers.") &&
      !fields.lookup("dns_command").is_set())
    fields.refuse("dns_delay", "needs dns_command");
  fields.add(
      "challenges", challenges,
      "The ways to prove control of a name, in the order in which they are tried. With `dns_command`, `dns-01`.");
  fields.add("external_account", external_account, "For a CA that binds ACME to an account of its own.");
  fields.add(
      "shared_secret", shared_secret,
      "Shares the certificates with other gateways through the registry, encrypted with these 32 or more bytes.");
  add_positive(fields, "retry_delay", retry_delay,
               "The pause after a failure. It doubles with each one, up to 6h. A restart does not shorten it, but "
               "`skerry ctl gateway set acme HOST renew` does.");
}

Result<> AcmeSettings::validate() const {
  FailedChecks failed;
  const bool uses_dns = std::ranges::count(challenges, kDnsChallenge) > 0;
  if (uses_dns == dns_command.value.empty())
    failed.refuse(uses_dns ? "challenges" : "dns_command", "dns_command and the challenge dns-01 need each other");
  if (dns_delay > std::chrono::hours(1)) failed.refuse("dns_delay", "expected at most 1h");
  if (hosts.empty() || hosts.size() > net::kMaxTlsCertificates)
    failed.refuse("hosts", fmt::format("list 1 to {} names", net::kMaxTlsCertificates));
  for (const std::string& host : hosts) {
    if (host.starts_with("*.") && !uses_dns) {
      failed.refuse("hosts", "a wildcard needs the DNS challenge; set dns_command, and keep dns-01 in challenges");
    } else if (!is_dns_name(without_wildcard(host)) || !without_wildcard(host).contains('.')) {
      failed.refuse("hosts", fmt::format("\"{}\" is not a full host name in ASCII, such as shop.example", host));
    }
  }
  if (storage.value.empty()) failed.refuse("storage", "name a folder");
  if (!accept_terms) failed.refuse("accept_terms", "read the CA's terms of service, and set this to true");
  if (!directory.starts_with("https://") || !http::Uri::parse(directory))
    failed.refuse("directory", "expected an https URL");
  if (challenges.empty()) failed.refuse("challenges", "list tls-alpn-01, http-01 or dns-01");
  for (const std::string& type : challenges) {
    if (type != kHttpChallenge && type != kTlsChallenge && type != kDnsChallenge)
      failed.refuse("challenges", "expected tls-alpn-01, http-01 or dns-01");
  }
  if (!shared_secret.value.empty() && shared_secret.value.size() < auth::internal::kSecretBytes)
    failed.refuse("shared_secret", "needs at least 32 bytes; create one with `openssl rand -base64 32`");
  return failed.result();
}

}  // namespace skerry::platform::gateway
