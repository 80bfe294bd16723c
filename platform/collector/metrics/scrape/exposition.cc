// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/scrape/exposition.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <string>
#include <utility>

#include "platform/collector/metrics/scrape/protobuf_exposition.h"
#include "platform/collector/metrics/write_report.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

constexpr std::string_view kBlanks = " \t";
constexpr double kMaxExposedMilliseconds = 0x1p53;

/// One line. Keeps the first problem and is empty afterwards, so the steps need no checks between them.
class ExpositionLine {
 public:
  explicit ExpositionLine(std::string_view text) : rest_(text) { skip_blanks(); }

  bool empty() const { return rest_.empty(); }
  std::string_view rest() const { return rest_; }
  std::string_view problem() const { return problem_; }
  void refuse(std::string_view problem) {
    if (problem_.empty()) problem_ = problem;
    rest_.remove_prefix(rest_.size());
  }

  bool take(char expected) {
    if (!rest_.starts_with(expected)) return false;
    advance(1);
    return true;
  }
  std::string_view word() { return advance(std::min(rest_.find_first_of(kBlanks), rest_.size())); }

  /// A plain or quoted name.
  std::string name() {
    if (rest_.starts_with('"')) return quoted();
    const auto is_letter = [](char c) {
      return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || c == ':';
    };
    std::size_t size = 0;
    while (size < rest_.size() && (is_letter(rest_[size]) || (size > 0 && rest_[size] >= '0' && rest_[size] <= '9'))) {
      ++size;
    }
    if (size == 0) refuse("expected a name");
    return std::string(advance(size));
  }

  /// Reads up to `end`, or to the end of the line, and resolves the escapes.
  std::string text(std::optional<char> end = {}) {
    std::string out;
    std::size_t at = 0;
    for (; at < rest_.size() && rest_[at] != end; ++at) {
      const bool escapes =
          rest_[at] == '\\' && at + 1 < rest_.size() && std::string_view("n\\\"").contains(rest_[at + 1]);
      if (escapes) ++at;
      out += escapes && rest_[at] == 'n' ? '\n' : rest_[at];
    }
    rest_.remove_prefix(at);
    return out;
  }

  Labels series() {
    std::vector<Label> labels;
    labels.reserve(8);
    if (!rest_.starts_with('{')) labels.push_back({std::string(kMetricNameLabel), name()});
    if (rest_.starts_with('{')) read_labels(labels);
    Labels sorted = distinct(std::move(labels));
    if (sorted.get(kMetricNameLabel).empty()) refuse("expected a metric name");
    return sorted;
  }

  Exemplar exemplar() {
    std::vector<Label> labels;
    read_labels(labels);
    Exemplar exemplar{distinct(std::move(labels)), {0, number()}};
    if (!empty()) exemplar.sample.time = time(ExpositionFormat::kOpenMetrics);
    return exemplar;
  }

  double number() {
    std::string_view digits = word();
    if (digits.starts_with('+')) digits.remove_prefix(1);
    double value = 0;
    const auto [stop, error] = std::from_chars(digits.begin(), digits.end(), value);
    if (error != std::errc() || stop != digits.end()) refuse("expected a number");
    // A target must not be able to spell the stale marker.
    return std::isnan(value) ? std::nan("") : value;
  }

  Timestamp time(ExpositionFormat format) {
    const double milliseconds = number() * (format == ExpositionFormat::kOpenMetrics ? 1000 : 1);
    if (std::abs(milliseconds) < kMaxExposedMilliseconds) return std::llround(milliseconds);
    refuse("the timestamp is out of range");
    return 0;
  }

 private:
  void skip_blanks() { rest_ = trim_start(rest_, kBlanks); }
  std::string_view advance(std::size_t size) {
    const std::string_view taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    skip_blanks();
    return taken;
  }

  std::string quoted() {
    if (!rest_.starts_with('"')) {
      refuse("expected a label value in double quotes");
      return {};
    }
    rest_.remove_prefix(1);
    std::string value = text('"');
    if (!take('"')) refuse("a closing quote is missing");
    return value;
  }

  void read_labels(std::vector<Label>& labels) {
    if (!take('{')) refuse("expected labels in braces");
    while (problem_.empty() && !take('}')) {
      const bool is_quoted = rest_.starts_with('"');
      std::string label = name();
      if (take('=')) {
        labels.push_back({std::move(label), quoted()});
      } else if (is_quoted) {
        labels.push_back({std::string(kMetricNameLabel), std::move(label)});
      } else {
        refuse("expected = after a label name");
      }
      if (labels.size() > kMaxLabelsPerSeries) refuse("a series has more than 128 labels");
      if (!take(',') && !rest_.starts_with('}')) refuse("expected a comma or a closing brace");
    }
  }

