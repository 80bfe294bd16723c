// SPDX-License-Identifier: Apache-2.0
//
// The client with a first member that rejects requests, hangs or is powered off, and a healthy second member.
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <set>

#include "proto/etcd/auth.skerry.h"

#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/etcd/client/login.h"
#include "skerry/etcd/connect.h"
#include "skerry/etcd/testing/fake_server.h"
#include "skerry/grpc/call.h"
#include "skerry/http/server.h"
#include "skerry/net/listener.h"
#include "skerry/testing/eventually.h"

namespace skerry::etcd {
namespace {

using namespace std::chrono_literals;

constexpr const char* kLearnerText = "etcdserver: rpc not supported for learner";

/// Gives the tokens "1", "2" and so on.
class CountingAuth final : public etcdserverpb::Auth {
 public:
  bool silent = false;
  int logins = 0;

  Task<etcdserverpb::AuthenticateResponse> Authenticate(etcdserverpb::AuthenticateRequest) override {
    while (silent) co_await sleep(1ms);
    etcdserverpb::AuthenticateResponse response;
    response.set_token(std::to_string(++logins));
    co_return std::move(response);
  }
};

class EtcdFailover : public ::testing::Test {
 protected:
  static Client::Endpoint endpoint_of(const std::shared_ptr<FakeMember>& member,
                                      const std::shared_ptr<CountingAuth>& auth) {
    auto dispatcher = std::make_shared<grpc::Dispatcher>();
    dispatcher->add(grpc::ServiceTraits<etcdserverpb::KV>::definition(member));
    dispatcher->add(grpc::ServiceTraits<etcdserverpb::Watch>::definition(member));
    dispatcher->add(grpc::ServiceTraits<etcdserverpb::Lease>::definition(member));
    dispatcher->add(grpc::ServiceTraits<etcdserverpb::Auth>::definition(auth));
    return {.name = "member", .channel = grpc::local_channel(dispatcher, {fake_connection(member)})};
  }
  std::shared_ptr<Client> new_client() { return std::make_shared<Client>(endpoints, options); }
  static Task<> reject(Error error) { co_await std::move(error); }
  Task<> second_renewed() {
    co_await skerry::testing::eventually([&] { return second->renewals != 0; });
  }
  void first_answers(const Error& error) {
    first->before_call = [error] { return reject(error); };
  }
  /// Watches all keys until the first event.
  static Task<> first_event(std::shared_ptr<Client> client) {
    const auto stop = [](WatchBatch) -> Task<> { co_await Error::aborted("seen"); };
    Result<> ended = co_await client->watch({.keys = KeyRange::all(), .start_revision = 1}, stop).result();
    if (ended.error().message() != "seen") co_await std::move(ended);
  }
  static void run(const std::function<Task<>()>& body) {
    Runtime runtime({.workers = 1});
    const Result<> ended = runtime.run([&] { return with_timeout(20s, body()); });
    EXPECT_TRUE(ended.has_value()) << ended.error().to_string();
  }

