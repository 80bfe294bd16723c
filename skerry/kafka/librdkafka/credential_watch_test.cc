// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/librdkafka/credential_watch.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <filesystem>
#include <fstream>

#include "tests/support/fault_proxy.h"

#include "skerry/async/timeout.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/kafka/properties.h"
#include "skerry/kafka/testing/helpers.h"

namespace skerry::kafka::internal {
namespace {

TEST(CredentialWatch, the_version_follows_the_certificates_in_a_directory) {
  const disk::TemporaryDirectory directory;
  const ConnectionOptions connection{.properties = {{"ssl.ca.location", directory.path()}}};
  const auto version_after = [&](const char* name, const char* content) {
    std::ofstream(directory.path(name)) << content;
    return credentials_version(connection);
  };
  std::filesystem::create_symlink("ca.pem", directory.path("5ad8a5d6.0"));
  run([&]() -> Task<> {
    const auto first = co_await version_after("ca.pem", "first");
    const auto unrelated = co_await version_after("notes.txt", "text");
    const auto renewed = co_await version_after("ca.pem", "renewed");
    const auto added = co_await version_after("5ad8a5d6.1", "added");
    EXPECT_EQ(unrelated, first);
    EXPECT_NE(renewed, first);
    EXPECT_NE(added, renewed);
  });
}

// A watch that took the reconnection for one with "first" would reconnect again for "second". Going back to "first"
// shows that without waiting for nothing to happen: such a watch sees no change.
TEST(CredentialWatch, reconnects_once_when_the_password_changes_during_its_trial) {
  const testing::Cluster cluster(testing::Cluster::Kind::kMock);
  const std::string port = cluster.brokers().substr(cluster.brokers().rfind(':') + 1);
  conformance::FaultProxy proxy(static_cast<std::uint16_t>(std::stoi(port)));
  const disk::TemporaryDirectory directory;
  PropertySources sources{.file = directory.path("client.properties")};
  sources.environment = [](const auto&) { return std::optional<std::string>(); };
  const auto write_password = [&](const char* password) {
    std::ofstream(directory.path("next")) << "sasl.password=" << password;
    std::filesystem::rename(directory.path("next"), sources.file);
  };
  write_password("initial");
  const ConnectionOptions connection{.brokers = "127.0.0.1:" + std::to_string(proxy.port()),
                                     .properties = load_properties(sources).value()};
  const auto closed = std::make_shared<Event>();
  std::vector<std::string> reconnections;
  const auto renew = [&]() -> Task<> {  // tidy: allow(capture) outlives run()
    reconnections.push_back(load_properties(sources).value().at("sasl.password"));
    EXPECT_GT(proxy.accepted_connections(), reconnections.size()) << "the password has had no trial of its own";
    write_password("first");
    if (reconnections.size() == 2) closed->set();
    co_return;
  };
  run([&]() -> Task<> {
    const std::optional<std::size_t> version = co_await credentials_version(connection);
    proxy.stall();
    write_password("first");
    watch_credentials(connection, version, closed, renew);
    co_await eventually([&] { return proxy.accepted_connections() > 0; });
    write_password("second");
    proxy.resume();
    co_await with_timeout(std::chrono::seconds(100), closed->wait());
  });
  EXPECT_EQ(reconnections, (std::vector<std::string>{"second", "first"}));
}

}  // namespace
}  // namespace skerry::kafka::internal
