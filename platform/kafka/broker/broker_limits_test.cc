// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/broker_limits.h"

#include <gtest/gtest.h>

#include "platform/kafka/testing/server_fixture.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::kafka {
namespace {

using protocol::ErrorCode;

// Of the requests 0, 1 and 2, the first must succeed. The others must fail, with one warning that names the flag.
void expect_limit(const BrokerLimits& limits, std::string_view flag, ErrorCode refusal,
                  Task<ErrorCode> (*request)(TestClient&, int)) {
  telemetry::Telemetry telemetry({.log = {.target = telemetry::LogTarget::kNone}});
  telemetry.log_records().open();
  const telemetry::AttachTelemetry attached(telemetry);
  const disk::TemporaryDirectory directory;
  ServerOptions options = options_in(directory.path());
  options.set_limits(limits);
  run_with_client(options, [&](TestClient& client) -> Task<> {
    for (int i = 0; i < 3; ++i) {
      const ErrorCode code = co_await request(client, i);
      EXPECT_EQ(code, i == 0 ? ErrorCode::kNone : refusal) << flag;
    }
  });
  const auto names_flag = [&](const auto& record) { return record->message.ends_with(flag); };
  EXPECT_EQ(std::ranges::count_if(telemetry.log_records().drain(100), names_flag), 1) << flag;
}

Task<ErrorCode> write_to_topic(TestClient& client, int number) {
  const std::vector<protocol::NewRecord> records(1);
  co_return (co_await produce(client, std::to_string(number), records)).error_code;
}

Task<ErrorCode> write_as_producer(TestClient& client, int number) {
  const std::vector<protocol::NewRecord> records(1);
  const std::string batch =
      protocol::write_batch(records, {.producer_id = number, .producer_epoch = 0, .base_sequence = 0});
  co_return (co_await produce(client, "t", batch)).error_code;
}

Task<ErrorCode> commit_as_group(TestClient& client, int number) {
  co_await write_to_topic(client, 0);
  protocol::OffsetCommitRequest request{.group_id = std::to_string(number)};
  request.topics.push_back({.name = "0", .partitions = {{.index = 0, .committed_offset = 1}}});
  const auto response = co_await client.call<protocol::OffsetCommitResponse>(request, 7);
  co_return only(response).error_code;
}

Task<ErrorCode> enter_group(TestClient& client, int number) {
  protocol::JoinGroupRequest request{.group_id = std::to_string(number), .session_timeout = std::chrono::minutes(1)};
  request.protocol_type = "consumer";
  request.protocols.push_back({.name = "range", .metadata = {""}});
  co_return (co_await client.call<protocol::JoinGroupResponse>(request, 0)).error_code;
}

TEST(BrokerLimits, a_refusal_logs_the_setting_once) {
  expect_limit({.max_topics = 1}, "--max-topics", ErrorCode::kPolicyViolation, write_to_topic);
  expect_limit({.max_partitions = 1}, "--max-partitions", ErrorCode::kPolicyViolation, write_to_topic);
  expect_limit({.max_producers = 1}, "--max-producers", ErrorCode::kPolicyViolation, write_as_producer);
  expect_limit({.max_offsets = 1}, "--max-offsets", ErrorCode::kPolicyViolation, commit_as_group);
  expect_limit({.max_groups = 1}, "--max-groups", ErrorCode::kPolicyViolation, commit_as_group);
  expect_limit({.max_groups = 1}, "--max-groups", ErrorCode::kCoordinatorNotAvailable, enter_group);
  expect_limit({.max_group_members = 1}, "--max-group-members", ErrorCode::kGroupMaxSizeReached,
               [](TestClient& client, int) { return enter_group(client, 0); });
}

TEST(BrokerLimits, the_upper_bounds_admit_large_records_and_fit_the_offset_table) {
  BrokerLimits limits;
  for (const LimitSetting& setting : kLimitSettings) limits.*setting.value = setting.upper_bound;
  const disk::TemporaryDirectory directory;
  ServerOptions options = options_in(directory.path());
  options.set_limits(limits);
  EXPECT_EQ(options.log.limits.max_offset_bytes, log::kMaxOffsetTableBytes);
  run_with_client(options, [](TestClient& client) -> Task<> {
    const std::vector<protocol::NewRecord> records{{.value = std::string(2'000'000, 'x')}};
    const auto written = co_await produce(client, "t", records);
    EXPECT_EQ(written.error_code, ErrorCode::kNone);
  });
}

}  // namespace
}  // namespace skerry::platform::kafka
