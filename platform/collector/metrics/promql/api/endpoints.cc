// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/api/endpoints.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "platform/collector/metrics/promql/literals.h"

namespace skerry::platform::collector::promql {
namespace {

constexpr std::int64_t kMaxStepsPerQuery = 11'000;
/// The most series, label names or label values in one response.
constexpr std::size_t kMaxListed = 1'000'000;
/// A response up to this size is sent in one piece.
constexpr std::size_t kFirstPartBytes = 1024 * 1024;
constexpr std::size_t kMaxDeletionSelectors = 1000;
constexpr std::size_t kUnlimited = std::numeric_limits<std::size_t>::max();
constexpr TimeRange kAllTime = {-1'000'000'000'000'000'000, 1'000'000'000'000'000'000};
/// Prometheus's Go client sends these times for an open range.
constexpr std::string_view kGoMinimumTime = "-292273086-05-16T16:47:06Z";
constexpr std::string_view kGoMaximumTime = "292277025-08-18T07:12:54.999999999Z";

std::string_view parameter(const ApiCall& call, std::string_view name) {
  return call.parameters.get(name).value_or("");
}

std::unexpected<Error> invalid_parameter(std::string_view name, std::string_view problem) {
  return fail(Error::invalid_argument("invalid parameter \"{}\": {}", name, problem));
}

Result<Timestamp> time_parameter(const ApiCall& call, std::string_view name, std::optional<Timestamp> otherwise) {
  const std::string_view text = parameter(call, name);
  if (otherwise && (text.empty() || text == kGoMinimumTime || text == kGoMaximumTime)) return *otherwise;
  if (const std::optional<Timestamp> time = parse_time(text)) return *time;
  return invalid_parameter(name, fmt::format("expected Unix seconds or an RFC 3339 time, got '{}'", text));
}

enum class Bounds : std::uint8_t { kRequired, kOptional };

Result<TimeRange> range_parameters(const ApiCall& call, Bounds bounds) {
  const bool open = bounds == Bounds::kOptional;
  Result<Timestamp> start = time_parameter(call, "start", open ? std::optional(kAllTime.from) : std::nullopt);
  if (!start) return fail(std::move(start));
  Result<Timestamp> end = time_parameter(call, "end", open ? std::optional(kAllTime.to) : std::nullopt);
  if (!end) return fail(std::move(end));
  if (*end < *start) return invalid_parameter("end", "the end is before the start");
  return TimeRange{*start, *end};
}

// A limit of 0 means none.
Result<std::size_t> limit_parameter(const ApiCall& call, std::string_view name) {
  const std::string_view text = parameter(call, name);
  if (text.empty()) return kUnlimited;
  std::size_t limit = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), limit);
  if (error == std::errc() && end == text.data() + text.size()) return limit == 0 ? kUnlimited : limit;
  return invalid_parameter(name, fmt::format("expected a non-negative integer, got '{}'", text));
}

Result<Expression> query_parameter(const ApiCall& call) {
  Result<Expression> expression = Expression::parse(parameter(call, "query"));
  if (!expression) return invalid_parameter("query", expression.error().message());
  return expression;
}

Result<ApiAnswer> run_query_call(const ApiCall& call, Timestamp time,
                                 const std::function<Result<QueryResult>(const Expression&)>& run) {
  Result<std::size_t> limit = limit_parameter(call, "limit");
  if (!limit) return fail(std::move(limit));
  Result<Expression> expression = query_parameter(call);
  if (!expression) return fail(std::move(expression));
  Result<QueryResult> result = run(*expression);
  if (!result) return fail(std::move(result));
  if (result->series.size() > *limit) {
    result->series.resize(*limit);
    result->warnings.emplace_back(kTruncatedWarning);
  }
  QueryJson json(*std::move(result), time);
  ApiAnswer answer{json.next_part(kFirstPartBytes)};
  if (!json.is_complete()) answer.rest = std::move(json);
  return answer;
}

// Keeps the smallest distinct items up to a limit, so a limit also bounds the memory.
template <class Item>
class Listing {
 public:
  Listing(std::size_t limit, std::size_t max_bytes) : limit_(std::min(limit, kMaxListed)), budget_(max_bytes) {}

