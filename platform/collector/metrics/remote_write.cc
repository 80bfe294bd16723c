// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/remote_write.h"

#include <snappy.h>

#include <algorithm>
#include <array>
#include <bit>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "platform/collector/metrics/protobuf_fields.h"

namespace skerry::platform::collector {
namespace {

/// The owner of the metadata of version 1, and of series without a job.
constexpr std::string_view kRemoteWriteOwner = "remote-write";
constexpr std::array<std::string_view, 6> kRemoteWriteTypes{"unknown",   "counter",        "gauge",
                                                            "histogram", "gaugehistogram", "summary"};
constexpr std::uint64_t kGaugeHint = 3;

struct RemoteWrite {
  struct Part {
    std::vector<LabelledSample> samples;
    /// The positions of the zeros at start times.
    std::vector<std::uint32_t> optional;
    std::vector<LabelledExemplar> exemplars;
    std::vector<MetricMetadata> metadata;
    /// The positions of what was sent as a histogram, which may be a stale marker.
    std::vector<std::uint32_t> histograms;
    /// These are not in `samples`.
    std::size_t invalid_histograms = 0;
  };
  /// What the samples and exemplars point to.
  std::deque<Labels> series;
  std::deque<NativeHistogram> histograms;
  /// By owner: the label `job`, unless the label `service` names a service with limits of its own.
  std::map<std::string, Part, std::less<>> parts;
  /// Describes the first invalid histogram.
  std::string problem;
};

class RemoteWriteDecoder {
 public:
  RemoteWriteDecoder(const MetricsSettings& settings, RemoteWriteVersion version)
      : settings_(settings), has_symbols_(version == RemoteWriteVersion::k2) {}

  Result<RemoteWrite> decode(std::string_view message) && {
    bool has_other_version = false;
    // The symbols may follow the series.
    fields_.for_each(message, [&](const Field& field) {
      if (has_symbols_ && field.number == 4 && count_item()) symbols_.push_back(field.bytes);
      has_other_version = has_other_version || field.number == (has_symbols_ ? 1 : 5);
    });
    fields_.for_each(message, [this](const Field& field) {
      if (field.number == (has_symbols_ ? 5 : 1)) read_series(field.bytes);
      if (!has_symbols_ && field.number == 3 && count_item()) read_metadata(field.bytes);
    });
    if (items_ > kMaxRemoteWriteItems) {
      return fail(Error::invalid_argument("the request has more than {} labels and samples; send smaller batches",
                                          kMaxRemoteWriteItems));
    }
    if (expanded_bytes_ > kMaxRemoteWriteExpandedBytes) {
      return fail(Error::invalid_argument("the request expands to more than {} bytes; send smaller batches",
                                          kMaxRemoteWriteExpandedBytes));
    }
    if (fields_.failed()) {
      return fail(Error::invalid_argument("the request body is not a valid protobuf {}",
                                          has_symbols_ ? "io.prometheus.write.v2.Request" : "WriteRequest"));
    }
    if (has_other_version && write_.series.empty()) {
      return fail(Error::invalid_argument("the body is of another version of remote write than its content-type says"));
    }
    return std::move(write_);
  }

 private:
  using Field = ProtobufField;
  /// The series that is being read.
  struct Current {
    const Labels& labels;
    RemoteWrite::Part& part;
    /// False for a gauge and for a quantile, which do not start at zero.
    bool is_counted = true;
    /// Drafts of version 2 have one start time for the series. Later, each sample has its own.
    Timestamp created = 0;
    Timestamp last_start = 0;
  };

  bool count_item() {
    if (++items_ > kMaxRemoteWriteItems) fields_.refuse();
    return !fields_.failed();
  }

  bool count_bytes(std::size_t bytes) {
    expanded_bytes_ += bytes;
    if (expanded_bytes_ > kMaxRemoteWriteExpandedBytes) fields_.refuse();
    return !fields_.failed();
  }

  std::string_view symbol(std::uint64_t reference) {
    if (reference >= symbols_.size()) fields_.refuse();
    return !fields_.failed() && count_bytes(symbols_[reference].size()) ? symbols_[reference] : "";
  }

  /// Field 1 of a series and of an exemplar.
  Labels read_labels(std::string_view message) {
    std::vector<Label> labels;
    labels.reserve(typical_labels_);
    std::array<std::string_view, 2> texts;
    std::size_t references = 0;
    const auto add_label = [&] {
      // One more than the limit is enough for the store to reject the series.
      if (!count_item() || labels.size() > kMaxLabelsPerSeries || texts[1].empty()) return;
      labels.push_back({std::string(texts[0]), std::string(texts[1])});
    };
    fields_.for_each(message, [&](const Field& field) {
      if (field.number != 1) return;
      if (has_symbols_) {
        return fields_.for_each_element(field, ProtobufFields::Element::kVarint, [&](std::uint64_t reference) {
          texts[references % 2] = symbol(reference);
          if (++references % 2 == 0) add_label();
        });
      }
      texts = {};
      fields_.for_each(field.bytes, [&](const Field& part) {
        if (part.number == 1 || part.number == 2) texts[part.number - 1] = part.bytes;
      });
      add_label();
    });
    if (references % 2 != 0) fields_.refuse();
    typical_labels_ = labels.size();
    return Labels(std::move(labels));
  }

