// SPDX-License-Identifier: Apache-2.0
//
// TLS as a command line gives it, the same for services and for the servers of the platform: with a certificate and its
// key a server speaks TLS, with authorities of clients it lets in those alone, and with authorities of servers it calls
// others over TLS, where it shows its own certificate. Each text is a file's name or the PEM itself.
#pragma once

#include <memory>
#include <string>

#include "skerry/base/result.h"
#include "skerry/net/tls.h"

namespace skerry {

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

/// Null without a certificate. INVALID_ARGUMENT or NOT_FOUND that names the option.
Result<std::shared_ptr<net::TlsServer>> make_tls_server(const TlsFiles& files);
/// Null without authorities of servers.
Result<std::shared_ptr<net::TlsClient>> make_tls_client(const TlsFiles& files);
/// The TLS client for the registry. If `fallback` has a CA, it supplies the CA or the client certificate that `files`
/// lacks. Without any CA the system's are trusted. Null if nothing is configured. Errors name the option.
Result<std::shared_ptr<net::TlsClient>> make_etcd_tls_client(const EtcdTlsFiles& files, const TlsFiles& fallback = {});

}  // namespace skerry
