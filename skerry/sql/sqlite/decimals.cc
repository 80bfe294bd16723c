// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/decimals.h"

#include <sqlite3.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>

#include "skerry/base/internal/decimal_text.h"
#include "skerry/base/internal/number.h"
#include "skerry/sql/backend/text_format.h"

// An optional part of SQLite, which Debian's build has.
extern "C" {
[[gnu::weak]] void* sqlite3_preupdate_hook(
    sqlite3*, void (*)(void*, sqlite3*, int, const char*, const char*, sqlite3_int64, sqlite3_int64), void*);
[[gnu::weak]] int sqlite3_preupdate_count(sqlite3*);
[[gnu::weak]] int sqlite3_preupdate_new(sqlite3*, int, sqlite3_value**);
[[gnu::weak]] int sqlite3_preupdate_old(sqlite3*, int, sqlite3_value**);
}

namespace skerry::sql::internal {
namespace {

using skerry::internal::compare_decimals;

// Returns the nearest double if the text is a number that neither an integer nor a double is sure to hold.
std::optional<double> inexact_number(const std::string& text) {
  if (text.size() <= std::numeric_limits<double>::digits10 || parse_number<std::int64_t>(text)) return std::nullopt;
  const auto number = parse_number<double>(std::string_view(text).substr(text.starts_with('+') ? 1 : 0));
  if (!number || !std::isfinite(*number)) return std::nullopt;
  std::string kept;
  append_plain_text(kept, *number);
  return compare_decimals(text, kept) == 0 && !may_be_rounded(*number) ? std::nullopt : number;
}

std::optional<double> number_in(decltype(&sqlite3_preupdate_new) read, sqlite3* connection, int column) {
  sqlite3_value* value = nullptr;
  if (read(connection, column, &value) != SQLITE_OK || value == nullptr) return std::nullopt;
  const int type = sqlite3_value_type(value);
  if (type != SQLITE_INTEGER && type != SQLITE_FLOAT) return std::nullopt;
  return sqlite3_value_double(value);
}

}  // namespace

void add_decimal_collation(sqlite3* connection) {
  sqlite3_create_collation(connection, "decimal", SQLITE_UTF8, nullptr,
                           [](void*, int a_size, const void* a, int b_size, const void* b) {
                             return compare_decimals({static_cast<const char*>(a), static_cast<std::size_t>(a_size)},
                                                     {static_cast<const char*>(b), static_cast<std::size_t>(b_size)});
                           });
}

RoundingWatch::RoundingWatch(sqlite3* connection, std::span<const Value> arguments) : connection_(connection) {
  if (sqlite3_preupdate_hook == nullptr) return;
  for (const Value& argument : arguments) {
    const auto* text = std::get_if<std::string>(&argument);
    if (const auto number = text != nullptr ? inexact_number(*text) : std::nullopt) rounded_.push_back(*number);
  }
  if (rounded_.empty()) return;
  sqlite3_preupdate_hook(
      connection_,
      [](void* self, sqlite3*, int operation, const char*, const char* table, sqlite3_int64, sqlite3_int64) {
        if (operation != SQLITE_DELETE) static_cast<RoundingWatch*>(self)->look_at_row(operation, table);
      },
      this);
}

RoundingWatch::~RoundingWatch() {
  if (!rounded_.empty()) sqlite3_preupdate_hook(connection_, nullptr, nullptr);
}

void RoundingWatch::look_at_row(int operation, const char* table) {
  // SQLite's own conversion may miss the nearest double.
  constexpr double kTolerance = 4 * std::numeric_limits<double>::epsilon();
  for (int i = 0; i < sqlite3_preupdate_count(connection_); ++i) {
    const auto stored = number_in(sqlite3_preupdate_new, connection_, i);
    if (!stored || (operation == SQLITE_UPDATE && stored == number_in(sqlite3_preupdate_old, connection_, i))) continue;
    const auto is_stored = [&](double number) { return std::abs(number - *stored) <= std::abs(number) * kTolerance; };
    if (std::ranges::none_of(rounded_, is_stored)) continue;
    Column column{table, i, std::abs(*stored) >= 0x1p63};
    if (std::ranges::find(columns_, column) == columns_.end()) columns_.push_back(std::move(column));
  }
}

}  // namespace skerry::sql::internal