  void read_exemplar(const Current& series, std::string_view message) {
    Exemplar exemplar{read_labels(message), {}};
    fields_.for_each(message, [&](const Field& field) {
      if (field.number == 2) exemplar.sample.value = field.real();
      if (field.number == 3) exemplar.sample.time = static_cast<Timestamp>(field.integer);
    });
    series.part.exemplars.push_back({&series.labels, std::move(exemplar)});
  }

  // A zero at the start lets rate() count the first value. The store takes it only if the series has no newer sample.
  void add_sample(Current& series, Sample sample, const NativeHistogram* histogram, Timestamp start) {
    std::vector<LabelledSample>& samples = series.part.samples;
    if (start == 0) start = series.created;
    const bool is_counted = series.is_counted && (histogram == nullptr || !histogram->is_gauge);
    if (is_counted && !is_stale_marker(sample.value) && start > 0 && start < sample.time &&
        sample.time - start <= kMaxStartAge && std::exchange(series.last_start, start) != start && count_item()) {
      series.part.optional.push_back(static_cast<std::uint32_t>(samples.size()));
      samples.push_back({&series.labels, {start, 0}});
      if (histogram != nullptr) {
        samples.back().histogram = &write_.histograms.emplace_back(emptied(*histogram));
        count_bytes(samples.back().histogram->memory_bytes());
      }
    }
    samples.push_back({&series.labels, sample, histogram});
  }

  void read_sample(Current& series, std::string_view message) {
    Sample sample;
    Timestamp start = 0;
    fields_.for_each(message, [&](const Field& field) {
      if (field.number == 1) sample.value = field.real();
      if (field.number == 2) sample.time = static_cast<Timestamp>(field.integer);
      if (field.number == 3 && has_symbols_) start = static_cast<Timestamp>(field.integer);
    });
    add_sample(series, sample, nullptr, start);
  }

  void read_histogram(Current& series, std::string_view message) {
    NativeHistogram histogram;
    SpannedBuckets negative;
    SpannedBuckets positive;
    bool is_whole = true;
    Timestamp time = 0;
    Timestamp start = 0;
    fields_.for_each(message, [&](const Field& field) {
      if (field.number == 1) histogram.count = static_cast<double>(field.integer);
      if (field.number == 2) histogram.count = field.real();
      if (field.number == 2) is_whole = false;
      if (field.number == 3) histogram.sum = field.real();
      if (field.number == 4) histogram.schema = static_cast<int>(tsdb::unzigzag(field.integer));
      if (field.number == 5) histogram.zero_threshold = field.real();
      if (field.number == 6) histogram.zero_count = static_cast<double>(field.integer);
      if (field.number == 7) histogram.zero_count = field.real();
      SpannedBuckets& side = field.number < 11 ? negative : positive;
      if (field.number == 8 || field.number == 11) side.add_span(fields_, field);
      if (field.number == 9 || field.number == 12) side.add_deltas(fields_, field);
      if (field.number == 10 || field.number == 13) side.add_counts(fields_, field);
      if (field.number == 14) histogram.is_gauge = field.integer == kGaugeHint;
      if (field.number == 15) time = static_cast<Timestamp>(field.integer);
      if (field.number == 17) start = static_cast<Timestamp>(field.integer);
      if (field.number != 16) return;
      fields_.for_each_element(field, ProtobufFields::Element::kDouble, [&](std::uint64_t bits) {
        histogram.custom_bounds.push_back(std::bit_cast<double>(bits));
      });
    });
    RemoteWrite::Part& part = series.part;
    if (is_stale_marker(histogram.sum)) {
      part.samples.push_back({&series.labels, {time, stale_marker()}});
    } else if (const auto problem = complete_histogram(histogram, positive, negative, is_whole); !problem.empty()) {
      ++part.invalid_histograms;
      if (write_.problem.empty()) write_.problem = invalid_histogram_message(series.labels, time, problem);
      return;
    } else {
      count_bytes(histogram.memory_bytes());
      add_sample(series, {time, 0}, &write_.histograms.emplace_back(std::move(histogram)), start);
    }
    part.histograms.push_back(static_cast<std::uint32_t>(part.samples.size() - 1));
  }

  RemoteWrite::Part& part_of(std::string_view owner) {
    const auto found = write_.parts.find(owner);
    return found != write_.parts.end() ? found->second : write_.parts[std::string(owner)];
  }

  void read_series(std::string_view message) {
    if (!count_item()) return;
    const Labels& labels = write_.series.emplace_back(read_labels(message));
    std::string_view owner = labels.get("service");
    // To Prometheus, `service` is an ordinary label, and one exporter may have thousands of its values.
    if (settings_.services.empty() || !settings_.services.contains(std::string(owner))) owner = labels.get("job");
    Current series{labels, part_of(owner.empty() ? kRemoteWriteOwner : owner)};
    if (has_symbols_) read_description(series, message);
    fields_.for_each(message, [&](const Field& field) {
      if (field.number == 2 && count_item()) read_sample(series, field.bytes);
      if (field.number == (has_symbols_ ? 3 : 4) && count_item()) read_histogram(series, field.bytes);
      if (field.number == (has_symbols_ ? 4 : 3) && count_item()) read_exemplar(series, field.bytes);
    });
  }

