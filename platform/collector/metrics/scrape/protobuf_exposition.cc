// SPDX-License-Identifier: Apache-2.0
//
// The field numbers are those of io.prometheus.client in Prometheus's metrics.proto.
#include "platform/collector/metrics/scrape/protobuf_exposition.h"

#include <fmt/format.h>

#include <array>
#include <cmath>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "platform/collector/metrics/promql/literals.h"
#include "platform/collector/metrics/protobuf_fields.h"
#include "platform/collector/metrics/write_report.h"
#include "skerry/base/utf8.h"

namespace skerry::platform::collector {
namespace {

enum FamilyType : std::uint8_t {
  kCounterFamily,
  kGaugeFamily,
  kSummaryFamily,
  kUntypedFamily,
  kHistogramFamily,
  kGaugeHistogramFamily
};
constexpr std::array<std::string_view, 6> kFamilyTypeNames{"counter", "gauge",     "summary",
                                                           "unknown", "histogram", "gaugehistogram"};
/// The field of a metric that has its value.
constexpr std::array<std::uint64_t, 6> kValueFields{3, 2, 4, 5, 7, 7};

void append_quoted(std::string& out, std::string_view text) {
  out += '"';
  for (const char character : text) {
    if (character == '\\' || character == '"' || character == '\n') out += '\\';
    out += character == '\n' ? 'n' : character;
  }
  out += '"';
}

// The inverse of parse_series_text().
std::string quoted_series_text(const Labels& labels) {
  std::string text = "{";
  append_quoted(text, labels.get(kMetricNameLabel));
  for (const Label& label : labels) {
    if (label.name == kMetricNameLabel) continue;
    append_quoted(text += ',', label.name);
    append_quoted(text += '=', label.value);
  }
  return text + "}";
}

class ProtobufScrape {
 public:
  ProtobufScrape(ExpositionFormat format, std::size_t max_samples, const std::function<bool(Labels&)>& rewrite)
      : format_(format), max_samples_(max_samples), rewrite_(rewrite) {}

  Result<Exposition> parse(std::string_view body) && {
    for (tsdb::ByteReader reader(body); !reader.empty() && !fields_.failed();) {
      read_family(reader.text());
      if (reader.failed()) fields_.refuse();
    }
    if (error_) return fail(*std::move(error_));
    if (fields_.failed()) return fail(Error::invalid_argument("the response is truncated, or not valid protobuf"));
    return std::move(exposition_);
  }

 private:
  using Field = ProtobufField;

  void refuse(Error error) {
    if (!fields_.failed()) error_ = std::move(error);
    fields_.refuse();
  }

  void read_family(std::string_view message) {
    MetricMetadata metadata;
    std::uint64_t type = kCounterFamily;
    fields_.for_each(message, [&](const Field& field) {
      if (field.number == 1) metadata.name = field.bytes;
      if (field.number == 2) metadata.help = field.bytes;
      if (field.number == 3) type = field.integer;
      if (field.number == 5) metadata.unit = field.bytes;
    });
    if (message.empty()) return;
    if (metadata.name.empty() || !is_utf8(metadata.name) || type >= kFamilyTypeNames.size()) {
      return refuse(Error::invalid_argument("a metric has no name in UTF-8, or an unknown type"));
    }
    name_ = metadata.name;
    metadata.type = kFamilyTypeNames[type];
    if (exposition_.metadata.size() <= max_samples_) exposition_.metadata.push_back(std::move(metadata));
    fields_.for_each(message, [&](const Field& field) {
      if (field.number == 4) read_metric(field.bytes, type);
    });
  }

  /// Field 1 of a metric and of an exemplar.
  Labels read_labels(std::string_view message) {
    std::vector<Label> labels;
    fields_.for_each(message, [&](const Field& field) {
      // One more than the limit is enough for the store to reject the series.
      if (field.number != 1 || labels.size() > kMaxLabelsPerSeries) return;
      Label& label = labels.emplace_back();
      fields_.for_each(field.bytes, [&](const Field& part) {
        if (part.number == 1) label.name = part.bytes;
        if (part.number == 2) label.value = part.bytes;
      });
      if (label.name.empty() || !is_utf8(label.name) || !is_utf8(label.value)) {
        refuse(Error::invalid_argument("a label of {} has no name, or is not UTF-8", name_));
      }
    });
    return Labels(std::move(labels));
  }

  std::optional<Exemplar> read_exemplar(std::string_view message) {
    if (message.empty()) return std::nullopt;
    Exemplar exemplar{read_labels(message), {}};
    std::uint64_t time = 0;
    fields_.for_each(message, [&](const Field& field) {
      if (field.number == 2) exemplar.sample.value = field.real();
      if (field.number != 3) return;
      fields_.for_each(field.bytes, [&](const Field& part) {
        if (part.number == 1) time += part.integer * 1000;
        if (part.number == 2) time += part.integer / 1'000'000;
      });
    });
    exemplar.sample.time = static_cast<Timestamp>(time);
    return exemplar;
  }

  void read_metric(std::string_view message, std::uint64_t type) {
    labels_ = read_labels(message);
    time_.reset();
    std::string_view content;
    fields_.for_each(message, [&](const Field& field) {
      if (field.number == kValueFields[type]) content = field.bytes;
      if (field.number == 6 && field.integer != 0) time_ = static_cast<Timestamp>(field.integer);
    });
    if (type == kSummaryFamily) return read_summary(content);
    if (type >= kHistogramFamily) return read_histogram(content, type == kGaugeHistogramFamily);
    double value = 0;
    std::string_view exemplar;
    fields_.for_each(content, [&](const Field& field) {
      if (field.number == 1) value = field.real();
      if (field.number == 2 && type == kCounterFamily) exemplar = field.bytes;
    });
    add("", value, exemplar);
  }

