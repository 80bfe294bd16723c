// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/otlp_metrics.h"

#include <opentelemetry/proto/collector/metrics/v1/metrics_service.pb.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <limits>
#include <memory>
#include <numbers>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "platform/collector/metrics/otlp_names.h"
#include "skerry/base/encoding.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::collector {
namespace {

namespace otlp_metrics = opentelemetry::proto::metrics::v1;
using OtlpExemplars = google::protobuf::RepeatedPtrField<otlp_metrics::Exemplar>;

/// A point expands to many series, so a request is written in parts of this size.
constexpr std::size_t kMaxPendingLabelBytes = 1024 * 1024;
constexpr std::size_t kMaxOtlpNameBytes = 1024;
/// Leaves job and instance whole.
constexpr std::size_t kMaxCutValueBytes = 2 * kMaxOtlpNameBytes + 1;
constexpr double kInfiniteBound = std::numeric_limits<double>::infinity();

Timestamp milliseconds_of(std::uint64_t nanoseconds) { return static_cast<Timestamp>(nanoseconds / 1'000'000); }

template <class Point>
double number_in(const Point& point) {
  return point.has_as_int() ? static_cast<double>(point.as_int()) : point.as_double();
}

std::size_t memory_of(const Labels& labels) {
  std::size_t bytes = 0;
  for (const Label& label : labels) bytes += sizeof(Label) + label.name.size() + label.value.size();
  return bytes;
}

// One long value, such as Java's class path in process.command_args, must not cost the other attributes.
Labels with_long_values_cut(Labels labels) {
  std::size_t bytes = 0;
  for (const Label& label : labels) bytes += label.name.size() + label.value.size();
  if (bytes <= kMaxSeriesLabelBytes) return labels;
  std::vector<Label> cut;
  for (const Label& label : labels)
    cut.push_back({label.name, telemetry::bounded_text(label.value, kMaxCutValueBytes)});
  return Labels(std::move(cut));
}

struct ClassicBuckets {
  /// Ascending, without +Inf.
  std::vector<double> bounds;
  /// Not cumulative.
  std::vector<double> counts;
};

std::optional<ClassicBuckets> classic_buckets(const otlp_metrics::HistogramDataPoint& point, std::string_view) {
  if (point.bucket_counts().empty()) return ClassicBuckets();
  if (point.bucket_counts_size() != point.explicit_bounds_size() + 1) return std::nullopt;
  ClassicBuckets buckets;
  for (int i = 0; i < point.explicit_bounds_size() && point.explicit_bounds(i) != kInfiniteBound; ++i) {
    if (i > 0 && !(point.explicit_bounds(i - 1) < point.explicit_bounds(i))) return std::nullopt;
    buckets.bounds.push_back(point.explicit_bounds(i));
    buckets.counts.push_back(static_cast<double>(point.bucket_counts(i)));
  }
  if (buckets.bounds.size() > kMaxBucketsPerPoint) return std::nullopt;
  return buckets;
}

// The bounds depend only on the unit. Bounds that followed each sender's scale and range could not be added up over
// instances or over time.
std::optional<ClassicBuckets> classic_buckets(const otlp_metrics::ExponentialHistogramDataPoint& point,
                                              std::string_view unit) {
  constexpr int kSteps = 40;
  if (point.scale() < -10 || point.scale() > 20) return std::nullopt;
  const double step = unit == "s" || unit == "ms" ? 0.5 : 1;
  const double lowest = unit == "s" ? -13 : unit == "ms" ? -3 : -8;
  ClassicBuckets buckets{{0}, {static_cast<double>(point.zero_count())}};
  for (const std::uint64_t count : point.negative().bucket_counts()) buckets.counts[0] += static_cast<double>(count);
  for (int i = 0; i <= kSteps; ++i) {
    const double exponent = lowest + i * step;
    const double whole = std::floor(exponent);
    buckets.bounds.push_back(std::ldexp(whole == exponent ? 1 : std::numbers::sqrt2, static_cast<int>(whole)));
  }
  buckets.counts.resize(buckets.bounds.size());
  double index = point.positive().offset();
  for (const std::uint64_t count : point.positive().bucket_counts()) {
    const double upper_exponent = std::ldexp(++index, -point.scale());
    const double place = std::max(0.0, std::ceil((upper_exponent - lowest) / step));
    if (place <= kSteps) buckets.counts[static_cast<std::size_t>(place) + 1] += static_cast<double>(count);
  }
  return buckets;
}

// OTLP names a bucket by its lower bound, and Prometheus by its upper bound.
NativeHistogram::Buckets native_buckets(const otlp_metrics::ExponentialHistogramDataPoint::Buckets& sent) {
  NativeHistogram::Buckets buckets;
  std::int64_t index = sent.offset();
  for (const std::uint64_t count : sent.bucket_counts()) {
    // An index that is cut off here is out of range for histogram_problem() too.
    index = std::min<std::int64_t>(index + 1, INT32_MAX);
    if (count > 0) buckets.push_back({static_cast<std::int32_t>(index), static_cast<double>(count)});
  }
  return buckets;
}

NativeHistogram native_histogram(const otlp_metrics::ExponentialHistogramDataPoint& point) {
  return {.schema = point.scale(),
          .count = static_cast<double>(point.count()),
          .sum = point.sum(),
          .zero_threshold = point.zero_threshold(),
          .zero_count = static_cast<double>(point.zero_count()),
          .positive = native_buckets(point.positive()),
          .negative = native_buckets(point.negative())};
}

// The pod, container or host of a resource and its process ID, such as "cart-7d9f:1". In a shared series, the
// cumulative values of two senders would alternate, and every switch would look like a counter reset.
std::string derived_instance(const Labels& resource) {
  constexpr std::size_t kMaxPartBytes = 253;
  std::string instance;
  for (const std::string_view name : {"k8s_pod_name", "k8s_pod_uid", "container_id", "host_name", "host_id"}) {
    if (instance.empty()) instance = telemetry::bounded_text(resource.get(name), kMaxPartBytes);
  }
  const std::string_view process = resource.get("process_pid");
  if (!instance.empty() && !process.empty()) instance += ':';
  return instance + telemetry::bounded_text(process, kMaxPartBytes);
}

std::uint64_t mixed_with(std::uint64_t hash, std::string_view text) {
  return (hash + std::hash<std::string_view>()(text)) * 0x9E3779B97F4A7C15U;
}

// Whatever their order.
template <class Attributes>
std::uint64_t hash_of_attributes(const Attributes& attributes) {
  std::uint64_t sum = 0;
  for (const auto& attribute : attributes) sum += std::hash<std::string>()(attribute.SerializeAsString());
  return sum;
}

class OtlpTranslator {
 public:
  OtlpTranslator(SeriesStore& store, DeltaTotals& deltas)
      : store_(store), settings_(store.settings().otlp), deltas_(deltas) {}