  static std::string_view type_name(std::uint64_t type) {
    return kRemoteWriteTypes[type < kRemoteWriteTypes.size() ? type : 0];
  }

  /// Version 2 has the metadata with each series, also with each part of a classic histogram or a summary.
  void read_description(Current& series, std::string_view message) {
    std::string_view type = type_name(0);
    std::array<std::uint64_t, 2> texts = {};
    bool has_floats = false;
    fields_.for_each(message, [&](const Field& field) {
      has_floats = has_floats || field.number == 2;
      if (field.number == 6) series.created = static_cast<Timestamp>(field.integer);
      if (field.number != 5) return;
      fields_.for_each(field.bytes, [&](const Field& part) {
        if (part.number == 1) type = type_name(part.integer);
        if (part.number == 3 || part.number == 4) texts[part.number - 3] = part.integer;
      });
    });
    series.is_counted = !type.starts_with("gauge") && series.labels.get("quantile").empty();
    std::string_view name = series.labels.get(kMetricNameLabel);
    if (has_floats && (type.ends_with("histogram") || type == "summary") &&
        (name.ends_with("_bucket") || name.ends_with("_sum") || name.ends_with("_count"))) {
      name = name.substr(0, name.rfind('_'));
    }
    std::vector<MetricMetadata>& known = series.part.metadata;
    const bool says_nothing = type == type_name(0) && texts[0] == 0 && texts[1] == 0;
    if (says_nothing || name.empty() || (!known.empty() && known.back().name == name) || !count_item()) return;
    known.push_back(
        {std::string(name), std::string(type), std::string(symbol(texts[0])), std::string(symbol(texts[1]))});
  }

  void read_metadata(std::string_view message) {
    MetricMetadata metric{.name = {}, .type = "unknown", .help = {}, .unit = {}};
    fields_.for_each(message, [&](const Field& field) {
      if (field.number == 1) metric.type = type_name(field.integer);
      if (field.number == 2) metric.name = field.bytes;
      if (field.number == 4) metric.help = field.bytes;
      if (field.number == 5) metric.unit = field.bytes;
    });
    if (!metric.name.empty()) part_of(kRemoteWriteOwner).metadata.push_back(std::move(metric));
  }

  const MetricsSettings& settings_;
  const bool has_symbols_;
  ProtobufFields fields_;
  std::vector<std::string_view> symbols_;
  RemoteWrite write_;
  std::size_t items_ = 0;
  std::size_t expanded_bytes_ = 0;
  std::size_t typical_labels_ = 0;
};

Result<RemoteWrite> decode_remote_write(std::string_view compressed, RemoteWriteVersion version,
                                        const MetricsSettings& settings) {
  std::size_t size = 0;
  const bool has_size = snappy::GetUncompressedLength(compressed.data(), compressed.size(), &size);
  if (has_size && size > kMaxRemoteWriteBytes) {
    return fail(Error::invalid_argument("the decompressed request exceeds {} bytes; send smaller batches",
                                        kMaxRemoteWriteBytes));
  }
  std::string message;
  if (!has_size || !snappy::Uncompress(compressed.data(), compressed.size(), &message)) {
    return fail(Error::invalid_argument("the request body is not in snappy's block format"));
  }
  return RemoteWriteDecoder(settings, version).decode(message);
}

void count_written(const RemoteWrite::Part& part, const WriteReport& report, RemoteWriteCounts& written) {
  written.exemplars += report.exemplars;
  written.samples += part.samples.size() - part.optional.size() - part.histograms.size();
  written.histograms += part.histograms.size();
  for (const std::uint32_t position : report.rejected) {
    --(std::ranges::binary_search(part.histograms, position) ? written.histograms : written.samples);
  }
}

}  // namespace

Result<> store_remote_write(SeriesStore& store, std::string_view compressed, RemoteWriteVersion version,
                            RemoteWriteCounts* written) {
  Result<RemoteWrite> write = decode_remote_write(compressed, version, store.settings());
  if (!write) return fail(std::move(write));
  std::size_t rejected = 0;
  std::string message = write->problem;
  for (const auto& [owner, part] : write->parts) {
    Result<WriteReport> report =
        store.write(owner, {part.samples, part.exemplars, part.metadata, WriteOrigin::kSender, part.optional});
    if (!report) return fail(std::move(report));
    if (part.invalid_histograms > 0) store.count_drop(owner, SampleDrop::kInvalidHistogram, part.invalid_histograms);
    if (written != nullptr) count_written(part, *report, *written);
    rejected += report->rejected.size() + part.invalid_histograms;
    if (message.empty()) message = report->message;
  }
  if (rejected == 0) return {};
  return fail(Error::invalid_argument("rejected {} of the samples and stored the others: {}", rejected, message));
}

}  // namespace skerry::platform::collector
