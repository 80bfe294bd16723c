// SPDX-License-Identifier: Apache-2.0
//
// ScrapeRecorder stores the scrapes of one target: its samples with the target's labels, stale markers for the series
// that have disappeared, and the series `up` and `scrape_*`.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

#include "platform/collector/metrics/scrape/exposition.h"
#include "platform/collector/metrics/scrape/scrape_job.h"
#include "platform/collector/metrics/series_store.h"

namespace skerry::platform::collector {

struct ScrapedPage {
  std::string body;
  ExpositionFormat format = ExpositionFormat::kText;
};

/// Not thread-safe. The member functions block.
class ScrapeRecorder {
 public:
  /// `store` must outlive the recorder. The label `service`, or else `job`, is the owner of the samples.
  ScrapeRecorder(SeriesStore& store, Labels target, std::size_t max_samples, WriteOrigin origin = WriteOrigin::kScrape,
                 SeriesRules rules = {});

  /// Returns why the scrape counts as failed, or why the store could not keep it.
  Result<> record(Timestamp time, double seconds, const Result<ScrapedPage>& page);
  /// Like record(), for the text format, and without the series about the scrape.
  Result<> record_samples(Timestamp time, std::string_view text);
  /// What the store dropped of the last scrape, or keeps only in memory. Empty if all is well.
  const std::string& warning() const { return warning_; }
  /// Marks every series as stale, for a target that is gone.
  Result<> end(Timestamp time);

 private:
  struct Report {
    double up = 0;
    double seconds = 0;
    double samples = 0;
    double samples_kept = 0;
    double series_added = 0;
  };

  /// Turns exposed labels into those of the series. Returns false for a series that is dropped.
  bool rewrite(Labels& labels) const;
  /// Returns the labels of the series that are in previous_, but not in `current`, which lists those of `exposition`.
  std::unordered_set<Labels, HashLabels> vanished(std::string_view current, const Exposition& exposition) const;
  /// The zeros, at the time of the last scrape, of the counters of requests that have appeared since.
  std::vector<LabelledSample> first_zeros(Timestamp time, const Exposition& exposition) const;
  Result<WriteReport> write_samples(Timestamp time, Exposition exposition);
  Result<> write_report(Timestamp time, Report report);

  SeriesStore& store_;
  const Labels target_;
  const std::string owner_;
  const std::size_t max_samples_;
  const WriteOrigin origin_;
  const SeriesRules rules_;
  std::string warning_;
  /// One line per series of the last scrape, which takes a fraction of the memory of their Labels.
  std::string previous_;
  /// The time of that scrape, if previous_ has all of its series.
  std::optional<Timestamp> previous_time_;
  bool has_reported_ = false;
};

/// Marks the series of the registered instances as stale that have gone while the collector was not running. They would
/// otherwise be added to those of their successors for five minutes. `present` has the IDs of the others. Blocks.
Result<> end_departed_instances(SeriesStore& store, const std::set<std::string>& present, Timestamp now);

}  // namespace skerry::platform::collector
