// SPDX-License-Identifier: Apache-2.0
//
// Clients concurrently read, write, compare and delete a few keys while the server is periodically killed. The
// responses must be consistent with one register per key.
#include <gtest/gtest.h>

#include <array>
#include <random>
#include <string>
#include <vector>

#include "proto/etcd/kv.skerry.h"
#include "tests/conformance/etcd/register_history.h"
#include "tests/conformance/server_process.h"

#include "platform/etcd/testing/engine_fixture.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/grpc/client.h"

namespace skerry::conformance {
namespace {

using Operation = RegisterOperation;

// ---- the checker itself

TEST(RegisterHistory, sequential_operations_see_last_write) {
  EXPECT_TRUE(is_linearizable({{.begin = 1, .end = 2, .writes = 7}, {.begin = 3, .end = 4, .sees = 7}}));
  EXPECT_FALSE(is_linearizable({{.begin = 1, .end = 2, .writes = 7}, {.begin = 3, .end = 4, .sees = 0}}));
  EXPECT_FALSE(is_linearizable({{.begin = 1, .end = 2, .sees = 7}, {.begin = 3, .end = 4, .writes = 7}}));
}

TEST(RegisterHistory, concurrent_operations_need_one_consistent_order) {
  const Operation write{.begin = 1, .end = 9, .writes = 7};
  EXPECT_TRUE(is_linearizable({write, {.begin = 2, .end = 3, .sees = 0}, {.begin = 4, .end = 5, .sees = 7}}));
  EXPECT_FALSE(is_linearizable({write, {.begin = 2, .end = 3, .sees = 7}, {.begin = 4, .end = 5, .sees = 0}}));
}

TEST(RegisterHistory, unacknowledged_operation_may_apply_late_or_never) {
  const Operation write{.begin = 1, .writes = 7};
  EXPECT_TRUE(is_linearizable({write, {.begin = 2, .end = 3, .sees = 0}, {.begin = 4, .end = 5, .sees = 7}}));
  EXPECT_TRUE(is_linearizable({write, {.begin = 4, .end = 5, .sees = 0}}));
  EXPECT_FALSE(is_linearizable({write, {.begin = 2, .end = 3, .sees = 7}, {.begin = 4, .end = 5, .sees = 0}}));
}

TEST(RegisterHistory, only_one_of_two_competing_comparisons_succeeds) {
  const Operation one{.begin = 1, .end = 9, .sees = 0, .writes = 7};
  EXPECT_FALSE(is_linearizable({one, {.begin = 1, .end = 9, .sees = 0, .writes = 8}}));
  EXPECT_TRUE(is_linearizable({one, {.begin = 1, .end = 9, .misses = 0}}));
}

// ---- the server

constexpr int kClients = 8;
constexpr int kKeys = 3;
constexpr int kRounds = 6;
constexpr int kOperationsOfARound = 400;
constexpr std::chrono::seconds kLimit{60};

class Clients {
 public:
  explicit Clients(std::uint32_t seed) : random_(seed) {}

  /// Runs a few hundred operations across all clients, then kills the server mid-flight.
  Task<> round(ServerProcess& server) {
    left_ = kOperationsOfARound;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < kClients; ++i) scope.go([&] { return work(server); });
      co_return;
    });
  }
  const std::vector<Operation>& history(int key) const { return histories_[static_cast<std::size_t>(key)]; }

 private:
  static std::int64_t now() { return steady_now().time_since_epoch().count(); }

  Task<> work(ServerProcess& server) {
    auto kv = grpc::make_client<etcdserverpb::KV>(grpc::Channel::create(server.endpoint()));
    while (true) {
      if (--left_ == 0) server.kill();
      std::vector<Operation>& history = histories_[random_() % kKeys];
      const std::string key = fmt::format("r{}", &history - histories_.data());
      const std::size_t at = history.size();
      history.push_back({.begin = now()});
      // Until the response arrives, assume that the operation may have been fully applied.
      const auto kind = random_() % 4;
      const int written = kind == 1 ? 0 : ++last_value_;
      const int expected = last_seen_[key];
      if (kind != 0) history[at].writes = written;
      if (kind == 3) history[at].sees = expected;
      const Result<Operation> done = co_await operate(*kv, kind, key, expected, written).result();
      if (!done) co_return;
      const std::int64_t begin = history[at].begin;
      history[at] = *done;
      history[at].begin = begin;
      history[at].end = now();
      last_seen_[key] = done->writes.value_or(done->sees.value_or(expected));
    }
  }

  static Task<Operation> operate(etcdserverpb::KV& kv, std::uint32_t kind, std::string key, int expected, int written) {
    switch (kind) {
      case 0: {
        const auto found = co_await kv.Range(platform::etcd::range_request(key));
        co_return Operation{.sees = found.kvs_size() == 0 ? 0 : std::stoi(found.kvs(0).value())};
      }
      case 1: {
        etcdserverpb::DeleteRangeRequest request;
        request.set_key(key);
        co_await kv.DeleteRange(std::move(request));
        co_return Operation{.writes = 0};
      }
      case 2:
        co_await kv.Put(platform::etcd::put_request(key, std::to_string(written)));
        co_return Operation{.writes = written};
      default:
        co_return co_await compare_and_put(kv, std::move(key), expected, written);
    }
  }

  static Task<Operation> compare_and_put(etcdserverpb::KV& kv, std::string key, int expected, int written) {
    etcdserverpb::TxnRequest request;
    auto& compare = *request.add_compare();
    compare.set_key(key);
    compare.set_target(expected == 0 ? etcdserverpb::Compare::VERSION : etcdserverpb::Compare::VALUE);
    if (expected == 0) {
      compare.set_version(0);
    } else {
      compare.set_value(std::to_string(expected));
    }
    *request.add_success()->mutable_request_put() = platform::etcd::put_request(key, std::to_string(written));
    const auto answer = co_await kv.Txn(std::move(request));
    if (answer.succeeded()) co_return Operation{.sees = expected, .writes = written};
    co_return Operation{.misses = expected};
  }

  // One worker runs all clients.
  std::mt19937 random_;
  int left_ = 0;
  int last_value_ = 0;
  std::map<std::string, int> last_seen_;
  std::array<std::vector<Operation>, kKeys> histories_;
};

TEST(EtcdLinearizability, keys_are_linearizable_across_clients_and_kills) {
  disk::TemporaryDirectory directory;
  const auto seed = static_cast<std::uint32_t>(::testing::UnitTest::GetInstance()->random_seed());
  SCOPED_TRACE(seed);
  Clients clients(seed);
  for (int round = 0; round < kRounds; ++round) {
    ServerProcess server("etcd", directory.path());
    Runtime runtime({.workers = 1});
    const Result<> ended = runtime.run([&] { return with_timeout(kLimit, clients.round(server)); });
    ASSERT_TRUE(ended) << ended.error().to_string();
  }
  std::size_t operations = 0;
  for (int key = 0; key < kKeys; ++key) {
    operations += clients.history(key).size();
    EXPECT_TRUE(is_linearizable(clients.history(key))) << "key r" << key;
  }
  EXPECT_GE(operations, std::size_t{kRounds} * kOperationsOfARound);
}

}  // namespace
}  // namespace skerry::conformance
