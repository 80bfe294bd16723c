// SPDX-License-Identifier: Apache-2.0
//
// A directory on a Eureka with prepared answers, in simulated time. tests/conformance has the real server.
#include <gtest/gtest.h>

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/discovery/directory.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/discovery/registries/eureka_format.h"
#include "skerry/http/server.h"
#include "skerry/sim/simulation.h"

namespace skerry::discovery {
namespace {

using namespace std::chrono_literals;

std::string in_eureka(const std::string& id, const std::string& status = "UP", const std::string& more = "",
                      int port = 80) {
  return fmt::format(R"({{{}"instanceId":"{}","app":"ORDER","hostName":"test","status":"{}","port":{{"$":"{}"}}}})",
                     more, id, status, port);
}

std::string applications(const std::string& instances, const std::string& checksum = "") {
  return fmt::format(R"({{"applications":{{"apps__hashcode":"{}","application":{{"instance":[{}]}}}}}})", checksum,
                     instances);
}

class OnEureka : public ::testing::Test {
 protected:
  /// The first server of the URL is down.
  Result<> run(const std::function<Task<>()>& body) {
    RegistryOptions options;
    options.environment = [](const std::string& name) { return name == "EUREKA_USERNAME" ? "u" : "p"; };
    registry_ = *open_registry("eureka://test:1,test:80", options);
    const auto note = [this](const Result<>& state) { trouble_ = state ? "" : state.error().message(); };
    directory_.emplace(registry_, DirectoryOptions{.on_connection = note,
                                                   .on_warning = [this](const std::string& text) { warned_ += text; },
                                                   .keep_lost = kKeepLost,
                                                   .only_requested = true});
    called();
    return simulation_.run([&]() -> Task<> {
      http::Server server([this](http::Request request) -> Task<http::Response> {
        ++requests_[request.method + " " + std::string(request.path())];
        if (request.headers.get("authorization") != login_) co_return http::text("", refusal_);
        if (request.method != "GET") co_return http::text("");
        if (request.target == "/eureka/apps/delta") co_return http::json(delta_, delta_.empty() ? 403 : 200);
        co_return http::json(all_, request.target == "/eureka/apps" ? 200 : 404);
      });
      co_await server.listen(simulation_.test_host().address(80));
      co_await race(directory_->run(), body());
    });
  }

  std::string called() {
    std::string ids;
    const auto addresses = directory_->addresses("order").get();
    for (const http::Endpoint& one : *addresses) ids += Endpoint::of(one)->instance().id;
    return ids;
  }

  Task<> expect_after(std::chrono::seconds time, std::string ids) {
    co_await sleep(time);
    EXPECT_EQ(called(), ids);
  }

