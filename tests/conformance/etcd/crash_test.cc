// SPDX-License-Identifier: Apache-2.0
//
// Repeatedly kills the server under load, reusing its data. Acknowledged writes and leases must survive, each revision
// exactly once and complete, and the history must remain watchable.
#include <gtest/gtest.h>

#include <cstdlib>
#include <map>
#include <optional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "proto/etcd/kv.skerry.h"
#include "proto/etcd/lease.skerry.h"
#include "proto/etcd/watch.skerry.h"
#include "tests/conformance/server_process.h"

#include "platform/etcd/testing/engine_fixture.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/pipe.h"

namespace skerry::conformance {
namespace {

using disk::TemporaryDirectory;

constexpr int kKills = 8;
/// Environment variable that overrides the number of kills.
constexpr const char* kKillsVariable = "SKERRY_ETCD_KILLS";
constexpr int kWriters = 12;
constexpr int kKeysPerWriter = 5;
constexpr int kWritesPerLease = 16;
constexpr std::int64_t kLeaseSeconds = 1'000'000;
constexpr int kMinAcknowledged = 20;
constexpr int kMaxAcknowledged = 400;
constexpr std::chrono::seconds kLimit{60};
/// Number of revisions checked at the end; compaction retains more.
constexpr std::int64_t kHistory = 40'000;
/// Each key is written with its copy in one transaction.
constexpr const char* kCopy = "copy/";

/// A key's value; nullopt if deleted or never written.
using State = std::optional<std::string>;
/// Server state, by key.
using Found = std::map<std::string, mvccpb::KeyValue>;

struct Key {
  State acknowledged;
  /// State after an unacknowledged write, which may or may not have been applied.
  std::optional<State> in_doubt;
};

struct Change {
  std::string key;
  State value;
};

/// State observed by the clients.
struct Knowledge {
  std::map<std::string, Key> keys;
  std::map<std::int64_t, Change> changes;  // by the revision in the response
  std::map<std::int64_t, bool> leases;     // by id; true once acknowledged
  int writes = 0;
};

/// Load for one server lifetime: writers run until the server dies.
class Load {
 public:
  Load(ServerProcess& server, Knowledge& knowledge, int kill_after)
      : server_(server), knowledge_(knowledge), kill_after_(kill_after) {}

  Task<> run() {
    co_await with_scope([this](Scope& scope) -> Task<> {
      for (int writer = 0; writer < kWriters; ++writer) scope.go([this, writer] { return write(writer); });
      co_return;
    });
  }

 private:
  // Each writer has its own connection, so a kill interrupts them at different points.
  Task<> write(int writer) {
    const std::shared_ptr<grpc::Channel> channel = grpc::Channel::create(server_.endpoint());
    auto kv = grpc::make_client<etcdserverpb::KV>(channel);
    auto leases = grpc::make_client<etcdserverpb::Lease>(channel);
    std::int64_t lease = 0;
    for (int writes = 0;; ++writes) {
      if (writes % kWritesPerLease == 0) {
        lease = std::ssize(knowledge_.leases) + 1;
        knowledge_.leases[lease] = false;
        if (!co_await grant(*leases, lease).result()) co_return;
        knowledge_.leases[lease] = true;
      }
      const int number = ++knowledge_.writes;
      const std::string name = fmt::format("w{}/{}", writer, number % kKeysPerWriter);
      Key& key = knowledge_.keys[name];
      // Only in-flight writes leave a key in doubt, so another write does not add more possible states.
      const State wanted = key.acknowledged && number % 4 == 0 ? State() : State(fmt::format("v{}", number));
      key.in_doubt = wanted;
      Result<std::int64_t> revision = co_await change(*kv, name, wanted, lease).result();
      if (!revision) co_return;
      key.acknowledged = wanted;
      key.in_doubt.reset();
      const bool is_new = knowledge_.changes.emplace(*revision, Change{name, wanted}).second;
      EXPECT_TRUE(is_new) << "two writes got revision " << *revision;
      if (++acknowledged_ == kill_after_) server_.kill();
    }
  }

