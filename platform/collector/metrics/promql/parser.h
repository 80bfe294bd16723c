// SPDX-License-Identifier: Apache-2.0
//
// Parses PromQL and checks the types of operands and arguments.
#pragma once

#include <cstddef>
#include <string_view>

#include "platform/collector/metrics/promql/node.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector::promql {

inline constexpr std::size_t kMaxExpressionBytes = 1024 * 1024;
/// Limits the recursion of the parser and the evaluator. Each operator of a chain such as `a + b + c` is a level.
inline constexpr std::size_t kMaxExpressionDepth = 256;
inline constexpr std::size_t kMaxExpressionTokens = 50'000;

Result<Node> parse_tree(std::string_view expression);

}  // namespace skerry::platform::collector::promql
