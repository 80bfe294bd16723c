// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/outside_hosts.h"

#include <algorithm>
#include <mutex>
#include <shared_mutex>
#include <utility>

#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"
#include "skerry/net/address.h"
#include "skerry/net/internal/service_tls_client.h"

namespace skerry::http::internal {
namespace {

constexpr std::string_view kOutsideDetail = "outside_host";

/// One for each service of the process.
struct Boundaries {
  std::shared_mutex mutex;
  std::vector<SystemBoundary*> all;
};

Boundaries& boundaries() {
  static Boundaries known;
  return known;
}

}  // namespace

Result<InternalHosts> InternalHosts::parse(std::string_view list) {
  InternalHosts hosts;
  while (!list.empty()) {
    std::string pattern = lower_case(trim(take_until(list, ',')));
    const std::size_t name = pattern.starts_with("*.") ? 2 : 0;
    if (pattern.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_", name) != std::string::npos &&
        !net::Address::from_ip(pattern, 0)) {
      return fail(Error::invalid_argument("{}: expected a host without a scheme or a port, or *.DOMAIN, got '{}'",
                                          kInternalHostsVariable, pattern));
    }
    hosts.patterns_.push_back(std::move(pattern));
  }
  return hosts;
}

bool InternalHosts::contains(std::string_view host) const {
  const std::string name = lower_case(host);
  if (net::internal::is_service_name(name) && name != "localhost") return true;
  return std::ranges::any_of(patterns_, [&name](std::string_view pattern) {
    return pattern.starts_with('*') ? name.ends_with(pattern.substr(1)) : name == pattern;
  });
}

SystemBoundary::SystemBoundary(const telemetry::Telemetry& service, InternalHosts hosts)
    : service_(&service), hosts_(std::move(hosts)) {
  const std::lock_guard lock(boundaries().mutex);
  boundaries().all.push_back(this);
}

SystemBoundary::~SystemBoundary() {
  const std::lock_guard lock(boundaries().mutex);
  std::erase(boundaries().all, this);
}

bool SystemBoundary::is_outside(std::string_view authority) {
  const std::shared_lock lock(boundaries().mutex);
  const auto found = std::ranges::find(boundaries().all, &telemetry::current(), &SystemBoundary::service_);
  if (found == boundaries().all.end()) return false;
  const Result<Authority> server = Authority::parse(authority);
  return !server || !(*found)->hosts_.contains(server->host);
}

// The mark is a cause, which neither travels nor takes part in comparisons.
Error as_outside_error(Error error, std::string_view authority) {
  Error origin = Error::unavailable("the outside host {}", authority)
                     .with_detail(std::string(kOutsideDetail), std::string(authority));
  if (error.cause() != nullptr) origin = std::move(origin).caused_by(*error.cause());
  return std::move(error).caused_by(std::move(origin)).as_server_fault();
}

bool is_outside_error(const Error& error) {
  return error.cause() != nullptr && !error.cause()->detail(kOutsideDetail).empty();
}

}  // namespace skerry::http::internal
