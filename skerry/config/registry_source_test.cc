// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/registry_source.h"

#include <gtest/gtest.h>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/etcd/testing/fake_server.h"
#include "skerry/testing/eventually.h"

namespace skerry {
namespace registry_source_test {

struct Order {
  int max_items = 100;
  int timeout_ms = 500;
};
BOOST_DESCRIBE_STRUCT(Order, (), (max_items, timeout_ms))

}  // namespace registry_source_test

namespace {

using config::Configuration;
using config::RegistrySource;
using etcd::FakeMember;
using etcd::FakeStore;
using registry_source_test::Order;
using namespace std::chrono_literals;

constexpr const char* kOrderConfigPath = "/skerry/config/public/shop/order";

struct SourceFixture {
  FakeStore store;
  std::shared_ptr<FakeMember> member = std::make_shared<FakeMember>(store);
  std::shared_ptr<etcd::Client> client = std::make_shared<etcd::Client>(
      std::vector<etcd::Client::Endpoint>{etcd::fake_endpoint("member", member)},
      etcd::ClientOptions{.call_timeout = 200ms, .attempt_timeout = 50ms, .backoff = {.first = 1ms, .max = 5ms}});
  std::unique_ptr<Configuration<Order>> configuration = *Configuration<Order>::create({.file = R"({"max_items":50})"});
  RegistrySource source{client, {.group = "shop", .data_id = "order"}, *configuration};

  int max_items() const { return configuration->get()->max_items; }

  // Runs the source and the body concurrently.
  template <class F>
  void run(F body) {
    Runtime runtime({.workers = 1});
    bool done = false;
    const Result<> ended = runtime.run([&]() -> Task<> {
      co_await with_timeout(20s, with_scope([&](Scope& scope) -> Task<> {
                              scope.go([&] { return source.run(); });
                              co_await source.loaded();
                              co_await body();
                              done = true;
                              scope.cancel();
                            }));
    });
    EXPECT_TRUE(done) << ended.error().to_string();
  }
  Task<> until_max_items(int expected) {
    co_await skerry::testing::eventually([&] { return max_items() == expected; });
  }
};

TEST(RegistrySource, applies_existing_document_before_reporting_loaded) {
  SourceFixture fixture;
  fixture.store.put(kOrderConfigPath, R"({"max_items":20})");
  fixture.run([&]() -> Task<> {
    EXPECT_EQ(fixture.max_items(), 20);
    co_return;
  });
}

TEST(RegistrySource, changes_take_effect_by_watch_and_deleting_the_key_falls_back) {
  SourceFixture fixture;
  fixture.run([&]() -> Task<> {
    EXPECT_EQ(fixture.max_items(), 50);
    const int calls = fixture.member->calls;
    fixture.store.put(kOrderConfigPath, R"({"max_items":20})");
    co_await fixture.until_max_items(20);
    fixture.store.put(kOrderConfigPath, R"({"max_items":30,"unknown":1})");
    co_await fixture.until_max_items(30);
    fixture.store.remove(etcd::KeyRange::single(kOrderConfigPath));
    co_await fixture.until_max_items(50);
    // The stream counts one call per change; no request was repeated.
    EXPECT_LE(fixture.member->calls, calls + 4);
    EXPECT_EQ(fixture.member->watches, 1);
  });
}

TEST(RegistrySource, invalid_document_keeps_last_good) {
  SourceFixture fixture;
  fixture.run([&]() -> Task<> {
    fixture.store.put(kOrderConfigPath, R"({"max_items":20})");
    co_await fixture.until_max_items(20);
    fixture.store.put(kOrderConfigPath, R"({"max_items":"many"})");
    co_await skerry::testing::eventually(
        [&] { return fixture.configuration->last_refusal(config::Layer::kRegistry).has_value(); });
    EXPECT_EQ(fixture.max_items(), 20);
    fixture.store.put(kOrderConfigPath, R"({"max_items":21})");
    co_await fixture.until_max_items(21);
  });
}

TEST(RegistrySource, resumes_after_registry_outage) {
  SourceFixture fixture;
  fixture.run([&]() -> Task<> {
    fixture.store.put(kOrderConfigPath, R"({"max_items":20})");
    co_await fixture.until_max_items(20);
    fixture.member->set_down(true);
    co_await sleep(10ms);
    EXPECT_EQ(fixture.max_items(), 20);
    fixture.store.put(kOrderConfigPath, R"({"max_items":30})");
    fixture.member->set_down(false);
    co_await fixture.until_max_items(30);
  });
}

TEST(RegistrySource, keeps_layer_after_registry_data_loss) {
  SourceFixture fixture;
  fixture.run([&]() -> Task<> {
    for (int i = 1; i <= 20; ++i) fixture.store.put(kOrderConfigPath, fmt::format(R"({{"max_items":{}}})", i));
    co_await fixture.until_max_items(20);
    fixture.member->set_down(true);
    co_await sleep(10ms);
    fixture.store.lose_everything();
    const int watches = fixture.member->watches;
    fixture.member->set_down(false);
    // One watch detects the data loss, and another follows the relist.
    co_await skerry::testing::eventually([&] { return fixture.member->watches >= watches + 2; });
    EXPECT_EQ(fixture.max_items(), 20);
    // A compaction during the next outage causes another listing.
    const int calls = fixture.member->calls;
    fixture.member->set_down(true);
    co_await skerry::testing::eventually([&] { return fixture.member->calls >= calls + 2; });
    for (int i = 0; i < 2; ++i) fixture.store.put("other", "");
    fixture.store.compacted = fixture.store.revision;
    fixture.member->set_down(false);
    co_await skerry::testing::eventually([&] { return fixture.member->watches >= watches + 4; });
    EXPECT_EQ(fixture.max_items(), 20);
    fixture.store.put(kOrderConfigPath, R"({"max_items":7})");
    co_await fixture.until_max_items(7);
  });
}

TEST(RegistrySource, rejects_invalid_key) {
  SourceFixture fixture;
  Runtime runtime({.workers = 1});
  RegistrySource source(fixture.client, {.group = "a/b", .data_id = "c"}, *fixture.configuration);
  const Result<> ended = runtime.run([&] { return source.run(); });
  EXPECT_EQ(ended.error().code(), Code::kInvalidArgument);
}

}  // namespace
}  // namespace skerry
