// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/internal/service_resolver.h"

#include <utility>

namespace skerry::discovery {

ServiceResolver::ServiceResolver(std::shared_ptr<Directory> directory) : directory_(std::move(directory)) {}

void ServiceResolver::prepare(const std::string& service) { directory_->request(service); }

Task<Live<http::Endpoints>> ServiceResolver::resolve(std::string authority) {
  if (authority.find_first_of(".:") != std::string::npos) {
    http::AuthorityResolver names;
    Live<http::Endpoints> found = co_await names.resolve(std::move(authority));
    co_return found;
  }
  co_await check_name("service", authority);
  Live<http::Endpoints> found = co_await directory_->look_up(std::move(authority));
  co_return found;
}

}  // namespace skerry::discovery