  void add_resource(const otlp_metrics::ResourceMetrics& resource) {
    Labels info = prometheus_labels(resource.resource().attributes());
    identify(resource, info);
    latest_ = 0;
    const std::uint64_t resource_hash = HashLabels()(info);
    for (const auto& scope : resource.scope_metrics()) {
      const std::uint64_t scope_hash =
          mixed_with(mixed_with(resource_hash, scope.scope().name()), scope.scope().version()) +
          hash_of_attributes(scope.scope().attributes());
      if (settings_.promote_scope_name) defaults_.set("otel_scope_name", scope.scope().name());
      for (const otlp_metrics::Metric& metric : scope.metrics()) {
        stream_ = mixed_with(scope_hash, metric.name());
        add_metric(metric);
      }
    }
    defaults_.set("otel_scope_name", "");
    for (const char* identifying : {"service_name", "service_namespace", "service_instance_id"})
      info.set(identifying, "");
    if (latest_ > 0 && !info.empty() && !(job_.empty() && instance_.empty() && derived_instance_.empty())) {
      name_ = "target_info";
      is_delta_ = false;
      point_ = {.labels = with_long_values_cut(with_target(std::move(info))), .time = latest_};
      add_sample("", 1);
    }
    flush();
  }

  Result<OtlpMetricsOutcome> finish() && {
    if (error_) return fail(*std::move(error_));
    const auto rejected = static_cast<std::size_t>(std::ranges::count(rejected_, true));
    return OtlpMetricsOutcome{rejected_.size() - rejected, rejected, std::move(message_)};
  }

 private:
  struct CurrentPoint {
    /// An index into rejected_. target_info is not a point.
    std::optional<std::size_t> number = {};
    Labels labels = {};
    Timestamp time = 0;
    /// In nanoseconds.
    std::uint64_t start = 0;
    std::uint64_t end = 0;
    /// Of a delta. Points with different attributes may get the same labels, and are no retries of each other.
    std::uint64_t stream = 0;
    bool is_stale = false;
    bool is_quantile = false;
  };