  void add(const Item& item) {
    if (is_too_large_ || !items_.insert(item).second) return;
    is_too_large_ = !budget_.take(listed_bytes(item));
    if (is_too_large_ || items_.size() <= limit_) return;
    budget_.give_back(listed_bytes(*items_.rbegin()));
    items_.erase(std::prev(items_.end()));
    truncated_ = true;
  }
  Result<ApiAnswer> json() const {
    if (is_too_large_) return fail(budget_.exceeded());
    return ApiAnswer{list_json(items_, truncated_)};
  }

 private:
  const std::size_t limit_;
  MemoryBudget budget_;
  std::set<Item> items_;
  bool is_too_large_ = false;
  bool truncated_ = false;
};

// Calls `pick(labels, listing)` for the series that match any match[] parameter, or for all if there is none.
template <class Item, class Pick>
Result<ApiAnswer> list_from_series(const ApiCall& call, const Pick& pick) {
  Result<TimeRange> range = range_parameters(call, Bounds::kOptional);
  if (!range) return fail(std::move(range));
  Result<std::size_t> limit = limit_parameter(call, "limit");
  if (!limit) return fail(std::move(limit));
  Listing<Item> listing(*limit, call.options.max_bytes);
  const auto visit = [&](const Labels& labels) { pick(labels, listing); };
  const std::vector<std::string_view> selectors = call.parameters.get_all("match[]");
  if (selectors.empty()) call.storage.select_labels({}, *range, visit);
  for (const std::string_view selector : selectors) {
    if (*call.options.cancelled) return fail(Error::cancelled("the query was cancelled"));
    const Result<std::vector<Matcher>> matchers = parse_selector(selector);
    if (!matchers) return invalid_parameter("match[]", matchers.error().message());
    call.storage.select_labels(*matchers, *range, visit);
  }
  return listing.json();
}

// Clients write a name such as "service.name" in a path as "U__service_2e_name", and an underscore as two.
std::string unescaped_name(const std::string& escaped) {
  constexpr std::uint32_t kMaxCodePoint = 0x10ffff;
  if (!escaped.starts_with("U__")) return escaped;
  std::string name;
  for (std::size_t at = 3; at < escaped.size(); ++at) {
    if (escaped[at] != '_') {
      name += escaped[at];
      continue;
    }
    const std::size_t end = escaped.find('_', at + 1);
    if (end == std::string::npos) return escaped;
    std::uint32_t code = '_';
    const char* const stop = std::from_chars(&escaped[at + 1], &escaped[end], code, 16).ptr;
    if (stop != &escaped[end] || code > kMaxCodePoint) return escaped;
    append_code_point(name, code);
    at = end;
  }
  return name;
}

}  // namespace

Result<std::chrono::milliseconds> duration_parameter(const ApiCall& call, std::string_view name,
                                                     std::chrono::milliseconds otherwise) {
  const std::string_view text = parameter(call, name);
  if (text.empty()) return otherwise;
  const std::optional<double> seconds = parse_float(text);
  const std::chrono::milliseconds duration = seconds ? std::chrono::milliseconds(to_milliseconds(*seconds).value_or(0))
                                                     : parse_duration(text).value_or(std::chrono::milliseconds(0));
  if (duration.count() > 0 && duration <= kMaxDuration) return duration;
  return invalid_parameter(name, fmt::format("expected a positive duration such as 15s, got '{}'", text));
}

Result<DeletionRequest> deletion_request(const ApiCall& call) {
  Result<TimeRange> range = range_parameters(call, Bounds::kOptional);
  if (!range) return fail(std::move(range));
  DeletionRequest request{{}, *range};
  for (const std::string_view selector : call.parameters.get_all("match[]")) {
    if (request.selectors.size() == kMaxDeletionSelectors) {
      return invalid_parameter("match[]", fmt::format("expected at most {} selectors", kMaxDeletionSelectors));
    }
    Result<std::vector<Matcher>> matchers = parse_selector(selector);
    if (!matchers) return invalid_parameter("match[]", matchers.error().message());
    request.selectors.push_back(*std::move(matchers));
  }
  if (request.selectors.empty()) return invalid_parameter("match[]", "at least one selector is required");
  return request;
}

