// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/api/stored_lines.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace skerry::platform::dashboard {

std::string StoredLine::field(const std::string& name) const {
  for (const auto* values : {&fields, &resource}) {
    const auto found = values->find(name);
    if (found == values->end()) continue;
    return found->second.is_string() ? std::string(found->second.get_string()) : json_text(found->second);
  }
  return {};
}

Task<StoredLines> read_stored_lines(QueryProxy* query, std::string filters, std::size_t limit) {
  constexpr std::size_t kLinesPerPage = 1000;
  // A search that takes long ends early, with a cursor and perhaps without a line.
  constexpr int kMaxPages = 10;
  StoredLines all;
  for (int pages = 0; pages < kMaxPages && all.lines.size() < limit && (pages == 0 || all.next_cursor); ++pages) {
    std::string target =
        fmt::format("/api/logs?{}&limit={}", filters, std::min(kLinesPerPage, limit - all.lines.size()));
    if (all.next_cursor) target += "&cursor=" + http::percent_encode(*all.next_cursor);
    Result<StoredLines> page = co_await query->get<StoredLines>(std::move(target)).result();
    if (!page && page.error().code() == Code::kNotFound) break;
    if (!page) co_return std::move(page).error();
    std::ranges::move(page->lines, std::back_inserter(all.lines));
    all.next_cursor = std::move(page->next_cursor);
  }
  co_return all;
}

}  // namespace skerry::platform::dashboard
