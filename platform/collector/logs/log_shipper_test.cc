// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_shipper.h"

#include <boost/json/parse.hpp>

#include <deque>
#include <fstream>
#include <functional>
#include <map>
#include <sstream>

#include "platform/collector/logs/ecs_bulk.h"
#include "platform/collector/testing/log_lines.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/base/ids.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/http/server.h"
#include "skerry/testing/eventually.h"

namespace skerry::platform::collector {
namespace {

/// Plays the bulk API.
class LogShipperTest : public fixtures::LogStoreFixture {
 protected:
  /// Opens a shipper, calls `prepare`, and runs the shipper until it has caught up.
  LogShipperStatistics ship(const std::function<void()>& prepare) {
    LogShipperStatistics statistics;
    Runtime runtime({.workers = 1});
    const Result<> result = runtime.run([&]() -> Task<> {
      http::Server server([this](http::Request request) { return bulk(std::move(request)); });
      const net::Address address = co_await server.listen(*net::Address::from_ip("127.0.0.1", 0));
      settings_.url = "http://" + address.to_string() + "/base?pipeline=p";
      const std::chrono::milliseconds soon(1);
      const std::unique_ptr<LogShipper> shipper = co_await LogShipper::open(
          *store_, disk_, "logs", settings_,
          {.max_batch_lines = 500, .batch_interval = soon, .backoff = {.first = soon, .max = soon}});
      prepare();
      const std::string done = std::to_string(store_->last_sequence());
      co_await race(shipper->run(),
                    skerry::testing::eventually([&] { return disk_.read(kCursor, 0, 100).value_or("") == done; }));
      statistics = shipper->statistics();
      co_await server.stop(std::chrono::seconds(30));
    });
    EXPECT_TRUE(result.has_value()) << result.error().to_string();
    return statistics;
  }

  Task<http::Response> bulk(http::Request request) {
    const std::string body = co_await request.body.read_all(64 << 20);
    EXPECT_TRUE(request.target.starts_with("/base/_bulk?pipeline=p&") && body.ends_with('\n')) << request.target;
    authorization_ = request.headers.get("authorization").value_or("");
    if (body.size() > max_body_bytes_) co_return http::text("too large", 413);
    std::istringstream lines(body);
    std::string items;
    for (std::string action, document; std::getline(lines, action) && std::getline(lines, document);) {
      const std::string message(boost::json::parse(document).at("message").as_string());
      std::deque<int>& planned = item_statuses_[message];
      const int status = !planned.empty() ? planned.front() : documents_.emplace(action, message).second ? 201 : 409;
      if (!planned.empty()) planned.pop_front();
      ++attempts_;
      items += fmt::format(R"({}{{"create":{{"status":{}}}}})", items.empty() ? "" : ",", status);
    }
    if (lost_answers_.empty()) co_return http::json(R"({"items":[)" + items + "]}");
    const int status = lost_answers_.front();
    lost_answers_.pop_front();
    co_return http::text("<html>", status);
  }

  void log_many(const std::string& service, int count) {
    std::vector<LogLine> lines;
    for (int n = 0; n < count; ++n) lines.push_back(line(service, 0, "same", {{"id", random_id()}}));
    store_->append(std::move(lines));
  }