  Labels distinct(std::vector<Label> labels) {
    std::ranges::sort(labels, {}, &Label::name);
    if (std::ranges::adjacent_find(labels, {}, &Label::name) != labels.end()) refuse("duplicate label name");
    return Labels(std::move(labels));
  }

  std::string_view rest_;
  std::string_view problem_;
};

ExposedSample read_exposed_sample(ExpositionLine& line, ExpositionFormat format) {
  const std::string_view whole = line.rest();
  ExposedSample sample{.series_text = {}, .labels = line.series()};
  sample.series_text = whole.substr(0, whole.size() - line.rest().size());
  sample.value = line.number();
  if (!line.empty() && !line.rest().starts_with('#')) sample.time = line.time(format);
  if (format == ExpositionFormat::kOpenMetrics && line.take('#')) sample.exemplar = line.exemplar();
  if (!line.empty()) line.refuse("unexpected text after the value");
  return sample;
}

/// Reads what follows the #. Anything but HELP, TYPE and UNIT is a comment.
void read_exposed_metadata(ExpositionLine& line, std::vector<MetricMetadata>& all) {
  const std::string_view keyword = line.word();
  if (keyword != "HELP" && keyword != "TYPE" && keyword != "UNIT") return;
  std::string name = line.name();
  if (all.empty() || all.back().name != name) all.push_back({std::move(name), "unknown", {}, {}});
  if (keyword == "HELP") {
    all.back().help = line.text();
  } else if (keyword == "UNIT") {
    all.back().unit = line.word();
  } else if (const std::string_view type = line.word(); type == "info" || type == "stateset") {
    all.back().type = "gauge";
  } else if (type == "counter" || type == "gauge" || type == "histogram" || type == "summary") {
    all.back().type = type;
  } else if (type != "untyped" && type != "unknown" && type != "gaugehistogram") {
    line.refuse("unknown metric type");
  }
}

}  // namespace

Error too_many_samples(std::size_t max_samples) {
  return Error::resource_exhausted(
      "the target has more than {} samples; drop some with metric_relabel_configs, or raise "
      "telemetry.metrics.scrape.max_samples",
      max_samples);
}

Result<Exposition> parse_exposition(std::string_view text, ExpositionFormat format, std::size_t max_samples,
                                    const std::function<bool(Labels&)>& rewrite) {
  const bool is_open_metrics = format == ExpositionFormat::kOpenMetrics;
  if (!is_open_metrics && format != ExpositionFormat::kText) {
    return parse_protobuf_exposition(text, format, max_samples, rewrite);
  }
  text = without_bom(text);
  Exposition exposition;
  bool ended = false;
  for (std::size_t number = 1; !text.empty(); ++number) {
    std::string_view content = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(content.size() + 1, text.size()));
    if (content.ends_with('\r')) content.remove_suffix(1);
    ExpositionLine line(content);
    if (line.empty()) continue;
    if (ended) {
      line.refuse("unexpected text after # EOF");
    } else if (is_open_metrics && content == "# EOF") {
      ended = true;
    } else if (!line.take('#')) {
      exposition.samples.push_back(read_exposed_sample(line, format));
      if (rewrite && !rewrite(exposition.samples.back().labels)) {
        exposition.samples.pop_back();
        ++exposition.dropped;
      }
    } else if (exposition.metadata.size() <= max_samples) {
      read_exposed_metadata(line, exposition.metadata);
    }
    if (!line.problem().empty()) return fail(Error::invalid_argument("line {}: {}", number, line.problem()));
    if (exposition.samples.size() > max_samples) return fail(too_many_samples(max_samples));
  }
  if (is_open_metrics && !ended) return fail(Error::invalid_argument("the response is truncated: # EOF is missing"));
  for (MetricMetadata& metric : exposition.metadata) {
    if (is_open_metrics && metric.type == "counter" && !metric.name.ends_with("_total")) metric.name += "_total";
  }
  return exposition;
}

Result<Labels> parse_series_text(std::string_view text) {
  ExpositionLine line(text);
  Labels labels = line.series();
  if (!line.problem().empty()) return fail(Error::invalid_argument("{}", line.problem()));
  return labels;
}

}  // namespace skerry::platform::collector
