// SPDX-License-Identifier: Apache-2.0
//
// RegistryResolver lets an http::Client, and any gRPC channel that uses one, call services by name. A bare name
// ("order") is looked up in the registry. An authority with a dot or a port ("example.org", "[::1]:8080",
// "localhost:80") is an address and goes to another resolver.
//
//   http::Client client({.resolver = std::make_shared<discovery::RegistryResolver>(directory),
//                        .balancer = std::make_shared<discovery::PowerOfTwoBalancer>()});
//   co_await client.get("http://order/api/orders/1");
//
// Requests never query the registry: the directory's watch keeps the endpoints up to date.
#pragma once

#include <memory>
#include <string>

#include "skerry/discovery/directory.h"
#include "skerry/http/resolver.h"

namespace skerry::discovery {

class RegistryResolver final : public http::Resolver {
 public:
  /// `others` resolves authorities that are not service names. If it is null, they are looked up in DNS.
  explicit RegistryResolver(std::shared_ptr<Directory> directory, std::shared_ptr<http::Resolver> others = nullptr);

  /// Returns a live endpoint list. The list is empty until an instance registers and the registry has been reached (see
  /// Directory::ready). Fails with INVALID_ARGUMENT if `authority` is neither a name nor an address.
  Task<Live<http::Endpoints>> resolve(std::string authority) override;

 private:
  const std::shared_ptr<Directory> directory_;
  const std::shared_ptr<http::Resolver> others_;
};

}  // namespace skerry::discovery
