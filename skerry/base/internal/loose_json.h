// SPDX-License-Identifier: Apache-2.0
//
// Reads the JSON of servers that differ in what they leave out, send as null, or quote. Nothing here fails: a value
// that is missing or has another type reads as empty.
#pragma once

#include <boost/json/value.hpp>

#include <map>
#include <span>
#include <string>
#include <string_view>

#include "skerry/base/internal/number.h"
#include "skerry/base/json.h"

namespace skerry::internal {

/// A view of a value, which must outlive it.
class LooseJson {
 public:
  explicit LooseJson(const boost::json::value& value) : value_(&value) {}

  const boost::json::value& value() const { return *value_; }

  LooseJson operator[](std::string_view key) const {
    static const boost::json::value kMissing;
    const boost::json::value* found = value_->is_object() ? value_->get_object().if_contains(key) : nullptr;
    return LooseJson(found != nullptr ? *found : kMissing);
  }

  /// Also of a number or a Boolean.
  std::string text() const {
    if (value_->is_string()) return std::string(value_->get_string());
    return value_->is_number() || value_->is_bool() ? json_text(*value_) : std::string();
  }

  template <class T>
  T number(T fallback) const {
    return parse_number<T>(text()).value_or(fallback);
  }

  /// The elements of an array. An object counts as an array of one.
  std::span<const boost::json::value> items() const {
    if (value_->is_array()) return {value_->get_array().data(), value_->get_array().size()};
    return {value_, value_->is_object() ? 1U : 0U};
  }

  /// The members of an object.
  std::map<std::string, std::string> texts() const {
    std::map<std::string, std::string> all;
    if (!value_->is_object()) return all;
    for (const auto& member : value_->get_object()) all[std::string(member.key())] = LooseJson(member.value()).text();
    return all;
  }

 private:
  const boost::json::value* value_;
};

inline boost::json::object json_object_of(const std::map<std::string, std::string>& texts) {
  boost::json::object object;
  for (const auto& [key, text] : texts) object[key] = text;
  return object;
}

}  // namespace skerry::internal
