// SPDX-License-Identifier: Apache-2.0
//
// The routes under /api/boards. A board is a list of charts in the file NAME.json, which people may also edit, so the
// files are read for each request.
#pragma once

#include <filesystem>
#include <utility>

#include "platform/dashboard/api_group.h"
#include "skerry/async/sync.h"

namespace skerry::platform::dashboard {

inline constexpr std::size_t kMaxBoards = 1000;
inline constexpr std::size_t kMaxPanelsPerBoard = 100;

class BoardRoutes : public ApiGroup {
 public:
  /// The first board that is saved creates the directory.
  explicit BoardRoutes(std::filesystem::path directory) : directory_(std::move(directory)) {}

  void add_routes(http::Routes& routes) override;

 private:
  Task<http::Response> change(http::Request request, bool removes);

  const std::filesystem::path directory_;
  Mutex changing_;
};

}  // namespace skerry::platform::dashboard
