// SPDX-License-Identifier: Apache-2.0
//
// SchemaSet applies the JSON Schemas of all running versions of a service to one place in a document. A value must
// satisfy every schema that describes it, and a field is unknown only if no schema describes it.
#pragma once

#include <boost/json/value.hpp>

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/internal/constraints.h"
#include "skerry/base/result.h"

namespace skerry::config::internal {

/// Fails if `text` is no schema or uses a keyword that SchemaSet would not enforce.
Result<boost::json::value> parse_schema(std::string_view text);

/// Refers to the schemas, which must outlive it. No message quotes a value of the document.
class SchemaSet {
 public:
  struct Problems {
    std::vector<std::string> invalid;
    /// Secret fields that hold plain text.
    std::vector<std::string> exposed;
    /// Those of `invalid` that name a field that no schema has.
    std::vector<std::string> unknown = {};
  };

  /// Those that one check has compiled so far.
  using Patterns = std::map<std::string_view, skerry::internal::TextPattern>;

  SchemaSet() = default;
  /// Precondition: the schemas come from parse_schema().
  explicit SchemaSet(const std::vector<boost::json::value>& schemas);

  bool empty() const { return schemas_.empty(); }
  SchemaSet member(std::string_view key) const;
  SchemaSet element() const;
  /// Whether a schema names this type.
  bool expects(std::string_view type) const;

  Problems check(const boost::json::value& document) const;

 private:
  void check(const boost::json::value& value, const std::string& path, bool is_secret, Patterns& patterns,
             Problems& problems) const;
  bool any_has(std::string_view keyword, bool flag) const;
  std::string known_fields() const;

  std::vector<const boost::json::object*> schemas_;
};

}  // namespace skerry::config::internal
