// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/remote_write.h"

#include <snappy.h>

#include "platform/collector/metrics/bytes.h"
#include "platform/collector/testing/series_store_fixture.h"
#include "skerry/base/internal/varint.h"

namespace skerry::platform::collector {
namespace {

std::string message_field(int number, std::string_view bytes) {
  std::string out(1, static_cast<char>(number << 3 | 2));
  tsdb::put_text(out, bytes);
  return out;
}
std::string label_field(std::string_view name, std::string_view value) {
  return message_field(1, message_field(1, name) + message_field(2, value));
}
std::string sample_fields(int first, double value, Timestamp time) {
  std::string out(1, static_cast<char>(first << 3 | 1));
  append_integer(out, std::bit_cast<std::uint64_t>(value));
  out.push_back(static_cast<char>((first + 1) << 3));
  put_varint(out, static_cast<std::uint64_t>(time));
  return out;
}
std::string with_snappy(std::string_view message) {
  std::string out;
  snappy::Compress(message.data(), message.size(), &out);
  return out;
}

using RemoteWriteTest = fixtures::SeriesStoreFixture;

TEST_F(RemoteWriteTest, stores_samples_exemplars_and_metadata_and_reports_the_rest) {
  const Timestamp now = sample_time_now();
  const std::string series = label_field("job", "node") + label_field("__name__", "load") + label_field("empty", "") +
                             message_field(2, sample_fields(1, 0.5, now)) +
                             message_field(3, label_field("trace_id", "abc") + sample_fields(2, 4, now));
  const std::string metadata = "\x08\x02" + message_field(2, "load") + message_field(4, "Load");
  const std::string request = with_snappy(message_field(1, series) + message_field(3, metadata));
  ASSERT_TRUE(store_remote_write(*store_, request));
  EXPECT_TRUE(store_remote_write(*store_, request)) << "a retry succeeds";
  EXPECT_EQ(newest("load").at(R"({job="node"})"), 0.5);
  EXPECT_EQ(store_->exemplars({}, {now, now}).at(0).exemplars.at(0).sample.value, 4);
  EXPECT_EQ(store_->metadata().at(0).type, "gauge");

  const std::string mixed = message_field(2, sample_fields(1, 1, 5)) + message_field(2, sample_fields(1, 2, now + 1));
  const Result<> partial = store_remote_write(*store_, with_snappy(message_field(1, series + mixed)));
  EXPECT_TRUE(partial.error().message().contains("older than telemetry.metrics.retention"));
  EXPECT_EQ(newest("load").at(R"({job="node"})"), 2);
}

TEST_F(RemoteWriteTest, rejects_malformed_and_oversized_requests) {
  std::string huge;
  put_varint(huge, kMaxRemoteWriteBytes + 1);
  const std::pair<std::string, std::string_view> cases[] = {
      {"", "snappy"},
      {"plain text", "snappy"},
      {huge, "smaller batches"},
      {with_snappy("\x0a\x05zz"), "not a valid protobuf"},
      {with_snappy(message_field(1, message_field(4, ""))), "native histograms"}};
  for (const auto& [body, expected] : cases) {
    const Error error = store_remote_write(*store_, body).error();
    EXPECT_EQ(error.code(), Code::kInvalidArgument);
    EXPECT_TRUE(error.message().contains(expected)) << error.message();
  }
}

TEST_F(RemoteWriteTest, a_job_owns_its_series_unless_their_service_has_limits_of_its_own) {
  settings_.services["svc-7"].max_series = 10;
  reopen();
  std::string request;
  for (int i = 0; i < 300; ++i) {
    request += message_field(1, label_field("__name__", "kube_service_info") + label_field("job", "kube") +
                                    label_field("service", "svc-" + std::to_string(i)) +
                                    message_field(2, sample_fields(1, 1, sample_time_now())));
  }
  ASSERT_TRUE(store_remote_write(*store_, with_snappy(request)));
  EXPECT_EQ(newest("kube_service_info").size(), 300U);
  std::vector<std::string> owners;
  store_->for_each_head([&](const std::string& name, const tsdb::Head&) { owners.push_back(name); });
  EXPECT_EQ(owners, (std::vector<std::string>{"kube", "svc-7"}));
}

}  // namespace
}  // namespace skerry::platform::collector
