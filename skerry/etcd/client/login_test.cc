// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/client/login.h"

#include <gtest/gtest.h>

#include <set>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/grpc/definition.h"
#include "skerry/grpc/local.h"

namespace skerry {
namespace {

using etcd::Login;

/// Accepts one password and issues a new token each time.
class FakeAuth final : public etcdserverpb::Auth {
 public:
  bool enabled = true;
  int tokens = 0;

  Task<etcdserverpb::AuthenticateResponse> Authenticate(etcdserverpb::AuthenticateRequest request) override {
    co_await yield();
    if (!enabled) co_await Error::failed_precondition("etcdserver: authentication is not enabled");
    if (request.password() != "secret") co_await Error::invalid_argument("etcdserver: authentication failed");
    etcdserverpb::AuthenticateResponse response;
    response.set_token(fmt::format("token {}", ++tokens));
    co_return std::move(response);
  }
};

struct LoginFixture {
  std::shared_ptr<FakeAuth> auth = std::make_shared<FakeAuth>();
  std::shared_ptr<grpc::Channel> channel;

  LoginFixture() {
    auto dispatcher = std::make_shared<grpc::Dispatcher>();
    dispatcher->add(grpc::ServiceTraits<etcdserverpb::Auth>::definition(auth));
    channel = grpc::local_channel(dispatcher);
  }
  template <class F>
  void run(F body) {
    Runtime runtime({.workers = 1});
    const Result<> ended = runtime.run(std::move(body));
    EXPECT_TRUE(ended.has_value()) << ended.error().to_string();
  }
};

TEST(EtcdLogin, concurrent_calls_share_one_login) {
  LoginFixture fixture;
  Login login("alice", "secret");
  std::multiset<std::string> tokens;
  fixture.run([&]() -> Task<> {
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int call = 0; call < 3; ++call) {
        scope.go([&]() -> Task<> { tokens.insert(co_await login.token(fixture.channel)); });
      }
      co_return;
    });
  });
  EXPECT_EQ(tokens, (std::multiset<std::string>{"token 1", "token 1", "token 1"}));
}

TEST(EtcdLogin, replaces_rejected_token_and_keeps_newer_one) {
  LoginFixture fixture;
  Login login("alice", "secret");
  fixture.run([&]() -> Task<> {
    const std::string first = co_await login.token(fixture.channel);
    login.forget(first);
    const std::string second = co_await login.token(fixture.channel);
    EXPECT_NE(second, first);
    // Another call reports the first token's rejection late.
    login.forget(first);
    const std::string still = co_await login.token(fixture.channel);
    EXPECT_EQ(still, second);
  });
}

TEST(EtcdLogin, returns_empty_token_when_auth_is_disabled) {
  LoginFixture fixture;
  fixture.auth->enabled = false;
  Login login("alice", "secret");
  fixture.run([&]() -> Task<> {
    const std::string token = co_await login.token(fixture.channel);
    EXPECT_EQ(token, "");
  });
}

TEST(EtcdLogin, reports_wrong_password) {
  LoginFixture fixture;
  Login login("alice", "guess");
  fixture.run([&]() -> Task<> {
    const auto refused = co_await login.token(fixture.channel).result();
    EXPECT_EQ(refused.error().code(), Code::kInvalidArgument);
  });
}

}  // namespace
}  // namespace skerry
