// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/charts/panel.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "platform/dashboard/overview/metric_query.h"

namespace skerry::platform::dashboard {
namespace {

bool is_plain_name(std::string_view name, bool is_metric) {
  const auto is_allowed = [is_metric](unsigned char c) {
    return std::isalnum(c) != 0 || c == '_' || (is_metric && c == ':');
  };
  return !name.empty() && std::isdigit(static_cast<unsigned char>(name[0])) == 0 &&
         std::ranges::all_of(name, is_allowed);
}

std::string label_in_query(std::string_view name) {
  return is_plain_name(name, false) ? std::string(name) : promql_literal(name);
}

std::optional<std::string> matcher_of(std::string_view condition) {
  const std::size_t end = condition.find_first_of("=!");
  if (end == 0 || end == std::string_view::npos) return std::nullopt;
  for (const std::string_view sign : {"=~", "!~", "!=", "="}) {
    if (!condition.substr(end).starts_with(sign)) continue;
    return fmt::format("{}{}{}", label_in_query(condition.substr(0, end)), sign,
                       promql_literal(condition.substr(end + sign.size())));
  }
  return std::nullopt;
}

std::string without_suffix(std::string_view name, std::string_view suffix) {
  return std::string(name.substr(0, name.size() - (name.ends_with(suffix) ? suffix.size() : 0)));
}

std::vector<std::string> views_of(const MetricInfo& metric) {
  if (metric.type == "histogram") return {"quantiles", "heatmap", "p50", "p90", "p99", "mean", "rate"};
  if (metric.type == "counter") return {"rate", "total"};
  // The sum of ages, times or shares means nothing.
  for (const std::string_view suffix : {"_seconds", "_ratio", "_percent", "_score"}) {
    if (metric.name.ends_with(suffix)) return {"max", "average", "min", "sum"};
  }
  return {"sum", "average", "max", "min"};
}

std::string unit_in_name(std::string_view metric) {
  const std::string name = without_suffix(metric, "_total");
  if (name.ends_with("_timestamp_seconds") || name.ends_with("_start_time_seconds")) return "time";
  if (name == "traces_spanmetrics_latency") return "seconds";
  for (const char* unit : {"seconds", "bytes", "ratio"}) {
    if (name.ends_with(std::string("_") + unit)) return unit;
  }
  return {};
}

class PanelWriter {
 public:
  PanelWriter(const Panel& panel, const MetricInfo& metric, std::chrono::seconds step)
      : metric_(metric), step_(step), where_(panel.where.value_or(std::vector<std::string>())) {
    for (const std::string& label : panel.by.value_or(std::vector<std::string>())) by_.push_back(label_in_query(label));
  }

  PanelQueries write(const std::string& view) const {
    PanelQueries queries{.lines = {}, .view = view, .unit = unit_in_name(metric_.name)};
    if (metric_.type == "histogram") {
      write_histogram(queries);
    } else if (view == "rate") {
      queries.lines.push_back({"", sum_of_rates("")});
      queries.unit = queries.unit == "seconds" ? "s/s" : queries.unit == "bytes" ? "bytes/s" : "/s";
    } else {
      const std::string operation = view == "total" ? "sum" : view == "average" ? "avg" : view;
      queries.lines.push_back({"", level(operation)});
    }
    return queries;
  }

 private:
  static std::string aggregated(std::string_view operation, const std::vector<std::string>& by, std::string_view of) {
    if (by.empty()) return fmt::format("{}({})", operation, of);
    return fmt::format("{} by ({}) ({})", operation, fmt::join(by, ", "), of);
  }

  std::string level(std::string_view operation) const {
    constexpr std::chrono::seconds kScrapeInterval{15};
    constexpr int kLooksPerStep = 10;
    const std::string selector = selector_of(metric_.name, where_);
    std::string momentary = aggregated(operation, by_, selector);
    if (step_ <= kScrapeInterval) return momentary;
    // The peaks of an instance and of its successor must not be added up.
    const bool is_exact = operation == "max" || operation == "min" || std::ranges::count(by_, "instance") > 0;
    const std::string extreme =
        is_exact ? aggregated(operation, by_,
                              fmt::format("{}_over_time({}[{}s])", operation == "min" ? "min" : "max", selector,
                                          step_.count()))
                 : fmt::format("max_over_time({}[{}s:{}s])", momentary, step_.count(),
                               std::max(step_ / kLooksPerStep, kScrapeInterval).count());
    // A step may lie between two samples, and a series may be newer than the last look.
    return fmt::format("{} or {}", extreme, momentary);
  }

  std::string sum_of_rates(std::string_view suffix, bool is_split = true) const {
    std::vector<std::string> by = is_split ? by_ : std::vector<std::string>();
    if (suffix == "_bucket") by.insert(by.begin(), "le");
    const std::string name = fmt::format("{}{}", metric_.name, suffix);
    return aggregated("sum", by, fmt::format("rate({}[{}])", selector_of(name, where_), kRateInterval));
  }

