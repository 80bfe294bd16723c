// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/symptoms/symptom_finder.h"

#include <gtest/gtest.h>

#include <functional>
#include <random>

#include "platform/collector/analysis/span_metrics.h"
#include "platform/collector/metrics/promql/memory_storage.h"
#include "platform/collector/testing/spans.h"

namespace skerry::platform::collector {
namespace {

using namespace std::chrono_literals;

class DamagedStorage final : public SeriesStorage {
 public:
  Result<> select(std::span<const Matcher>, TimeRange, const Visitor&) const override {
    return fail(Error::data_loss("a damaged block"));
  }
  void select_labels(std::span<const Matcher>, TimeRange, const std::function<void(const Labels&)>&) const override {}
  std::vector<SeriesExemplars> exemplars(std::span<const Matcher>, TimeRange) const override { return {}; }
  std::vector<MetricMetadata> metadata() const override { return {}; }
  Result<std::size_t> append(const std::string&, std::span<const LabelledSample>) override { return 0; }
};

class SymptomFinderTest : public ::testing::Test {
 protected:
  struct Call {
    std::uint64_t milliseconds = 5;
    std::string error = {};
    std::string peer = "bank.test";
  };
  using Calls = std::function<Call(std::uint64_t number)>;

  /// Serves a request with one outside call in each `pause`. Returns whether a symptom has lasted at any look.
  bool serve(std::chrono::seconds time, std::chrono::milliseconds pause, const Calls& calls) {
    bool has_lasted = false;
    for (const Timestamp end = now_ + time.count() * 1000; now_ < end;) {
      now_ += 500;
      if (now_ % pause.count() == 0) send(calls(++number_));
      if (now_ % 15'000 == 0) {
        for (const auto& [service, points] : metrics_.collect(now_)) {
          for (const MetricPoint& point : points) series_.add(point.labels, point.sample);
        }
      }
      if (now_ % 10'000 == 0) has_lasted = std::ranges::any_of(requests(), &Symptom::lasts) || has_lasted;
    }
    return has_lasted;
  }
  void send(const Call& call) {
    const auto start = static_cast<std::uint64_t>(now_) - call.milliseconds;
    const bool failed = !call.error.empty();
    const OtlpTraceRequest request = fixtures::make_request(
        "web", {{.trace = number_, .name = "GET /", .start = start, .duration = call.milliseconds, .failed = failed},
                {.trace = number_,
                 .span = 2,
                 .parent = 1,
                 .name = "GET",
                 .start = start,
                 .duration = call.milliseconds,
                 .kind = OtlpSpan::SPAN_KIND_CLIENT,
                 .failed = failed,
                 .message = call.error,
                 .attributes = {{"server.address", call.peer}}}});
    traces_->append(request).value();
    metrics_.add(request, now_);
    finder_->add(request, now_);
  }
  void send_spans(std::string_view service, std::vector<fixtures::SpanSpec> specs) {
    for (fixtures::SpanSpec& spec : specs) spec.start = static_cast<std::uint64_t>(now_) - spec.duration;
    const OtlpTraceRequest request = fixtures::make_request(service, specs);
    traces_->append(request).value();
    finder_->add(request, now_);
  }
  std::vector<Symptom> requests() {
    std::vector<Symptom> found = finder_->find(now_).symptoms;
    std::erase_if(found, [](const Symptom& one) { return one.kind != WorkKind::kRequest; });
    return found;
  }

  const Calls healthy_ = [](std::uint64_t) { return Call(); };
  const Calls failing_ = [](std::uint64_t) { return Call{.error = "refused"}; };
  const Calls slow_ = [](std::uint64_t) { return Call{4000}; };
  Timestamp now_ = 1'800'000'000'000;
  std::uint64_t number_ = 0;
  disk::TemporaryDirectory directory_;
  std::unique_ptr<TraceStore> traces_ = TraceStore::open(directory_.path(), {}).value();
  promql::MemoryStorage series_;
  DamagedStorage damaged_;
  SpanMetrics metrics_{{}, now_};
  std::optional<SymptomFinder> finder_{std::in_place, *traces_, series_, 30s};
};

TEST_F(SymptomFinderTest, a_failure_is_listed_soon_lasts_later_and_ends_a_minute_after_the_repair) {
  EXPECT_FALSE(serve(60s, 1s, healthy_));
  EXPECT_FALSE(serve(20s, 1s, failing_));
  EXPECT_EQ(requests().at(0).causes.at(0).error, "refused");
  EXPECT_TRUE(serve(30s, 1s, failing_));
  EXPECT_TRUE(requests().at(0).causes.at(0).lasts);
  serve(70s, 1s, healthy_);
  EXPECT_TRUE(requests().empty());
}

TEST_F(SymptomFinderTest, two_short_mishaps_do_not_last) {
  for (int i = 0; i < 2; ++i) {
    EXPECT_FALSE(serve(3s, 500ms, failing_));
    EXPECT_FALSE(serve(45s, 500ms, healthy_));
  }
}

TEST_F(SymptomFinderTest, a_rare_route_that_fails_lasts_and_silence_does_not_end_it) {
  serve(30min, 2min, healthy_);
  EXPECT_TRUE(serve(6min, 2min, failing_));
  serve(5min, 24h * 7919, healthy_);
  EXPECT_TRUE(requests().at(0).is_stale);
  serve(4min, 2min, healthy_);
  EXPECT_TRUE(requests().empty());
}

TEST_F(SymptomFinderTest, two_faults_on_one_route_are_two_causes_and_a_stray_trace_is_none) {
  serve(60s, 2s, [](std::uint64_t n) { return Call{5, "refused", n == 7 ? "stray" : n % 2 == 0 ? "bank" : "mail"}; });
  const Symptom symptom = requests().at(0);
  ASSERT_EQ(symptom.causes.size(), 2U);
  EXPECT_EQ((std::set{symptom.causes[0].peer, symptom.causes[1].peer}), (std::set<std::string>{"bank", "mail"}));
}

TEST_F(SymptomFinderTest, slowness_is_measured_against_the_past_also_after_a_restart) {
  serve(10min, 1s, healthy_);
  EXPECT_TRUE(serve(50s, 1s, slow_));
  Symptom symptom = requests().at(0);
  EXPECT_EQ(symptom.seconds, 4);
  EXPECT_LT(symptom.usual_seconds.value(), 0.006);
  EXPECT_TRUE(symptom.causes.at(0).is_wait);
  serve(3min, 1s, slow_);
  finder_.emplace(*traces_, series_, 30s);
  EXPECT_TRUE(serve(50s, 1s, slow_));
  // By now, most of its past is slow.
  serve(20min, 1s, slow_);
  EXPECT_EQ(requests().size(), 1U);
}

TEST_F(SymptomFinderTest, a_route_that_was_always_slow_or_now_and_then_slow_is_no_symptom) {
  // NOLINTNEXTLINE(bugprone-random-generator-seed): the test must be reproducible.
  std::mt19937 random(1);
  EXPECT_FALSE(serve(60min, 2s, [&](std::uint64_t) { return Call{random() % 10 == 0 ? 3000U : 5U}; }));
  now_ += std::chrono::milliseconds(48h).count();
  EXPECT_FALSE(serve(10min, 2s, [&](std::uint64_t) { return Call{2000 + random() % 4000}; }));
}

TEST_F(SymptomFinderTest, a_service_with_ids_in_its_span_names_is_judged_as_a_whole) {
  for (int i = 0; i < 100; ++i) {
    now_ += 500;
    send_spans("web", {{.trace = ++number_, .name = "GET /item/" + std::to_string(i), .failed = i % 2 == 0}});
  }
  const std::vector<Symptom> found = requests();
  ASSERT_EQ(found.size(), 1U);
  EXPECT_EQ(std::tie(found[0].operation, found[0].all, found[0].bad, found[0].lasts), std::tuple("", 100U, 50U, true));
}

TEST_F(SymptomFinderTest, an_outage_under_hundreds_of_services_has_its_cause_everywhere_within_a_minute) {
  std::vector<Symptom> found;
  for (int second = 2; second <= 50; second += 2) {
    now_ += 2000;
    for (int service = 0; service < 300; ++service) {
      send_spans("s" + std::to_string(service % 100),
                 {{.trace = ++number_, .name = "GET /" + std::to_string(service / 100), .failed = true},
                  {.trace = number_,
                   .span = 2,
                   .parent = 1,
                   .kind = OtlpSpan::SPAN_KIND_CLIENT,
                   .failed = true,
                   .attributes = {{"db.system", "postgresql"}}}});
    }
    if (second % 10 == 0) found = requests();
  }
  ASSERT_EQ(found.size(), 300U);
  for (const Symptom& one : found) {
    EXPECT_EQ(one.causes.at(0).peer, "postgresql");
    EXPECT_TRUE(one.causes.at(0).lasts);
  }
}

TEST_F(SymptomFinderTest, refusals_probes_and_rare_failures_that_a_sampler_prefers_are_no_symptom) {
  for (const char* status : {"404", "501"})
    send_spans("web", {{.trace = ++number_, .failed = true, .attributes = {{"http.status_code", status}}}});
  send_spans("web", {{.trace = ++number_, .name = "GET /actuator/health", .failed = true}});
  send_spans("sampled", {{.trace = ++number_, .failed = true}});
  OtlpTraceRequest many = fixtures::make_request("sampled", {{.trace = ++number_}});
  many.mutable_resource_spans(0)->mutable_scope_spans(0)->mutable_spans(0)->set_trace_state("ot=th:ffc");
  finder_->add(many, now_);
  EXPECT_TRUE(requests().empty());
  send_spans("web", {{.trace = ++number_, .attributes = {{"http.status_code", "500"}}}});
  EXPECT_EQ(requests().size(), 1U);
}

TEST_F(SymptomFinderTest, services_of_one_name_in_two_namespaces_are_judged_apart) {
  const auto send_from = [this](const char* space, bool failed) {
    OtlpTraceRequest request = fixtures::make_request(
        "api", {{.trace = ++number_, .start = static_cast<std::uint64_t>(now_) - 10, .failed = failed}});
    auto& attribute = *request.mutable_resource_spans(0)->mutable_resource()->add_attributes();
    attribute.set_key("service.namespace");
    attribute.mutable_value()->set_string_value(space);
    traces_->append(request).value();
    finder_->add(request, now_);
  };
  send_from("blog", true);
  EXPECT_EQ(requests().at(0).space + requests().at(0).causes.at(0).space, "");
  for (int i = 0; i < 200; ++i) send_from("shop", false);
  ASSERT_EQ(requests().size(), 1U);
  EXPECT_EQ(requests()[0].space + requests()[0].causes.at(0).space, "blogblog");
}

TEST_F(SymptomFinderTest, names_the_services_at_work_and_says_when_it_leaves_symptoms_out) {
  send_spans("cron", {{.trace = ++number_, .kind = OtlpSpan::SPAN_KIND_INTERNAL}});
  for (std::size_t i = 0; i < kMaxSymptoms; ++i)
    send_spans("web" + std::to_string(i), {{.trace = ++number_, .failed = true}});
  EXPECT_EQ(finder_->find(now_).gap, "");
  EXPECT_EQ(finder_->find(now_).working.size(), kMaxSymptoms);
  send_spans("last", {{.trace = ++number_, .failed = true}});
  EXPECT_TRUE(finder_->find(now_).gap.starts_with("1001 operations fail"));
  EXPECT_TRUE(finder_->find(now_ + 61'000).working.empty());
}

TEST_F(SymptomFinderTest, a_past_that_cannot_be_read_hides_no_failure) {
  finder_.emplace(*traces_, damaged_, 30s);
  send_spans("web",
             {{.trace = ++number_, .name = "GET /slow", .duration = 4000}, {.trace = ++number_, .failed = true}});
  const SymptomReport report = finder_->find(now_);
  EXPECT_EQ(report.symptoms.size(), 1U);
  EXPECT_TRUE(report.gap.starts_with("cannot read the usual time of GET /slow of web")) << report.gap;
}

TEST_F(SymptomFinderTest, a_grpc_service_is_known_by_its_server_however_the_sdk_spells_it) {
  for (const char* method : {"wx.Geo/Locate", "/wx.Tiles/Get"}) {
    const std::string service = method[0] == '/' ? "wx.Tiles" : "wx.Geo";
    series_.add({{"__name__", "traces_spanmetrics_calls_total"},
                 {"service", "of " + service},
                 {"span_kind", "SPAN_KIND_SERVER"},
                 {"span_name", method}},
                {now_, 1});
    send_spans("web", {{.trace = ++number_, .name = service, .failed = true},
                       {.trace = number_,
                        .span = 2,
                        .parent = 1,
                        .name = method,
                        .kind = OtlpSpan::SPAN_KIND_CLIENT,
                        .failed = true,
                        .attributes = {{"rpc.service", service}}}});
  }
  now_ += 20'000;
  ASSERT_EQ(requests().size(), 2U);
  for (const Symptom& one : requests()) EXPECT_EQ(one.causes.at(0).peer, "of " + one.operation);
}

TEST_F(SymptomFinderTest, a_worker_that_falls_silent_is_found_and_one_that_works_in_batches_is_not) {
  const auto message = [this](const char* service, OtlpSpan::SpanKind kind, const char* queue) {
    send_spans(service, {{.trace = ++number_, .kind = kind, .attributes = {{"messaging.destination", queue}}}});
  };
  const auto live = [&](int seconds, bool sms_works) {
    std::string silent;
    for (int second = 1; second <= seconds; ++second) {
      now_ += 1000;
      for (const char* queue : {"sms", "digest", "unread"}) message("web", OtlpSpan::SPAN_KIND_PRODUCER, queue);
      if (sms_works) message("texter", OtlpSpan::SPAN_KIND_CONSUMER, "sms");
      for (int i = 0; second % 40 == 0 && i < 10; ++i) message("mailer", OtlpSpan::SPAN_KIND_CONSUMER, "digest");
    }
    for (const SilentConsumer& one : finder_->find(now_).silent)
      silent += fmt::format("{} {} {}", one.service, one.destination, one.waiting);
    return silent;
  };
  EXPECT_EQ(live(80, true), "");
  EXPECT_EQ(live(30, false), "");
  EXPECT_EQ(live(30, false), "texter sms 60");
  EXPECT_EQ(live(1, true), "");
  EXPECT_EQ(live(50, false), "texter sms 50");
}

TEST(RecentWork, an_operation_in_trouble_finds_room_among_too_many) {
  RecentWork recent(1s);
  for (std::size_t i = 0; i < 2 * kMaxServiceOperations; ++i)
    recent.add(fixtures::make_request("web", {{.name = "GET /" + std::to_string(i)}}), 1000);
  recent.add(fixtures::make_request("web", {{.name = "POST /", .failed = true}}), 1000);
  EXPECT_EQ(recent.troubled(1000).back().key.operation, "POST /");
}

}  // namespace
}  // namespace skerry::platform::collector
