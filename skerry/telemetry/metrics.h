// SPDX-License-Identifier: Apache-2.0
//
// Counters, gauges and histograms with labels, served in the Prometheus text format at /metrics. Handles are small,
// thread-safe values, and updates are lock-free.
//
//   Counter orders = metrics.counter("orders_total", "Orders stored");
//   orders.increment();
//   HistogramFamily latency = metrics.histograms("query_seconds", "Query duration", {"table"});
//   latency.with({"orders"}).observe(elapsed);
//
// Follow Prometheus's naming rules: end counters in _total, use base units, and put the unit in the name. A metric has
// one type, one help text and one set of label names; registering its name with a different type, label names or
// buckets aborts the process. Keep label cardinality low: series beyond kMaxSeriesPerMetric are merged into one with
// the label value "overflow".
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace skerry::telemetry {

inline constexpr std::size_t kMaxSeriesPerMetric = 2000;
inline constexpr std::size_t kMaxLabelsPerMetric = 16;
inline constexpr std::size_t kMaxLabelValueBytes = 256;

/// The Content-Type of Metrics::text().
inline constexpr std::string_view kMetricsContentType = "text/plain; version=0.0.4; charset=utf-8";
/// The Content-Type of Metrics::open_metrics_text().
inline constexpr std::string_view kOpenMetricsContentType =
    "application/openmetrics-text; version=1.0.0; charset=utf-8";

struct SpanContext;

namespace internal {
class CounterCell;
class GaugeCell;
class HistogramCell;
class MetricFamily;
class MetricsRegistry;
}  // namespace internal

template <class Handle>
class Family;

/// A value that only increases. Like all handles, valid as long as its Metrics, and a no-op if default-constructed.
class Counter {
 public:
  Counter() = default;
  void increment() const { add(1); }
  /// Precondition: amount >= 0.
  void add(double amount) const;
  /// Returns the current value.
  double value() const;

 private:
  friend class Family<Counter>;
  explicit Counter(internal::CounterCell* cell) : cell_(cell) {}
  internal::CounterCell* cell_ = nullptr;
};

/// A value that can increase and decrease.
class Gauge {
 public:
  Gauge() = default;
  void set(double value) const;
  void add(double amount) const;
  void subtract(double amount) const { add(-amount); }
  double value() const;

 private:
  friend class Family<Gauge>;
  explicit Gauge(internal::GaugeCell* cell) : cell_(cell) {}
  internal::GaugeCell* cell_ = nullptr;
};

/// Counts observations per bucket, and tracks their total count and sum.
class Histogram {
 public:
  Histogram() = default;
  /// If the running task is in a sampled span, the observation also becomes the exemplar of its bucket.
  void observe(double value) const;
  /// Takes the exemplar from `span` instead of the running task.
  void observe(double value, const SpanContext& span) const;
  /// Records the duration in seconds, Prometheus's base unit of time.
  void observe(std::chrono::nanoseconds duration) const { observe(std::chrono::duration<double>(duration).count()); }
  std::uint64_t count() const;
  double sum() const;

 private:
  friend class Family<Histogram>;
  explicit Histogram(internal::HistogramCell* cell) : cell_(cell) {}
  internal::HistogramCell* cell_ = nullptr;
};

using LabelNames = std::initializer_list<std::string_view>;
using LabelValues = std::initializer_list<std::string_view>;
using Labels = std::initializer_list<std::pair<std::string_view, std::string_view>>;

/// The upper bounds of a histogram's buckets, in ascending order. The +Inf bucket is implicit.
using Buckets = std::vector<double>;

/// Buckets for durations in seconds, from 100 us to 10 s.
Buckets default_buckets();
/// Returns `count` bounds that start at `first` and grow by `factor`. Precondition: first > 0 and factor > 1.
Buckets exponential_buckets(double first, double factor, std::size_t count);

/// A metric with label names. A lookup takes a shared lock, so keep the handle if the label values are known in
/// advance.
template <class Handle>
class Family {
 public:
  Family() = default;
  /// Returns the series with these label values. Precondition: one value per label name, in the same order.
  Handle with(LabelValues values) const { return series({values.begin(), values.size()}); }

 private:
  friend class Metrics;
  Handle series(std::span<const std::string_view> values) const;
  explicit Family(internal::MetricFamily* family) : family_(family) {}
  internal::MetricFamily* family_ = nullptr;
};

using CounterFamily = Family<Counter>;
using GaugeFamily = Family<Gauge>;
using HistogramFamily = Family<Histogram>;

/// The registration of a callback metric. The destructor unregisters the callback and waits for a running call.
class [[nodiscard]] MetricCallback {
 public:
  MetricCallback() = default;
  MetricCallback(MetricCallback&& other) noexcept;
  MetricCallback& operator=(MetricCallback&& other) noexcept;
  ~MetricCallback();

 private:
  friend class Metrics;
  MetricCallback(internal::MetricsRegistry* registry, std::uint64_t id) : registry_(registry), id_(id) {}
  internal::MetricsRegistry* registry_ = nullptr;
  std::uint64_t id_ = 0;
};

enum class MetricType : std::uint8_t { kCounter, kGauge, kHistogram };

/// All series of one metric at a point in time, for the text format and for export.
struct MetricSnapshot {
  /// The latest observation in a histogram bucket that belongs to a sampled trace.
  struct Exemplar {
    /// An index into Sample::bucket_counts.
    std::size_t bucket = 0;
    double value = 0;
    std::chrono::system_clock::time_point time;
    /// In hexadecimal.
    std::string trace_id;
    std::string span_id;
  };
  struct Sample {
    /// In the order of the metric's label names.
    std::vector<std::string> label_values;
    /// Counters and gauges only.
    double value = 0;
    /// Histograms only: the observations per bucket (not cumulative; the last bucket is +Inf), and their sum.
    std::vector<std::uint64_t> bucket_counts;
    double sum = 0;
    /// Histograms only: at most one per bucket, in the order of the buckets.
    std::vector<Exemplar> exemplars = {};
  };
  std::string name;
  std::string help;
  MetricType type = MetricType::kCounter;
  std::vector<std::string> label_names;
  Buckets bounds;
  std::vector<Sample> samples;
};

struct MetricsOptions {
  std::size_t max_series_per_metric = kMaxSeriesPerMetric;
  /// Whether to include process metrics: CPU time, memory, file descriptors and start time.
  bool process_metrics = true;
  /// If false, all handles are no-ops.
  bool enabled = true;
};

/// The metrics registry. Thread-safe. Handles must not outlive the registry.
class Metrics {
 public:
  explicit Metrics(MetricsOptions options = {});
  ~Metrics();
  Metrics(const Metrics&) = delete;
  Metrics& operator=(const Metrics&) = delete;

  /// Returns the series with this name and these labels, and creates the series on first use.
  Counter counter(std::string_view name, std::string_view help, Labels labels = {});
  Gauge gauge(std::string_view name, std::string_view help, Labels labels = {});
  Histogram histogram(std::string_view name, std::string_view help, Labels labels = {},
                      const Buckets& buckets = default_buckets());

  /// Returns the metric with these label names, and creates the metric on first use.
  CounterFamily counters(std::string_view name, std::string_view help, LabelNames names);
  GaugeFamily gauges(std::string_view name, std::string_view help, LabelNames names);
  HistogramFamily histograms(std::string_view name, std::string_view help, LabelNames names,
                             const Buckets& buckets = default_buckets());

  /// Registers `read`, which is called on the thread that collects the metrics. `read` must be fast and must not use
  /// the registry.
  MetricCallback counter_callback(std::string_view name, std::string_view help, Labels labels,
                                  std::function<double()> read);
  MetricCallback gauge_callback(std::string_view name, std::string_view help, Labels labels,
                                std::function<double()> read);

  /// Says that a label's value is no longer in use, such as a tenant that has left. Counters and histograms with that
  /// value are left out once they have not changed for two minutes, and then make room for other series. Their handles
  /// stay valid, so a metric holds at most ten times its limit of series, including the retired ones.
  void retire(std::string_view label, std::string_view value);
  /// Undoes retire(). The series go on from their last values.
  void restore(std::string_view label, std::string_view value);

  /// Returns all metrics, sorted by name.
  std::vector<MetricSnapshot> snapshot() const;
  /// Returns a snapshot in the Prometheus text format 0.0.4.
  std::string text() const;
  /// Returns a snapshot in the OpenMetrics 1.0 text format, which includes exemplars.
  std::string open_metrics_text() const;

 private:
  friend class internal::MetricsRegistry;
  internal::MetricFamily* family(MetricType type, std::string_view name, std::string_view help,
                                 std::span<const std::string_view> names, const Buckets& buckets);
  MetricCallback add_callback(MetricType type, std::string_view name, std::string_view help, Labels labels,
                              std::function<double()> read);

  std::unique_ptr<internal::MetricsRegistry> registry_;
};

}  // namespace skerry::telemetry
