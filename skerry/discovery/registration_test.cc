// SPDX-License-Identifier: Apache-2.0
//
// Registrar and Directory together, against an in-process registry with fault injection.
#include <gtest/gtest.h>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/discovery/balancer.h"
#include "skerry/discovery/directory.h"
#include "skerry/discovery/registrar.h"
#include "skerry/discovery/resolver.h"
#include "skerry/etcd/testing/fake_server.h"
#include "skerry/grpc/call.h"
#include "skerry/http/client.h"
#include "skerry/http/server.h"
#include "skerry/testing/eventually.h"

namespace skerry {
namespace {

using discovery::Directory;
using discovery::Endpoints;
using discovery::Instance;
using discovery::Registrar;
using etcd::FakeMember;
using etcd::FakeStore;
using namespace std::chrono_literals;

struct RegistryFixture {
  FakeStore store;
  std::shared_ptr<FakeMember> member = std::make_shared<FakeMember>(store);
  std::shared_ptr<etcd::Client> client = std::make_shared<etcd::Client>(
      std::vector<etcd::Client::Endpoint>{etcd::fake_endpoint("member", member)},
      etcd::ClientOptions{.call_timeout = 200ms, .attempt_timeout = 50ms, .backoff = {.first = 1ms, .max = 5ms}});