  const std::string deleted_ = R"("actionType":"DELETED",)";
  std::string all_ = applications(in_eureka("a"));
  std::string delta_, trouble_, login_ = "Basic dTpw";
  std::string warned_;
  int refusal_ = 401;
  std::map<std::string, int> requests_;
  std::shared_ptr<Registry> registry_;
  std::optional<Directory> directory_;
  sim::Simulation simulation_;
};

TEST(EurekaFormat, an_ipv6_host_is_registered_in_brackets) {
  const std::string sent = *eureka_registration({.id = "a", .service = "order", .address = "[::1]:80"}, 30s, 1);
  EXPECT_TRUE(sent.contains(R"("hostName":"[::1]")"));
  EXPECT_EQ(parse_eureka_entry(sent)->instance.address, "[::1]:80");
}

TEST_F(OnEureka, deltas_suffice_until_the_checksum_differs_or_minutes_have_passed) {
  EXPECT_TRUE(run([&]() -> Task<> {
    delta_ = applications(in_eureka("b") + "," + in_eureka("c", "STARTING"), "STARTING_1_UP_2_");
    co_await expect_after(30s, "ab");
    EXPECT_EQ(requests_["GET /eureka/apps"], 1);
    delta_ = applications("", "UP_1_");
    co_await expect_after(6s, "a");
    all_ = applications(in_eureka("d") + "," + in_eureka("e"));
    co_await expect_after(60s, "a");
    co_await expect_after(250s, "de");
  }));
}

TEST_F(OnEureka, an_evicted_instance_that_answers_keeps_its_calls_unlike_one_that_has_left) {
  all_ = applications(in_eureka("a") + "," + in_eureka("b"));
  delta_ = applications(in_eureka("a", "UP", deleted_) + "," + in_eureka("b", "DOWN", deleted_));
  EXPECT_TRUE(run([&] { return expect_after(30s, "a"); }));
}

TEST_F(OnEureka, dead_and_overridden_instances_get_no_calls_and_an_activator_is_not_probed) {
  all_ = applications(in_eureka("a") + "," + in_eureka("b", "UP", "", 81) + "," + in_eureka("c", "OUT_OF_SERVICE") +
                      "," + in_eureka("d", "UP", R"("metadata":{"activator":""},)", 82));
  EXPECT_TRUE(run([&] { return expect_after(1s, "ad"); }));
}

TEST_F(OnEureka, a_later_refusal_or_a_strange_answer_is_reported_and_changes_nothing) {
  EXPECT_TRUE(run([&]() -> Task<> {
    co_await expect_after(1s, "a");
    const std::string valid = std::exchange(login_, "other");
    co_await expect_after(60s, "a");
    EXPECT_TRUE(trouble_.contains("check EUREKA_USERNAME")) << trouble_;
    login_ = valid;
    all_ = "{}";
    co_await expect_after(20s, "a");
    EXPECT_TRUE(trouble_.contains("unexpected answer")) << trouble_;
    all_ = applications(in_eureka("a") + "," + in_eureka("b"));
    co_await expect_after(20s, "ab");
    EXPECT_EQ(trouble_, "");
  }));
}

TEST_F(OnEureka, a_refusal_ends_a_registration_only_before_its_first_success) {
  const Live<Instance> instance({.id = "x", .service = "web", .address = "test:80"});
  std::string states;
  const RegistrarOptions options{.on_state = [&](const Result<>& state) { states += state ? "+" : "-"; }};
  (void)run([&] {
    return with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return registry_->keep_registered(instance, options); });
      co_await sleep(70s);
      EXPECT_EQ(requests_["PUT /eureka/apps/WEB/web%3Ax"], 2);
      const std::string valid = std::exchange(login_, "other");
      const Result<> refused = co_await registry_->keep_registered(instance, RegistrarOptions()).result();
      EXPECT_EQ(refused.error().code(), Code::kPermissionDenied);
      co_await sleep(60s);
      login_ = valid;
      co_await sleep(11s);
      scope.cancel();
    });
  });
  EXPECT_EQ(states, "+-+");
}

TEST_F(OnEureka, no_answer_ends_a_registered_process_or_the_watch_that_it_starts_late) {
  const Live<Instance> instance({.id = "x", .service = "web", .address = "test:80"});
  const std::function<Task<>()> refuse([&]() -> Task<> {
    co_await sleep(1s);
    const std::string valid = std::exchange(login_, "other");
    for (refusal_ = 400; refusal_ <= 404; ++refusal_) {
      co_await race(registry_->watch(RegistryWatch()), expect_after(40s, "a"));
    }
    login_ = valid;
  });
  EXPECT_TRUE(run([&] { return race(registry_->keep_registered(instance, RegistrarOptions()), refuse()); }));
}

TEST_F(OnEureka, a_server_that_alone_refuses_the_login_is_passed_over) {
  EXPECT_TRUE(run([&]() -> Task<> {
    http::Server first([](http::Request) -> Task<http::Response> { co_return http::text("", 401); });
    co_await first.listen(simulation_.test_host().address(1));
    co_await sleep(320s);
    all_ = applications(in_eureka("a") + "," + in_eureka("b"));
    co_await expect_after(6s, "ab");
    co_await first.stop(0s);
  }));
}

TEST_F(OnEureka, a_drained_instance_gets_no_calls_when_the_server_comes_back_empty) {
  all_ = applications(in_eureka("a") + "," + in_eureka("b", "OUT_OF_SERVICE"));
  EXPECT_TRUE(run([&]() -> Task<> {
    co_await expect_after(1s, "a");
    all_ = applications("");
    co_await expect_after(10s, "a");
  }));
}

