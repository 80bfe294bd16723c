// SPDX-License-Identifier: Apache-2.0
//
// FixedNameTlsClient verifies every server against one name, for a proxy that passes on its clients' Host. An
// http::Client with it pools its connections under that name, so a request's authority affects neither. An empty
// name stands for the host of the endpoint that the caller has chosen.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/net/tls.h"

namespace skerry::http::internal {

class FixedNameTlsClient final : public net::TlsClient {
 public:
  FixedNameTlsClient(std::shared_ptr<net::TlsClient> tls, std::string name)
      : tls_(std::move(tls)), name_(std::move(name)) {}

  const std::string& name() const { return name_; }

  Task<std::unique_ptr<net::Stream>> connect(std::unique_ptr<net::Stream> stream, std::string host,
                                             std::vector<std::string> protocols) override {
    if (!name_.empty()) host = name_;
    return tls_->connect(std::move(stream), std::move(host), std::move(protocols));
  }
  Result<> update(net::TlsClientOptions options) override { return tls_->update(std::move(options)); }

 private:
  const std::shared_ptr<net::TlsClient> tls_;
  const std::string name_;
};

}  // namespace skerry::http::internal
