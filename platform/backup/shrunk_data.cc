// SPDX-License-Identifier: Apache-2.0
#include "platform/backup/shrunk_data.h"

#include <fmt/format.h>

#include "platform/backup/store_id.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::backup {

DataSizes sizes_of(const Manifest& manifest) {
  DataSizes sizes;
  for (const Entry& entry : manifest.entries) {
    std::string_view rest = entry.path;
    const std::string_view top = take_until(rest, '/');
    if (!entry.has_content() || (top != "services" && top != kElsewhereFolder)) continue;
    const std::string place =
        top == "services" ? fmt::format("in services/{}", take_until(rest, '/')) : "outside the data directory";
    bool is_data = true;
    while (is_data && !rest.empty()) is_data = counts_as_data(take_until(rest, '/'));
    if (is_data) sizes[{entry.kind, place}] += entry.bytes;
  }
  return sizes;
}

std::string shrunk_data(const DataSizes& earlier, const DataSizes& later) {
  for (const auto& [what, bytes] : earlier) {
    std::uint64_t left = 0;
    for (const auto& [other, size] : later) {
      const bool may_have_moved_here = !later.contains(what) && !earlier.contains(other) && other.first == what.first;
      if (other == what || may_have_moved_here) left += size;
    }
    if (left * 4 < bytes) return (what.first == Kind::kDatabase ? "the databases " : "the files ") + what.second;
  }
  return {};
}

}  // namespace skerry::platform::backup
