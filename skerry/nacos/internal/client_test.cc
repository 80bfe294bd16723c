// SPDX-License-Identifier: Apache-2.0
//
// Sessions, the login and documents against the strict fake, in simulated time.
#include "skerry/nacos/internal/client.h"

#include <gtest/gtest.h>

#include <fstream>

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/nacos/internal/documents.h"
#include "skerry/nacos/testing/fake_server.h"
#include "skerry/sim/simulation.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry::nacos {
namespace {

using namespace std::chrono_literals;

class NacosClient : public ::testing::Test {
 protected:
  /// Follows the document while `body` runs.
  void follow(const std::string& url, const std::function<Task<>()>& body) {
    host_ = &simulation_.add_host("nacos", [this](sim::Host& host) -> Task<> {
      server_ = servers_.emplace_back(std::make_unique<FakeServer>(options_)).get();
      co_await server_->run(host.address(8848));
    });
    DocumentWatch watch;
    watch.names.set({name_});
    watch.on_documents = [this](const Documents& all) { seen_ = all.at(name_); };
    watch.on_connection = [this](const Result<>& state) { trouble_ = state ? "" : state.error().message(); };
    const Result<> ended = simulation_.run([&]() -> Task<> {
      client_ = co_await Client::make(url);
      co_await sleep(10ms);
      co_await race(follow_documents(*client_, watch), body());
    });
    EXPECT_TRUE(ended) << ended.error().to_string();
  }

  Task<> publish(std::string content, std::optional<std::string> md5 = {}, std::string ips = {}, std::string tag = {}) {
    const Publication publication{std::move(content), "yaml", std::move(md5), std::move(ips), std::move(tag)};
    co_await client_->with_session(Module::kConfig,
                                   [&](Session& one) { return publish_document(one, name_, publication); });
    co_await sleep(200ms);
  }

  std::string login_url(const std::string& password) {
    std::ofstream(folder_.path("password")) << password << "\r\n";
    return "nacos://nacos?username=nacos&password_file=" + folder_.path("password");
  }

