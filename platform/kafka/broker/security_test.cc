// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include "platform/kafka/broker/connection.h"
#include "platform/kafka/testing/scram_client.h"
#include "platform/kafka/testing/server_fixture.h"

namespace skerry::platform::kafka {
namespace {

using namespace protocol;
using sasl::Scram;
using Upsertion = AlterUserScramCredentialsRequest::Upsertion;

ServerOptions secured_options(const std::string& directory) {
  ServerOptions options = options_in(directory);
  options.sasl = {.required = true, .passwords = {{"root", "secret"}, {"order", "pw"}}, .super_users = {"root"}};
  return options;
}

// Fails with the broker's message if the login is refused, after checking that the broker has closed the connection.
Task<std::unique_ptr<TestClient>> logged_in(Server& server, std::string user, std::string password,
                                            Scram mechanism = Scram::kSha512) {
  auto client = co_await TestClient::connect(server.address());
  SaslHandshakeRequest handshake{std::string(name_of(mechanism))};
  co_await client->call<SaslHandshakeResponse>(std::move(handshake), 1);
  const std::string first = "n=" + user + ",r=nonce";
  SaslAuthenticateRequest request{{"n,," + first}};
  auto response = co_await client->call<SaslAuthenticateResponse>(request, 2);
  request.message.value = sasl::client_final(mechanism, password, first, response.message.value);
  response = co_await client->call<SaslAuthenticateResponse>(request, 0);
  if (response.error_code == ErrorCode::kNone) co_return std::move(client);
  EXPECT_EQ(response.error_code, ErrorCode::kSaslAuthenticationFailed);
  co_await client->receive_end();
  co_return Error::unauthenticated("{}", response.error_message.value_or(""));
}

Upsertion upsertion(std::string user, std::string_view password, std::int32_t iterations = 4096) {
  return {
      std::move(user), 2, iterations, {"salt"}, {sasl::salt_password(Scram::kSha512, password, "salt", iterations)}};
}

Task<ErrorCode> alter_user(TestClient& client, AlterUserScramCredentialsRequest request) {
  const auto response = co_await client.call<AlterUserScramCredentialsResponse>(std::move(request), 0);
  co_return response.users.at(0).error_code;
}

Task<ErrorCode> upsert(TestClient& client, Upsertion change) {
  return alter_user(client, {.upsertions = {std::move(change)}});
}

TEST(KafkaSecurity, serves_a_connection_only_after_its_login) {
  const disk::TemporaryDirectory directory;
  run_server(secured_options(directory.path()), [](Server& server) -> Task<> {
    auto stranger = co_await TestClient::connect(server.address());
    EXPECT_FALSE((co_await stranger->call<ApiVersionsResponse>(ApiVersionsRequest(), 0)).ranges.empty());
    co_await stranger->send(MetadataRequest(), 9);
    co_await stranger->receive_end();

    const std::vector<NewRecord> large = {{.key = "k", .value = std::string(2 * kMaxLoginFrameBytes, 'v')}};
    for (const Scram mechanism : sasl::kScrams) {
      EXPECT_FALSE(co_await logged_in(server, "order", "secret", mechanism).result());
      auto client = co_await logged_in(server, "order", "pw", mechanism);
      EXPECT_EQ((co_await produce(*client, "t", large)).error_code, ErrorCode::kNone);
    }
  });
}

TEST(KafkaSecurity, closes_a_connection_that_breaks_the_order_of_the_login) {
  const disk::TemporaryDirectory directory;
  run_server(secured_options(directory.path()), [](Server& server) -> Task<> {
    const SaslHandshakeRequest plain{"PLAIN"};
    auto client = co_await TestClient::connect(server.address());
    const auto offered = co_await client->call<SaslHandshakeResponse>(plain, 1);
    EXPECT_EQ(offered.error_code, ErrorCode::kUnsupportedSaslMechanism);
    EXPECT_EQ(offered.mechanisms.size(), 2u);
    co_await client->receive_end();

    client = co_await logged_in(server, "order", "pw");
    EXPECT_EQ((co_await client->call<SaslHandshakeResponse>(plain, 1)).error_code, ErrorCode::kIllegalSaslState);
    co_await client->receive_end();

    client = co_await TestClient::connect(server.address());
    std::string length;
    Writer(length).integer(kMaxLoginFrameBytes + 1);
    co_await client->send_bytes(length);
    co_await client->receive_end();
  });
}

TEST(KafkaSecurity, accepts_bare_messages_after_version_0_of_the_handshake) {
  const disk::TemporaryDirectory directory;
  run_server(secured_options(directory.path()), [](Server& server) -> Task<> {
    auto client = co_await TestClient::connect(server.address());
    const SaslHandshakeRequest handshake{"SCRAM-SHA-256"};
    co_await client->call<SaslHandshakeResponse>(handshake, 0);
    const std::string challenge = co_await client->call_bare("n,,n=order,r=nonce");
    const std::string last = sasl::client_final(Scram::kSha256, "pw", "n=order,r=nonce", challenge);
    EXPECT_TRUE((co_await client->call_bare(last)).starts_with("v="));
    EXPECT_EQ((co_await create_topic(*client, "t", 1)).error_code, ErrorCode::kNone);
  });
}

TEST(KafkaSecurity, stored_users_survive_new_segments_and_a_restart) {
  const disk::TemporaryDirectory directory;
  ServerOptions options = options_in(directory.path());
  options.log.segment_bytes = 1000;
  run_with_client(options, [](TestClient& client) -> Task<> {
    EXPECT_EQ(co_await upsert(client, upsertion("early", "one")), ErrorCode::kNone);
    const std::vector<NewRecord> filler = {{.key = "k", .value = std::string(5000, 'v')}};
    co_await produce(client, "t", filler);
    EXPECT_EQ(co_await upsert(client, upsertion("late", "old")), ErrorCode::kNone);
    EXPECT_EQ(co_await upsert(client, upsertion("late", "two", 8192)), ErrorCode::kNone);
  });
  options.sasl = {.required = true, .super_users = {"early"}};
  run_server(options, [](Server& server) -> Task<> {
    auto client = co_await logged_in(server, "early", "one");
    co_await logged_in(server, "late", "two");
    EXPECT_FALSE(co_await logged_in(server, "late", "old").result());
    const auto listed =
        co_await client->call<DescribeUserScramCredentialsResponse>(DescribeUserScramCredentialsRequest(), 0);
    EXPECT_EQ(listed.users.size(), 2u);
    EXPECT_EQ(listed.users.at(1).credentials.at(0).iterations, 8192);

    const AlterUserScramCredentialsRequest deletion{.deletions = {{"late", 2}}};
    EXPECT_EQ(co_await alter_user(*client, deletion), ErrorCode::kNone);
    EXPECT_EQ(co_await alter_user(*client, deletion), ErrorCode::kResourceNotFound);
    EXPECT_FALSE(co_await logged_in(server, "late", "two").result());
  });
}

TEST(KafkaSecurity, refuses_changes_that_are_invalid_or_not_from_a_super_user) {
  const disk::TemporaryDirectory directory;
  run_server(secured_options(directory.path()), [](Server& server) -> Task<> {
    auto order = co_await logged_in(server, "order", "pw");
    EXPECT_EQ(co_await upsert(*order, upsertion("new", "pw")), ErrorCode::kClusterAuthorizationFailed);
    const auto listed =
        co_await order->call<DescribeUserScramCredentialsResponse>(DescribeUserScramCredentialsRequest(), 0);
    EXPECT_EQ(listed.error_code, ErrorCode::kClusterAuthorizationFailed);

    auto root = co_await logged_in(server, "root", "secret");
    EXPECT_EQ(co_await upsert(*root, upsertion("order", "other")), ErrorCode::kPolicyViolation);
    EXPECT_EQ(co_await upsert(*root, upsertion("", "pw")), ErrorCode::kUnacceptableCredential);
    EXPECT_EQ(co_await upsert(*root, upsertion("new", "pw", 100)), ErrorCode::kUnacceptableCredential);
    const AlterUserScramCredentialsRequest unknown{.deletions = {{"new", 3}}, .upsertions = {upsertion("new", "pw")}};
    EXPECT_EQ(co_await alter_user(*root, unknown), ErrorCode::kUnsupportedSaslMechanism);
    const AlterUserScramCredentialsRequest twice{.upsertions = {upsertion("new", "pw"), upsertion("new", "pw")}};
    EXPECT_EQ(co_await alter_user(*root, twice), ErrorCode::kDuplicateResource);
    EXPECT_FALSE(co_await logged_in(server, "new", "pw").result());
  });
}

TEST(KafkaSecurity, does_not_start_if_nobody_could_log_in) {
  const disk::TemporaryDirectory directory;
  ServerOptions options = options_in(directory.path());
  options.sasl.required = true;
  Runtime runtime({.workers = 1});
  const Result<> opened = runtime.run([&]() -> Task<> { co_await Server::open(options); });
  EXPECT_EQ(opened.error().code(), Code::kFailedPrecondition);
}

}  // namespace
}  // namespace skerry::platform::kafka
