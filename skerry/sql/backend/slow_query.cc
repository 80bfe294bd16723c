// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/slow_query.h"

#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/tokens.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal {
namespace {

constexpr std::size_t kMaxLoggedSqlBytes = 2'000;

// Literals and comments can hold the same data as arguments.
std::string without_literals(std::string_view sql, Engine engine) {
  std::string text;
  const char* previous_end = nullptr;
  bool in_number = false;  // 1.5e7 and 0xbeef are several tokens
  for (const Token& token : tokenize(sql, engine)) {
    const bool is_adjacent = token.text.data() == previous_end;
    if (!text.empty() && !is_adjacent) text += ' ';
    previous_end = token.text.data() + token.text.size();
    const char first = token.text[0];
    if (in_number && is_adjacent && (first == '.' || continues_word(first))) continue;
    in_number = first >= '0' && first <= '9';
    const bool is_literal = token.text.contains('\'') || in_number || (first == '$' && !token.is_native_placeholder());
    text += is_literal ? "?" : token.text;
  }
  return text;
}

}  // namespace

SlowQuery::SlowQuery(Engine engine, std::chrono::milliseconds threshold, std::string_view sql)
    : engine_(engine), threshold_(threshold) {
  if (is_on()) sql_ = utf8_prefix(sql, kMaxLoggedSqlBytes);
}

SlowQuery::SlowQuery(Engine engine, std::chrono::milliseconds threshold, std::span<const Statement> batch)
    : engine_(engine), threshold_(threshold) {
  for (const Statement& statement : batch) {
    if (!is_on() || sql_.size() >= kMaxLoggedSqlBytes) break;
    sql_.append(utf8_prefix(statement.sql, kMaxLoggedSqlBytes - sql_.size())).append("\n; ");
  }
}

Task<> SlowQuery::watch_stream(SlowQuery query, std::function<Task<>(RowSink)> stream, RowSink consume) {
  if (!query.is_on()) co_return co_await stream(std::move(consume));
  auto start = steady_now();
  const Defer end([&] { query.report(steady_now() - start); });
  co_await stream([&](Row row) -> Task<> {
    const Defer leave_out([&start, entered = steady_now()] { start += steady_now() - entered; });
    co_await consume(std::move(row));
  });
}

void SlowQuery::report(std::chrono::nanoseconds duration) const {
  const auto took = std::chrono::floor<std::chrono::milliseconds>(duration);
  if (took < threshold_) return;
  log::warning("slow query", {{"statement", without_literals(sql_, engine_)}, {"duration_ms", took.count()}});
}

}  // namespace skerry::sql::internal
