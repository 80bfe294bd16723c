// SPDX-License-Identifier: Apache-2.0
//
// Everything for a struct that serves JSON, SQL, parameters, OpenAPI, configuration and events: value types, Patch,
// rules, and Mapping for your own types. See docs/build/models.md. Its names are short and common, so a program gets
// them only if it includes this header.
//
//   struct Article {
//     Uuid id;
//     Timestamp created_at;
//     std::optional<Date> due;
//   };
//   BOOST_DESCRIBE_STRUCT(Article, (), (id, created_at, due))
#pragma once

#include <chrono>

#include "skerry/base/internal/value_types.h"
#include "skerry/base/json.h"
#include "skerry/base/keyed.h"
#include "skerry/base/patch.h"
#include "skerry/base/rules.h"

namespace skerry {

/// Binary data in the string `bytes`. Base64 in JSON.
using sql::Blob;
/// An exact number in the string `text`. A string in JSON: "19.90".
using sql::Decimal;
/// A time of the system clock, in microseconds: "2026-01-31T12:00:00.000000Z".
using sql::Timestamp;
/// Made by Uuid::v7(), which sorts by time, Uuid::random() or Uuid::parse(text). Has to_string().
using sql::Uuid;
/// A day of the calendar: "2026-01-31".
using Date = std::chrono::year_month_day;

/// Specialize Mapping, before T is first used, to represent T everywhere as a type R that is already mapped. It needs
/// `static R encode(const T&)` and, to read T, `static Result<T> decode(R)` and a default constructor. For a string,
/// the optional string_views `kFormat` and `kPattern` tell schemas what decode accepts. In SQL, an sql::Codec wins.
template <class T>
struct Mapping {};

namespace internal {
template <class T>
  requires requires(const T& value) { Mapping<T>::encode(value); }
struct OwnMapping<T> : Mapping<T> {};
}  // namespace internal

}  // namespace skerry
