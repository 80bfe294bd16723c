// SPDX-License-Identifier: Apache-2.0
//
// Code that must not compile. Each call produces exactly one short error in a header (@*:*), which Clang compares with
// the comment beside the call (skerry_misuse_test).
#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

#include "skerry/sql/database.h"

namespace skerry::sql {

enum class Color { kRed };
struct Undescribed {
  int id = 0;
};

void unsupported_parameters(Database& db) {
  (void)db.execute("", std::deque<int>());   // expected-error@*:* {{unsupported SQL parameter type}}
  (void)db.query("", Undescribed{});         // expected-error@*:* {{unsupported SQL parameter type}}
  (void)db.one("", std::optional<Color>());  // expected-error@*:* {{unsupported SQL parameter type}}
}

void unsupported_rows(Database& db) {
  (void)db.one<Undescribed>("");         // expected-error@*:* {{unsupported SQL row or column type}}
  (void)db.one<Color>("");               // expected-error@*:* {{unsupported SQL row or column type}}
  (void)db.query<std::string_view>("");  // expected-error@*:* {{unsupported SQL row or column type}}
  (void)db.query<std::deque<int>>("");   // expected-error@*:* {{unsupported SQL row or column type}}
}

}  // namespace skerry::sql
