// SPDX-License-Identifier: Apache-2.0
#include "skerry/telemetry/sampler.h"

#include <gtest/gtest.h>

#include <thread>
#include <vector>

#include "skerry/telemetry/telemetry.h"

namespace skerry::telemetry {
namespace {

using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

const Clock::time_point kStart{std::chrono::hours(3)};

int count_sampled(Sampler& sampler, int traces, Clock::time_point now) {
  int sampled = 0;
  for (int i = 0; i < traces; ++i) sampled += sampler.sample(SpanContext(), now) ? 1 : 0;
  return sampled;
}

SpanContext parent_with_flags(std::uint8_t flags) {
  SpanContext parent{.trace_id = TraceId::generate(), .span_id = SpanId::generate()};
  parent.flags.bits = flags;
  return parent;
}

TEST(Sampler, samples_the_first_hundred_new_traces_of_each_second) {
  Sampler sampler;
  EXPECT_EQ(count_sampled(sampler, 500, kStart), 100);
  EXPECT_EQ(count_sampled(sampler, 500, kStart + milliseconds(999)), 0);
  EXPECT_EQ(count_sampled(sampler, 30, kStart + milliseconds(1000)), 30);
  EXPECT_EQ(count_sampled(sampler, 500, kStart + milliseconds(1500)), 70);
  EXPECT_EQ(count_sampled(sampler, 500, kStart + milliseconds(9000)), 100);
}

TEST(Sampler, parent_decision_overrides_rate) {
  Sampler sampler(0);
  EXPECT_TRUE(sampler.sample(parent_with_flags(TraceFlags::kSampled), kStart));
  sampler.set_new_traces_per_second(1000);
  EXPECT_FALSE(sampler.sample(parent_with_flags(0), kStart));
}

TEST(Sampler, children_do_not_use_up_the_rate) {
  Sampler sampler(1);
  for (int i = 0; i < 10; ++i) sampler.sample(parent_with_flags(TraceFlags::kSampled), kStart);
  EXPECT_EQ(count_sampled(sampler, 2, kStart), 1);
}

TEST(Sampler, the_rate_can_be_changed_while_it_runs) {
  Sampler sampler(2);
  EXPECT_EQ(count_sampled(sampler, 10, kStart), 2);
  sampler.set_new_traces_per_second(5);
  EXPECT_EQ(count_sampled(sampler, 10, kStart), 3);
  sampler.set_new_traces_per_second(0);
  EXPECT_EQ(count_sampled(sampler, 10, kStart + milliseconds(5000)), 0);
}

TEST(Sampler, threads_share_the_rate) {
  Sampler sampler;
  std::atomic<int> sampled{0};
  std::vector<std::thread> threads;
  for (int i = 0; i < 4; ++i) threads.emplace_back([&] { sampled += count_sampled(sampler, 1000, kStart); });
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(sampled.load(), 100);
}

TEST(Sampler, a_stale_timestamp_counts_towards_the_current_second) {
  Sampler sampler(3);
  EXPECT_EQ(count_sampled(sampler, 2, kStart + milliseconds(1000)), 2);
  EXPECT_EQ(count_sampled(sampler, 9, kStart + milliseconds(999)), 1);
}

TEST(Sampler, a_ratio_applies_to_the_last_seven_bytes_of_the_trace_id) {
  Sampler sampler(0, SamplingRule{.ratio = 0.25F});
  EXPECT_TRUE(sampler.sample({}, *TraceId::from_hex("000000000000000000c0000000000000"), kStart));
  EXPECT_FALSE(sampler.sample({}, *TraceId::from_hex("ffffffffffffffffffbfffffffffffff"), kStart));
}

TEST(Sampler, a_rule_follows_the_parent_only_if_it_is_parent_based) {
  const SpanContext parent = parent_with_flags(TraceFlags::kSampled);
  for (const bool parent_based : {true, false}) {
    Sampler sampler(1, SamplingRule{.ratio = 0, .parent_based = parent_based});
    EXPECT_EQ(sampler.sample(parent, parent.trace_id, kStart), parent_based);
  }
}

TEST(Sampler, a_rule_affects_only_its_own_telemetry) {
  Telemetry with_rule({.sampling_rule = SamplingRule{.ratio = 0}});
  Telemetry without_rule;
  const auto samples = [](Telemetry& telemetry) { return Span(telemetry, "span").context().sampled(); };
  EXPECT_FALSE(samples(with_rule));
  EXPECT_TRUE(samples(without_rule));
}

TEST(SamplerDeathTest, rejects_a_ratio_out_of_range) {
  EXPECT_DEATH(const Sampler sampler(1, SamplingRule{.ratio = -1}), "sampling ratio");
}

}  // namespace
}  // namespace skerry::telemetry
