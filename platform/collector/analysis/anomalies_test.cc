// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/anomalies.h"

#include <gtest/gtest.h>

#include <cmath>
#include <functional>
#include <random>

#include "platform/collector/analysis/anomaly_recorder.h"
#include "platform/collector/analysis/log_anomalies.h"
#include "platform/collector/logs/log_store.h"
#include "platform/collector/metrics/promql/memory_storage.h"
#include "skerry/base/clock.h"
#include "skerry/disk/memory_disk.h"

namespace skerry::platform::collector {
namespace {

// The last 70 minutes. The window is the last two of them.
class AnomaliesTest : public ::testing::Test {
 protected:
  using Texts = std::vector<std::string>;
  using ByMinute = std::function<double(double)>;
  static constexpr double kWindow = 68;

  Timestamp at(double minute) const { return now_ - std::llround((70 - minute) * 60'000); }
  // A sample every 15 seconds, except where the value is NaN.
  void gauge(const std::string& name, Labels labels, const ByMinute& value) {
    labels.set(kMetricNameLabel, name);
    if (labels.get("job").empty()) labels.set("job", "order");
    for (int step = 0; step < 280; ++step) {
      const double minute = 0.1 + step / 4.0;
      if (const double one = value(minute); !std::isnan(one)) series_.add(labels, {at(minute), one});
    }
  }
  void counter(const std::string& name, Labels labels, const ByMinute& increase) {
    double total = 0;
    gauge(name, std::move(labels), [&](double minute) {
      const double more = increase(minute);
      return std::isnan(more) ? more : total += more;
    });
  }
  double events(double mean) { return std::poisson_distribution<int>(mean)(random_); }
  void log(double minute, Severity severity, std::string message) {
    lines_.push_back(
        {.time = at(minute) * 1'000'000, .source = source_, .severity = severity, .message = std::move(message)});
  }
  AnomalyReport rank(AnomalyQuery query = {}) {
    logs_->append(std::exchange(lines_, {}));
    query.now = now_;
    if (query.time == 0) query.time = now_;
    return rank_anomalies(series_, logs_.get(), query).value();
  }
  Texts described(AnomalyQuery query = {}) {
    const AnomalyReport report = rank(std::move(query));
    Texts texts;
    for (const Anomaly& anomaly : report.anomalies) texts.push_back(describe(anomaly));
    return texts;
  }

  const Timestamp now_ = std::chrono::floor<std::chrono::milliseconds>(system_now().time_since_epoch()).count();
  // NOLINTNEXTLINE(bugprone-random-generator-seed): the test must be reproducible.
  std::mt19937 random_{1};
  promql::MemoryStorage series_;
  disk::MemoryDisk disk_;
  std::unique_ptr<LogStore> logs_ = LogStore::open(disk_, "logs", {}).value();
  std::shared_ptr<const LogSource> source_ = std::make_shared<LogSource>(LogSource{.service = "order"});
  std::vector<LogLine> lines_;
};

TEST_F(AnomaliesTest, finds_the_few_changed_series_among_noisy_ones) {
  for (int i = 0; i < 100; ++i) {
    counter("requests_total", {{"route", std::to_string(i)}}, [&](double) { return events(0.02 * (i * i + 1)); });
    gauge("memory_bytes", {{"pool", std::to_string(i)}},
          [&](double minute) { return 1e6 + minute * 1e3 + events(1e4); });
  }
  counter("query_seconds_count", {}, [](double) { return 30; });
  counter("query_seconds_sum", {}, [](double minute) { return minute < kWindow ? 0.06 : 12; });
  counter("query_seconds_bucket", {{"le", "0.1"}}, [](double minute) { return minute < kWindow ? 30 : 0; });
  gauge("queue_length", {{"job", "mail"}}, [](double minute) { return minute < kWindow ? 10 : 20; });
  EXPECT_EQ(described(),
            (Texts{"order: query_seconds rose from 0.002 to 0.4 (mean)", "mail: queue_length rose from 10 to 20"}));
  EXPECT_EQ(rank().examined, 203U);
  EXPECT_EQ(described({.service = "mail"}).size(), 1U);
  EXPECT_EQ(described({.limit = 1}).size(), 1U);
  EXPECT_EQ(described({.time = at(60)}), Texts{});
}

TEST_F(AnomaliesTest, examines_the_window_around_an_earlier_time) {
  gauge("up", {}, [](double minute) { return minute > 49 && minute < 51 ? 0 : 1; });
  EXPECT_EQ(described({.time = at(50)}), Texts{"order: up fell from 1 to 0"});
  EXPECT_EQ(rank({.time = at(50)}).from, at(49));
  EXPECT_EQ(described(), Texts{});
}

TEST_F(AnomaliesTest, a_restart_is_not_an_anomaly) {
  counter("requests_total", {{"instance", "a"}}, [](double minute) { return minute < 69 ? 150 : NAN; });
  counter("requests_total", {{"instance", "b"}}, [](double minute) { return minute < 69 ? NAN : 150; });
  gauge("jobs_total", {}, [](double minute) { return std::round(600 * (minute < 69 ? minute : minute - 68.85)); });
  EXPECT_EQ(described(), Texts{});
  EXPECT_EQ(rank().examined, 2U);
}

TEST_F(AnomaliesTest, a_counter_that_appears_in_the_window_was_zero_before) {
  gauge("up", {}, [](double) { return 1; });
  gauge("responses_total", {{"code", "500"}}, [](double minute) { return minute < 69 ? NAN : 60; });
  gauge("responses_total", {{"code", "404"}}, [](double minute) { return minute < 69 ? NAN : 1; });
  EXPECT_EQ(described(), Texts{"order: responses_total{code=\"500\"} rose from 0 to 0.5 per second"});
}

TEST_F(AnomaliesTest, a_service_without_history_has_no_anomalies) {
  counter("requests_total", {}, [](double minute) { return minute < 65 ? NAN : minute < kWindow ? 1 : 1000; });
  for (int i = 0; i < 50; ++i) log(69, Severity::kInfo, "starting");
  EXPECT_EQ(rank().examined, 0U);
}

TEST_F(AnomaliesTest, one_metric_does_not_fill_the_list) {
  for (int i = 0; i < 10; ++i)
    gauge("depth", {{"queue", std::to_string(i)}}, [](double m) { return m < kWindow ? 0 : 99; });
  EXPECT_EQ(described().size(), 3U);
}

TEST_F(AnomaliesTest, finds_new_and_vanished_log_patterns) {
  for (int second = 0; second < 70 * 60; second += 5) {
    const double minute = second / 60.0;
    log(minute, Severity::kInfo, "request " + std::to_string(second) + " served");
    if (minute < kWindow) log(minute, Severity::kInfo, "payment confirmed");
    if (minute >= kWindow) log(minute, Severity::kError, "timeout after " + std::to_string(second) + " ms");
  }
  log(69, Severity::kWarning, "a single line is not a trend");
  EXPECT_EQ(described(), (Texts{"order: log error \"timeout after <*> ms\" rose from 0 to 0.2 per second",
                                "order: log info \"payment confirmed\" fell from 0.2 to 0 per second"}));
  EXPECT_EQ(rank().anomalies[0].example, "timeout after 4080 ms");
}

TEST_F(AnomaliesTest, samples_the_logs_of_a_busy_service) {
  constexpr std::size_t kLines = kMaxLogLinesExamined + 10'000;
  for (std::size_t i = 0; i < kLines; ++i) {
    const double minute = 58 + 12.0 * static_cast<double>(i) / kLines;
    log(minute, Severity::kInfo, minute > 69.5 && i % 50 == 0 ? "retrying" : "served");
  }
  const AnomalyReport report = rank({.settings = {.baseline = std::chrono::minutes(10)}});
  ASSERT_EQ(report.anomalies.size(), 1U);
  EXPECT_EQ(report.anomalies[0].subject, "info \"retrying\"");
}

TEST_F(AnomaliesTest, records_high_scores_for_the_length_of_their_window) {
  gauge("up", {}, [](double minute) { return minute < kWindow ? 1 : 0; });
  gauge("load", {}, [](double minute) { return minute < kWindow ? 100 : 125; });
  ASSERT_EQ(described().size(), 2U);
  ASSERT_TRUE(record_anomalies(series_, nullptr, {}, now_).has_value());
  const Matcher scores = Matcher::equal("__name__", "skerry_anomaly_score");
  int recorded = 0;
  ASSERT_TRUE(
      series_.select({&scores, 1}, {0, now_}, [&](const Labels& labels, std::span<const Sample> samples) -> Result<> {
        ++recorded;
        EXPECT_EQ(labels.to_string(),
                  R"({__name__="skerry_anomaly_score", change="fell", kind="metric", service="order", subject="up"})");
        EXPECT_EQ(samples.front().time, at(kWindow));
        EXPECT_EQ(samples.front().value, 20);
        EXPECT_TRUE(is_stale_marker(samples.back().value));
        return {};
      }));
  EXPECT_EQ(recorded, 1);
}

}  // namespace
}  // namespace skerry::platform::collector
