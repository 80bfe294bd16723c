// SPDX-License-Identifier: Apache-2.0
//
// The TLS client of a service with --tls-ca. Those CAs and the service's certificate are for the hosts of its own
// system. An outside host is verified against the system's CAs.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/http/internal/outside_hosts.h"
#include "skerry/net/tls.h"

namespace skerry::internal {

class HostTlsClient final : public net::TlsClient {
 public:
  HostTlsClient(std::shared_ptr<net::TlsClient> own, http::internal::InternalHosts hosts)
      : own_(std::move(own)), hosts_(std::move(hosts)) {}

  using TlsClient::connect;
  Task<std::unique_ptr<net::Stream>> connect(std::unique_ptr<net::Stream> stream, std::string host,
                                             std::vector<std::string> protocols) override;
  Result<> update(net::TlsClientOptions options) override { return own_->update(std::move(options)); }

 private:
  const std::shared_ptr<net::TlsClient> own_;
  const std::shared_ptr<net::TlsClient> system_ = with_system_authorities();
  const http::internal::InternalHosts hosts_;
};

}  // namespace skerry::internal
