// SPDX-License-Identifier: Apache-2.0
//
// What a write to the series store carries, and what became of its samples.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/series_storage.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxLabelsPerSeries = 128;
inline constexpr std::size_t kMaxSeriesLabelBytes = 16 * 1024;
inline constexpr std::size_t kMaxExemplarLabelBytes = 512;
/// How far a sample may be ahead of the collector's clock.
inline constexpr Timestamp kMaxSampleSkew = 10 * 60 * 1000;
/// An older start is not written as a zero: the collector may only have missed the series so far, and it would seem to
/// jump.
inline constexpr Timestamp kMaxStartAge = 5 * 60 * 1000;
/// The owner of the samples of all services beyond MetricsSettings::max_services.
inline constexpr std::string_view kOtherServices = "(other)";

/// Decides which reserves a write may use. All but kSender are never repeated, so they wait in memory while the disk
/// cannot be written.
enum class WriteOrigin : std::uint8_t {
  /// OTLP and remote write.
  kSender,
  kSpans,
  /// The request metrics, which objectives read, may exceed the series limits by a reserve.
  kScrape,
  /// The result of one rule. If it is small, it may use that reserve too.
  kRule,
  /// `up` and the collector's own metrics, which tell what became of the others. They have a second reserve.
  kHealth,
};

/// Belongs to a series of the same write, or of an earlier one. With the time 0, it gets the time of its series' newest
/// sample.
struct LabelledExemplar {
  const Labels* series = nullptr;
  Exemplar exemplar;
};

struct SeriesWrite {
  std::span<const LabelledSample> samples;
  std::span<const LabelledExemplar> exemplars = {};
  std::span<const MetricMetadata> metadata = {};
  WriteOrigin origin = WriteOrigin::kSender;
  /// The ascending positions of the samples that are left out without a report if they cannot be stored, or would be
  /// late.
  std::span<const std::uint32_t> optional = {};
};

enum class SampleDrop : std::uint8_t {
  /// The same as the newest sample, which is how a retry looks. Not reported to the sender.
  kDuplicate,
  kConflict,
  kOutOfOrder,
  kTooOld,
  kTooNew,
  kInvalidLabels,
  kInvalidPoint,
  kInvalidHistogram,
  kSeriesLimit,
  kServiceLimit,
  kDisk,
};
inline constexpr std::size_t kSampleDrops = static_cast<std::size_t>(SampleDrop::kDisk) + 1;
/// Indexed by SampleDrop.
using DropCounts = std::array<std::uint64_t, kSampleDrops>;

/// The value of the `reason` label, such as "out_of_order".
std::string_view drop_name(SampleDrop reason);
/// The cause and the next step.
std::string_view drop_advice(SampleDrop reason);

struct WriteReport {
  std::size_t stored = 0;
  std::size_t series_added = 0;
  /// Those that were stored, now or before.
  std::size_t exemplars = 0;
  DropCounts dropped = {};
  /// The positions of the dropped samples in the write, except duplicates.
  std::vector<std::uint32_t> rejected = {};
  /// Describes the first of them.
  std::string message = {};
  /// If the samples are only in memory, why they are not on disk.
  std::optional<Error> unsaved = {};

  std::uint64_t count(SampleDrop reason) const { return dropped[static_cast<std::size_t>(reason)]; }
  bool has_reached_a_limit() const { return count(SampleDrop::kSeriesLimit) + count(SampleDrop::kServiceLimit) > 0; }
  void drop(SampleDrop reason, std::size_t position, const LabelledSample& sample);
};

std::string invalid_histogram_message(const Labels& labels, Timestamp time, std::string_view problem);

/// system_now() in milliseconds.
Timestamp sample_time_now();

}  // namespace skerry::platform::collector