  void identify(const otlp_metrics::ResourceMetrics& resource, const Labels& info) {
    const std::string name(info.get("service_name").substr(0, kMaxOtlpNameBytes));
    const std::string space(info.get("service_namespace").substr(0, kMaxOtlpNameBytes));
    service_ = name.empty() ? "unknown_service" : name;
    job_ = name.empty() || space.empty() ? name : space + "/" + name;
    instance_ = info.get("service_instance_id").substr(0, kMaxOtlpNameBytes);
    std::remove_cvref_t<decltype(resource.resource().attributes())> promoted;
    for (const auto& attribute : resource.resource().attributes()) {
      if (std::ranges::count(settings_.promote_resource_attributes, attribute.key()) > 0) *promoted.Add() = attribute;
    }
    defaults_ = prometheus_labels(promoted);
    derived_instance_ = instance_.empty() ? derived_instance(info) : "";
  }

  Labels with_target(Labels labels) const {
    for (const Label& label : defaults_) {
      if (labels.get(label.name).empty()) labels.set(label.name, label.value);
    }
    if (labels.get("instance").empty()) labels.set("instance", derived_instance_);
    set_identity(labels, "job", job_);
    set_identity(labels, "instance", instance_);
    return labels;
  }

  void set_identity(Labels& labels, std::string_view name, const std::string& value) const {
    if (value.empty()) return;
    if (const std::string_view own = labels.get(name); !own.empty() && own != value) {
      std::string kept = "exported_" + std::string(name);
      while (!labels.get(kept).empty()) kept.insert(0, "exported_");
      labels.set(kept, std::string(own));
    }
    labels.set(name, value);
  }

  void reject(std::optional<std::size_t> point, std::string_view why) {
    if (!point) return;
    rejected_[*point] = true;
    if (message_.empty()) message_ = why;
  }

  /// For what does not reach the store, which counts its own drops.
  void refuse_point(std::string_view why, SampleDrop reason = SampleDrop::kInvalidPoint) {
    store_.count_drop(service_, reason);
    reject(point_.number, why);
  }

  void begin_metric(const otlp_metrics::Metric& metric, std::string type, int temporality) {
    const auto suffix = type == "counter"    ? OtlpNameSuffix::kCounter
                        : metric.has_gauge() ? OtlpNameSuffix::kGauge
                                             : OtlpNameSuffix::kNone;
    const bool fits = metric.name().size() + metric.unit().size() <= kMaxOtlpNameBytes;
    name_ = fits ? prometheus_metric_name(metric.name(), metric.unit(), suffix) : "";
    is_delta_ = temporality == otlp_metrics::AGGREGATION_TEMPORALITY_DELTA;
    is_counted_ = type != "gauge";
    if (!name_.empty())
      metadata_.push_back({name_, std::move(type), metric.description(), prometheus_unit(metric.unit())});
  }

  void add_metric(const otlp_metrics::Metric& metric) {
    if (metric.has_gauge()) {
      begin_metric(metric, "gauge", 0);
      for (const auto& point : metric.gauge().data_points()) add_number(point);
    } else if (metric.has_sum()) {
      begin_metric(metric, metric.sum().is_monotonic() ? "counter" : "gauge", metric.sum().aggregation_temporality());
      for (const auto& point : metric.sum().data_points()) add_number(point);
    } else if (metric.has_histogram()) {
      begin_metric(metric, "histogram", metric.histogram().aggregation_temporality());
      for (const auto& point : metric.histogram().data_points()) {
        if (begin_point(point)) add_classic(point, metric.unit());
      }
    } else if (metric.has_exponential_histogram()) {
      begin_metric(metric, "histogram", metric.exponential_histogram().aggregation_temporality());
      for (const auto& point : metric.exponential_histogram().data_points()) add_exponential(point, metric.unit());
    } else if (metric.has_summary()) {
      begin_metric(metric, "summary", 0);
      for (const auto& point : metric.summary().data_points()) add_summary(point);
    }
  }

  /// Returns false if the point is rejected.
  template <class Point>
  bool begin_point(const Point& point) {
    point_ = {.number = rejected_.size(),
              .labels = with_target(prometheus_labels(point.attributes())),
              .time = milliseconds_of(point.time_unix_nano()),
              .start = point.start_time_unix_nano(),
              .end = point.time_unix_nano(),
              .stream = is_delta_ ? stream_ + hash_of_attributes(point.attributes()) : 0,
              .is_stale = (point.flags() & otlp_metrics::DATA_POINT_FLAGS_NO_RECORDED_VALUE_MASK) != 0};
    rejected_.push_back(false);
    if (name_.empty()) {
      refuse_point("a metric needs a name with letters or digits, of at most 1024 bytes");
    } else if (memory_of(point_.labels) > 2 * kMaxSeriesLabelBytes) {
      refuse_point(drop_advice(SampleDrop::kInvalidLabels), SampleDrop::kInvalidLabels);
    } else {
      latest_ = std::max(latest_, point_.time);
    }
    return !rejected_.back();
  }