  // Runs the body; what it starts in the scope is cancelled when the body ends.
  template <class F>
  void run(F body) {
    Runtime runtime({.workers = 1});
    bool done = false;
    const Result<> ended = runtime.run([&]() -> Task<> {
      co_await with_timeout(20s, with_scope([&](Scope& scope) -> Task<> {
                              co_await body(scope);
                              done = true;
                              scope.cancel();
                            }));
    });
    EXPECT_TRUE(done) << ended.error().to_string();
  }
};

Instance order_instance(const std::string& id) { return {.id = id, .service = "order", .address = "127.0.0.1:41234"}; }

using skerry::testing::eventually;

std::size_t count_of(const Live<Endpoints>& endpoints) { return endpoints.get()->size(); }

TEST(Registration, a_registered_instance_is_found_and_a_stopped_one_is_gone) {
  RegistryFixture fixture;
  fixture.run([&](Scope& scope) -> Task<> {
    Directory directory(fixture.client);
    const Live<Endpoints> orders = directory.endpoints("order");
    (void)co_await with_scope([&](Scope& inner) -> Task<> {
      inner.go([&] { return directory.run(); });
      co_await directory.ready();
      EXPECT_EQ(count_of(orders), 0U);
      Registrar registrar(fixture.client);
      Result<> stopped = co_await with_scope([&](Scope& registration) -> Task<> {
                           registration.go([&] { return registrar.run(Live<Instance>(order_instance("a"))); });
                           co_await eventually([&] { return count_of(orders) == 1; });
                           EXPECT_TRUE(*registrar.registered().get());
                           EXPECT_EQ(directory.services(), std::vector<std::string>{"order"});
                           registration.cancel();
                         }).result();
      EXPECT_TRUE(fixture.store.leases.empty()) << "deregistered before run() has ended";
      co_await eventually([&] { return count_of(orders) == 0; });
      inner.cancel();
    }).result();
    (void)scope;
  });
}

TEST(Registration, a_changed_instance_is_published) {
  RegistryFixture fixture;
  Directory directory(fixture.client);
  Registrar registrar(fixture.client);
  const Live<Instance> instance(order_instance("a"));
  fixture.run([&](Scope& scope) -> Task<> {
    scope.go([&] { return directory.run(); });
    scope.go([&] { return registrar.run(instance); });
    const Live<Endpoints> orders = directory.endpoints("order");
    co_await eventually([&] { return count_of(orders) == 1; });
    const discovery::OutlierState* before = &orders.get()->all().front()->outlier();
    EXPECT_EQ(directory.addresses("order").get()->size(), 1U);
    Instance drained = order_instance("a");
    drained.weight = 0;
    instance.set(drained);
    co_await eventually([&] { return orders.get()->addresses().empty(); });
    EXPECT_TRUE(directory.addresses("order").get()->empty());
    EXPECT_EQ(&orders.get()->all().front()->outlier(), before) << "what is known of it stays with the instance";
    EXPECT_EQ(fixture.store.leases.size(), 1U) << "the same registration with another value";
  });
}

TEST(Registration, reregisters_after_lease_loss) {
  RegistryFixture fixture;
  Directory directory(fixture.client);
  std::vector<bool> states;
  Registrar registrar(fixture.client, {.session = {.ttl = 1s}, .on_state = [&](const Result<>& state) {
                                         states.push_back(state.has_value());
                                       }});
  fixture.run([&](Scope& scope) -> Task<> {
    scope.go([&] { return directory.run(); });
    scope.go([&] { return registrar.run(Live<Instance>(order_instance("a"))); });
    const Live<Endpoints> orders = directory.endpoints("order");
    co_await eventually([&] { return count_of(orders) == 1; });
    fixture.store.end_lease(fixture.store.leases.begin()->first);
    co_await eventually([&] { return count_of(orders) == 0; });
    co_await eventually([&] { return count_of(orders) == 1; });
    EXPECT_EQ(states, (std::vector<bool>{true, false, true}));
  });
}

TEST(Registration, survives_registry_data_loss_without_gap) {
  RegistryFixture fixture;
  Directory directory(fixture.client);
  Registrar registrar(fixture.client, {.session = {.ttl = 1s}});
  fixture.run([&](Scope& scope) -> Task<> {
    scope.go([&] { return directory.run(); });
    scope.go([&] { return registrar.run(Live<Instance>(order_instance("a"))); });
    const Live<Endpoints> orders = directory.endpoints("order");
    co_await eventually([&] { return count_of(orders) == 1; });
    std::size_t fewest = 1;
    scope.go([&]() -> Task<> {
      Live<Endpoints>::Watcher watcher = orders.watch();
      for (;;) {
        const auto next = co_await watcher.changed();
        fewest = std::min(fewest, next->size());
      }
    });
    for (int i = 0; i < 10; ++i) fixture.store.put("filler", "x");
    co_await sleep(5ms);
    fixture.member->set_down(true);
    co_await sleep(10ms);
    fixture.store.lose_everything();
    fixture.store.next_lease = 5'000;
    fixture.member->set_down(false);
    co_await eventually([&] { return fixture.store.keys.contains("/skerry/services/public/order/a"); });
    co_await eventually([&] { return *registrar.registered().get(); });
    EXPECT_EQ(fewest, 1U);
  });
}

TEST(Registration, keeps_last_known_instances_during_registry_outage) {
  RegistryFixture fixture;
  int failures = 0;
  Directory directory(fixture.client, {.on_connection = [&](const Result<>& state) { failures += state ? 0 : 1; }});
  fixture.store.put("/skerry/services/public/order/a", to_json(order_instance("a")));
  fixture.run([&](Scope& scope) -> Task<> {
    scope.go([&] { return directory.run(); });
    co_await directory.ready();
    fixture.member->set_down(true);
    co_await eventually([&] { return failures > 5; });
    EXPECT_EQ(count_of(directory.endpoints("order")), 1U);
  });
}

TEST(Registration, waits_for_a_registry_that_starts_later) {
  RegistryFixture fixture;
  fixture.member->down = true;
  Registrar registrar(fixture.client);
  fixture.run([&](Scope& scope) -> Task<> {
    scope.go([&] { return registrar.run(Live<Instance>(order_instance("a"))); });
    co_await sleep(20ms);
    EXPECT_FALSE(*registrar.registered().get());
    fixture.member->set_down(false);
    co_await eventually([&] { return *registrar.registered().get(); });
  });
}

TEST(Registration, rejects_invalid_instance) {
  RegistryFixture fixture;
  fixture.run([&](Scope&) -> Task<> {
    Registrar registrar(fixture.client);
    Instance nameless = order_instance("");
    const Result<> ended = co_await registrar.run(Live<Instance>(nameless)).result();
    EXPECT_EQ(ended.error().detail("field"), "id");
  });
}

TEST(Registration, resolver_resolves_services_and_delegates_addresses) {
  RegistryFixture fixture;
  auto directory = std::make_shared<Directory>(fixture.client);
  discovery::RegistryResolver resolver(directory);
  fixture.run([&](Scope& scope) -> Task<> {
    scope.go([&] { return directory->run(); });
    const Live<http::Endpoints> orders = co_await resolver.resolve("order");
    EXPECT_TRUE(orders.get()->empty());
    fixture.store.put("/skerry/services/public/order/a", to_json(order_instance("a")));
    co_await eventually([&] { return orders.get()->size() == 1; });
    const http::Endpoint& endpoint = orders.get()->front();
    EXPECT_EQ(endpoint.address, (net::HostPort{"127.0.0.1", 41234}));
    EXPECT_EQ(discovery::Endpoint::of(endpoint)->instance().id, "a");
    for (const std::string address : {"127.0.0.1:80", "[::1]:80", "localhost:80", "example.org", "10.0.0.1"}) {
      const Live<http::Endpoints> found = co_await resolver.resolve(address);
      EXPECT_EQ(found.get()->size(), 1U) << address;
    }
    const Result<Live<http::Endpoints>> refused = co_await resolver.resolve("a/b").result();
    EXPECT_EQ(refused.error().code(), Code::kInvalidArgument);
    fixture.store.remove(etcd::KeyRange::single("/skerry/services/public/order/a"));
    co_await eventually([&] { return orders.get()->empty(); });
  });
}

TEST(Registration, http_client_resolves_service_names_and_hostnames) {
  RegistryFixture fixture;
  auto directory = std::make_shared<Directory>(fixture.client);
  fixture.run([&](Scope& scope) -> Task<> {
    scope.go([&] { return directory->run(); });
    http::Server server([](http::Request request) -> Task<http::Response> { co_return http::text(request.authority); });
    const net::Address address = co_await server.listen(*net::Address::from_ip("127.0.0.1", 0));
    Instance instance = order_instance("a");
    instance.address = address.to_string();
    fixture.store.put("/skerry/services/public/order/a", to_json(instance));
    co_await eventually([&] { return count_of(directory->endpoints("order")) == 1; });
    http::Client client({.resolver = std::make_shared<discovery::RegistryResolver>(directory),
                         .balancer = std::make_shared<discovery::PowerOfTwoBalancer>()});
    for (const std::string& host : {std::string("order"), address.to_string()}) {
      http::Response response = co_await client.get("http://" + host + "/");
      EXPECT_EQ(co_await response.body.read_all(100), host);
    }
    co_await server.stop(1s);
  });
}

TEST(Registration, watchers_of_a_service_do_not_wake_for_other_services) {
  RegistryFixture fixture;
  Directory directory(fixture.client);
  fixture.run([&](Scope& scope) -> Task<> {
    scope.go([&] { return directory.run(); });
    co_await directory.ready();
    const Live<Endpoints> orders = directory.endpoints("order");
    const auto before = orders.get();
    fixture.store.put("/skerry/services/public/user/u", R"({"id":"u","service":"user","address":"h:1"})");
    co_await eventually([&] { return count_of(directory.endpoints("user")) == 1; });
    EXPECT_EQ(orders.get(), before);
  });
}

TEST(Registration, a_deleted_or_overwritten_entry_is_restored) {
  RegistryFixture fixture;
  FakeStore& store = fixture.store;
  Registrar registrar(fixture.client, {.session = {.ttl = 60s}});
  const std::string key = instance_key(order_instance("a"));
  const std::string value = to_json(order_instance("a"));
  fixture.run([&](Scope& scope) -> Task<> {
    scope.go([&] { return registrar.run(Live<Instance>(order_instance("a"))); });
    co_await eventually([&] { return *registrar.registered().get(); });
    const etcd::LeaseId lease = store.keys.at(key).lease();
    const auto restored = [&] {
      return store.keys.contains(key) && store.keys.at(key).value() == value && store.keys.at(key).lease() == lease;
    };
    store.remove(etcd::KeyRange::prefix("/skerry/services/"));
    co_await eventually(restored);
    for (const etcd::LeaseId under : {etcd::LeaseId{0}, lease, lease + 1}) {
      store.put(key, "not an instance", under);
      co_await eventually(restored);
    }
    // Without its lease the entry would outlive the process.
    store.put(key, value);
    co_await eventually(restored);
  });
  EXPECT_TRUE(store.keys.empty());
}

TEST(Registration, a_second_process_with_the_same_id_has_the_entry_until_it_stops) {
  RegistryFixture fixture;
  Code reason = Code::kUnknown;
  Registrar registrar(fixture.client, {.session = {.ttl = 60s}, .on_state = [&](const Result<>& state) {
                                         if (!state) reason = state.error().code();
                                       }});
  const std::string key = instance_key(order_instance("a"));
  fixture.run([&](Scope& scope) -> Task<> {
    scope.go([&] { return registrar.run(Live<Instance>(order_instance("a"))); });
    co_await eventually([&] { return *registrar.registered().get(); });
    fixture.store.put(key, to_json(order_instance("a")), 7);
    co_await eventually([&] { return reason == Code::kAlreadyExists; });
    EXPECT_FALSE(*registrar.registered().get());
    EXPECT_EQ(fixture.store.keys.at(key).lease(), 7);
    fixture.store.end_lease(7);
    co_await eventually([&] { return *registrar.registered().get(); });
    EXPECT_TRUE(fixture.store.keys.contains(key));
  });
}

TEST(Registration, unconfirmed_renewals_do_not_delete_the_entry) {
  RegistryFixture fixture;
  Registrar registrar(fixture.client, {.session = {.ttl = 1s}});
  fixture.member->before_call = []() -> Task<> {
    if (grpc::call().method().path.ends_with("/LeaseKeepAlive")) {
      co_await Error::unavailable("etcdserver: no leader");
    }
  };
  fixture.run([&](Scope& scope) -> Task<> {
    Live<bool>::Watcher states = registrar.registered().watch();
    scope.go([&] { return registrar.run(Live<Instance>(order_instance("a"))); });
    for (bool registered = true; registered;) registered = *co_await states.changed();
    fixture.member->before_call = nullptr;
    co_await eventually([&] { return *registrar.registered().get() && fixture.member->renewals > 0; });
    for (const mvccpb::Event& event : fixture.store.history) EXPECT_EQ(event.type(), mvccpb::Event::PUT);
  });
  EXPECT_TRUE(fixture.store.keys.empty());
}

TEST(Registration, works_without_permission_to_read) {
  RegistryFixture fixture;
  Registrar registrar(fixture.client, {.session = {.ttl = 1s}});
  fixture.member->before_call = []() -> Task<> {
    if (grpc::call().method().path.ends_with("/Range"))
      co_await Error::permission_denied("etcdserver: permission denied");
  };
  fixture.run([&](Scope& scope) -> Task<> {
    scope.go([&] { return registrar.run(Live<Instance>(order_instance("a"))); });
    co_await eventually([&] { return fixture.member->renewals > 0 && *registrar.registered().get(); });
    EXPECT_EQ(fixture.store.keys.size(), 1U);
  });
}

}  // namespace
}  // namespace skerry
