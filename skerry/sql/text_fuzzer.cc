// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the statement scanner and the parsers for URLs and column text. Whatever decodes must survive a round trip.
#include "skerry/base/check.h"
#include "skerry/base/internal/decimal_text.h"
#include "skerry/sql/backend/binding.h"
#include "skerry/sql/backend/lists.h"
#include "skerry/sql/backend/unique_key.h"
#include "skerry/sql/postgres/hosts.h"
#include "skerry/sql/postgres/statement_text.h"
#include "skerry/sql/sqlite/adapted_text.h"
#include "skerry/sql/types.h"

namespace skerry::sql {
namespace {

template <class T>
void check_round_trip(const T& value) {
  SKERRY_CHECK(Codec<T>::decode(Codec<T>::encode(value)) == value, "a value changed in a round trip");
}

template <class T>
void check_decoder(const std::string& text) {
  if (const auto value = Codec<T>::decode(text)) check_round_trip(*value);
}

void check_text(const std::string& text) {
  const auto scanned = internal::postgres::scan_statement(text);
  SKERRY_CHECK(text.contains('?') || text.contains('$') || scanned.sql == text, "SQL without placeholders changed");
  (void)internal::adapt_text(text);
  (void)internal::postgres_key_columns(text);
  (void)internal::sqlite_index_columns(text, internal::sqlite_key_columns(text));
  for (const Engine engine : {Engine::kSqlite, Engine::kPostgres, Engine::kMysql}) {
    Statement statement{text, values(std::vector{text, text})};
    const Result<> bound = internal::bind_lists(engine, statement.sql, statement.arguments);
    SKERRY_CHECK(!bound || !internal::has_list(statement.arguments), "a list kept its mark");
    internal::Call call = internal::make_call(engine, text, named("a", std::vector{text}), 1);
    SKERRY_CHECK(!internal::bind_call(engine, call) || !internal::has_list(call.arguments), "a list kept its mark");
  }
  SKERRY_CHECK(skerry::internal::compare_decimals(text, text) == 0, "a decimal differs from itself");
  (void)internal::postgres::parse_hosts(text);
  (void)Codec<std::chrono::system_clock::time_point>::decode(text);
  check_decoder<Uuid>(text);
  check_decoder<std::vector<std::optional<std::string>>>(text);
  check_decoder<std::vector<std::vector<std::int64_t>>>(text);
  check_decoder<std::vector<Blob>>(text);
  check_round_trip(std::vector{text, text});
}

}  // namespace
}  // namespace skerry::sql

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  skerry::sql::check_text(std::string(data, data + size));
  return 0;
}