  static constexpr const char* kCursor = "logs/elasticsearch.cursor";
  ElasticsearchSettings settings_;
  std::map<std::string, std::string> documents_;
  std::map<std::string, std::deque<int>> item_statuses_;
  /// The statuses that a proxy answers with after the cluster has stored a request.
  std::deque<int> lost_answers_;
  std::size_t max_body_bytes_ = 64 << 20;
  std::size_t attempts_ = 0;
  std::string authorization_;
};

TEST_F(LogShipperTest, writes_ecs_documents) {
  LogLine one = line("order", 0, "failed", {{"exception.type", "E"}, {"a.b", "1", true}, {"a_b", "2"}, {"", "x"}});
  one.time = 1'767'323'045'000'000'007;
  one.trace_id = *telemetry::TraceId::from_hex("4bf92f3577b34da6a3ce929d0e0e4736");
  const std::string item = ecs_bulk_item(one, "app-%Y.%m.%d");
  const std::size_t newline = item.find('\n');
  EXPECT_EQ(boost::json::parse(item.substr(0, newline)).at("create").at("_index"), "app-2026.01.02");
  EXPECT_EQ(boost::json::parse(item.substr(newline)), boost::json::parse(R"({"message":"failed","log.level":"info",
    "@timestamp":"2026-01-02T03:04:05.000000007Z","service.name":"order","service.node.name":"order-1",
    "trace.id":"4bf92f3577b34da6a3ce929d0e0e4736","ecs.version":"8.11.0","error.type":"E","host.name":"ship",
    "labels":{"a_b":"1","_":"x"}})"));
}

TEST_F(LogShipperTest, retries_or_drops_each_item_by_its_status) {
  settings_.api_key.value = "a2V5";
  item_statuses_ = {{"busy", {429, 503, 403}}, {"malformed", {400}}};
  const LogShipperStatistics statistics =
      ship([&] { store_->append({line("a", 0, "fine"), line("a", 0, "busy"), line("a", 0, "malformed")}); });
  EXPECT_EQ(documents_.size(), 2U);
  EXPECT_EQ(attempts_, 6U);
  EXPECT_EQ(statistics.delivered_lines, 2U);
  EXPECT_EQ(statistics.rejected_lines, 1U);
  EXPECT_EQ(authorization_, "ApiKey a2V5");
}

TEST(BulkResponse, an_item_is_retried_if_the_cluster_could_take_no_document) {
  using enum BulkItemResult::Outcome;
  const auto outcome = [](std::string_view type, std::string_view reason) {
    const std::string error = fmt::format(R"({{"type":"{}","reason":"{}"}})", type, reason);
    return read_bulk_response(R"({"items":[{"create":{"status":400,"error":)" + error + "}}]}", 1).value()[0].outcome;
  };
  EXPECT_EQ(outcome("validation_exception", "Validation Failed: 1: this action would add [2] shards"), kRetry);
  EXPECT_EQ(outcome("illegal_argument_exception", "Validation Failed: 1: this action would add [2] shards"), kRetry);
  EXPECT_EQ(outcome("illegal_argument_exception", "pipeline with id [p] does not exist"), kRetry);
  EXPECT_EQ(outcome("illegal_argument_exception", "no write index is defined for alias [logs]"), kRetry);
  EXPECT_EQ(outcome("invalid_index_name_exception", "Invalid index name [_logs]"), kRetry);
  EXPECT_EQ(outcome("illegal_argument_exception", "Limit of total fields [1000] has been exceeded"), kRejected);
  EXPECT_EQ(outcome("mapper_parsing_exception", "Validation Failed"), kRejected);
}

TEST_F(LogShipperTest, lost_answers_and_restarts_make_no_duplicates) {
  settings_.username = "user";
  settings_.password.value = "pass";
  lost_answers_ = {502, 200, 401};
  EXPECT_EQ(ship([&] { log_many("a", 30); }).failed_requests, 3U);
  EXPECT_EQ(authorization_, "Basic dXNlcjpwYXNz");
  log_many("a", 10);
  reopen();
  EXPECT_EQ(ship([] {}).delivered_lines, 10U);
  disk_.corrupt(kCursor, 0, 0x40);
  EXPECT_EQ(ship([] {}).delivered_lines, 40U);
  EXPECT_EQ(documents_.size(), 40U);
}

TEST_F(LogShipperTest, splits_requests_that_are_too_large) {
  max_body_bytes_ = 3000;
  const LogShipperStatistics statistics = ship([&] {
    log_many("a", 50);
    store_->append({line("a", 0, std::string(4000, 'x'))});
  });
  EXPECT_EQ(documents_.size(), 50U);
  EXPECT_EQ(statistics.rejected_lines, 1U);
}

TEST_F(LogShipperTest, counts_the_lines_that_outgrew_the_quota_during_an_outage) {
  options_.service_quota_bytes = 32 * 1024;
  reopen();
  const LogShipperStatistics statistics = ship([&] {
    log_many("quiet", 5);
    log_many("flood", 2000);
  });
  EXPECT_GT(statistics.dropped_lines, 0U);
  EXPECT_EQ(statistics.dropped_lines, store_->statistics().evicted_lines);
  EXPECT_EQ(statistics.dropped_lines + documents_.size(), 2005U);
}

TEST_F(LogShipperTest, checks_the_settings_without_quoting_secrets) {
  const std::string url = "http://127.0.0.1:1";
  for (const ElasticsearchSettings& bad : std::vector<ElasticsearchSettings>{
           {.url = "https://me:hunter2@127.0.0.1:1"},
           {.url = url, .index = "Logs"},
           {.url = url, .index = "logs-%H"},
           {.url = url, .password = {"hunter2"}},
           {.url = url, .ca = {"ca.pem"}},
           {.url = url, .username = "me", .password = {"hunter2"}, .api_key = {"hunter2"}}}) {
    const Result<> valid = bad.validate();
    ASSERT_FALSE(valid.has_value());
    EXPECT_FALSE(valid.error().to_string().contains("hunter2"));
  }
  EXPECT_TRUE((ElasticsearchSettings{.url = url, .index = "logs-%Y.%m.%d"}.validate().has_value()));
}

TEST_F(LogShipperTest, sends_the_key_that_its_file_has_now) {
  const disk::TemporaryDirectory folder;
  settings_.api_key = {"old", (folder.path() / "key").string()};
  ship([&] {
    std::ofstream(settings_.api_key.file) << "new\n";
    log_many("a", 1);
  });
  EXPECT_EQ(authorization_, "ApiKey new");
}

}  // namespace
}  // namespace skerry::platform::collector
