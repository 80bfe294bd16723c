// SPDX-License-Identifier: Apache-2.0
//
// What the engines share of Executor::stream.
#pragma once

#include <span>

#include "skerry/sql/row.h"

namespace skerry::sql::internal {

/// A stream reads batches of at most this many rows, and of fewer if they would be larger than kStreamBatchBytes.
inline constexpr std::size_t kMaxStreamBatchRows = 512;
inline constexpr std::size_t kStreamBatchBytes = 1U << 20U;

inline std::size_t size_in_memory(std::span<const Value> row) {
  std::size_t bytes = sizeof(Row) + row.size() * sizeof(Value);
  for (const Value& value : row) {
    if (const auto* text = std::get_if<std::string>(&value)) bytes += text->size();
    if (const auto* blob = std::get_if<Blob>(&value)) bytes += blob->bytes.size();
  }
  return bytes;
}

inline std::size_t size_in_memory(const Row& row) { return size_in_memory(row.values()); }

inline Error cannot_stream() { return Error::internal("stream() takes one SELECT; use query() for other statements"); }

}  // namespace skerry::sql::internal
