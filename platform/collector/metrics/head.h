// SPDX-License-Identifier: Apache-2.0
//
// Head holds the recent samples of one service in memory, compressed. A write has two steps, so that the head never
// shows what the write-ahead log lacks: prepare() checks the samples and encodes a log record, and commit() applies it.
#pragma once

#include <cstdint>
#include <deque>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "platform/collector/metrics/chunk.h"
#include "platform/collector/metrics/label_index.h"
#include "platform/collector/metrics/write_report.h"

namespace skerry::platform::collector::tsdb {

/// Beyond this size, the head keeps a random half of its exemplars.
inline constexpr std::size_t kMaxHeadExemplarBytes = 256 * 1024;
inline constexpr TimeRange kEmptyRange{std::numeric_limits<Timestamp>::max(), std::numeric_limits<Timestamp>::min()};

inline bool overlap(TimeRange a, TimeRange b) { return a.from <= a.to && a.from <= b.to && b.from <= a.to; }

/// Not thread-safe.
class Head {
 public:
  struct Room {
    /// Counts active series.
    std::size_t max_series = 0;
    std::size_t max_index_bytes = 0;
  };
  struct Limits {
    TimeRange times;
    Room room;
    /// For the metrics that objectives read.
    Room request_room;
    /// The reason for which a series without room is dropped.
    SampleDrop at_limit = SampleDrop::kSeriesLimit;
    /// How much older than the newest one of its series a sample may be.
    Timestamp late_window = 0;
  };
  /// The newest sample that prepare() has accepted for a series.
  struct Newest {
    Timestamp time = std::numeric_limits<Timestamp>::min();
    /// Of a histogram, a hash.
    std::uint64_t bits = 0;
    /// Whether it is the last float in this head's log, which a following one may repeat.
    bool here = false;
    /// Whether the series counts against the limit. It stops with a stale marker, and when it is idle.
    bool is_active = false;
    /// It has had a sample since the last call of retire_idle_series().
    bool is_recent = false;
  };
  struct Prepared {
    /// Empty if there is nothing to store.
    std::string record;
    std::vector<std::pair<SeriesId, Newest>> undo;
  };

  /// Call commit() or abandon() next.
  Prepared prepare(const SeriesWrite& write, const Limits& limits, WriteReport& report);
  void commit(const Prepared& prepared);
  void abandon(const Prepared& prepared, Timestamp now);
  /// Applies a record of the log. Its series are not active until their next sample, since their senders may be gone.
  /// Accepts arbitrary bytes, and returns false if they are malformed.
  bool replay(std::string_view record);
  /// Like replay() for the records behind a lost one, which may have added series and changed values. Leaves out what
  /// depends on that: new series, exemplars, and samples that only repeat the value from before the loss.
  bool salvage(std::string_view record, bool follows_loss);
  /// Whether the bytes have the outline of a record.
  static bool may_be_record(std::string_view bytes);
  /// The series without a sample since the last call stop being active.
  void retire_idle_series();

  /// Returns a head without samples that knows the series which were still active at `since`. They keep their place
  /// under the series limit, and their order of samples unless their newest one is after `until`. It forgets
  /// the series in `ended`, which is in ascending order.
  std::unique_ptr<Head> successor(Timestamp since, Timestamp until, std::span<const SeriesId> ended = {}) const;

  const LabelIndex& index() const { return index_; }
  const ChunkEncoder& chunks(SeriesId series) const { return series_[series].chunks; }
  TimeRange range(SeriesId series) const { return series_[series].range; }
  Timestamp newest_time(SeriesId series) const { return series_[series].newest.time; }
  const std::string& exemplars() const { return exemplars_; }
  TimeRange range() const { return range_; }
  std::uint64_t samples() const { return samples_; }
  /// The number of exemplars that kMaxHeadExemplarBytes has cost.
  std::uint64_t thinned_exemplars() const { return thinned_exemplars_; }
  std::size_t active_series() const { return active_series_; }
  /// When the latest write to the series was abandoned. The lowest time if that write was stored.
  Timestamp refused_at(SeriesId series) const { return series_[series].refused_at; }
  /// No series was refused later than this.
  Timestamp refused_at() const { return refused_at_; }

 private:
  static constexpr Timestamp kNever = std::numeric_limits<Timestamp>::min();
  struct Series {
    ChunkEncoder chunks;
    TimeRange range = kEmptyRange;
    /// Empty if it may have changed in a lost record.
    std::optional<std::uint64_t> stored_bits = 0;
    Newest newest;
    std::uint64_t exemplar_hash = 0;
    Timestamp refused_at = kNever;
  };

  std::optional<SeriesId> find(const Labels& labels) const;
  SeriesId add(const Labels& labels);
  void adopt_indexed_series();
  void set_newest(SeriesId series, Newest newest);
  std::optional<SampleDrop> find_or_add(const Labels& labels, const Limits& limits, SeriesId& series);
  std::optional<SampleDrop> admit(SeriesId series, const LabelledSample& sample, std::uint64_t bits,
                                  const Limits& limits, Timestamp late_window);
  void encode_samples(const SeriesWrite& write, const Limits& limits, Prepared& prepared, WriteReport& report,
                      std::string& floats, std::string& histograms);
  std::string encode_exemplars(std::span<const LabelledExemplar> exemplars, const Limits& limits, WriteReport& report);
  /// `record` is at its second string.
  bool apply(ByteReader& record);
  bool apply_floats(std::string_view floats, bool skips_unknown = false);
  bool apply_histograms(std::string_view histograms, bool skips_unknown = false);
  void note_stored(Series& series, Timestamp time, std::uint64_t bits, bool is_float);

  LabelIndex index_;
  /// The part of the index that the log has.
  LabelIndex::Mark logged_;
  std::deque<Series> series_;
  std::unordered_multimap<std::uint64_t, SeriesId> by_hash_;
  std::string exemplars_;
  TimeRange range_ = kEmptyRange;
  std::uint64_t samples_ = 0;
  std::uint64_t thinned_exemplars_ = 0;
  std::size_t active_series_ = 0;
  Timestamp refused_at_ = kNever;
};

}  // namespace skerry::platform::collector::tsdb
