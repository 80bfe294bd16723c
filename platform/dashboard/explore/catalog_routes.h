// SPDX-License-Identifier: Apache-2.0
//
// The routes of the API page: what the gateway and the services offer, as OpenAPI documents, and trial calls to them.
#pragma once

#include <chrono>
#include <cstddef>

#include "platform/dashboard/api/group_context.h"

namespace skerry::platform::dashboard {

/// Limits on a trial call. A response that is longer, or still streaming, is cut off.
inline constexpr std::chrono::seconds kTrialCallTimeout{20};
inline constexpr std::chrono::seconds kTrialBodyTimeout{3};
inline constexpr std::size_t kMaxTrialResponseBytes = std::size_t{1} << 20;

class CatalogRoutes : public ApiGroup {
 public:
  explicit CatalogRoutes(const GroupContext& context) : context_(context) {}

  void add_routes(http::Routes& routes) override;

 private:
  Task<http::Response> list_targets() const;
  Task<http::Response> describe(http::Request request) const;
  Task<http::Response> call(http::Request request) const;

  const GroupContext context_;
};

}  // namespace skerry::platform::dashboard
