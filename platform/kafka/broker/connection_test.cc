// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/broker/connection.h"

#include <gtest/gtest.h>

#include "platform/kafka/protocol/errors.h"
#include "platform/kafka/testing/server_fixture.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::kafka {
namespace {

using namespace std::chrono_literals;
using namespace protocol;

std::string raw_request(std::int16_t key, std::int16_t version, std::int32_t correlation_id) {
  std::string frame;
  Writer writer(frame);
  writer.integer(std::int32_t{10});
  writer.integer(key);
  writer.integer(version);
  writer.integer(correlation_id);
  writer.integer(std::int16_t{-1});
  return frame;
}

TEST(KafkaConnection, reports_supported_versions) {
  run_with_client([](TestClient& client) -> Task<> {
    for (std::int16_t version = 0; version <= 3; ++version) {
      ApiVersionsRequest request{.client_software_name = "librdkafka", .client_software_version = "2.0.2"};
      const auto response = co_await client.call<ApiVersionsResponse>(request, version);
      EXPECT_EQ(response.error_code, ErrorCode::kNone);
      EXPECT_EQ(response.ranges.size(), apis().size());
      // librdkafka 2.0.2 compresses only when it sees these versions of Produce.
      EXPECT_EQ(response.ranges.front(), (ApiVersionsResponse::Range{0, 0, 9}));
    }
  });
}

TEST(KafkaConnection, falls_back_to_v0_for_unknown_api_versions_version) {
  run_with_client([](TestClient& client) -> Task<> {
    co_await client.send_bytes(raw_request(18, 120, 1));
    const auto response = co_await client.receive<ApiVersionsResponse>(0);
    EXPECT_EQ(response.error_code, ErrorCode::kUnsupportedVersion);
    EXPECT_EQ(response.ranges.size(), apis().size());
  });
}

TEST(KafkaConnection, rejects_invalid_client_software_name) {
  run_with_client([](TestClient& client) -> Task<> {
    for (const std::string name : {"", "-x", "x y", "x\"", "x."}) {
      ApiVersionsRequest request{.client_software_name = name, .client_software_version = "1"};
      const auto response = co_await client.call<ApiVersionsResponse>(request, 3);
      EXPECT_EQ(response.error_code, ErrorCode::kInvalidRequest) << name;
    }
  });
}

TEST(KafkaConnection, closes_on_invalid_request) {
  const disk::TemporaryDirectory directory;
  run_server(options_in(directory.path()), [](Server& server) -> Task<> {
    const std::vector<std::string> nonsense = {
        raw_request(1000, 0, 1),                              // no such key
        raw_request(static_cast<int>(ApiKey::kFetch), 3, 1),  // unsupported version
        raw_request(12, 0, 1),                                // truncated body
        "GET / HTTP/1.1\r\n\r\n",                             // length over the limit
        *hex_decode("ffffffff"),                              // a negative length
        *hex_decode("00000003000000"),                        // too short for a header
    };
    for (const std::string& bytes : nonsense) {
      auto client = co_await TestClient::connect(server.address());
      co_await client->send_bytes(bytes);
      co_await client->receive_end();
    }
    // Other clients are unaffected.
    auto client = co_await TestClient::connect(server.address());
    (void)co_await client->call<MetadataResponse>(MetadataRequest(), 9);
  });
}

TEST(KafkaConnection, processes_requests_behind_waiting_fetch_and_responds_in_order) {
  run_with_client([](TestClient& client) -> Task<> {
    (void)co_await create_topic(client, "t", 1);
    co_await client.send(fetch_request("t", 0, 60s), 11);
    co_await client.send(MetadataRequest(), 9);
    co_await client.send(produce_request("t", write_batch(std::vector<NewRecord>{{.key = "k", .value = "v"}})), 9);
    // The earlier Fetch did not block the Produce, but its response comes first.
    const auto fetched = co_await client.receive<FetchResponse>(11);
    EXPECT_EQ(values_of(only(fetched)), std::vector<std::string>{"v"});
    const auto metadata = co_await client.receive<MetadataResponse>(9);
    EXPECT_EQ(metadata.topics.size(), 1U);
    const auto produced = co_await client.receive<ProduceResponse>(9);
    EXPECT_EQ(only(produced).error_code, ErrorCode::kNone);
  });
}

TEST(KafkaConnection, preserves_order_of_pipelined_produce_requests) {
  run_with_client([](TestClient& client) -> Task<> {
    constexpr int kRequests = 600;  // more than may be outstanding
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        for (int i = 0; i < kRequests; ++i) {
          const std::vector<NewRecord> one = {{.key = "k", .value = std::to_string(i)}};
          co_await client.send(produce_request("t", write_batch(one)), 7);
        }
      });
      for (int i = 0; i < kRequests; ++i) {
        const auto response = co_await client.receive<ProduceResponse>(7);
        EXPECT_EQ(only(response).error_code, ErrorCode::kNone);
        EXPECT_EQ(only(response).base_offset, i);
      }
    });
    std::vector<std::string> expected;
    for (int i = 0; i < kRequests; ++i) expected.push_back(std::to_string(i));
    const auto fetched = co_await fetch(client, fetch_request("t", 0));
    EXPECT_EQ(values_of(fetched), expected);
  });
}

TEST(KafkaConnection, cleans_up_after_client_disconnect) {
  const disk::TemporaryDirectory directory;
  run_server(options_in(directory.path()), [](Server& server) -> Task<> {
    auto client = co_await TestClient::connect(server.address());
    (void)co_await create_topic(*client, "t", 1);
    for (int i = 0; i < 20; ++i) {
      auto gone = co_await TestClient::connect(server.address());
      co_await gone->send(fetch_request("t", 0, 60s), 11);
    }
    const auto produced = co_await produce(*client, "t", {{.key = "k", .value = "v"}});
    EXPECT_EQ(produced.error_code, ErrorCode::kNone);
  });
}

TEST(KafkaConnection, the_server_stops_while_clients_wait_for_records) {
  const disk::TemporaryDirectory directory;
  run_server(options_in(directory.path()), [](Server& server) -> Task<> {
    auto waiting = co_await TestClient::connect(server.address());
    (void)co_await create_topic(*waiting, "t", 1);
    co_await waiting->send(fetch_request("t", 0, 200s), 11);
    auto idle = co_await TestClient::connect(server.address());
    (void)co_await idle->call<MetadataResponse>(MetadataRequest(), 9);
    // run_server now stops the server, with a timeout shorter than the fetch wait.
  });
}

TEST(KafkaConnection, completes_in_flight_requests_on_shutdown) {
  const disk::TemporaryDirectory directory;
  run_server(options_in(directory.path()), [](Server& server) -> Task<> {
    auto client = co_await TestClient::connect(server.address());
    (void)co_await create_topic(*client, "t", 1);
    const std::vector<NewRecord> one = {{.key = "k", .value = "v"}};
    co_await client->send(produce_request("t", write_batch(one)), 9);
    co_await client->send(produce_request("t", write_batch(one)), 9);
    (void)co_await client->receive<ProduceResponse>(9);
    co_await server.stop(5s);
    const auto last = co_await client->receive<ProduceResponse>(9).result();
    // The request may not have been read, but if it was started it gets a response.
    if (last) EXPECT_EQ(only(*last).error_code, ErrorCode::kNone);
    co_await client->receive_end();
  });
}

}  // namespace
}  // namespace skerry::platform::kafka
