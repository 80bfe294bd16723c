// SPDX-License-Identifier: Apache-2.0
//
// A Directory with addresses that change hands and with callers that ask for unknown names, in simulated time.
#include <gtest/gtest.h>

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/discovery/directory.h"
#include "skerry/discovery/directory/cache_file.h"
#include "skerry/discovery/internal/probes.h"
#include "skerry/discovery/internal/service_resolver.h"
#include "skerry/discovery/registries/each_service.h"
#include "skerry/discovery/registries/read_only_registry.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/http/client.h"
#include "skerry/http/server.h"
#include "skerry/sim/simulation.h"

namespace skerry::discovery {
namespace {

using namespace std::chrono_literals;

/// Has to be asked for each service, like DNS and Consul.
class PolledRegistry final : public ReadOnlyRegistry {
 public:
  PolledRegistry() : ReadOnlyRegistry({}, "") {}

  std::map<std::string, std::vector<etcd::KeyValue>> entries;
  bool is_down = false;
  int queries = 0;

 private:
  Task<> watch_instances(RegistryWatch watcher) override {
    co_await watch_each_service(watcher.requested, false, watcher, [this](std::string service, RegistryWatch one) {
      return poll(std::move(service), std::move(one));
    });
  }
  Task<> poll(std::string service, RegistryWatch watcher) {
    for (std::optional<std::vector<etcd::KeyValue>> last;; co_await sleep(1s)) {
      ++queries;
      co_await sleep(1ms);
      if (is_down || std::exchange(last, entries[service]) == entries[service]) continue;
      watcher.on_update({.entries = {.key_values = entries[service]}, .prefixes = {service_prefix(service)}});
    }
  }
};

class DirectoryFaults : public ::testing::Test {
 protected:
  /// Registers an instance at the address of the one server.
  void add(const std::string& service) {
    const Instance instance{.id = "a",
                            .service = service,
                            .address = "test:80",
                            .admin_address = "test:81",
                            .started_at = "the start of " + service};
    registry_->entries[service] = {{.key = instance_key(instance), .value = to_json(instance), .lease = 1}};
  }

  void run(const std::function<Task<>()>& body) {
    directory_ = std::make_shared<Directory>(std::shared_ptr<Registry>(registry_), options_);
    directory_->addresses("order");
    const Result<> ended = simulation_.run([&]() -> Task<> {
      http::Server server([this](http::Request request) -> Task<http::Response> {
        if (nameless_status_ != 0) co_return http::Response(nameless_status_, "ok");
        http::Response response = http::text("");
        co_await response.headers.set(kServiceHeader, owner_.empty() ? request.authority : owner_);
        co_return std::move(response);
      });
      co_await server.listen(simulation_.test_host().address(80));
      co_await race(directory_->run(), body());
    });
    EXPECT_TRUE(ended) << ended.error().to_string();
  }

  Task<bool> has_address_later(std::string service) {
    const Live<http::Endpoints> addresses = directory_->addresses(service);
    co_await sleep(4s);
    co_return !addresses.get()->empty();
  }

