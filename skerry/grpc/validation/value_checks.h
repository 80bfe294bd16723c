// SPDX-License-Identifier: Apache-2.0
//
// Compiles the rules for a single value.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/grpc/validation/rule.h"

namespace skerry::grpc::validation {

struct Check {
  /// Follows the word "expected".
  std::string description;
  std::function<bool(const Value&)> accepts;
};

/// Precondition: the name of the group is the field's kind.
Result<std::vector<Check>> value_checks(const Rule& group, const FieldDescriptor& field);
/// Checks a count against a rule such as `min_items`, `max_len` or `len`.
Check count_check(const Rule& rule, std::string_view unit);
Error unsupported(const Rule& rule);

}  // namespace skerry::grpc::validation