  static Task<> grant(etcdserverpb::Lease& leases, std::int64_t id) {
    etcdserverpb::LeaseGrantRequest request;
    request.set_id(id);
    request.set_ttl(kLeaseSeconds);
    co_await leases.LeaseGrant(std::move(request));
  }

  static Task<std::int64_t> change(etcdserverpb::KV& kv, std::string name, State wanted, std::int64_t lease) {
    etcdserverpb::TxnRequest request;
    for (const std::string& key : {name, kCopy + name}) {
      etcdserverpb::RequestOp& operation = *request.add_success();
      if (wanted) {
        *operation.mutable_request_put() = platform::etcd::put_request(key, *wanted, lease);
      } else {
        operation.mutable_request_delete_range()->set_key(key);
      }
    }
    const auto done = co_await kv.Txn(std::move(request));
    co_return done.header().revision();
  }

  ServerProcess& server_;
  Knowledge& knowledge_;
  const int kill_after_;
  int acknowledged_ = 0;
};

State state_of(const Found& found, const std::string& key) {
  const auto at = found.find(key);
  return at == found.end() ? State() : State(at->second.value());
}

/// Compares the server's keys with the clients' view and resolves in-doubt writes.
void check_keys(const Found& found, Knowledge& knowledge) {
  for (auto& [name, key] : knowledge.keys) {
    const State now = state_of(found, name);
    EXPECT_TRUE(now == key.acknowledged || (key.in_doubt && now == *key.in_doubt))
        << name << " is " << now.value_or("deleted") << ", acknowledged was " << key.acknowledged.value_or("deleted");
    key.acknowledged = now;
    key.in_doubt.reset();
  }
  for (const auto& [name, kv] : found) {
    if (name.starts_with(kCopy)) continue;
    EXPECT_TRUE(knowledge.keys.contains(name)) << name << " was never written";
    const auto copy = found.find(kCopy + name);
    const bool is_whole = copy != found.end() && copy->second.value() == kv.value() &&
                          copy->second.mod_revision() == kv.mod_revision() && copy->second.lease() == kv.lease();
    EXPECT_TRUE(is_whole) << "half of a transaction is there: " << kv.ShortDebugString();
  }
  EXPECT_EQ(std::ranges::count_if(found, [](const auto& entry) { return entry.first.starts_with(kCopy); }) * 2,
            std::ssize(found));
}

/// Checks that every acknowledged lease exists and lists the keys that reference it.
Task<> check_leases(std::shared_ptr<grpc::Channel> channel, const Found* found, const Knowledge* knowledge) {
  auto client = grpc::make_client<etcdserverpb::Lease>(channel);
  std::set<std::int64_t> ids;
  const auto leases = co_await client->LeaseLeases({});
  for (const auto& lease : leases.leases()) ids.insert(lease.id());
  for (const auto& [id, acknowledged] : knowledge->leases) EXPECT_TRUE(!acknowledged || ids.contains(id)) << id;
  std::map<std::int64_t, std::set<std::string>> attached;
  for (const auto& [name, kv] : *found) attached[kv.lease()].insert(name);
  for (const auto& [id, names] : attached) {
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(id);
    request.set_keys(true);
    const auto lease = co_await client->LeaseTimeToLive(std::move(request));
    EXPECT_EQ(std::set<std::string>(lease.keys().begin(), lease.keys().end()), names);
  }
}

Task<> check_state(std::string endpoint, Knowledge* knowledge) {
  const std::shared_ptr<grpc::Channel> channel = grpc::Channel::create(endpoint);
  etcdserverpb::RangeRequest everything;
  everything.set_key(std::string(1, '\0'));
  everything.set_range_end(std::string(1, '\0'));
  const auto response = co_await grpc::make_client<etcdserverpb::KV>(channel)->Range(std::move(everything));
  Found found;
  for (const auto& kv : response.kvs()) found[kv.key()] = kv;
  check_keys(found, *knowledge);
  co_await check_leases(channel, &found, knowledge);
  const std::int64_t last = knowledge->changes.empty() ? 1 : knowledge->changes.rbegin()->first;
  EXPECT_GE(response.header().revision(), last);
}

/// Checks that a watch replays every acknowledged change once, in order.
Task<> check_history(std::string endpoint, const Knowledge* knowledge) {
  auto watch = grpc::make_client<etcdserverpb::Watch>(grpc::Channel::create(endpoint));
  auto requests = grpc::make_pipe<etcdserverpb::WatchRequest>();
  auto responses = grpc::make_pipe<etcdserverpb::WatchResponse>();
  std::map<std::int64_t, Change> seen;
  const std::int64_t last = knowledge->changes.rbegin()->first;
  const std::int64_t first = std::max<std::int64_t>(2, last - kHistory);
  const Result<> ended =
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&] { return watch->Watch_(std::move(requests.receiver), std::move(responses.sender)); });
        etcdserverpb::WatchRequest request;
        request.mutable_create_request()->set_start_revision(first);
        request.mutable_create_request()->set_key(std::string(1, '\0'));
        request.mutable_create_request()->set_range_end(std::string(1, '\0'));
        co_await requests.sender.send(request);
        while (seen.empty() || seen.rbegin()->first < last) {
          const auto response = co_await responses.receiver.receive();
          for (const auto& event : response->events()) {
            if (event.kv().key().starts_with(kCopy)) continue;
            const std::int64_t revision = event.kv().mod_revision();
            const bool in_order = seen.empty() || seen.rbegin()->first < revision;
            EXPECT_TRUE(in_order) << revision;
            State value = event.type() == mvccpb::Event::PUT ? State(event.kv().value()) : State();
            seen.emplace(revision, Change{event.kv().key(), value});
          }
        }
        scope.cancel();
      }).result();
  EXPECT_EQ(ended.error().code(), Code::kCancelled) << ended.error().to_string();
  for (const auto& [revision, change] : knowledge->changes) {
    if (revision < first) continue;
    const auto at = seen.find(revision);
    const bool is_there = at != seen.end() && at->second.key == change.key && at->second.value == change.value;
    EXPECT_TRUE(is_there) << revision << " " << change.key;
  }
}