  sim::Simulation simulation_;
  std::shared_ptr<PolledRegistry> registry_ = std::make_shared<PolledRegistry>();
  std::vector<std::string> warnings_;
  DirectoryOptions options_{.on_warning = [this](const std::string& warning) { warnings_.push_back(warning); },
                            .keep_lost = kKeepLost,
                            .only_requested = true};
  std::shared_ptr<Directory> directory_;
  /// The service that answers. Empty: a proxy that leads to each.
  std::string owner_;
  /// If not zero, the server answers with this status and no name.
  int nameless_status_ = 0;
};

TEST_F(DirectoryFaults, a_lost_instance_gets_no_calls_once_a_program_without_health_answers) {
  add("order");
  run([&]() -> Task<> {
    EXPECT_TRUE(co_await has_address_later("order"));
    registry_->entries.clear();
    nameless_status_ = 503;
    EXPECT_TRUE(co_await has_address_later("order"));
    nameless_status_ = 404;
    EXPECT_FALSE(co_await has_address_later("order"));
  });
}

TEST_F(DirectoryFaults, a_lost_instance_gets_no_calls_once_a_program_that_says_no_name_answers) {
  add("order");
  nameless_status_ = 200;
  run([&]() -> Task<> {
    EXPECT_TRUE(co_await has_address_later("order"));
    registry_->entries.clear();
    EXPECT_FALSE(co_await has_address_later("order"));
  });
}

TEST_F(DirectoryFaults, a_lost_instance_gets_calls_only_until_another_service_answers_for_it) {
  add("order");
  owner_ = "order";
  run([&]() -> Task<> {
    EXPECT_TRUE(co_await has_address_later("order"));
    registry_->entries.clear();
    EXPECT_TRUE(co_await has_address_later("order"));
    owner_ = "user";
    EXPECT_FALSE(co_await has_address_later("order"));
  });
}

TEST_F(DirectoryFaults, of_two_services_at_one_address_only_the_one_that_answers_gets_calls) {
  add("order");
  add("user");
  owner_ = "user";
  run([&]() -> Task<> {
    EXPECT_TRUE(co_await has_address_later("order"));
    EXPECT_TRUE(co_await has_address_later("user"));
    EXPECT_FALSE(co_await has_address_later("order"));
  });
  EXPECT_EQ(warnings_.size(), 1U);
}

TEST_F(DirectoryFaults, services_may_share_the_address_of_a_proxy) {
  add("order");
  add("user");
  run([&]() -> Task<> {
    for (const char* service : {"order", "user", "order"}) EXPECT_TRUE(co_await has_address_later(service));
  });
}

TEST_F(DirectoryFaults, an_address_from_the_cache_file_is_dropped_if_another_service_has_it) {
  const disk::TemporaryDirectory folder;
  options_.cache_file = folder.path("cache");
  add("order");
  ASSERT_TRUE(write_cache_file(options_.cache_file, "", registry_->entries["order"]));
  registry_->is_down = true;
  owner_ = "user";
  run([&]() -> Task<> {
    EXPECT_FALSE(co_await has_address_later("order"));
    EXPECT_EQ(warnings_.size(), 1U);
  });
}

TEST_F(DirectoryFaults, unknown_names_are_forgotten_and_block_no_service) {
  add("healthy");
  run([&]() -> Task<> {
    http::Client client({.resolver = std::make_shared<ServiceResolver>(directory_)});
    const Live<http::Endpoints> kept = directory_->addresses("kept");
    for (int i = 0; i < 1'010; ++i) EXPECT_FALSE(co_await client.get(fmt::format("http://name-{}/", i)).result());
    EXPECT_TRUE(co_await client.get("http://healthy/").result());
    registry_->queries = 0;
    co_await sleep(10s);
    EXPECT_LE(registry_->queries, 10 * 40);
    co_await sleep(70s);
    registry_->queries = 0;
    co_await sleep(10s);
    EXPECT_LE(registry_->queries, 10 * 3);

    add("name-1009");
    add("kept");
    EXPECT_TRUE(co_await client.get("http://name-1009/").result());
    co_await sleep(2s);
    EXPECT_FALSE(kept.get()->empty());
  });
}

TEST_F(DirectoryFaults, only_the_first_calls_wait_for_a_registry_that_is_down) {
  registry_->is_down = true;
  run([&]() -> Task<> {
    http::Client client({.resolver = std::make_shared<ServiceResolver>(directory_)});
    const auto began = steady_now();
    for (int i = 0; i < 3; ++i) EXPECT_FALSE(co_await client.get("http://order/").result());
    EXPECT_EQ(std::chrono::round<std::chrono::seconds>(steady_now() - began), 5s);
  });
}

TEST_F(DirectoryFaults, the_first_call_finds_an_instance_whose_news_is_on_its_way) {
  run([&]() -> Task<> {
    const auto resolver = std::make_shared<ServiceResolver>(directory_);
    http::Client client({.resolver = resolver});
    resolver->prepare("order");
    co_await sleep(2500ms);
    add("order");
    EXPECT_TRUE(directory_->addresses("order").get()->empty());
    EXPECT_TRUE(co_await client.get("http://order/").result());
  });
}

TEST_F(DirectoryFaults, a_missing_service_is_unavailable_and_awaited_for_one_second_in_all) {
  run([&]() -> Task<> {
    const auto resolver = std::make_shared<ServiceResolver>(directory_);
    resolver->prepare("order");
    const auto began = steady_now();
    for (const auto limit : {100ms, 9000ms, 9000ms}) {
      http::Client client({.resolver = resolver});
      const auto answer = co_await with_timeout(limit, client.get("http://order/")).result();
      EXPECT_EQ(answer.error().code(), Code::kUnavailable);
    }
    EXPECT_EQ(std::chrono::round<std::chrono::seconds>(steady_now() - began), 1s);
  });
}

TEST_F(DirectoryFaults, reaching_the_limit_of_services_is_reported_once) {
  run([&]() -> Task<> {
    for (int i = 0; i <= 1'000; ++i) directory_->addresses(fmt::format("name-{}", i));
    co_await sleep(21s);
  });
  ASSERT_EQ(warnings_.size(), 1U);
  EXPECT_TRUE(warnings_[0].contains("more than 1000 services")) << warnings_[0];
}

}  // namespace
}  // namespace skerry::discovery
