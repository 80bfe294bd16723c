// SPDX-License-Identifier: Apache-2.0
//
// Scraper runs one task per target, and serves what it knows about the targets:
//
//   GET /api/v1/targets    the health of each target
//   GET /api/v1/http_sd    the registered instances, for Prometheus's HTTP service discovery
//   GET /metrics           the collector's own metrics
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <vector>

#include "platform/collector/metrics/series_store.h"
#include "platform/collector/scrape/scrape_recorder.h"
#include "platform/collector/scrape/target_json.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/http/routes.h"
#include "skerry/telemetry/metrics.h"

namespace skerry {
class Scope;
}
namespace skerry::discovery {
class Directory;
}
namespace skerry::http {
class Client;
}

namespace skerry::platform::collector {

/// Bounds the memory for response bodies. A target that has not answered yet does not count.
inline constexpr std::size_t kMaxScrapesInProgress = 16;

class Scraper {
 public:
  /// `store` and the caller's telemetry must outlive the scraper. `directory` may be null.
  static Result<std::unique_ptr<Scraper>> make(SeriesStore& store, const ScrapeSettings& settings,
                                               std::shared_ptr<discovery::Directory> directory);

  /// This object must outlive the routes.
  void add_routes(http::Routes& routes);
  /// Scrapes until cancelled. Returns at once if scraping is disabled.
  Task<> run();

 private:
  struct Loop {
    /// Guarded by mutex_, except for the target and the timeout, which do not change.
    TargetStatus status;
    Event removed;
    /// The target's, as its file had it last.
    Secret bearer_token;
  };

  Scraper(SeriesStore& store, ScrapeSettings settings, std::shared_ptr<discovery::Directory> directory,
          TargetFinder finder);
  std::vector<discovery::Instance> registered() const;
  void update_targets(Scope& scope, http::Client& client);
  Task<> run_loop(std::shared_ptr<Loop> loop, http::Client* client);
  Task<> scrape(Loop* loop, ScrapeRecorder* recorder, http::Client* client, Timestamp time);
  Task<ScrapedPage> fetch(Loop* loop, http::Client* client, bool* holds_slot);
  Task<http::Response> targets(http::Request request) const;
  Task<http::Response> http_sd() const;

  SeriesStore& store_;
  const ScrapeSettings settings_;
  const std::shared_ptr<discovery::Directory> directory_;
  telemetry::Metrics& own_metrics_;
  telemetry::Gauge skipped_targets_;
  TargetFinder finder_;
  Semaphore slots_{kMaxScrapesInProgress};

  mutable std::mutex mutex_;
  std::map<ScrapeTarget, std::shared_ptr<Loop>> loops_;
};

}  // namespace skerry::platform::collector
