// SPDX-License-Identifier: Apache-2.0
//
// Resolves ${name} and ${name:default} from the environment, and else from the properties of all documents.
#pragma once

#include <boost/json/value.hpp>

#include <cstddef>
#include <map>
#include <string>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/config/internal/reader.h"

namespace skerry::config::internal {

/// Lists the variables that documents may read. Their writers need not be trusted with the others.
inline constexpr const char* kPlaceholderVariables = "SKERRY_PLACEHOLDER_VARIABLES";

/// For a ${secret:...} that has reached a service.
Error unencrypted_reference();

class Placeholders {
 public:
  /// `reader` must outlive this object.
  explicit Placeholders(const Reader& reader);

  /// Overrides the sections before it. The values of a literal section have no placeholders themselves.
  void add(const boost::json::object& section, bool is_literal);
  /// Fails for a name without a value, for a cycle, and for a secret that the config server has not decrypted.
  Result<std::string> resolve(std::string_view text, int depth = 0);

 private:
  struct Value {
    std::string text;
    bool is_literal = false;
    /// Empty for a property.
    std::string variable = {};
  };
  Result<std::string> replace(std::string_view placeholder, int depth);
  std::optional<Value> find(const std::string& name) const;
  Result<> check_variable(const std::string& variable) const;

  const Reader& reader_;
  std::map<std::string, Value> by_name_;
  std::map<std::string, Value> by_uniform_name_;
  std::size_t bytes_read_ = 0;
};

}  // namespace skerry::config::internal
