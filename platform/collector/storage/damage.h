// SPDX-License-Identifier: Apache-2.0
//
// How the stores get past damaged records and unreadable files. Does no I/O.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "skerry/base/error.h"

namespace skerry::platform::collector {

/// How much of a file is searched after a damaged record. More than the stores write to one.
inline constexpr std::size_t kMaxSalvagedBytes = std::size_t{128} * 1024 * 1024;

struct SalvagedRecord {
  std::string_view payload;
  /// Of its header, in the bytes that were searched.
  std::size_t offset = 0;
  /// Whether something was skipped just before it.
  bool follows_damage = false;
};

struct Salvage {
  /// The end of the last record that was taken, and how much before that was skipped.
  std::size_t end = 0;
  std::size_t skipped_bytes = 0;
};

/// Finds the intact records, each a length (u32), a CRC-32C (u32) and a payload, in arbitrary bytes that follow damage.
/// `is_plausible` is a cheap test that saves checksums. A record that `take` refuses counts as damage.
Salvage salvage_records(std::string_view bytes, bool (*is_plausible)(std::string_view payload),
                        const std::function<bool(const SalvagedRecord&)>& take);

/// Whether a store goes on without the file. A lack of memory or descriptors is not the file's fault.
inline bool is_unreadable_file(const Error& error) {
  return error.code() != Code::kResourceExhausted && error.code() != Code::kUnavailable;
}
/// What to tell the operator about such a file. It stays in place, because the cause may be only its permissions.
inline Error left_out(const Error& error) {
  return Error::data_loss("a file is left out of queries and quotas; delete it, or make it readable and restart: {}",
                          error.message());
}

}  // namespace skerry::platform::collector
