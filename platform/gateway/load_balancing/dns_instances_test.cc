// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/load_balancing/dns_instances.h"

#include <gtest/gtest.h>

#include "platform/gateway/load_balancing/upstream.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/net/listener.h"
#include "skerry/sim/simulation.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::gateway {
namespace {

using namespace std::chrono_literals;

class DnsWarnings final : public telemetry::LogSink {
 public:
  explicit DnsWarnings(int* count) : count_(count) {}
  void write(std::string_view line) override {
    *count_ += line.contains("too many addresses") && line.contains("max_dns_addresses") ? 1 : 0;
  }

 private:
  int* const count_;
};

/// Gives DNS each of the answers in turn, and returns the instances after each. An empty answer is a failure.
std::vector<std::string> instances_after(const std::string& host, const std::vector<std::vector<std::string>>& answers,
                                         telemetry::Telemetry* telemetry = &telemetry::Telemetry::none(),
                                         const UpstreamSettings& settings = {}) {
  UpstreamOptions options{
      .scheme = "https", .resolver = std::make_shared<http::AuthorityResolver>(), .connect_timeout = 1s};
  options.settings = settings;
  std::vector<std::string> answer;
  const LookUpHost look_up([&](net::HostPort name) -> Task<std::vector<net::Address>> {
    if (answer.empty()) co_return Error::unavailable("no answer");
    std::vector<net::Address> found;
    for (const std::string& ip : answer) found.push_back(*net::Address::from_ip(ip, name.port));
    co_return found;
  });
  std::vector<std::string> seen;
  sim::Simulation simulation;
  (void)simulation.run([&] {
    return with_scope([&](Scope& scope) -> Task<> {
      const telemetry::AttachTelemetry attached(*telemetry);
      const net::ListenAddress bound = co_await net::bind_listen_address(*net::Address::from_ip("127.0.0.1", 443));
      const std::unique_ptr<net::Listener> listener = co_await net::Listener::open(bound);
      const Live<http::Endpoints> endpoints = co_await options.resolver->resolve(host);
      scope.go(follow_dns, options, endpoints, look_up);
      for (const std::vector<std::string>& next : answers) {
        answer = next;
        co_await sleep(31s);
        std::string& text = seen.emplace_back();
        for (const http::Endpoint& endpoint : *endpoints.get()) text += endpoint.address.to_string() + " ";
      }
      scope.cancel();
    });
  });
  return seen;
}

TEST(DnsInstances, follow_the_name_and_outlast_failed_lookups) {
  EXPECT_EQ(instances_after("app.test", {{"127.0.0.1"}, {"127.0.0.2"}, {"127.0.0.3", "127.0.0.2"}, {}, {"127.0.0.3"}}),
            (std::vector<std::string>{"app.test:0 ", "127.0.0.2:443 ", "127.0.0.2:443 127.0.0.3:443 ",
                                      "127.0.0.2:443 127.0.0.3:443 ", "127.0.0.3:443 "}));
}

TEST(DnsInstances, are_of_one_kind_of_address_that_is_reachable) {
  EXPECT_EQ(instances_after("app.test", {{"2001:db8::1", "127.0.0.1", "2001:db8::2", "127.0.0.2"}}),
            std::vector<std::string>{"127.0.0.1:443 127.0.0.2:443 "});
}

TEST(DnsInstances, are_at_most_max_dns_addresses_with_one_warning) {
  std::vector<std::string> many(300);
  for (std::size_t i = 0; i < many.size(); ++i) many[i] = fmt::format("127.0.{}.{}", i / 200, i % 200 + 1);
  int warnings = 0;
  telemetry::Telemetry telemetry({.log = {.sink = std::make_unique<DnsWarnings>(&warnings)}});
  EXPECT_EQ(std::ranges::count(instances_after("app.test", {many}, &telemetry).front(), ' '), 256);
  EXPECT_EQ(warnings, 1);
  UpstreamSettings raised;
  raised.max_dns_addresses = 300;
  EXPECT_EQ(std::ranges::count(instances_after("app.test", {many}, &telemetry, raised).front(), ' '), 300);
  EXPECT_EQ(warnings, 1);
}

TEST(DnsInstances, do_not_replace_an_address_or_localhost) {
  for (const std::string host : {"127.0.0.9:80", "localhost:80"}) {
    EXPECT_EQ(instances_after(host, {{"127.0.0.1", "127.0.0.2"}}), std::vector{host + " "});
  }
}

}  // namespace
}  // namespace skerry::platform::gateway
