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

#include "platform/collector/metrics/scrape/scrape_recorder.h"
#include "platform/collector/metrics/scrape/target_json.h"
#include "platform/collector/metrics/series_store.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/http/client_options.h"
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

/// The memory for the pages that are being received. A target takes only as much as it has sent, so one that stalls
/// holds up no other.
inline constexpr std::size_t kSharedScrapeBytes = 64 * 1024 * 1024;
/// The number of pages that are being parsed, and of those that go on beyond kSharedScrapeBytes.
inline constexpr std::size_t kMaxScrapesInProgress = 16;

class Scraper {
 public:
  /// `store` and the caller's telemetry must outlive the scraper. `directory` may be null. Blocks.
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
    Secret secret;
  };

  /// What one scrape has taken.
  struct Room {
    std::size_t shared_bytes = 0;
    bool has_overflow_slot = false;
  };

  Scraper(SeriesStore& store, ScrapeSettings settings, std::shared_ptr<discovery::Directory> directory,
          TargetFinder finder);
  std::vector<discovery::Instance> registered() const;
  Task<> end_departed();
  Task<> follow_name(net::HostPort name);
  void update_targets(Scope& scope, http::Client& client);
  http::ClientOptions client_options(std::shared_ptr<net::TlsClient> tls) const;
  Task<> run_loop(std::shared_ptr<Loop> loop, http::Client* client);
  Task<> scrape(Loop* loop, ScrapeRecorder* recorder, http::Client* client, Timestamp time);
  Task<ScrapedPage> fetch(Loop* loop, http::Client* client, Room* room);
  Task<std::string> read_page(http::Body body, Room* room);
  Task<http::Response> targets(http::Request request) const;
  Task<http::Response> http_sd() const;

  SeriesStore& store_;
  const ScrapeSettings settings_;
  const std::shared_ptr<discovery::Directory> directory_;
  telemetry::Metrics& own_metrics_;
  telemetry::Gauge skipped_targets_;
  TargetFinder finder_;
  Semaphore shared_bytes_{kSharedScrapeBytes};
  Semaphore overflow_slots_{kMaxScrapesInProgress};
  Semaphore parse_slots_{kMaxScrapesInProgress};

  mutable std::mutex mutex_;
  std::map<ScrapeTarget, std::shared_ptr<Loop>> loops_;
  std::vector<ScrapeTarget> dropped_;
};

}  // namespace skerry::platform::collector
