// SPDX-License-Identifier: Apache-2.0
//
// Json<T> stores a T in a json, jsonb or text column. T is any type that skerry/base/json.h maps. To exchange JSON text
// without parsing it, use std::string. In a struct that is sent as JSON, a Json<T> looks like its T.
#pragma once

#include <utility>

#include "skerry/base/json.h"
#include "skerry/sql/row.h"

namespace skerry::sql {

template <class T>
struct Json {
  T value;
  friend bool operator==(const Json&, const Json&) = default;
};

template <class T>
struct Codec<Json<T>> {
  static Value encode(const Json<T>& json) {
    const skerry::internal::JsonPurpose purpose(skerry::internal::JsonPurpose::kStorage);
    return to_json(json.value);
  }
  static Result<Json<T>> decode(const Value& value) {
    auto text = internal::value_as_text(value);
    if (!text) return fail(std::move(text));
    auto parsed = parse_json<T>(*text, {.check_rules = false});
    if (!parsed) {
      // Other messages may quote a value.
      if (!parsed.error().detail("unknown_key").empty()) return fail(internal::undecodable(parsed.error()));
      return fail(Error::internal("the JSON does not match the C++ type at \"{}\"", parsed.error().detail("field")));
    }
    return Json<T>{*std::move(parsed)};
  }
};

}  // namespace skerry::sql

template <class T>
struct skerry::internal::StandardMapping<skerry::sql::Json<T>> {
  static const T& encode(const sql::Json<T>& json) { return json.value; }
  static Result<sql::Json<T>> decode(T value) { return sql::Json<T>{std::move(value)}; }
};
