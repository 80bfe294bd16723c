// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/exposition.h"

#include <gtest/gtest.h>

#include <cmath>

namespace skerry::platform::collector {
namespace {

TEST(Exposition, reads_the_text_format_as_people_write_it) {
  const Exposition parsed = parse_exposition(
                                "\xef\xbb\xbf# a comment\r\n# HELP a:b Two\\nlines\n# TYPE a:b counter\n\n"
                                "a:b{ z = \"q\\\"\\\\\\n\\d#}\", e=\"\",} 1.5e3 -12\r\n"
                                "  plain\t+Inf\n{\"a.b\",\"c.d\"=\"é\"} Nan",
                                ExpositionFormat::kText, 3)
                                .value();
  ASSERT_EQ(parsed.samples.size(), 3U);
  EXPECT_EQ(parsed.samples[0].labels, (Labels{{"__name__", "a:b"}, {"z", "q\"\\\n\\d#}"}}));
  EXPECT_EQ(parsed.samples[0].value, 1500);
  EXPECT_EQ(parsed.samples[0].time, -12);
  EXPECT_EQ(parsed.samples[1].value, INFINITY);
  EXPECT_EQ(parsed.samples[2].labels, (Labels{{"__name__", "a.b"}, {"c.d", "é"}}));
  EXPECT_TRUE(std::isnan(parsed.samples[2].value));
  EXPECT_EQ(parsed.metadata.at(0).help, "Two\nlines");
  EXPECT_EQ(parsed.metadata.at(0).type, "counter");
}

TEST(Exposition, reads_the_exemplars_units_and_seconds_of_open_metrics) {
  const Exposition parsed = parse_exposition(
                                "# TYPE cpu_seconds counter\n# UNIT cpu_seconds seconds\n"
                                "cpu_seconds_total 2 1700000000.25 # {trace_id=\"ab\"} 0.5 1699999999.123\n# EOF\n",
                                ExpositionFormat::kOpenMetrics, 10)
                                .value();
  EXPECT_EQ(parsed.samples.at(0).time, 1'700'000'000'250);
  EXPECT_EQ(parsed.samples[0].exemplar->labels.get("trace_id"), "ab");
  EXPECT_EQ(parsed.samples[0].exemplar->sample.time, 1'699'999'999'123);
  EXPECT_EQ(parsed.metadata.at(0).name, "cpu_seconds_total");
  EXPECT_EQ(parsed.metadata[0].unit, "seconds");
}

TEST(Exposition, an_error_names_the_line_and_the_cause) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"a 1\n<html>", "line 2: expected a name"},
      {"a", "line 1: expected a number"},
      {"a 1x", "line 1: expected a number"},
      {"a{b=c} 1", "line 1: expected a label value"},
      {"a{b=\"c} 1", "line 1: a closing quote"},
      {"a{b=\"1\",b=\"2\"} 1", "line 1: duplicate label"},
      {"{b=\"1\"} 1", "line 1: expected a metric name"},
      {"a 1 1e30", "line 1: the timestamp"},
      {"a 1 2 3", "line 1: unexpected text"},
      {"# TYPE a number", "line 1: unknown metric type"},
      {"# EOF\na 1", "line 2: unexpected text after # EOF"},
      {"a 1\n", "the response is truncated"},
      {"a 1\nb 1\nc 1\n", "the target has more than 2 samples"}};
  for (const auto& [text, message] : cases) {
    const Result<Exposition> parsed = parse_exposition(text, ExpositionFormat::kOpenMetrics, 2);
    ASSERT_FALSE(parsed) << text;
    EXPECT_TRUE(parsed.error().message().starts_with(message)) << parsed.error().message();
  }
}

}  // namespace
}  // namespace skerry::platform::collector