  void add_number(const otlp_metrics::NumberDataPoint& point) {
    if (!begin_point(point)) return;
    // A lower total would look like a reset, after which all of it counts as an increase.
    if (is_delta_ && is_counted_ && number_in(point) < 0)
      return refuse_point("a monotonic sum cannot have a negative delta");
    add_sample("", number_in(point));
    for (const auto& exemplar : point.exemplars()) add_exemplar(exemplar);
  }

  void add_exponential(const otlp_metrics::ExponentialHistogramDataPoint& point, std::string_view unit) {
    if (!begin_point(point)) return;
    if (settings_.exponential_histograms != HistogramForm::kClassic) add_native(point);
    if (settings_.exponential_histograms != HistogramForm::kNative) add_classic(point, unit);
  }

  void add_native(const otlp_metrics::ExponentialHistogramDataPoint& point) {
    if (point_.is_stale) return add_sample("", 0);
    NativeHistogram histogram = native_histogram(point);
    const std::string_view problem =
        point.scale() < kMinSchema ? "its scale is below -4" : histogram_problem(histogram);
    if (!problem.empty()) {
      return refuse_point(invalid_histogram_message({{std::string(kMetricNameLabel), name_}}, point_.time, problem),
                          SampleDrop::kInvalidHistogram);
    }
    shrink(histogram);
    // A copy has no spare capacity.
    add_sample("", histogram.count, std::make_shared<const NativeHistogram>(histogram));
    for (const auto& exemplar : point.exemplars()) add_exemplar(exemplar);
  }

  template <class Point>
  void add_classic(const Point& point, std::string_view unit) {
    std::optional<ClassicBuckets> buckets = classic_buckets(point, unit);
    if (!buckets) {
      return refuse_point(
          "a histogram needs at most 1024 ascending bounds and one more count, or a scale from -10 to 20");
    }
    if (point.has_sum()) add_sample("_sum", point.sum());
    add_sample("_count", static_cast<double>(point.count()));
    const std::vector<double>& bounds = buckets->bounds;
    // The last exemplar of each bucket.
    std::vector<const otlp_metrics::Exemplar*> exemplars(bounds.size() + 1);
    for (const auto& exemplar : point.exemplars()) {
      exemplars[static_cast<std::size_t>(std::ranges::lower_bound(bounds, number_in(exemplar)) - bounds.begin())] =
          &exemplar;
    }
    double total = 0;
    for (std::size_t i = 0; i <= bounds.size(); ++i) {
      total = i < bounds.size() ? total + buckets->counts[i] : static_cast<double>(point.count());
      point_.labels.set("le", bound_label(i < bounds.size() ? bounds[i] : kInfiniteBound));
      add_sample("_bucket", total);
      if (exemplars[i] != nullptr) add_exemplar(*exemplars[i]);
    }
  }

  void add_summary(const otlp_metrics::SummaryDataPoint& point) {
    if (!begin_point(point)) return;
    if (std::cmp_greater(point.quantile_values_size(), kMaxBucketsPerPoint)) {
      return refuse_point("a summary has more than 1024 quantiles");
    }
    add_sample("_sum", point.sum());
    add_sample("_count", static_cast<double>(point.count()));
    point_.is_quantile = true;
    for (const auto& quantile : point.quantile_values()) {
      point_.labels.set("quantile", bound_label(quantile.quantile()));
      add_sample("", quantile.value());
    }
  }

