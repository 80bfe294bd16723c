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

std::string number_field(std::uint64_t number, std::uint64_t value) {
  std::string out;
  put_varint(out, number << 3);
  put_varint(out, value);
  return out;
}
// Whole counts at the schema 1: 2 at index -1, 3 at index 2, 1 in the zero bucket and 4 at the negative index 0.
std::string histogram_fields(Timestamp time) {
  const auto span = [](std::int64_t offset, std::uint64_t length) {
    return number_field(1, tsdb::zigzag(offset)) + number_field(2, length);
  };
  return number_field(1, 10) + number_field(4, 2) + number_field(6, 1) + message_field(8, span(0, 1)) +
         number_field(9, 8) + message_field(11, span(-1, 2)) + message_field(11, span(1, 1)) +
         message_field(12, "\x04\x03\x06") + number_field(15, static_cast<std::uint64_t>(time));
}
std::string symbol_fields(std::initializer_list<std::string_view> symbols) {
  std::string out;
  for (const std::string_view symbol : symbols) out += message_field(4, symbol);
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

TEST_F(RemoteWriteTest, stores_a_native_histogram_and_its_stale_marker) {
  const Timestamp now = sample_time_now();
  const std::string stale = sample_fields(3, stale_marker(), 0) + number_field(15, static_cast<std::uint64_t>(now + 1));
  const std::string series =
      label_field("__name__", "h") + message_field(4, histogram_fields(now)) + message_field(4, stale);
  ASSERT_TRUE(store_remote_write(*store_, with_snappy(message_field(1, series))));
  EXPECT_TRUE(has_same_values(
      histograms("h").at(now),
      {.schema = 1, .count = 10, .zero_count = 1, .positive = {{-1, 2}, {2, 3}}, .negative = {{0, 4}}}));
  EXPECT_TRUE(is_stale_marker(newest("h").at("{}")));
}

TEST_F(RemoteWriteTest, version_2_has_symbols_metadata_and_start_times_and_counts_what_was_written) {
  const Timestamp now = sample_time_now();
  const auto start = static_cast<std::uint64_t>(now - 1000);
  const std::string counter = message_field(1, "\x01\x02") +
                              message_field(2, sample_fields(1, 5, now) + number_field(3, start)) +
                              message_field(2, sample_fields(1, 6, 1)) +
                              message_field(4, message_field(1, "\x04\x05") + sample_fields(2, 4, now)) +
                              message_field(5, number_field(1, 3) + number_field(3, 6));
  const std::string native =
      message_field(1, "\x01\x03") + message_field(3, histogram_fields(now)) + number_field(6, start);
  const std::string request = with_snappy(message_field(5, counter) + message_field(5, native) +
                                          symbol_fields({"", "__name__", "c_count", "h", "trace_id", "abc", "Help"}));
  for (int attempt = 0; attempt < 2; ++attempt) {
    RemoteWriteCounts written;
    const Result<> stored = store_remote_write(*store_, request, RemoteWriteVersion::k2, &written);
    EXPECT_TRUE(stored.error().message().contains("rejected 1 of"));
    EXPECT_EQ(std::tie(written.samples, written.histograms, written.exemplars), std::tuple(1U, 1U, 1U));
  }
  const std::vector<Sample> samples = select().at(R"({__name__="c_count"})");
  ASSERT_EQ(samples.size(), 2U);
  EXPECT_EQ(std::tie(samples[0].time, samples[0].value), std::tuple(now - 1000, 0));
  EXPECT_EQ(histograms("h").at(now - 1000).count, 0);
  EXPECT_EQ(histograms("h").at(now).count, 10);
  EXPECT_EQ(store_->exemplars({}, {now, now}).at(0).exemplars.at(0).labels.get("trace_id"), "abc");
  const MetricMetadata described = store_->metadata().at(0);
  EXPECT_EQ(std::tie(described.name, described.type, described.help), std::tuple("c", "histogram", "Help"));
}

TEST_F(RemoteWriteTest, version_2_refuses_bad_references_and_symbols_that_expand_without_bound) {
  const std::string symbols = symbol_fields({"", std::string(1024 * 1024, 'x')});
  const std::pair<std::string, std::string_view> cases[] = {
      {message_field(5, message_field(1, "\x01\x02")), "not a valid"},
      {message_field(5, message_field(1, "\x01")), "not a valid"},
      {message_field(5, message_field(1, std::string(200, '\x01'))), "expands"},
      {message_field(1, ""), "another version"}};
  for (const auto& [series, expected] : cases) {
    const Error error = store_remote_write(*store_, with_snappy(symbols + series), RemoteWriteVersion::k2).error();
    EXPECT_TRUE(error.message().contains(expected)) << error.message();
  }
}

TEST_F(RemoteWriteTest, rejects_malformed_and_oversized_requests) {
  std::string huge;
  put_varint(huge, kMaxRemoteWriteBytes + 1);
  const std::pair<std::string, std::string_view> cases[] = {
      {"", "snappy"},
      {"plain text", "snappy"},
      {huge, "smaller batches"},
      {with_snappy("\x0a\x05zz"), "not a valid protobuf"},
      {with_snappy(message_field(5, "")), "another version"},
      {with_snappy(message_field(1, message_field(4, number_field(1, 1)))), "do not add up"},
      {with_snappy(message_field(1, message_field(4, message_field(11, number_field(2, 3))))), "spans"}};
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
