// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the parsers of PromQL, and evaluates every expression that parses. A range query must agree with an instant
// query on the number of series at its only step.
#include <cstdint>
#include <string_view>

#include "platform/collector/metrics/promql/engine.h"
#include "platform/collector/metrics/promql/literals.h"
#include "platform/collector/metrics/promql/memory_storage.h"
#include "skerry/base/check.h"

namespace skerry::platform::collector::promql {
namespace {

void check_expression(const Expression& expression) {
  constexpr Timestamp kNow = 120'000;
  MemoryStorage storage;
  for (Timestamp time = 0; time <= kNow; time += 30'000) {
    storage.add({{"__name__", "a"}, {"le", "1"}}, {time, static_cast<double>(time % 90'000)});
    storage.add({{"__name__", "a"}, {"le", "+Inf"}}, {time, static_cast<double>(time)});
    storage.add({{"__name__", "b"}, {"le", "1"}}, {time, time == 60'000 ? stale_marker() : -1});
    const auto count = static_cast<double>(time % 90'000);
    const NativeHistogram exponential{
        .schema = time == 0 ? 2 : 0, .count = 2 * count + 2, .zero_count = 1, .positive = {{1, count + 1}}};
    const NativeHistogram custom{
        .schema = kCustomSchema, .count = 3, .positive = {{0, 1}, {1, 2}}, .custom_bounds = {count}};
    storage.add({{"__name__", "h"}}, {time, 0}, &exponential);
    storage.add({{"__name__", "c"}}, {time, 0}, time == 30'000 ? nullptr : &custom);
  }
  const QueryOptions options{.max_samples = 2000};
  const Result<QueryResult> instant = instant_query(storage, expression, kNow, options);
  const Result<QueryResult> one_step = range_query(storage, expression, {kNow, kNow}, std::chrono::seconds(1), options);
  if (instant && one_step) SKERRY_CHECK(instant->series.size() == one_step->series.size(), "the queries disagree");
  (void)range_query(storage, expression, {0, kNow}, std::chrono::seconds(45), options);
}

void check_text(std::string_view text) {
  (void)parse_time(text);
  if (const auto duration = parse_duration(text)) {
    SKERRY_CHECK(parse_duration(format_duration(*duration)) == duration, "a duration changed in a round trip");
  }
  if (const Result<Expression> expression = Expression::parse(text)) check_expression(*expression);
}

}  // namespace
}  // namespace skerry::platform::collector::promql

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  skerry::platform::collector::promql::check_text({reinterpret_cast<const char*>(data), size});
  return 0;
}
