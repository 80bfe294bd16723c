// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/broker/topic_ids.h"

#include <gtest/gtest.h>

#include "platform/kafka/testing/server_fixture.h"

namespace skerry::platform::kafka {
namespace {

using namespace protocol;

Task<MetadataResponse::Topic> look_up(TestClient& client, std::optional<std::string> name, Uuid id) {
  MetadataRequest request{.topics = std::vector{MetadataRequest::Topic{std::move(name), id}}};
  const auto response = co_await client.call<MetadataResponse>(std::move(request), 12);
  co_return response.topics.at(0);
}

FetchRequest fetch_by_id(Uuid id, std::chrono::milliseconds max_wait = {}) {
  FetchRequest request = fetch_request("", 0, max_wait);
  request.topics[0].topic_id = id;
  return request;
}

Task<DeleteTopicsResponse::Topic> delete_by(TestClient& client, std::optional<std::string> name, Uuid id) {
  DeleteTopicsRequest request{.topics = {{std::move(name), id}}};
  const auto response = co_await client.call<DeleteTopicsResponse>(std::move(request), 6);
  co_return response.topics.at(0);
}

TEST(KafkaTopicIds, survive_a_restart_and_differ_between_data_directories) {
  const disk::TemporaryDirectory directory;
  Uuid id{};
  run_with_client(options_in(directory.path()),
                  [&](TestClient& client) -> Task<> { id = (co_await create_topic(client, "t", 1)).topic_id; });
  EXPECT_NE(id, Uuid());
  run_with_client(options_in(directory.path()), [&](TestClient& client) -> Task<> {
    EXPECT_EQ((co_await look_up(client, "t", Uuid())).topic_id, id);
    EXPECT_EQ((co_await look_up(client, std::nullopt, id)).name, "t");
  });
  run_with_client([&](TestClient& client) -> Task<> {
    EXPECT_NE((co_await create_topic(client, "t", 1)).topic_id, id);
    const MetadataResponse::Topic unknown = co_await look_up(client, "", id);
    EXPECT_EQ(unknown.error_code, ErrorCode::kUnknownTopicId);
    EXPECT_EQ(unknown.name, std::nullopt);
  });
}

TEST(KafkaTopicIds, a_fetch_by_id_never_reads_a_recreated_topic) {
  run_with_client([](TestClient& client) -> Task<> {
    const std::vector<NewRecord> records = {{.key = "k", .value = "v"}};
    const Uuid old_id = (co_await create_topic(client, "t", 1)).topic_id;
    co_await client.send(fetch_by_id(old_id, std::chrono::minutes(1)), 16);
    DeleteTopicsRequest deletion{.names = {"t"}};
    co_await client.send(std::move(deletion), 5);
    const auto woken = co_await client.receive<FetchResponse>(16);
    EXPECT_EQ(only(woken).error_code, ErrorCode::kUnknownTopicId);
    co_await client.receive<DeleteTopicsResponse>(5);

    const Uuid new_id = (co_await create_topic(client, "t", 1)).topic_id;
    co_await produce(client, "t", records);
    for (std::int16_t version = 13; version <= 16; ++version) {
      const auto stale = co_await client.call<FetchResponse>(fetch_by_id(old_id), version);
      EXPECT_EQ(only(stale).error_code, ErrorCode::kUnknownTopicId);
      const auto fresh = co_await client.call<FetchResponse>(fetch_by_id(new_id), version);
      EXPECT_EQ(fresh.topics.at(0).topic_id, new_id);
      EXPECT_EQ(values_of(only(fresh)), std::vector<std::string>{"v"});
    }
    const auto by_name = co_await client.call<FetchResponse>(fetch_request("t", 0), 12);
    EXPECT_EQ(values_of(only(by_name)), std::vector<std::string>{"v"});
  });
}

TEST(KafkaTopicIds, a_deletion_by_id_spares_a_recreated_topic) {
  run_with_client([](TestClient& client) -> Task<> {
    const Uuid old_id = (co_await create_topic(client, "t", 1)).topic_id;
    EXPECT_EQ((co_await delete_by(client, "t", old_id)).error_code, ErrorCode::kInvalidRequest);
    const DeleteTopicsResponse::Topic deleted = co_await delete_by(client, std::nullopt, old_id);
    EXPECT_EQ(deleted.error_code, ErrorCode::kNone);
    EXPECT_EQ(deleted.name, "t");
    const Uuid new_id = (co_await create_topic(client, "t", 1)).topic_id;
    EXPECT_EQ((co_await delete_by(client, std::nullopt, old_id)).error_code, ErrorCode::kUnknownTopicId);
    EXPECT_EQ((co_await delete_by(client, "t", Uuid())).topic_id, new_id);
  });
}

}  // namespace
}  // namespace skerry::platform::kafka
