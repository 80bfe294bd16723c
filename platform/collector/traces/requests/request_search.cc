// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/requests/request_search.h"

#include <opentelemetry/proto/common/v1/common.pb.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <functional>
#include <set>
#include <string_view>

#include "platform/collector/traces/store/trace_search.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"

namespace skerry::platform::collector {
namespace {

constexpr std::array<std::string_view, 4> kIdKeys{kOrderIdKey, kSagaIdKey, "cloudevents.event_id",
                                                  "messaging.message.id"};
/// The numbers of traces that one step of a search loads.
constexpr std::size_t kMinTracesPerStep = 16;
constexpr std::size_t kMaxTracesPerStep = 512;
/// How long before a trace its related traces may have started.
constexpr std::uint64_t kRelatedLookback = std::chrono::nanoseconds(std::chrono::hours(24)).count();

/// The ways in which an attribute with this text may be encoded.
std::vector<std::string> needles_for(std::string_view key, const std::string& value) {
  std::int64_t number = 0;
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
  if (error == std::errc() && end == value.data() + value.size()) {
    OtlpValue as_integer;
    OtlpValue as_double;
    as_integer.set_int_value(number);
    as_double.set_double_value(static_cast<double>(number));
    return {value, as_integer.SerializeAsString(), as_double.SerializeAsString()};
  }
  const bool is_fraction = error == std::errc() && *end == '.';
  const bool is_other_type = value == "true" || value == "false" || value.starts_with('[') || value.starts_with('{');
  return {is_fraction || is_other_type ? std::string(key) : value};
}

bool any_string_has(const OtlpAttributes& attributes, const std::string& lower_text) {
  return std::ranges::any_of(attributes, [&](const OtlpAttribute& attribute) {
    return lower_case(attribute.value().string_value()).contains(lower_text);
  });
}

bool span_has_text(const StoredSpan& stored, const std::string& lower_text) {
  const OtlpSpan& span = stored.span;
  return lower_case(span.name()).contains(lower_text) || lower_case(stored.origin->service).contains(lower_text) ||
         lower_case(span.status().message()).contains(lower_text) || any_string_has(span.attributes(), lower_text) ||
         std::ranges::any_of(span.events(), [&](const OtlpSpan::Event& event) {
           return lower_case(event.name()).contains(lower_text) || any_string_has(event.attributes(), lower_text);
         });
}

bool span_has_id(const StoredSpan& stored, const std::string& id) {
  return std::ranges::any_of(kIdKeys, [&](std::string_view key) { return has_tag(stored, key, id); });
}

// A condition that some span of each result meets is a TraceQuery. Its `accept` decides; its other fields let the store
// skip spans without decoding them.

TraceQuery attribute_condition(const std::string& key, const std::string& value) {
  TraceQuery condition;
  condition.accept = [key, value](const StoredSpan& stored) { return has_tag(stored, key, value); };
  // These three are not stored as attributes.
  if (key != "error" && key != "span.kind" && key != "otel.status_code") condition.needles = needles_for(key, value);
  return condition;
}

TraceQuery needle_condition(std::vector<std::string> needles, std::function<bool(const StoredSpan&)> accept) {
  TraceQuery condition;
  condition.needles = std::move(needles);
  condition.accept = std::move(accept);
  return condition;
}

TraceQuery error_condition() {
  TraceQuery condition = attribute_condition("error", "true");
  condition.tags.emplace_back("error", "true");
  return condition;
}

TraceQuery status_condition(int lowest, int highest, bool or_outcome) {
  return needle_condition({}, [=](const StoredSpan& stored) {
    const OtlpAttributes& attributes = stored.span.attributes();
    const int status = status_of_span(stored.span).value_or(0);
    if (status >= lowest && status <= highest) return true;
    return or_outcome &&
           (find_attribute(attributes, kOutcomeKey) != nullptr || find_attribute(attributes, "error.type") != nullptr);
  });
}

TraceQuery span_condition(const RequestQuery& query) {
  TraceQuery condition;
  condition.service = query.service;
  condition.operation = query.operation;
  condition.min_duration = query.min_duration;
  condition.accept = [&query](const StoredSpan& stored) {
    return (query.service.empty() || stored.origin->service == query.service) &&
           (query.operation.empty() || stored.span.name() == query.operation) &&
           duration_of_span(stored.span) >= query.min_duration;
  };
  return condition;
}

TraceQuery served_condition() {
  TraceQuery condition = attribute_condition("span.kind", "server");
  condition.kind = OtlpSpan::SPAN_KIND_SERVER;
  return condition;
}

/// The most selective comes first, and drives the search. Never empty.
std::vector<TraceQuery> conditions_of(const RequestQuery& query) {
  std::vector<TraceQuery> all;
  if (!query.id.empty()) {
    all.push_back(needle_condition(needles_for("id", query.id),
                                   [&query](const StoredSpan& stored) { return span_has_id(stored, query.id); }));
  }
  for (const auto& [key, value] : query.attributes) all.push_back(attribute_condition(key, value));
  for (const std::string& text : query.texts) {
    all.push_back(needle_condition(
        {text}, [lower = lower_case(text)](const StoredSpan& stored) { return span_has_text(stored, lower); }));
  }
  if (!query.outcome.empty()) all.push_back(attribute_condition(std::string(kOutcomeKey), query.outcome));
  // The semantic conventions mark every span with a 5xx status as failed.
  const bool is_server_error = query.status && query.status->first >= 500;
  if (query.with_errors || query.result == RequestResult::kFailed || is_server_error) all.push_back(error_condition());
  if (!query.service.empty() || !query.operation.empty() || query.min_duration > 0) {
    all.push_back(span_condition(query));
  }
  if (query.status) {
    all.push_back(status_condition(query.status->first, query.status->second, false));
    if (!query.with_internal) all.back().kind = OtlpSpan::SPAN_KIND_SERVER;
  }
  if (query.result == RequestResult::kRefused) all.push_back(status_condition(400, 499, true));
  if (all.empty()) all.push_back(query.with_internal ? span_condition(query) : served_condition());
  return all;
}

bool summary_matches(const RequestSummary& summary, const RequestQuery& query) {
  if (query.status && (summary.status < query.status->first || summary.status > query.status->second)) return false;
  return (query.with_internal || !summary.internal) && (!query.result || summary.result == *query.result) &&
         (query.outcome.empty() || summary.outcome == query.outcome);
}

/// A trace belongs to the step that has its latest matching span.
bool was_in_earlier_step(const TraceScan::Match& match, const TraceQuery& driver, std::uint64_t to) {
  return std::ranges::any_of(match.trace.spans, [&](const StoredSpan& stored) {
    const std::uint64_t start = stored.span.start_time_unix_nano();
    const bool has_kind = !driver.kind || *driver.kind == stored.span.kind();
    return start > match.start && start <= to && has_kind && driver.accept(stored);
  });
}

void sort_latest_first(std::vector<RequestSummary>& requests) {
  std::ranges::sort(requests, std::greater(),
                    [](const RequestSummary& summary) { return std::pair(summary.start, summary.trace_id); });
}

RequestPage run_search(const TraceStore& store, const RequestQuery& query, const std::vector<TraceQuery>& conditions,
                       std::chrono::steady_clock::time_point deadline) {
  TraceQuery driver = conditions.front();
  driver.start_from = query.from;
  driver.limit = std::clamp(query.limit + 1, kMinTracesPerStep, kMaxTracesPerStep);
  RequestPage page{.requests = {}, .next = std::min(query.to, query.cursor.value_or(query.to))};
  do {
    driver.start_to = *page.next;
    const TraceScan step = store.scan(driver, deadline);
    page.next = step.next_start_to;
    std::uint64_t last_start = 0;
    for (const TraceScan::Match& match : step.matches) {
      if (page.requests.size() >= query.limit && match.start < last_start) {
        page.next = match.start;
        break;
      }
      last_start = match.start;
      const auto is_met = [&](const TraceQuery& one) { return std::ranges::any_of(match.trace.spans, one.accept); };
      if (was_in_earlier_step(match, driver, query.to) || !std::ranges::all_of(conditions, is_met)) continue;
      RequestSummary summary = summarize_request(match.trace);
      if (summary_matches(summary, query)) page.requests.push_back(std::move(summary));
    }
    driver.limit = std::min(driver.limit * 4, kMaxTracesPerStep);
  } while (page.next && page.requests.size() < query.limit && steady_now() < deadline);
  sort_latest_first(page.requests);
  return page;
}

TraceQuery relation_condition(const RequestSummary& summary) {
  std::vector<std::string> needles{std::string(summary.trace_id.bytes())};
  for (const std::string& id : {summary.order_id, summary.saga_id}) {
    if (id.empty()) continue;
    for (std::string& needle : needles_for("id", id)) {
      if (std::ranges::count(needles, needle) == 0) needles.push_back(std::move(needle));
    }
  }
  return needle_condition(std::move(needles), [&summary](const StoredSpan& stored) {
    if (stored.span.trace_id() == summary.trace_id.bytes()) return false;
    const auto links_here = [&](const OtlpSpan::Link& link) { return link.trace_id() == summary.trace_id.bytes(); };
    return std::ranges::any_of(stored.span.links(), links_here) ||
           (!summary.order_id.empty() && has_tag(stored, kOrderIdKey, summary.order_id)) ||
           (!summary.saga_id.empty() && has_tag(stored, kSagaIdKey, summary.saga_id));
  });
}

}  // namespace

RequestPage search_requests(const TraceStore& store, const RequestQuery& query,
                            std::chrono::steady_clock::time_point deadline) {
  return run_search(store, query, conditions_of(query), deadline);
}

RequestPage related_requests(const TraceStore& store, const StoredTrace& trace, const RequestSummary& summary,
                             std::chrono::steady_clock::time_point deadline) {
  // Only a trace with the same id can be earlier; a link points back in time.
  const std::uint64_t lookback = summary.order_id.empty() && summary.saga_id.empty() ? 0 : kRelatedLookback;
  const RequestQuery query{
      .from = summary.start - std::min(summary.start, lookback), .with_internal = true, .limit = kMaxSummaryItems};
  RequestPage page = run_search(store, query, {relation_condition(summary)}, deadline);
  std::set<telemetry::TraceId> known{trace.id};
  for (const RequestSummary& found : page.requests) known.insert(found.trace_id);
  for (const StoredSpan& stored : trace.spans) {
    for (const OtlpSpan::Link& link : stored.span.links()) {
      const std::optional<telemetry::TraceId> id = telemetry::TraceId::from_bytes(link.trace_id());
      if (!id || known.contains(*id)) continue;
      if (known.size() > kMaxSummaryItems) {
        page.next = summary.start;
      } else if (known.insert(*id); const std::optional<StoredTrace> linked = store.find(*id)) {
        page.requests.push_back(summarize_request(*linked));
      }
    }
  }
  sort_latest_first(page.requests);
  return page;
}

}  // namespace skerry::platform::collector
