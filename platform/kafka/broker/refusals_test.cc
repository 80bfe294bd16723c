// SPDX-License-Identifier: Apache-2.0
#include <gtest/gtest.h>

#include <functional>

#include "platform/kafka/testing/server_fixture.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::kafka::refusals_test {

// Of three clients that do the same, only one may cause a warning. An empty `text` expects none.
void expect_warning(std::string_view text, const std::function<Task<>(TestClient&)>& act) {
  telemetry::Telemetry telemetry({.log = {.target = telemetry::LogTarget::kNone}});
  telemetry.log_records().open();
  const telemetry::AttachTelemetry attached(telemetry);
  const disk::TemporaryDirectory directory;
  run_server(options_in(directory.path()), [&](Server& server) -> Task<> {
    for (int i = 0; i < 3; ++i) {
      const auto client = co_await TestClient::connect(server.address());
      co_await act(*client);
    }
  });
  int warnings = 0;
  for (const auto& record : telemetry.log_records().drain(100)) {
    if (!record->message.starts_with("refused")) continue;
    ++warnings;
    std::string line = record->message;
    for (const auto& field : record->attributes) line += ' ' + std::get<std::string>(field.value);
    EXPECT_TRUE(line.contains(text) && line.contains("127.0.0.1")) << line;
  }
  EXPECT_EQ(warnings, text.empty() ? 0 : 1) << text;
}

template <class Response, class Request>
void expect_warning_for(std::string_view text, const Request& request, std::int16_t version) {
  expect_warning(text, [&](TestClient& client) -> Task<> {
    (void)co_await create_topic(client, "t", 1);
    (void)co_await client.call<Response>(request, version);
  });
}

void expect_warning_for_header(std::string_view text, std::int16_t key, std::int16_t version) {
  std::string header;
  protocol::Writer writer(header);
  writer.integer(key);
  writer.integer(version);
  writer.integer(std::int32_t{1});
  expect_warning(text, [&](TestClient& client) -> Task<> { (void)co_await client.call_bare(header).result(); });
}

TEST(KafkaRefusals, a_transactional_producer_is_logged_once) {
  using namespace protocol;
  constexpr std::string_view kText = "test transactional.id=tx";
  expect_warning_for<FindCoordinatorResponse>(kText, FindCoordinatorRequest{.key = "tx", .key_type = 1}, 2);
  expect_warning_for<FindCoordinatorResponse>(kText, FindCoordinatorRequest{.key_type = 1, .keys = {"tx"}}, 4);
  expect_warning_for<InitProducerIdResponse>(kText, InitProducerIdRequest{.transactional_id = "tx"}, 4);
  ProduceRequest request = produce_request("t", "");
  request.transactional_id = "tx";
  expect_warning_for<ProduceResponse>(kText, request, 9);
}

TEST(KafkaRefusals, a_topic_setting_is_logged_once) {
  using namespace protocol;
  constexpr std::string_view kText = ": compression.type=zstd is not supported";
  CreateTopicsRequest creation;
  creation.topics.push_back({.name = "new", .partitions = 1, .replication_factor = 3});
  expect_warning_for<CreateTopicsResponse>("topic new: invalid replication factor 3", creation, 7);
  creation.topics[0].replication_factor = 1;
  creation.topics[0].configs.push_back({.name = "compression.type", .value = "zstd"});
  expect_warning_for<CreateTopicsResponse>(kText, creation, 7);
  AlterConfigsRequest all;
  all.resources.push_back({.type = ResourceType::kTopic, .name = "t"});
  all.resources[0].configs.push_back({.name = "compression.type", .value = "zstd"});
  expect_warning_for<AlterConfigsResponse>(kText, all, 2);
  IncrementalAlterConfigsRequest some;
  some.resources.push_back({.type = ResourceType::kTopic, .name = "t"});
  some.resources[0].configs.push_back(
      {.name = "compression.type", .operation = ConfigOperation::kSet, .value = "zstd"});
  expect_warning_for<IncrementalAlterConfigsResponse>(kText, some, 1);
}

TEST(KafkaRefusals, an_unsupported_request_is_logged_once) {
  expect_warning_for_header("DescribeLogDirs", 35, 0);
  expect_warning_for_header("OffsetDelete", 47, 0);
  expect_warning_for_header("group.protocol=classic", 68, 0);
  expect_warning_for_header("API key 1000", 1000, 0);
  expect_warning_for_header("Fetch supports versions", 1, 3);
}

TEST(KafkaRefusals, version_negotiation_and_existing_topics_are_not_logged) {
  expect_warning_for_header("", 18, 120);
  expect_warning_for<protocol::InitProducerIdResponse>("", protocol::InitProducerIdRequest(), 4);
}

}  // namespace skerry::platform::kafka::refusals_test