  const DocumentName name_{"order.yaml", "DEFAULT_GROUP"};
  disk::TemporaryDirectory folder_;
  FakeOptions options_;
  std::vector<std::unique_ptr<FakeServer>> servers_;
  FakeServer* server_ = nullptr;
  std::shared_ptr<Client> client_;
  Document seen_;
  std::string trouble_;
  sim::Simulation simulation_;
  sim::Host* host_ = nullptr;
};

TEST_F(NacosClient, follows_a_document_on_the_server_that_answers_and_keeps_its_session) {
  follow("nacos://test:1,test:2,test:3,nacos", [&]() -> Task<> {
    co_await publish("a: 1");
    EXPECT_EQ(seen_.content, "a: 1");
    EXPECT_EQ(seen_.type, "yaml");
    co_await client_->with_session(Module::kConfig, [&](Session& one) { return remove_document(one, name_); });
    co_await sleep(40s);
    EXPECT_FALSE(seen_.exists());
    EXPECT_EQ(server_->count_of("ConnectionSetupRequest"), 3);
    EXPECT_EQ(simulation_.network().open_streams(*host_), 1U);
  });
}

TEST_F(NacosClient, a_conditional_publication_needs_the_current_sum) {
  follow("nacos://nacos", [&]() -> Task<> {
    co_await publish("first", "");
    const Result<> second = co_await publish("second", "").result();
    EXPECT_TRUE(!second && second.error().code() == Code::kAborted);
    co_await publish("third", seen_.md5);
    EXPECT_EQ(seen_.content, "third");
  });
}

TEST_F(NacosClient, a_publication_that_never_shows_fails) {
  options_.hides_publications = true;
  follow("nacos://nacos", [&]() -> Task<> {
    const Result<> lost = co_await publish("1").result();
    EXPECT_TRUE(!lost && lost.error().message().contains("does not show it"));
  });
}

TEST_F(NacosClient, gets_the_gray_release_for_its_address_or_tag) {
  follow("nacos://nacos?gray_tag=canary", [&]() -> Task<> {
    co_await publish("formal");
    co_await publish("by address", std::nullopt, simulation_.test_host().address(0).ip());
    EXPECT_EQ(seen_.content, "by address");
    co_await publish("for others", std::nullopt, "", "other");
    EXPECT_EQ(seen_.content, "formal");
    co_await publish("by tag", std::nullopt, "", "canary");
    EXPECT_EQ(seen_.content, "by tag");
    EXPECT_TRUE(seen_.is_gray);
  });
}

TEST_F(NacosClient, listens_again_after_a_freeze_a_reset_and_a_dropped_push) {
  follow("nacos://nacos", [&]() -> Task<> {
    co_await publish("1");
    host_->pause();
    co_await sleep(20s);
    EXPECT_EQ(trouble_, "Nacos at nacos:8848: gRPC port 9848: no answer within 3000 ms");
    host_->resume();
    co_await sleep(20s);
    const int sessions = server_->count_of("ConnectionSetupRequest");
    server_->administer("ConnectResetRequest", "{}");
    co_await sleep(300ms);
    EXPECT_EQ(server_->count_of("ConnectionSetupRequest"), sessions + 1);
    co_await publish("2");
    EXPECT_EQ(seen_.content + trouble_, "2");
    server_->options().drops_pushes = true;
    co_await publish("3");
    co_await sleep(61s);
    EXPECT_EQ(seen_.content, "3");
  });
}

TEST_F(NacosClient, renews_its_token_before_it_expires_also_on_the_older_login_path) {
  options_ = {.password = "p&ss=+ é", .token_ttl = 100s, .login_path = "/nacos/v1/auth/users/login"};
  follow(login_url(options_.password), [&]() -> Task<> {
    co_await sleep(130s);
    EXPECT_EQ(server_->count_of("login"), 3);
    EXPECT_EQ(server_->count_of("invalid token"), 0);
  });
}

TEST_F(NacosClient, reports_a_refused_login_and_reads_the_password_again) {
  options_.password = "old";
  follow(login_url("old"), [&]() -> Task<> {
    co_await publish("1");
    server_->administer("SetPassword", R"({"password":"new"})");
    co_await sleep(90s);
    EXPECT_TRUE(trouble_.contains("cannot log in as nacos: status 403")) << trouble_;
    EXPECT_LT(server_->count_of("login"), 10);
    login_url("new");
    co_await sleep(10s);
    co_await publish("2");
    EXPECT_EQ(seen_.content + trouble_, "2");
  });
}

TEST_F(NacosClient, works_without_its_refused_login_until_the_server_asks_for_one) {
  follow(login_url("leftover"), [&]() -> Task<> {
    co_await client_->with_session(Module::kNaming, [](Session&) -> Task<> { co_return; });
    co_await publish("1");
    const int logins = server_->count_of("login");
    co_await sleep(130s);
    EXPECT_EQ(seen_.content + trouble_, "1");
    EXPECT_EQ(server_->count_of("login"), logins);
    server_->administer("SetPassword", R"({"password":"new"})");
    co_await sleep(90s);
    EXPECT_TRUE(trouble_.contains("cannot log in as nacos: status 403")) << trouble_;
    login_url("new");
    co_await sleep(10s);
    co_await publish("2");
    EXPECT_EQ(seen_.content + trouble_, "2");
  });
}

TEST_F(NacosClient, passes_over_a_server_that_alone_refuses_the_login) {
  options_.password = "right";
  FakeServer* broken = servers_.emplace_back(std::make_unique<FakeServer>(FakeOptions{.password = "other"})).get();
  simulation_.add_host("broken", [broken](sim::Host& host) { return broken->run(host.address(8848)); });
  const std::string url = login_url("right").insert(8, "broken,test:1,");
  follow(url, [&]() -> Task<> {
    for (int round = 0; round < 20; ++round) {
      if (round == 10) login_url("wrong");
      const auto fresh = co_await Client::make(url);
      const Result<> done =
          co_await fresh->with_session(Module::kConfig, [](Session&) -> Task<> { co_return; }).result();
      EXPECT_TRUE(round < 10 ? done.has_value() : !done && done.error().code() == Code::kPermissionDenied) << round;
    }
  });
}

TEST_F(NacosClient, verifies_the_name_of_the_server_over_tls) {
  const skerry::testing::CertificateAuthority authority("test");
  options_ = {.password = "p", .tls = *net::TlsServer::make({.certificates = {authority.issue({.names = {"nacos"}})}})};
  std::ofstream(folder_.path("ca")) << authority.certificate();
  follow(login_url("p").insert(5, "+https") + "&ca_file=" + folder_.path("ca"), [&]() -> Task<> {
    co_await publish("1");
    EXPECT_EQ(seen_.content, "1");
    const auto other =
        co_await Client::make("nacos+https://" + host_->address(0).ip() + "?ca_file=" + folder_.path("ca"));
    const Result<> refused =
        co_await other->with_session(Module::kConfig, [](Session&) -> Task<> { co_return; }).result();
    EXPECT_TRUE(!refused && refused.error().message().contains("certificate"));
  });
}

TEST(NacosUrl, a_mistake_is_named) {
  for (const std::string name : {"grpc_offset", "timeout", "group", "cluster", "called_clusters", "namespace",
                                 "gray_labels", "http_tls", "ca_file", "password_file", "password"}) {
    const auto made = Client::make("nacos://h?" + name + "=no%20such");
    EXPECT_TRUE(!made && made.error().message().contains(name)) << name;
  }
  for (const char* url : {"nacos://", "nacos://h/dev", "nacos://h:65000", "nacos://u:p@h"}) {
    EXPECT_FALSE(Client::make(url)) << url;
  }
}

TEST(NacosEnvelope, a_server_that_is_starting_does_not_look_like_a_missing_document) {
  const boost::json::object body{{"resultCode", 500}, {"errorCode", 300}};
  EXPECT_EQ(outcome_of({"ErrorResponse", body}).error().code(), Code::kUnavailable);
  EXPECT_EQ(outcome_of({"ConfigQueryResponse", body}).error().code(), Code::kNotFound);
}

}  // namespace
}  // namespace skerry::nacos
