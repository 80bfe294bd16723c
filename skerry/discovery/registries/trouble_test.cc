// SPDX-License-Identifier: Apache-2.0
//
// How the clients of Kubernetes, Consul and DNS treat a server in trouble, in simulated time.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/discovery/directory.h"
#include "skerry/discovery/registry.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/http/server.h"
#include "skerry/sim/simulation.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::discovery {
namespace {

using namespace std::chrono_literals;

Task<> pass(std::chrono::seconds time) { co_await sleep(time); }

class RegistryInTrouble : public ::testing::Test {
 protected:
  /// Watches the service "order" in the registry at test:80 while `body` runs.
  void watch(const std::string& url, const std::function<Task<>()>& body = [] { return pass(20s); }) {
    const std::shared_ptr<Registry> registry = *open_registry(url);
    RegistryWatch watcher{.only_requested = true};
    watcher.requested.set({"order"});
    watcher.on_connection = [this](const Result<>& state) {
      if (!state) failures_.push_back(state.error());
    };
    const Result<> ended = simulation_.run([&]() -> Task<> {
      http::Server server([this](http::Request request) -> Task<http::Response> { co_return answer(request); },
                          {.tls = tls_});
      co_await server.listen(simulation_.test_host().address(80));
      co_await race(registry->watch(watcher), body());
    });
    EXPECT_TRUE(ended) << ended.error().to_string();
  }

  /// Answers lists well, and watches and blocking queries at once with `status_`.
  http::Response answer(const http::Request& request) {
    token_ = request.headers.get("x-consul-token").value_or("");
    if (request.target.starts_with("/v1/kv")) return http::json("[]");
    const bool is_consul = request.target.starts_with("/v1/");
    if (!request.target.contains("watch=") && !request.target.contains("index=")) {
      ++lists_;
      return http::json(is_consul ? "[]" : R"({"metadata":{"resourceVersion":"7"},"items":[]})");
    }
    ++watches_;
    http::Response response = http::json(is_consul ? "[]" : "", status_);
    if (status_ == 429) (void)response.headers.set("retry-after", "5");
    return response;
  }

  sim::Simulation simulation_;
  std::shared_ptr<net::TlsServer> tls_;
  int status_ = 200;
  int lists_ = 0;
  int watches_ = 0;
  std::string token_;
  std::vector<Error> failures_;
};

TEST_F(RegistryInTrouble, kubernetes_is_watched_again_after_retry_after_and_without_a_list) {
  status_ = 429;
  watch("kubernetes+http://test:80");
  EXPECT_EQ(lists_, 1);
  EXPECT_EQ(watches_, 4);
  ASSERT_EQ(failures_.size(), 4U);
  EXPECT_TRUE(failures_[0].is_server_fault());
}

TEST_F(RegistryInTrouble, kubernetes_is_listed_ever_more_slowly_while_no_watch_lasts) {
  status_ = 410;
  watch("kubernetes+http://test:80");
  EXPECT_GT(lists_, 3);
  EXPECT_LT(lists_, 16);
}

TEST_F(RegistryInTrouble, kubernetes_is_watched_ever_more_slowly_while_watches_end_at_once) {
  watch("kubernetes+http://test:80");
  EXPECT_EQ(lists_, 1);
  EXPECT_LT(watches_, 16);
}

TEST_F(RegistryInTrouble, consul_is_asked_again_after_retry_after) {
  status_ = 429;
  watch("consul://test:80");
  EXPECT_EQ(watches_, 4);
}

TEST_F(RegistryInTrouble, consul_is_asked_ever_more_slowly_while_it_refuses_blocking_queries) {
  status_ = 500;
  watch("consul://test:80");
  EXPECT_GT(watches_, 10);
  EXPECT_LT(watches_, 50);
}

TEST_F(RegistryInTrouble, consul_is_asked_ever_more_slowly_while_its_queries_do_not_block) {
  watch("consul://test:80");
  EXPECT_GT(watches_, 10);
  EXPECT_LT(watches_, 50);
}

TEST_F(RegistryInTrouble, dns_is_asked_ever_more_slowly_while_it_fails) {
  watch("dns://test:53/internal?port=80", [] { return pass(60s); });
  ASSERT_GT(failures_.size(), 3U);
  EXPECT_LT(failures_.size(), 12U);
  EXPECT_TRUE(failures_[0].is_server_fault());
}

TEST_F(RegistryInTrouble, the_trusted_authority_follows_its_file) {
  const skerry::testing::CertificateAuthority former("former");
  const skerry::testing::CertificateAuthority present("present");
  tls_ = *net::TlsServer::make({.certificates = {present.issue({.names = {"test"}})}});
  const disk::TemporaryDirectory folder;
  const std::string file = folder.path("ca.crt");
  std::ofstream(file) << former.certificate();
  watch("kubernetes://test:80?ca_file=" + file, [&]() -> Task<> {
    co_await sleep(1s);
    EXPECT_EQ(lists_, 0);
    std::ofstream(file + ".new") << present.certificate();
    std::filesystem::rename(file + ".new", file);
    co_await sleep(20s);
    EXPECT_EQ(lists_, 1);
  });
}

TEST_F(RegistryInTrouble, the_consul_token_follows_its_file) {
  const disk::TemporaryDirectory folder;
  const std::string file = folder.path("token");
  std::ofstream(file) << "first\n";
  watch("consul://test:80?token_file=" + file, [&]() -> Task<> {
    co_await sleep(3s);
    EXPECT_EQ(token_, "first");
    std::ofstream(file) << "second\n";
    co_await sleep(3s);
    EXPECT_EQ(token_, "second");
    std::filesystem::remove(file);
    token_.clear();
    co_await sleep(3s);
    EXPECT_EQ(token_, "second");
  });
}

TEST(ServiceLimit, max_services_sets_how_many_names_are_followed) {
  for (const std::string url : {"dns://test:53/internal?max_services=", "consul://test:80?max_services="}) {
    for (const char* invalid : {"0", "-1", "many", ""}) EXPECT_FALSE(open_registry(url + invalid)) << invalid;
    for (const auto& [limit, names] : {std::pair(2, 3), std::pair(1'001, 1'001)}) {
      sim::Simulation simulation;
      const Result<std::shared_ptr<Registry>> registry = open_registry(url + std::to_string(limit));
      ASSERT_TRUE(registry) << registry.error().to_string();
      std::string warned;
      Directory directory(*registry,
                          {.on_warning = [&](const std::string& text) { warned += text; }, .only_requested = true});
      for (int i = 0; i < names; ++i) directory.addresses(fmt::format("name-{}", i));
      EXPECT_TRUE(simulation.run([&] { return race(directory.run(), pass(11s)); }));
      EXPECT_EQ(warned, names == limit ? ""
                                       : "ignored: this process asks for more than 2 services, so the registry is not "
                                         "asked for the rest; raise max_services in the registry's URL");
    }
  }
}

}  // namespace
}  // namespace skerry::discovery
