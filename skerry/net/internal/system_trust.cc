// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/internal/system_trust.h"

#include <openssl/x509.h>

#include <cstdlib>
#include <filesystem>

namespace skerry::net::internal {

std::string fallback_ca_file(const std::string& root) {
  for (const char* variable : {X509_get_default_cert_file_env(), X509_get_default_cert_dir_env()}) {
    if (::secure_getenv(variable) != nullptr) return "";
  }
  const auto has_content = [&root](const char* path) {
    std::error_code error;
    return !std::filesystem::is_empty(root + path, error) && !error;
  };
  if (has_content(X509_get_default_cert_file()) || has_content(X509_get_default_cert_dir())) return "";
  for (const char* path : {
           "/etc/ssl/certs/ca-certificates.crt",                 // Debian, Ubuntu, Arch, Alpine
           "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",  // RHEL, Fedora, Amazon Linux
           "/etc/pki/tls/certs/ca-bundle.crt",
           "/etc/ssl/ca-bundle.pem",  // SUSE
           "/etc/ssl/cert.pem",
       }) {
    if (has_content(path)) return root + path;
  }
  return "";
}

}  // namespace skerry::net::internal
