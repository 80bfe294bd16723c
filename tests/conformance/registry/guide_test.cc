// SPDX-License-Identifier: Apache-2.0
//
// The samples of docs/reference/etcd.md, against both servers.
#include "tests/conformance/registry/registry_fixture.h"

#include "skerry/etcd/election.h"
#include "skerry/etcd/errors.h"
#include "skerry/etcd/lock.h"
#include "skerry/etcd/mirror.h"

namespace skerry::conformance {
namespace {

using namespace std::chrono_literals;
using ClientPtr = std::shared_ptr<etcd::Client>;

SKERRY_REGISTRY_SUITE(EtcdGuide);

Task<> take_one(ClientPtr client) {
  etcd::KeyValue stock = *co_await client->get("/shop/stock/apple");
  etcd::Txn txn;
  txn.when(etcd::mod_revision_of(stock.key) == stock.mod_revision)
      .then(etcd::Operation::put(stock.key, std::to_string(std::stoi(stock.value) - 1)));
  etcd::TxnResult result = co_await client->commit(txn);
  if (!result.succeeded) co_await Error::aborted("somebody else was faster");
}

TEST_P(EtcdGuide, keys_and_transactions) {
  const std::string url = "http://" + server->endpoint();
  run([&](ClientPtr) -> Task<> {
    std::shared_ptr<etcd::Client> client = co_await etcd::connect({.endpoints = {url}});
    co_await client->put("/shop/stock/apple", "12");
    std::optional<etcd::KeyValue> apples = co_await client->get("/shop/stock/apple");
    EXPECT_EQ(apples->value, "12");
    co_await take_one(client);
    apples = co_await client->get("/shop/stock/apple");
    EXPECT_EQ(apples->value, "11");
  });
}

TEST_P(EtcdGuide, following_keys) {
  run([](ClientPtr client) -> Task<> {
    co_await client->put("/shop/stock/apple", "12");
    std::map<std::string, std::string> stock;
    co_await beside(
        [&]() -> Task<> {
          co_await etcd::mirror(client, {.keys = etcd::KeyRange::prefix("/shop/stock/")},
                                [&](etcd::MirrorUpdate update) -> Task<> {
                                  if (update.kind == etcd::MirrorUpdate::Kind::kAll) stock.clear();
                                  for (const etcd::KeyValue& kv : update.key_values) stock[kv.key] = kv.value;
                                  for (const etcd::Event& event : update.events) {
                                    stock.erase(event.key_value.key);
                                    if (event.type == etcd::Event::Type::kPut)
                                      stock[event.key_value.key] = event.key_value.value;
                                  }
                                  co_return;
                                });
        },
        [&]() -> Task<> {
          co_await eventually([&] { return stock.size() == 1; });
          co_await client->put("/shop/stock/pear", "3");
          co_await eventually([&] { return stock.size() == 2; });
          co_await client->remove("/shop/stock/apple");
          co_await eventually([&] { return stock == std::map<std::string, std::string>{{"/shop/stock/pear", "3"}}; });
        });
  });
}

TEST_P(EtcdGuide, keys_expire_with_their_owner) {
  run([](ClientPtr client) -> Task<> {
    std::optional<etcd::KeyValue> present;
    co_await etcd::with_session(client, {.ttl = 5s}, [&](etcd::Session& session) -> Task<> {
      co_await client->put("/shop/open", "yes", {.lease = session.lease()});
      present = co_await client->get("/shop/open");
    });
    EXPECT_TRUE(present.has_value());
    present = co_await client->get("/shop/open");
    EXPECT_FALSE(present.has_value());
  });
}

Task<> sweep(etcd::Revision token) {
  EXPECT_GT(token, 0);
  co_return;
}

TEST_P(EtcdGuide, mutual_exclusion) {
  run([](ClientPtr client) -> Task<> {
    co_await etcd::with_lock(client, {.name = "/shop/sweeper", .value = "shop-1"},
                             [&](etcd::LockHeld held) -> Task<> { co_await sweep(held.token); });
    std::optional<etcd::KeyValue> holder = co_await etcd::lock_holder(client, "/shop/sweeper");
    EXPECT_FALSE(holder.has_value());
  });
}

TEST_P(EtcdGuide, following_a_leader) {
  run([](ClientPtr client) -> Task<> {
    std::vector<std::string> seen;
    co_await beside(
        [&]() -> Task<> {
          co_await etcd::follow_leader(client, "/shop/sweeper", [&](std::optional<etcd::KeyValue> leader) -> Task<> {
            seen.push_back(leader ? leader->value : "nobody");
            co_return;
          });
        },
        [&]() -> Task<> {
          co_await etcd::with_lock(client, {.name = "/shop/sweeper", .value = "shop-1"}, [&](etcd::LockHeld) -> Task<> {
            co_await eventually([&] { return !seen.empty() && seen.back() == "shop-1"; });
          });
          co_await eventually([&] { return seen.back() == "nobody"; });
        });
  });
}

}  // namespace
}  // namespace skerry::conformance
