// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/critical_path.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "platform/collector/analysis/span_tree.h"
#include "platform/collector/testing/traces.h"

namespace skerry::platform::collector {
namespace {

std::pair<std::string, fixtures::SpanSpec> step(std::uint64_t id, std::uint64_t parent, std::string name,
                                                std::uint64_t start, std::uint64_t end,
                                                OtlpSpan::SpanKind kind = OtlpSpan::SPAN_KIND_INTERNAL) {
  return {"order",
          {.span = id,
           .parent = parent,
           .name = std::move(name),
           .start = 1000 + start,
           .duration = end - start,
           .kind = kind}};
}

std::string path_text(const StoredTrace& trace) {
  std::string text;
  const CriticalPath path = critical_path_of(trace);
  for (const PathSegment& one : path.segments) {
    text += fmt::format("{}{} {}-{}", text.empty() ? "" : ", ", one.operation, one.offset_ms,
                        one.offset_ms + one.duration_ms);
  }
  return text;
}

TEST(CriticalPath, follows_sequential_calls_and_the_slowest_parallel_one) {
  const StoredTrace trace =
      fixtures::make_trace({step(1, 0, "root", 0, 100), step(2, 1, "first", 5, 20), step(3, 1, "quick", 20, 40),
                            step(4, 1, "slow", 20, 90), step(5, 4, "query", 30, 80)});
  EXPECT_EQ(path_text(trace), "root 0-5, first 5-20, slow 20-30, query 30-80, slow 80-90, root 90-100");
  const CriticalPath path = critical_path_of(trace);
  EXPECT_TRUE(path.complete);
  EXPECT_EQ(path.operations[0].operation, "query");
  EXPECT_EQ(path.operations[0].share, 0.5);
  EXPECT_EQ(path.operations[1].duration_ms, 20);
  EXPECT_EQ(SpanTree(trace).self_time_ms(0), 15);
}

TEST(CriticalPath, ignores_work_that_nobody_waited_for) {
  EXPECT_EQ(path_text(fixtures::make_trace({step(1, 0, "root", 0, 100), step(2, 1, "background", 10, 500),
                                            step(3, 1, "publish", 20, 60, OtlpSpan::SPAN_KIND_PRODUCER),
                                            step(4, 3, "handle", 30, 50, OtlpSpan::SPAN_KIND_CONSUMER)})),
            "root 0-20, publish 20-60, root 60-100");
}

TEST(CriticalPath, moves_a_server_span_with_a_wrong_clock_into_its_client_span) {
  EXPECT_EQ(path_text(fixtures::make_trace({step(1, 0, "call", 0, 100, OtlpSpan::SPAN_KIND_CLIENT),
                                            step(2, 1, "serve", 5000, 5080, OtlpSpan::SPAN_KIND_SERVER),
                                            step(3, 2, "query", 5010, 5070)})),
            "call 0-20, serve 20-30, query 30-90, serve 90-100");
  EXPECT_EQ(path_text(fixtures::make_trace({step(1, 0, "timeout", 0, 100, OtlpSpan::SPAN_KIND_CLIENT),
                                            step(2, 1, "serve", 5, 900, OtlpSpan::SPAN_KIND_SERVER)})),
            "serve 0-100");
}

TEST(CriticalPath, marks_a_trace_with_missing_spans) {
  const StoredTrace orphan = fixtures::make_trace({step(2, 9, "orphan", 0, 10), step(1, 0, "root", 5, 50)});
  EXPECT_EQ(path_text(orphan), "root 0-45");
  EXPECT_FALSE(critical_path_of(orphan).complete);
  EXPECT_EQ(path_text(fixtures::make_trace({step(2, 9, "orphan", 0, 10)})), "orphan 0-10");
  EXPECT_EQ(path_text(fixtures::make_trace({step(1, 2, "a", 0, 10), step(2, 1, "cycle", 0, 10)})), "");
}

TEST(CriticalPath, handles_the_deepest_trace) {
  std::vector<std::pair<std::string, fixtures::SpanSpec>> specs;
  for (std::uint64_t i = 0; i < kDefaultSpansPerTrace; ++i) specs.push_back(step(i + 1, i, "deep", i, 100'000 - i));
  EXPECT_EQ(critical_path_of(fixtures::make_trace(specs)).segments.size(), 2 * kDefaultSpansPerTrace - 1);
}

}  // namespace
}  // namespace skerry::platform::collector