  FakeStore store;
  std::shared_ptr<FakeMember> first = std::make_shared<FakeMember>(store);
  std::shared_ptr<FakeMember> second = std::make_shared<FakeMember>(store);
  std::shared_ptr<CountingAuth> first_auth = std::make_shared<CountingAuth>();
  std::vector<Client::Endpoint> endpoints{endpoint_of(first, first_auth),
                                          endpoint_of(second, std::make_shared<CountingAuth>())};
  ClientOptions options{.call_timeout = 15s, .attempt_timeout = 500ms, .backoff = {.first = 1ms, .max = 5ms}};
};

TEST_F(EtcdFailover, calls_and_streams_that_a_member_rejects_go_to_another) {
  for (const Error& error : {Error(Code::kUnavailable, kLearnerText), Error(Code::kFailedPrecondition, kLearnerText),
                             Error::failed_precondition("etcdserver: not capable"),
                             Error::unavailable("etcdserver: no leader"), Error::unknown("raft proposal dropped")}) {
    first_answers(error);
    second->renewals = 0;
    run([&]() -> Task<> {
      co_await new_client()->put("k", "v");
      co_await new_client()->get("k");
      co_await first_event(new_client());
      const Lease lease = co_await new_client()->grant(60s);
      co_await race(new_client()->keep_alive(lease, steady_now() - 30s), second_renewed());
      co_await new_client()->revoke(lease.id);
    });
  }
}

TEST_F(EtcdFailover, an_internal_error_of_a_member_retries_a_grant_but_not_a_put) {
  first_answers(Error::unknown("not a primary lessor"));
  run([&]() -> Task<> {
    co_await new_client()->grant(5s);
    const Result<PutResult> put = co_await new_client()->put("k", "v").result();
    EXPECT_FALSE(put.has_value());
    EXPECT_TRUE(store.keys.empty());
  });
}

TEST_F(EtcdFailover, a_write_skips_a_host_that_is_powered_off_or_frozen) {
  for (const bool powered_off : {true, false}) {
    run([&]() -> Task<> {
      // Nobody accepts. Once the backlog is full, the kernel does not even answer a SYN.
      const net::ListenAddress bound = co_await net::bind_listen_address(*net::Address::from_ip("127.0.0.1", 0));
      EXPECT_EQ(::listen(bound.holder->get(), 0), 0);
      std::unique_ptr<net::Stream> filler;
      if (powered_off) filler = co_await net::connect(bound.address);
      Client client({{"dead", grpc::Channel::create(bound.address.to_string())}, endpoints[1]}, options);
      co_await client.put("k", "v");
    });
  }
  EXPECT_EQ(store.history.size(), 2U);
}

TEST_F(EtcdFailover, a_write_that_timed_out_at_the_server_is_not_retried) {
  int received = 0;
  run([&]() -> Task<> {
    http::Server server([&](http::Request) -> Task<http::Response> {
      ++received;
      co_await sleep(1h);
      co_return http::text("late");
    });
    const net::Address address = co_await server.listen(*net::Address::from_ip("127.0.0.1", 0));
    Client client({{"slow", grpc::Channel::create(address.to_string())}}, options);
    const Result<PutResult> put = co_await client.put("k", "v").result();
    EXPECT_FALSE(put.has_value());
    co_await server.stop(0s);
  });
  EXPECT_LE(received, 1);
}

TEST_F(EtcdFailover, a_write_whose_login_hangs_goes_to_another_member) {
  options.user = "alice";
  first_auth->silent = true;
  run([&]() -> Task<> { co_await new_client()->put("k", "v"); });
  EXPECT_EQ(store.history.size(), 1U);
}

TEST_F(EtcdFailover, a_hanging_login_does_not_block_the_login_at_another_member) {
  first_auth->silent = true;
  Login login("alice", "secret");
  run([&]() -> Task<> { co_await race(login.token(endpoints[0].channel), login.token(endpoints[1].channel)); });
}

TEST_F(EtcdFailover, a_denied_watch_logs_in_again_once) {
  options.user = "alice";
  options.attempt_timeout = 10s;
  store.put("k", "v");
  first->before_call = []() -> Task<> {
    if (grpc::call().metadata().find("token") != "2")
      co_await Error::permission_denied("etcdserver: permission denied");
  };
  run([&]() -> Task<> {
    co_await first_event(new_client());
    EXPECT_EQ(first_auth->logins, 2);
    const Result<> denied = co_await first_event(new_client()).result();
    EXPECT_EQ(denied.error().code(), Code::kPermissionDenied);
    EXPECT_EQ(first_auth->logins, 4);
  });
}

TEST_F(EtcdFailover, only_the_callers_deadline_limits_a_physical_compaction) {
  options.attempt_timeout = 10ms;
  options.call_timeout = 50ms;
  // Both a failed connection attempt and the compaction take longer than call_timeout.
  const grpc::ClientInterceptor slow_failure = [](grpc::ClientCall&, grpc::ClientNext) -> Task<> {
    co_await sleep(200ms);
    co_await http::mark_retry_safe(Error::unavailable("cannot connect"));
  };
  endpoints[0].channel = grpc::local_channel(std::make_shared<grpc::Dispatcher>(), {slow_failure});
  second->before_call = []() -> Task<> { co_await sleep(200ms); };
  run([&]() -> Task<> {
    const std::shared_ptr<Client> client = new_client();
    co_await client->compact(1, true);
    EXPECT_EQ(store.compacted, 1);
    second->silent = true;
    const Result<> late = co_await with_timeout(10ms, client->compact(2, true)).result();
    EXPECT_EQ(late.error().code(), Code::kDeadlineExceeded);
  });
}

TEST_F(EtcdFailover, clients_start_with_different_endpoints) {
  run([]() -> Task<> {
    // Bound without a listener: connections are refused, and the error names the endpoint.
    const net::ListenAddress one = co_await net::bind_listen_address(*net::Address::from_ip("127.0.0.1", 0));
    const net::ListenAddress other = co_await net::bind_listen_address(*net::Address::from_ip("127.0.0.1", 0));
    for (const bool shuffle : {true, false}) {
      ConnectOptions once{.endpoints = {one.address.to_string(), other.address.to_string()},
                          .client = {.call_timeout = 1ms}};
      if (!shuffle) once.shuffle_endpoints = false;
      std::set<std::string> asked;
      for (int i = 0; i < 40; ++i) {
        const std::shared_ptr<Client> client = co_await connect(once);
        const Result<MemberStatus> status = co_await client->status().result();
        asked.emplace(status.error().detail("endpoint"));
      }
      EXPECT_EQ(asked.size(), shuffle ? 2U : 1U);
    }
  });
}

}  // namespace
}  // namespace skerry::etcd
