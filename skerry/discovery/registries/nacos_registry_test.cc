// SPDX-License-Identifier: Apache-2.0
//
// Registration and a directory on the strict fake of Nacos, in simulated time.
#include <gtest/gtest.h>

#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/discovery/directory.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/nacos/testing/fake_server.h"
#include "skerry/sim/simulation.h"
#include "skerry/sql/testing/captured_log.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::discovery {
namespace {

using namespace std::chrono_literals;

class OnNacos : public ::testing::Test {
 protected:
  /// Keeps `instance_` registered, and a directory running, from one second before `body` runs.
  void run(const std::function<Task<>()>& body, const std::string& parameters = "") {
    host_ = &simulation_.add_host("nacos", [this](sim::Host& host) -> Task<> {
      server_ = servers_.emplace_back(std::make_unique<nacos::FakeServer>(options_)).get();
      co_await server_->run(host.address(8848));
    });
    registry_ = *open_registry("nacos://nacos" + parameters);
    directory_.emplace(registry_, DirectoryOptions{.on_warning = [this](const std::string& text) { warned_ += text; },
                                                   .keep_lost = kKeepLost});
    directory_->addresses("order");
    const Result<> ended = simulation_.run([&]() -> Task<> {
      co_await sleep(10ms);
      co_await race(directory_->run(), registry_->keep_registered(instance_, RegistrarOptions()), later(body()));
    });
    EXPECT_TRUE(ended) << ended.error().to_string();
  }

  static Task<> later(Task<> task) {
    co_await sleep(1s);
    co_await std::move(task);
  }

  /// "ID=WEIGHT " for each instance that gets calls.
  std::string called(const std::string& service = "order") {
    std::string text;
    const auto addresses = directory_->addresses(service).get();
    for (const http::Endpoint& one : *addresses) {
      text += fmt::format("{}={} ", Endpoint::of(one)->instance().id, Endpoint::of(one)->instance().weight);
    }
    return text;
  }

  nacos::Envelope administer(const std::string& type, const std::string& instance = "") {
    return server_->administer(type, R"({"namespace":"public","groupName":"DEFAULT_GROUP","serviceName":"order",)"
                                     R"("type":"registerInstance","instance":{)" +
                                         instance + "}}");
  }

  double weight_in_nacos() {
    return nacos::LooseJson(administer("ServiceQueryRequest")["serviceInfo"]["hosts"].value().at(0))["weight"].number(
        -1.0);
  }

  const InstanceName name_{"public", "order", "a"};
  Instance entry_{.id = "a", .service = "order", .address = "test:80"};
  Live<Instance> instance_{entry_};
  nacos::FakeOptions options_;
  std::vector<std::unique_ptr<nacos::FakeServer>> servers_;
  nacos::FakeServer* server_ = nullptr;
  std::shared_ptr<Registry> registry_;
  std::optional<Directory> directory_;
  std::string warned_;
  sim::Simulation simulation_;
  sim::Host* host_ = nullptr;
};

TEST_F(OnNacos, one_process_registers_two_instances_and_callers_know_when_one_has_left) {
  run([&]() -> Task<> {
    const Live<Instance> second({.id = "b", .service = "order", .address = "test:81"});
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return registry_->keep_registered(second, {}); });
      co_await sleep(1s);
      EXPECT_EQ(called(), "a=1 b=1 ");
      scope.cancel();
    }).result();
    EXPECT_EQ(called(), "a=1 ");
  });
}

TEST_F(OnNacos, instances_and_long_metadata_outlast_an_empty_restart) {
  entry_.metadata = {{"rest_paths", std::string(40'000, 'x')}, {"skerry_id", "mine"}, {"team", "blue"}};
  instance_.set(entry_);
  run([&]() -> Task<> {
    administer("InstanceRequest", R"("ip":"java","port":1)");
    co_await sleep(1s);
    host_->kill();
    for (int tenth = 0; tenth < 400; ++tenth) {
      if (tenth == 300) host_->start();
      EXPECT_EQ(called(), "a=1 java:1=1 ") << tenth;
      co_await sleep(100ms);
    }
    co_await sleep(10s);
    EXPECT_EQ(called(), "a=1 ");
    const RegistryListing listing = co_await registry_->list();
    EXPECT_TRUE(listing.instances == std::vector{entry_});
  });
}

TEST_F(OnNacos, metadata_that_the_console_has_pinned_does_not_hide_a_later_process) {
  entry_.started_at = "2026-02-01T00:00:00.000Z";
  entry_.version = "2.0";
  entry_.admin_address = "test:92";
  entry_.metadata = {{"team", "blue"}};
  instance_.set(entry_);
  sql::CapturedLog log;
  run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(log.telemetry());
    server_->administer("InstanceRequest", R"({"namespace":"public","groupName":"DEFAULT_GROUP","serviceName":"order",
        "type":"pinMetadata","instance":{"ip":"test","port":81,"metadata":{"skerry_id":"old","version":"1.0",
        "skerry_admin_address":"test:91","skerry_started_at":"2026-01-01T00:00:00.000Z","skerry_weight":"7",
        "skerry_since_2026-01-15T00:00:00.000Z":"{\"skerry_id\":\"between\"}","team":"red","note":"by hand"}}})");
    Instance later = entry_;
    later.id = "b";
    later.address = "test:81";
    const Live<Instance> second(later);
    later.metadata["note"] = "by hand";
    RegistryListing listing;
    (void)co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return registry_->keep_registered(second, {}); });
      co_await sleep(100s);
      EXPECT_EQ(called(), "a=1 b=1 ");
      listing = co_await registry_->list();
      scope.cancel();
    }).result();
    EXPECT_TRUE(listing.instances == (std::vector{entry_, later})) << to_json(listing.instances);
  });
  const std::string logged = log.take();
  EXPECT_TRUE(logged.contains("earlier process") && logged.find("earlier process") == logged.rfind("earlier process"));
}

