// SPDX-License-Identifier: Apache-2.0
//
// Reads YAML and JSON documents field by field, with errors that name the field and, for YAML, its line.
//
//   Result<Document> document = Document::from_yaml(text);
//   std::string name = document->root()["name"].required_text();
//   if (Result<> valid = document->check(); !valid) return fail(std::move(valid));
#pragma once

#include <boost/json/fwd.hpp>

#include <chrono>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/collector/metrics/series_storage.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector::alerts {

struct DocumentState;

/// A place in a document, which must outlive it. A missing or null field is unset, and reads as the fallback. The
/// document keeps the first error, so readers need no checks between steps.
class Field {
 public:
  Field operator[](std::string_view key) const;
  bool is_set() const;
  /// Refuses anything but a mapping with a subset of these keys.
  void expect_keys(std::initializer_list<std::string_view> known) const;
  std::vector<std::string> keys() const;
  std::vector<Field> elements() const;

  std::string text() const;
  std::string required_text() const;
  bool flag(bool fallback) const;
  double number() const;
  std::chrono::milliseconds duration(std::chrono::milliseconds fallback = {}) const;
  /// RFC 3339 or Unix seconds. Times before 1970, such as Go's zero time, count as unset.
  Timestamp time(Timestamp fallback = 0) const;
  Labels labels() const;

  void refuse(std::string_view problem) const;
  /// Refuses this field with the result's error, if it has one.
  template <class T>
  std::optional<T> take(Result<T> result) const {
    if (result) return *std::move(result);
    refuse(result.error().message());
    return std::nullopt;
  }

 private:
  friend class Document;
  Field(DocumentState* document, const boost::json::value* value) : document_(document), value_(value) {}
  Field child(const boost::json::value* value, std::string step, std::string_view notation) const;

  DocumentState* document_;
  const boost::json::value* value_;
  std::string path_;
  /// The keys and indexes that lead here.
  std::vector<std::string> steps_;
};

class Document {
 public:
  /// Every scalar is read as the text that was written. Fails like config::parse_yaml.
  static Result<Document> from_yaml(std::string_view text);
  static Result<Document> from_json(std::string_view text, std::size_t max_bytes);

  Field root() const;
  /// Returns the first error: INVALID_ARGUMENT, as in "line 7: groups[0].name: this field is required".
  Result<> check() const;
  /// Like check(), but forgets the error, so that further parts can be checked on their own.
  Result<> take_error();

 private:
  std::shared_ptr<DocumentState> state_;
};

}  // namespace skerry::platform::collector::alerts
