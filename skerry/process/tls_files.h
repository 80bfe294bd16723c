// SPDX-License-Identifier: Apache-2.0
//
// The TLS command-line options that services and platform servers share. With `cert` and `key`, the process serves TLS.
// With `client_ca`, it also requires client certificates. With `ca`, it calls other servers over TLS and presents its
// own certificate. Each value is a file path or PEM text.
//
// A called service must have a certificate for its name in the registry, such as "order". The registry and the
// collector are called over TLS only if their URL starts with https://.
#pragma once

#include <memory>
#include <string>

#include "skerry/base/result.h"
#include "skerry/net/tls.h"

namespace skerry {

/// The values of --tls-cert, --tls-key, --tls-client-ca and --tls-ca.
struct TlsFiles {
  std::string cert = {};
  std::string key = {};
  std::string client_ca = {};
  std::string ca = {};
};

/// For https endpoints of the registry: --etcd-ca, --etcd-cert and --etcd-key, or SKERRY_ETCD_CA, SKERRY_ETCD_CERT and
/// SKERRY_ETCD_KEY.
struct EtcdTlsFiles {
  std::string ca = {};
  std::string cert = {};
  std::string key = {};
};

/// Returns null if no certificate is set. Fails with INVALID_ARGUMENT or NOT_FOUND that names the option.
Result<std::shared_ptr<net::TlsServer>> make_tls_server(const TlsFiles& files);
/// Returns null if `files.ca` is empty. Errors name the option.
Result<std::shared_ptr<net::TlsClient>> make_tls_client(const TlsFiles& files);
/// The TLS client for the registry. If `fallback` has a CA, it supplies the CA or the client certificate that `files`
/// lacks. Without any CA the system's are trusted. Null if nothing is configured. Errors name the option.
Result<std::shared_ptr<net::TlsClient>> make_etcd_tls_client(const EtcdTlsFiles& files, const TlsFiles& fallback = {});

}  // namespace skerry