TEST_F(OnNacos, fractional_weights_keep_their_ratio_and_offline_instances_get_no_calls) {
  run(
      [&]() -> Task<> {
        administer("InstanceRequest", R"("ip":"java","port":1,"weight":0.25)");
        administer("InstanceRequest", R"("ip":"java","port":2,"healthy":false)");
        administer("InstanceRequest", R"("ip":"java","port":3,"clusterName":"far")");
        co_await sleep(1s);
        EXPECT_EQ(called(), "a=100 java:1=25 ");
        administer("InstanceRequest", R"("ip":"java","port":1,"enabled":false)");
        administer("InstanceRequest", R"("ip":"java","port":2,"weight":10000)");
        co_await sleep(1s);
        EXPECT_EQ(called(), "a=1 java:2=1000 ");
      },
      "?cluster=near&called_clusters=near,DEFAULT");
}

TEST_F(OnNacos, namespaces_and_groups_are_separate) {
  run(
      [&]() -> Task<> {
        EXPECT_EQ(called(), "a=1 ");
        const std::vector<std::string> others{"nacos://nacos?namespace=dev", "nacos://nacos?group=shop"};
        for (const std::string& url : others) {
          const std::shared_ptr<Registry> other = co_await open_registry(url);
          const RegistryListing listing = co_await other->list("order");
          EXPECT_TRUE(listing.instances.empty()) << url;
        }
      },
      "?namespace=dev&group=shop");
}

TEST_F(OnNacos, concurrent_settings_all_hold_and_other_clients_see_them_as_the_weight) {
  run([&]() -> Task<> {
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return registry_->set_weight(name_, 7); });
      co_await registry_->drain(name_, "upgrade");
    });
    co_await sleep(1s);
    EXPECT_EQ(called(), "");
    EXPECT_EQ(weight_in_nacos(), 0);
    co_await registry_->undrain(name_);
    co_await sleep(1s);
    EXPECT_EQ(called(), "a=7 ");
    EXPECT_EQ(weight_in_nacos(), 7);
    server_->administer("ConfigPublishRequest",
                        R"({"dataId":"skerry.discovery.json","group":"DEFAULT_GROUP","content":"{"})");
    co_await sleep(1s);
    EXPECT_EQ(called(), "a=7 ");
    EXPECT_TRUE(warned_.contains("correct or delete")) << warned_;
  });
}

TEST_F(OnNacos, works_without_the_right_to_documents_beside_a_refused_name_and_without_pushes) {
  options_ = {.denied = {"ConfigBatchListenRequest"}, .drops_pushes = true};
  run([&]() -> Task<> {
    EXPECT_EQ(called("bad name"), "");
    administer("InstanceRequest", R"("ip":"java","port":1)");
    co_await sleep(63s);
    EXPECT_EQ(called(), "a=1 java:1=1 ");
    EXPECT_TRUE(warned_.contains("drains and balancing policies") && warned_.contains("the service bad name"))
        << warned_;
  });
}

TEST_F(OnNacos, a_service_that_may_not_be_read_keeps_its_instances_and_does_not_hold_up_the_others) {
  options_.denied = {"audit"};
  run([&]() -> Task<> {
    EXPECT_EQ(called("audit"), "");
    administer("InstanceRequest", R"("ip":"java","port":1)");
    co_await sleep(1s);
    EXPECT_EQ(called(), "a=1 java:1=1 ");
    EXPECT_TRUE(warned_.contains("the service audit")) << warned_;
    server_->options().denied = {"order"};
    co_await sleep(70s);
    EXPECT_EQ(called(), "a=1 java:1=1 ");
  });
}