  // Some senders may have only one of the forms, so the native one is used only where it is the sole one or covers
  // the same observations.
  std::string quantile(std::string_view share) const {
    const auto of = [&](std::string_view suffix) {
      return fmt::format("histogram_quantile({}, {})", share, sum_of_rates(suffix));
    };
    if (!metric_.native || !metric_.classic) return of(metric_.native ? "" : "_bucket");
    return fmt::format("({} and histogram_count({}) >= 0.9 * {})\nor {}\nor {}", of(""), sum_of_rates(""),
                       sum_of_rates("_count"), of("_bucket"), of(""));
  }

  void write_histogram(PanelQueries& queries) const {
    const std::string& view = queries.view;
    const bool is_classic = metric_.classic || !metric_.native;
    const auto add = [&](std::string expression) { queries.lines.push_back({"", std::move(expression)}); };
    if (view == "rate") {
      add(is_classic ? sum_of_rates("_count") : fmt::format("histogram_count({})", sum_of_rates("")));
      queries.unit = "/s";
      return;
    }
    queries.exemplars = selector_of(metric_.name + (is_classic ? "_bucket" : ""), where_);
    if (view == "heatmap") {
      add(sum_of_rates(is_classic ? "_bucket" : "", false));
    } else if (view == "mean") {
      add(is_classic ? sum_of_rates("_sum") + " / " + sum_of_rates("_count")
                     : fmt::format("histogram_avg({})", sum_of_rates("")));
    } else if (view != "quantiles") {
      add(quantile("0." + view.substr(1)));
    } else {
      if (by_.empty()) queries.lines = {{"p50", quantile("0.5")}, {"p90", quantile("0.9")}};
      queries.lines.push_back({"p99", quantile("0.99")});
    }
  }

  const MetricInfo& metric_;
  const std::chrono::seconds step_;
  const std::vector<std::string> where_;
  std::vector<std::string> by_;
};

}  // namespace

Result<> Panel::validate() const {
  if (metric.value_or("").empty() == query.value_or("").empty()) {
    return fail(invalid_field("metric", "expected either a metric or a query"));
  }
  if (query && (view || by || where)) return fail(invalid_field("query", "takes no view, by or where"));
  for (const std::string& condition : where.value_or(std::vector<std::string>())) {
    if (matcher_of(condition)) continue;
    return fail(invalid_field("where", fmt::format("expected a condition such as job=order, got '{}'", condition)));
  }
  return {};
}

std::string selector_of(std::string_view name, const std::vector<std::string>& where) {
  const bool is_plain = is_plain_name(name, true);
  std::vector<std::string> matchers;
  if (!is_plain) matchers.push_back(promql_literal(name));
  for (const std::string& condition : where) matchers.push_back(matcher_of(condition).value_or(""));
  if (matchers.empty()) return std::string(name);
  return fmt::format("{}{{{}}}", is_plain ? name : "", fmt::join(matchers, ", "));
}

std::vector<MetricInfo> metrics_of(const std::set<std::string>& names, const MetadataByName& metadata) {
  const auto described = [&](const std::string& name) {
    for (const std::string& key : {name, without_suffix(name, "_total")}) {
      const auto found = metadata.find(key);
      if (found != metadata.end() && !found->second.empty()) return found->second.front();
    }
    return MetricMetadata();
  };
  std::map<std::string, MetricInfo> metrics;
  for (const std::string& name : names) {
    std::string family = name;
    for (const std::string_view suffix : {"_bucket", "_sum", "_count"}) {
      const std::string base = without_suffix(name, suffix);
      const bool has_buckets = names.contains(base + "_bucket") && described(base + "_bucket").type != "gauge";
      if (base != name && has_buckets) family = base;
    }
    const MetricMetadata known = described(family);
    MetricInfo& metric = metrics.try_emplace(family, MetricInfo{family, known.type, known.help}).first->second;
    const bool is_histogram = family != name || known.type == "histogram" || names.contains(name + "_bucket");
    if (is_histogram) {
      metric.type = "histogram";
      (family != name ? metric.classic : metric.native) = true;
    } else if (known.type != "counter" && known.type != "gauge") {
      const bool counts = name.ends_with("_total") || name.ends_with("_count") || name.ends_with("_sum");
      metric.type = counts ? "counter" : "gauge";
    }
    metric.views = views_of(metric);
  }
  std::vector<MetricInfo> all;
  all.reserve(metrics.size());
  for (auto& entry : metrics) all.push_back(std::move(entry.second));
  return all;
}

Result<PanelQueries> queries_of(const Panel& panel, const MetricInfo& metric, std::chrono::seconds step) {
  PanelQueries queries;
  if (panel.query) {
    queries.lines.push_back({"", *panel.query});
    if (panel.query->contains("histogram_quantile")) queries.exemplars = *panel.query;
  } else {
    const std::string view = panel.view.value_or(metric.views.front());
    if (std::ranges::count(metric.views, view) == 0) {
      return fail(invalid_field("view", fmt::format("{} is a {}, so expected one of {}", metric.name, metric.type,
                                                    fmt::join(metric.views, ", "))));
    }
    queries = PanelWriter(panel, metric, step).write(view);
  }
  if (panel.unit) queries.unit = *panel.unit;
  return queries;
}

}  // namespace skerry::platform::dashboard