  void add_sample(std::string_view suffix, double value, HistogramPtr histogram = nullptr) {
    if (pending_bytes_ >= kMaxPendingLabelBytes) flush();
    point_.labels.set(kMetricNameLabel, name_ + std::string(suffix));
    const Labels& series = series_.emplace_back(point_.labels);
    pending_bytes_ += memory_of(series);
    Sample sample{point_.time, point_.is_stale ? stale_marker() : value};
    if (is_delta_ && !point_.is_stale) {
      const std::optional<DeltaTotals::Total> total =
          deltas_.add(service_, series, {point_.stream, point_.start, point_.end, value, histogram});
      if (!total || total->is_outdated) {
        const SampleDrop reason = total ? SampleDrop::kOutOfOrder : SampleDrop::kSeriesLimit;
        return refuse_point(drop_advice(reason), reason);
      }
      sample = total->sample;
      histogram = total->histogram;
      if (total->before) {
        samples_.push_back({&series, *total->before, hold(total->histogram_before)});
        points_.emplace_back();
      }
    } else if (is_counted_ && !point_.is_stale && !point_.is_quantile) {
      add_start(series, histogram.get());
    }
    samples_.push_back({&series, sample, hold(std::move(histogram))});
    points_.push_back(point_.number);
  }

  /// Keeps it until the next write.
  const NativeHistogram* hold(HistogramPtr histogram) {
    if (histogram == nullptr) return nullptr;
    pending_bytes_ += histogram->memory_bytes();
    return histograms_.emplace_back(std::move(histogram)).get();
  }

  // The store takes it only if the series has no newer sample, so once after each start.
  void add_start(const Labels& series, const NativeHistogram* histogram) {
    const Timestamp start = std::min(milliseconds_of(point_.start), point_.time - 1);
    if (point_.start == 0 || point_.start >= point_.end || point_.time - start > kMaxStartAge) return;
    optional_.push_back(static_cast<std::uint32_t>(samples_.size()));
    samples_.push_back({&series, {start, 0}});
    if (histogram != nullptr) samples_.back().histogram = hold(std::make_shared<NativeHistogram>(emptied(*histogram)));
    points_.emplace_back();
  }

  /// For the series of the last sample.
  void add_exemplar(const otlp_metrics::Exemplar& exemplar) {
    if (pending_bytes_ >= 2 * kMaxPendingLabelBytes) return;
    Labels labels = prometheus_labels(exemplar.filtered_attributes());
    if (memory_of(labels) > kMaxExemplarLabelBytes) labels = {};
    labels.set("trace_id", hex_encode(exemplar.trace_id()));
    labels.set("span_id", hex_encode(exemplar.span_id()));
    pending_bytes_ += sizeof(LabelledExemplar) + memory_of(labels);
    exemplars_.push_back(
        {&series_.back(), {std::move(labels), {milliseconds_of(exemplar.time_unix_nano()), number_in(exemplar)}}});
  }

  void flush() {
    if (!error_ && !samples_.empty()) {
      Result<WriteReport> report =
          store_.write(service_, {samples_, exemplars_, metadata_, WriteOrigin::kSender, optional_});
      if (report) {
        for (const std::uint32_t position : report->rejected) reject(points_[position], report->message);
      } else {
        error_ = std::move(report).error();
      }
    }
    series_.clear();
    histograms_.clear();
    samples_.clear();
    points_.clear();
    optional_.clear();
    exemplars_.clear();
    metadata_.clear();
    pending_bytes_ = 0;
  }

  SeriesStore& store_;
  const OtlpMetricsSettings& settings_;
  DeltaTotals& deltas_;
  /// One for each point so far.
  std::vector<bool> rejected_;
  std::string message_;
  std::optional<Error> error_;

  // The current resource, metric and point.
  std::string service_;
  std::string job_;
  std::string instance_;
  std::string derived_instance_;
  /// For the points that have no attribute of that name.
  Labels defaults_;
  std::uint64_t stream_ = 0;
  Timestamp latest_ = 0;
  std::string name_;
  bool is_delta_ = false;
  /// A counter, histogram or summary.
  bool is_counted_ = false;
  CurrentPoint point_;

  // The next write. points_ has the point of each sample.
  std::deque<Labels> series_;
  std::vector<HistogramPtr> histograms_;
  std::vector<LabelledSample> samples_;
  std::vector<std::optional<std::size_t>> points_;
  std::vector<std::uint32_t> optional_;
  std::vector<LabelledExemplar> exemplars_;
  std::vector<MetricMetadata> metadata_;
  std::size_t pending_bytes_ = 0;
};

}  // namespace

Result<OtlpMetricsOutcome> store_otlp_metrics(
    SeriesStore& store, DeltaTotals& deltas,
    const opentelemetry::proto::collector::metrics::v1::ExportMetricsServiceRequest& request) {
  OtlpTranslator translator(store, deltas);
  for (const otlp_metrics::ResourceMetrics& resource : request.resource_metrics()) translator.add_resource(resource);
  return std::move(translator).finish();
}

}  // namespace skerry::platform::collector