  void read_summary(std::string_view message) {
    double count = 0;
    double sum = 0;
    fields_.for_each(message, [&](const Field& field) {
      if (field.number == 1) count = static_cast<double>(field.integer);
      if (field.number == 2) sum = field.real();
      if (field.number != 3) return;
      std::array<double, 2> numbers = {};
      fields_.for_each(field.bytes, [&](const Field& part) {
        if (part.number == 1 || part.number == 2) numbers[part.number - 1] = part.real();
      });
      labels_.set("quantile", bound_text(numbers[0]));
      add("", numbers[1]);
    });
    labels_.set("quantile", "");
    add("_sum", sum);
    add("_count", count);
  }

  /// Returns its bound.
  double read_bucket(std::string_view message) {
    double bound = 0;
    double count = 0;
    std::string_view exemplar;
    fields_.for_each(message, [&](const Field& field) {
      if (field.number == 1 && field.integer != 0) count = static_cast<double>(field.integer);
      if (field.number == 4 && field.real() != 0) count = field.real();
      if (field.number == 2) bound = field.real();
      if (field.number == 3) exemplar = field.bytes;
    });
    labels_.set("le", bound_text(bound));
    add("_bucket", count, exemplar);
    return bound;
  }

  // The classic series come even if there are no classic buckets, as they do in the text formats.
  void read_histogram(std::string_view message, bool is_gauge) {
    NativeHistogram native{.is_gauge = is_gauge};
    SpannedBuckets negative;
    SpannedBuckets positive;
    bool is_whole = true;
    double last_bound = 0;
    std::string_view exemplar;
    fields_.for_each(message, [&](const Field& field) {
      const bool has_float = (field.number == 4 || field.number == 8) && field.real() != 0;
      if (has_float) (field.number == 4 ? native.count : native.zero_count) = field.real();
      if (has_float) is_whole = false;
      if (field.number == 1 && field.integer != 0) native.count = static_cast<double>(field.integer);
      if (field.number == 7 && field.integer != 0) native.zero_count = static_cast<double>(field.integer);
      if (field.number == 2) native.sum = field.real();
      if (field.number == 3) last_bound = read_bucket(field.bytes);
      if (field.number == 5) native.schema = static_cast<int>(tsdb::unzigzag(field.integer));
      if (field.number == 6) native.zero_threshold = field.real();
      SpannedBuckets& side = field.number < 12 ? negative : positive;
      if (field.number == 9 || field.number == 12) side.add_span(fields_, field);
      if (field.number == 10 || field.number == 13) side.add_deltas(fields_, field);
      if (field.number == 11 || field.number == 14) side.add_counts(fields_, field);
      if (field.number == 16) exemplar = field.bytes;
    });
    labels_.set("le", "+Inf");
    if (last_bound != std::numeric_limits<double>::infinity()) add("_bucket", native.count);
    labels_.set("le", "");
    add("_sum", native.sum);
    add("_count", native.count);
    if (!positive.has_spans() && !negative.has_spans() && native.zero_threshold == 0 && native.zero_count == 0) return;
    if (const auto problem = complete_histogram(native, positive, negative, is_whole); !problem.empty()) {
      return refuse(Error::invalid_argument("the native histogram {} is invalid: {}", name_, problem));
    }
    add("", 0, exemplar, std::make_shared<const NativeHistogram>(std::move(native)));
  }

  std::string bound_text(double bound) const {
    const bool is_skerry = format_ == ExpositionFormat::kProtobufOfSkerry && std::isfinite(bound);
    return is_skerry ? fmt::format("{:.16g}", bound) : promql::format_float_general(bound);
  }

  void add(std::string_view suffix, double value, std::string_view exemplar = {}, HistogramPtr histogram = nullptr) {
    if (fields_.failed()) return;
    labels_.set(kMetricNameLabel, name_ + std::string(suffix));
    // Only the scraper writes stale markers.
    ExposedSample sample{.series_text = {},
                         .labels = labels_,
                         .value = std::isnan(value) ? std::numeric_limits<double>::quiet_NaN() : value,
                         .time = time_,
                         .exemplar = read_exemplar(exemplar),
                         .histogram = std::move(histogram)};
    expanded_bytes_ += labels_.memory_bytes() + (sample.histogram != nullptr ? sample.histogram->memory_bytes() : 0);
    if (expanded_bytes_ > kMaxExpandedScrapeBytes) {
      return refuse(Error::resource_exhausted("the labels and histograms of the target take more than {} bytes",
                                              kMaxExpandedScrapeBytes));
    }
    if (rewrite_ && !rewrite_(sample.labels)) {
      ++exposition_.dropped;
      return;
    }
    sample.series_text = exposition_.series_texts.emplace_back(quoted_series_text(labels_));
    exposition_.samples.push_back(std::move(sample));
    if (exposition_.samples.size() > max_samples_) refuse(too_many_samples(max_samples_));
  }

  const ExpositionFormat format_;
  const std::size_t max_samples_;
  const std::function<bool(Labels&)>& rewrite_;
  ProtobufFields fields_;
  Exposition exposition_;
  std::optional<Error> error_;
  std::size_t expanded_bytes_ = 0;

  // The current family and metric.
  std::string name_;
  Labels labels_;
  std::optional<Timestamp> time_;
};

}  // namespace

Result<Exposition> parse_protobuf_exposition(std::string_view body, ExpositionFormat format, std::size_t max_samples,
                                             const std::function<bool(Labels&)>& rewrite) {
  return ProtobufScrape(format, max_samples, rewrite).parse(body);
}

}  // namespace skerry::platform::collector
