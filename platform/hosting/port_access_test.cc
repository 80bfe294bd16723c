// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/port_access.h"

#include <gtest/gtest.h>

#include "skerry/async/runtime.h"

namespace skerry::platform {
namespace {

// The listener's address only selects the rules; nothing listens on it.
bool admin_admits(const char* listener, std::string method, std::string host) {
  const auto done = [](http::Request) -> Task<http::Response> { co_return http::text("done"); };
  const http::Handler guarded = *guard_admin_changes(done, *net::Address::from_ip(listener, 9090));
  http::Request request;
  request.method = std::move(method);
  request.target = "/gateway/state";
  request.authority = std::move(host);
  Runtime runtime({.workers = 1});
  const Result<http::Response> response = runtime.run([&] { return guarded(std::move(request)); });
  return response && response->status == 200;
}

TEST(AdminAccess, beyond_loopback_changes_are_refused_without_a_token) {
  EXPECT_TRUE(admin_admits("0.0.0.0", "GET", "gateway:9090"));
  EXPECT_FALSE(admin_admits("0.0.0.0", "POST", "gateway:9090"));
}

TEST(AdminAccess, on_loopback_changes_need_no_token_but_a_known_host) {
  EXPECT_TRUE(admin_admits("127.0.0.1", "POST", "localhost:9090"));
  EXPECT_FALSE(admin_admits("127.0.0.1", "POST", "other.test:9090"));
}

}  // namespace
}  // namespace skerry::platform
