// SPDX-License-Identifier: Apache-2.0
//
// Skerry's side of this folder's tests. Reads a URL, then one statement a line, each followed by its arguments as
// "<tab>NAME TYPE TEXT". Prints each one's value three times: in a transaction, alone, and from a stream.
// A statement that starts with "!" runs once, and prints the number of changed rows.
#include <iostream>

#include "skerry/async/runtime.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/database.h"

namespace skerry::sql {
namespace {

NamedArguments argument_of(std::string_view field) {
  const std::string name(take_until(field, ' '));
  const std::string_view type = take_until(field, ' ');
  const std::string text(field);
  if (type == "int") return named(name, std::stoll(text));
  if (type == "float") return named(name, std::stod(text));
  if (type == "bool") return named(name, text == "True");
  if (type == "Decimal") return named(name, Decimal{text});
  if (type == "UUID") return named(name, Uuid::parse(text).value());
  if (type == "timedelta") return named(name, std::chrono::milliseconds(std::stoll(text)));
  if (type == "months") return named(name, std::chrono::months(std::stoi(text)));
  const Timestamp time = Codec<Timestamp>::decode(text).value();
  if (type == "date") return named(name, std::chrono::year_month_day(std::chrono::floor<std::chrono::days>(time)));
  return named(name, time);
}

Task<> answer_lines() {
  using Text = std::optional<std::string>;
  std::string line;
  std::getline(std::cin, line);
  const auto db = co_await Database::open({.url = line, .postgres = {.time_zone = "UTC"}, .strict = true});
  while (std::getline(std::cin, line)) {
    std::string_view rest = line;
    Query query(trim_start(take_until(rest, '\t'), "!"));
    while (!rest.empty()) query.append("", argument_of(take_until(rest, '\t')));
    if (line.starts_with('!')) {
      const std::int64_t changes = co_await db->execute(query);
      std::cout << changes << '\t' << '\0';
      continue;
    }
    const Result<Text> inside =
        co_await db->transaction([&](Transaction& tx) { return tx.exactly_one<Text>(query); }).result();
    const Result<Text> alone = co_await db->exactly_one<Text>(query).result();
    Result<Text> streamed;
    const Result<> read = co_await db
                              ->stream<Text>(query,
                                             [&](Text text) -> Task<> {
                                               streamed = std::move(text);
                                               co_return;
                                             })
                              .result();
    if (!read) streamed = fail(read.error());
    for (const Result<Text>& found : {inside, alone, streamed})
      std::cout << (found ? found->value_or("None") : found.error().to_string()) << '\t';
    std::cout << '\0';
  }
}

}  // namespace
}  // namespace skerry::sql

int main() {
  const skerry::Result<> done = skerry::Runtime({.workers = 1}).run(skerry::sql::answer_lines);
  if (!done) std::cerr << done.error().to_string() << '\n';
  return done ? 0 : 1;
}
