// SPDX-License-Identifier: Apache-2.0
//
// Page serves the files of the built web UI. If the UI is built while the dashboard runs, the next visit picks it up.
// If the UI is missing, visitors get a plain page with build instructions.
//
//   Page page("web/dist");
//   http::Response response = co_await page.serve(std::move(request));
#pragma once

#include <filesystem>
#include <memory>
#include <mutex>
#include <string>

#include "platform/dashboard/page/page_files.h"
#include "skerry/async/task.h"
#include "skerry/http/message.h"

namespace skerry::platform::dashboard {

class Page {
 public:
  /// The directory need not exist.
  explicit Page(std::filesystem::path directory) : directory_(std::move(directory)) {}
  Page(const Page&) = delete;
  Page& operator=(const Page&) = delete;

  /// Serves the file at the request path. Unknown paths are client-side routes and get index.html if the browser asks
  /// for HTML, otherwise 404. Honours If-None-Match. Safe to call concurrently from any worker.
  Task<http::Response> serve(http::Request request);

 private:
  struct Snapshot {
    std::string stamp;
    /// Empty where there is no page.
    PageFiles files;
    /// Why the page is unavailable.
    std::string problem;
  };

  Task<std::shared_ptr<const Snapshot>> newest();
  std::shared_ptr<const Snapshot> loaded();

  const std::filesystem::path directory_;
  std::mutex mutex_;
  std::shared_ptr<const Snapshot> snapshot_;
};

}  // namespace skerry::platform::dashboard
