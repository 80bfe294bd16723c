// SPDX-License-Identifier: Apache-2.0
//
// What an engine says about a statement that it has prepared and not run.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace skerry::sql::internal {

/// A group of SQL types. kUnknown has all others, and whatever an engine does not tell.
enum class ColumnSort : std::uint8_t { kUnknown, kInteger, kReal, kNumeric, kText, kBytes, kUuid, kMoment, kSpan };

struct ResultColumn {
  std::string name;
  ColumnSort sort = ColumnSort::kUnknown;
};

using StatementShape = std::vector<ResultColumn>;

}  // namespace skerry::sql::internal