TEST_F(OnEureka, a_drain_or_its_end_during_a_registration_takes_effect) {
  const Instance instance{.id = "x", .service = "web", .address = "test:80"};
  const std::shared_ptr<Registry> registry = *open_registry("eureka://test:2");
  std::map<std::string, std::string> entries;
  std::string overrides;
  std::function<Task<>()> meanwhile;
  const auto answer = [&](http::Request request) -> Task<http::Response> {  // tidy: allow(capture) outlives run()
    const std::string path(request.path());
    if (request.method == "GET") {
      if (!entries.contains(path)) co_return http::text("", 404);
      co_return http::json(entries.at(path));
    }
    if (request.method == "POST") {
      const std::string body = co_await request.body.read_all(100'000);
      if (path == "/eureka/apps/WEB") co_await meanwhile();
      entries["/eureka" + parse_eureka_entry(body).value().path] = body;
    } else if (path == "/eureka/apps/WEB/web%3Ax/status") {
      overrides += request.target.substr(path.size());
    } else if (request.method == "DELETE") {
      entries.erase(path);
    }
    co_return http::text("");
  };
  EXPECT_TRUE(run([&]() -> Task<> {
    http::Server server(answer);
    co_await server.listen(simulation_.test_host().address(2));
    meanwhile = [&] { return registry->drain(name_of(instance), "repair"); };
    co_await registry->add(instance);
    EXPECT_EQ(std::exchange(overrides, ""), "?value=OUT_OF_SERVICE");
    meanwhile = [&] { return registry->undrain(name_of(instance)); };
    co_await registry->add(instance);
    EXPECT_EQ(overrides, "?value=UP");
    co_await server.stop(0s);
  }));
}

TEST_F(OnEureka, a_large_listing_is_read) {
  all_ = applications(in_eureka("a", "UP", std::string(100'000, ' ')));
  EXPECT_TRUE(run([&] { return expect_after(3s, "a"); }));
}

TEST_F(OnEureka, a_name_in_the_wrong_case_is_explained) {
  EXPECT_TRUE(run([&] {
    directory_->addresses("ORDER");
    return expect_after(1s, "a");
  }));
  EXPECT_EQ(warned_, "ignored: the name ORDER; call that service order");
}

TEST_F(OnEureka, a_service_that_shares_an_address_is_listed_when_it_is_asked_for) {
  all_ = applications(in_eureka("a") + "," + in_eureka("b", "UP", R"("metadata":{"skerry_service":"web"},)"));
  EXPECT_TRUE(run([&]() -> Task<> {
    co_await expect_after(1s, "a");
    co_await with_timeout(1s, directory_->listed("web"));
  }));
}

TEST(EurekaFormat, an_instance_keeps_its_fields_and_no_key_breaks_the_xml_of_other_clients) {
  const Instance instance{.id = "a",
                          .service = "Order",
                          .namespace_ = "dev",
                          .address = "[::1]:80",
                          .version = "2",
                          .metadata = {{"k8s.io/name", "x"}, {"weight", "heavy"}, {"secure", "true"}},
                          .weight = 3,
                          .zone = "z",
                          .tags = {"x,y"},
                          .check = HealthCheck(),
                          .status = {.persistent = true}};
  const std::string body = eureka_registration(instance, 30s, 1).value();
  EXPECT_FALSE(body.contains(R"("k8s.io/name":)"));
  EXPECT_TRUE(parse_eureka_entry(body).value().instance == instance);
}

TEST(EurekaUrl, a_mistake_is_named) {
  for (const std::string name : {"check", "renew_interval", "refresh_interval", "ca_file", "password"}) {
    const auto opened = open_registry("eureka://h?" + name + "=30");
    EXPECT_TRUE(!opened && opened.error().message().contains(name)) << name;
  }
  EXPECT_FALSE(open_registry("eureka://a:1/eureka,b:1/eureka"));
}

}  // namespace
}  // namespace skerry::discovery