TEST_F(OnNacos, an_entry_that_the_server_drops_or_refuses_for_a_while_comes_back) {
  run([&]() -> Task<> {
    co_await sleep(60s);
    EXPECT_EQ(server_->count_of("InstanceRequest"), 1);
    administer("DropServices");
    co_await sleep(35s);
    EXPECT_EQ(server_->count_of("InstanceRequest"), 2);
    administer("DropServices");
    administer("PersistentInstanceRequest", R"("ip":"java","port":1)");
    administer("ConnectResetRequest");
    co_await sleep(20s);
    EXPECT_EQ(called(), "java:1=1 ");
    administer("DropServices");
    co_await sleep(10s);
    EXPECT_EQ(called(), "a=1 ");
  });
}

TEST_F(OnNacos, a_refusal_does_not_end_a_watch_that_a_registered_process_starts_late) {
  run([&]() -> Task<> {
    server_->administer("SetPassword", R"({"password":"new"})");
    co_await race(registry_->watch(RegistryWatch()), []() -> Task<> { co_await sleep(20s); }());
  });
}

TEST_F(OnNacos, a_name_with_capitals_or_dots_is_called_in_the_form_of_a_host_and_keeps_its_drains) {
  run([&]() -> Task<> {
    EXPECT_EQ(called("shop-userservice"), "");
    Instance user{.id = "x", .service = "shop.userService", .address = "java:1"};
    co_await registry_->add(user);
    co_await sleep(13s);
    EXPECT_EQ(called("shop-userservice"), "x=1 ");
    const InstanceName first{"public", user.service, "x"};
    co_await registry_->drain(first, "");
    user.id = "y";
    user.address = "java:2";
    co_await registry_->add(user);
    co_await sleep(1s);
    EXPECT_EQ(called("shop-userservice"), "y=1 ");
    const RegistryListing listing = co_await registry_->list("shop-userservice");
    EXPECT_TRUE(listing.instances.size() == 2 && listing.instances[0].status.drained);
  });
}

TEST_F(OnNacos, callers_follow_a_service_that_is_replaced_under_another_spelling_and_back) {
  run([&]() -> Task<> {
    const Instance java{.id = "java", .service = "userService", .address = "java:1"};
    const Instance native{.id = "native", .service = "userservice", .address = "native:1"};
    co_await registry_->add(java);
    co_await sleep(3s);
    called("userservice");
    co_await sleep(1s);
    EXPECT_EQ(called("userservice"), "java=1 ");
    co_await registry_->add(native);
    co_await sleep(1s);
    EXPECT_EQ(called("userservice"), "native=1 ");
    co_await registry_->remove(name_of(native));
    co_await sleep(1s);
    EXPECT_EQ(called("userservice"), "java=1 ");
  });
}

TEST_F(OnNacos, an_ipv6_host_is_registered_in_brackets_and_read_with_or_without) {
  entry_.address = "[::1]:80";
  instance_.set(entry_);
  run([&]() -> Task<> {
    EXPECT_EQ(nacos::LooseJson(administer("ServiceQueryRequest")["serviceInfo"]["hosts"].value().at(0))["ip"].text(),
              "[::1]");
    administer("InstanceRequest", R"("ip":"::1","port":81)");
    co_await sleep(1s);
    EXPECT_EQ(called(), "[::1]:81=1 a=1 ");
  });
}

TEST_F(OnNacos, a_persistent_instance_moves_to_its_new_address_and_leaves) {
  run([&]() -> Task<> {
    Instance legacy{.id = "x", .service = "legacy", .address = "old:1"};
    co_await registry_->add(legacy);
    legacy.address = "new:1";
    co_await registry_->add(legacy);
    co_await sleep(3s);
    EXPECT_EQ(called("legacy"), "x=1 ");
    const InstanceName name{"public", "legacy", "x"};
    co_await registry_->remove(name);
    co_await sleep(1s);
    EXPECT_EQ(called("legacy"), "");
  });
}

TEST_F(OnNacos, a_check_uses_tls_and_tries_only_the_port_under_mutual_tls) {
  const skerry::testing::CertificateAuthority authority("test");
  const net::TlsCertificate certificate = authority.issue({.names = {"order"}});
  const http::Handler unfit = [](http::Request) -> Task<http::Response> { co_return http::text("unfit", 503); };
  run([&]() -> Task<> {
    http::Server open(unfit, {.tls = *net::TlsServer::make({.certificates = {certificate}})});
    http::Server mutual(
        unfit, {.tls = *net::TlsServer::make({.certificates = {certificate}, .client_ca = authority.certificate()})});
    co_await open.listen(simulation_.test_host().address(80));
    co_await mutual.listen(simulation_.test_host().address(81));
    for (std::uint16_t port = 80; port <= 81; ++port) {
      entry_.check = HealthCheck{.kind = CheckKind::kHttp, .port = port, .tls = true};
      instance_.set(entry_);
      co_await sleep(1s);
      const RegistryListing listing = co_await registry_->list("order");
      EXPECT_EQ(listing.instances.at(0).status.health_reason,
                port == 80 ? "HTTP GET test:80/ready failed: status 503: unfit" : "TCP test:81 passed");
    }
    co_await open.stop(0s);
    co_await mutual.stop(0s);
  });
}

}  // namespace
}  // namespace skerry::discovery