Result<ApiAnswer> answer_query(const ApiCall& call) {
  Result<Timestamp> time = time_parameter(call, "time", call.now);
  if (!time) return fail(std::move(time));
  return run_query_call(call, *time, [&](const Expression& expression) {
    return instant_query(call.storage, expression, *time, call.options);
  });
}

Result<ApiAnswer> answer_query_range(const ApiCall& call) {
  Result<TimeRange> range = range_parameters(call, Bounds::kRequired);
  if (!range) return fail(std::move(range));
  Result<std::chrono::milliseconds> step = duration_parameter(call, "step", {});
  if (!step) return fail(std::move(step));
  if (step->count() == 0) return invalid_parameter("step", "a range query needs a step, such as 15s");
  if ((range->to - range->from) / step->count() > kMaxStepsPerQuery) {
    return invalid_parameter("step", fmt::format("the range has over {} steps; use a longer step", kMaxStepsPerQuery));
  }
  return run_query_call(call, range->to, [&](const Expression& expression) {
    return range_query(call.storage, expression, *range, *step, call.options);
  });
}

Result<ApiAnswer> answer_exemplars(const ApiCall& call) {
  Result<TimeRange> range = range_parameters(call, Bounds::kOptional);
  if (!range) return fail(std::move(range));
  Result<Expression> expression = query_parameter(call);
  if (!expression) return fail(std::move(expression));
  std::map<Labels, std::vector<Exemplar>> found;
  MemoryBudget budget(call.options.max_bytes);
  for (const std::vector<Matcher>& selector : expression->selectors()) {
    for (SeriesExemplars& one : call.storage.exemplars(selector, *range)) {
      if (found.contains(one.series)) continue;
      std::size_t bytes = listed_bytes(one.series);
      // Its value and its time take about as much as its labels.
      for (const Exemplar& exemplar : one.exemplars) bytes += 2 * listed_bytes(exemplar.labels);
      if (!budget.take(bytes)) return fail(budget.exceeded());
      found.emplace(std::move(one.series), std::move(one.exemplars));
    }
  }
  return ApiAnswer{exemplars_json(found)};
}

Result<ApiAnswer> answer_series(const ApiCall& call) {
  if (!call.parameters.get("match[]")) return invalid_parameter("match[]", "at least one selector is required");
  return list_from_series<Labels>(call, [](const Labels& labels, Listing<Labels>& listing) { listing.add(labels); });
}

Result<ApiAnswer> answer_label_names(const ApiCall& call) {
  return list_from_series<std::string>(call, [](const Labels& labels, Listing<std::string>& listing) {
    for (const Label& label : labels) listing.add(label.name);
  });
}

Result<ApiAnswer> answer_label_values(const ApiCall& call) {
  const std::string name = unescaped_name(call.label_name);
  std::string value;
  return list_from_series<std::string>(call, [&](const Labels& labels, Listing<std::string>& listing) {
    value = labels.get(name);
    if (!value.empty()) listing.add(value);
  });
}

Result<ApiAnswer> answer_metadata(const ApiCall& call) {
  Result<std::size_t> limit = limit_parameter(call, "limit");
  if (!limit) return fail(std::move(limit));
  Result<std::size_t> limit_per_metric = limit_parameter(call, "limit_per_metric");
  if (!limit_per_metric) return fail(std::move(limit_per_metric));
  const std::string_view wanted = parameter(call, "metric");
  std::map<std::string, std::vector<MetricMetadata>> found;
  for (MetricMetadata& one : call.storage.metadata()) {
    if ((!wanted.empty() && one.name != wanted) || (found.size() >= *limit && !found.contains(one.name))) continue;
    std::vector<MetricMetadata>& variants = found[one.name];
    if (variants.size() < *limit_per_metric) variants.push_back(std::move(one));
  }
  return ApiAnswer{metadata_json(found)};
}

}  // namespace skerry::platform::collector::promql