int wanted_kills() {
  const char* text = std::getenv(kKillsVariable);  // NOLINT(concurrency-mt-unsafe): no thread calls setenv
  return text == nullptr ? kKills : std::stoi(text);
}

TEST(EtcdCrash, every_acknowledged_write_and_lease_survives_kills_under_load) {
  const int kills = wanted_kills();
  TemporaryDirectory directory;
  Knowledge knowledge;
  std::mt19937 random(::testing::UnitTest::GetInstance()->random_seed());
  std::uniform_int_distribution<int> kill_after(kMinAcknowledged, kMaxAcknowledged);
  for (int kill = 0; kill < kills; ++kill) {
    ServerProcess server("etcd", directory.path());
    // Single worker, because the writers share state.
    Runtime runtime({.workers = 1});
    const Result<> ended = runtime.run([&]() -> Task<> {
      co_await with_timeout(kLimit, check_state(server.endpoint(), &knowledge));
      Load load(server, knowledge, kill_after(random));
      co_await with_timeout(kLimit, load.run());
    });
    ASSERT_TRUE(ended) << ended.error().to_string();
    ASSERT_FALSE(HasFailure()) << "after kill " << kill;
  }
  ServerProcess server("etcd", directory.path());
  Runtime runtime({.workers = 1});
  const Result<> ended = runtime.run([&]() -> Task<> {
    co_await with_timeout(kLimit, check_state(server.endpoint(), &knowledge));
    co_await with_timeout(kLimit, check_history(server.endpoint(), &knowledge));
  });
  ASSERT_TRUE(ended) << ended.error().to_string();
  EXPECT_GE(knowledge.changes.size(), static_cast<std::size_t>(kills) * kMinAcknowledged);
  EXPECT_EQ(server.stop(), 0);
}

TEST(EtcdCrash, a_second_server_does_not_start_on_the_same_data) {
  TemporaryDirectory directory;
  ServerProcess server("etcd", directory.path());
  EXPECT_THROW(ServerProcess second("etcd", directory.path()), std::runtime_error);
  server.kill();
}

}  // namespace
}  // namespace skerry::conformance
