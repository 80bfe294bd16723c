// SPDX-License-Identifier: Apache-2.0
//
// GET /api/search?q=TEXT: matches service names, and asks every API group what the text identifies.
#pragma once

#include <cstddef>

#include "platform/dashboard/api/group_context.h"
#include "platform/dashboard/overview_report.h"

namespace skerry::platform::dashboard {

inline constexpr std::size_t kMaxSearchTextBytes = 512;
inline constexpr std::size_t kMaxSearchHits = 200;

class SearchRoutes : public ApiGroup {
 public:
  SearchRoutes(const GroupContext& context, ApiGroups sources)
      : options_(context.options), sources_(std::move(sources)) {}

  void add_routes(http::Routes& routes) override;

 private:
  Task<SearchResults> search_everywhere(std::string text) const;

  const DashboardOptions& options_;
  const ApiGroups sources_;
};

}  // namespace skerry::platform::dashboard
